#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "adapters/protocols/vsync/connections.h"
#include "checker/holdback/delivery_rules.h"
#include "checker/holdback/holdback_queue.h"
#include "harness/backend.h"
#include "harness/run/record/hold_events.h"

namespace causalcheck {

/// How a group with views behaves.
struct VsyncSettings {
  LinkSettings links{};
  std::uint32_t suspect_after = 2;  // losses of one packet
};

/// The rules of a change of view. Planted bugs break one of them. Each is asked only where it makes
/// a difference.
class VsyncRules {
 public:
  VsyncRules() = default;
  VsyncRules(const VsyncRules&) = delete;
  VsyncRules& operator=(const VsyncRules&) = delete;
  virtual ~VsyncRules() = default;
  /// Whether a member delivers what the others had of its view, before it installs the next one.
  [[nodiscard]] virtual bool flushes(Runtime&) { return true; }
  /// Whether it drops a message of a view that it has left.
  [[nodiscard]] virtual bool drops_old(Runtime&) { return true; }
  /// Whether it keeps a message of a view that it has not installed yet.
  [[nodiscard]] virtual bool keeps_early(Runtime&) { return true; }
  /// Whether it stops sending during a flush.
  [[nodiscard]] virtual bool stops_sending(Runtime&) { return true; }
  /// Whether a coordinator starts over when its members change during a flush.
  [[nodiscard]] virtual bool starts_over(Runtime&) { return true; }
};

/// A virtually synchronous group, after Birman and Joseph 1987: causal broadcast inside a view, and
/// a flush between two (docs/reference/protocols.md).
///
/// Nothing happens by itself: `advance` catches up with the time, and comes before all that is done
/// to the group or its connections.
class ViewGroup {
 public:
  /// Counted from 0, in the order in which they were made.
  using ProposalId = std::uint32_t;
  using MulticastId = std::uint32_t;

  /// A view, whether or not anybody comes to install it.
  struct Proposal {
    std::uint32_t number = 0;
    std::vector<ProcessId> members{};  // the oldest first, who proposed it
    std::set<ProcessId> awaited{};     // whose answer has not come
    /// By old view, what its members had. Answers are put here when they leave; nobody looks before
    /// all have arrived.
    std::map<ProposalId, std::set<MulticastId>> unions{};
  };
  struct Multicast {
    ProcessId sender = 0;
    Delivered content{};
    std::optional<ProposalId> view{};  // none: it is not sent yet
    std::vector<std::uint32_t> clock{};
  };
  /// Something that a member did. The first two are of a multicast, the others of a proposal.
  struct Deed {
    enum class Kind : std::uint8_t { kSends, kDelivers, kProposes, kPromises, kInstalls };
    Kind kind = Kind::kSends;
    ProcessId by = 0;
    std::uint32_t subject = 0;
  };

  /// `rules` must outlive this object; null: those of the protocol.
  explicit ViewGroup(const VsyncSettings& settings, VsyncRules* rules = nullptr);

  /// The first processes, which begin in view 1 together. REQUIRES: nobody has joined.
  void found(const std::vector<std::string>& labels, Runtime& runtime);
  /// One more, which is in no view until the group lets it in.
  ProcessId join(std::string label);
  /// Sends `message` now, or when the flush is over. Its sender delivers it then, without a Deed.
  MulticastId multicast(ProcessId sender, const Message& message, Runtime& runtime);
  void advance(Runtime& runtime);

  [[nodiscard]] Connections& connections() { return connections_; }
  [[nodiscard]] const Connections& connections() const { return connections_; }
  [[nodiscard]] const Proposal& proposal(ProposalId id) const { return proposals_[id]; }
  [[nodiscard]] const std::deque<Multicast>& multicasts() const { return multicasts_; }
  /// Whether it lives, and waits for a view.
  [[nodiscard]] bool is_flushing(ProcessId id) const {
    return connections_.is_live(id) && members_[id].flushing;
  }
  /// How many messages it keeps for the next flush.
  [[nodiscard]] std::size_t kept(ProcessId id) const { return members_[id].has.size(); }

  /// What happened since the last call, in order.
  [[nodiscard]] std::vector<Deed> take_deeds() { return std::exchange(deeds_, {}); }
  // As of HoldReporter.
  [[nodiscard]] std::vector<HoldEvent> take_hold_events() { return std::exchange(holds_, {}); }
  [[nodiscard]] std::vector<HoldEvent> held() const;
  [[nodiscard]] HoldMetrics metrics() const;

 private:
  struct Member {
    std::optional<ProposalId> view{};
    std::unique_ptr<HoldBackQueue> queue{};  // of that view, as the next two
    std::set<MulticastId> has{};
    std::map<MulticastId, HoldEvent> held{};
    std::vector<MulticastId> early{};   // of later views
    std::vector<MulticastId> unsent{};  // its own
    bool flushing = true;
    std::uint32_t promised = 0;
    std::uint32_t highest = 0;          // number that it has heard of
    std::vector<ProcessId> trusted{};   // the first is its coordinator
    std::optional<ProposalId> leads{};  // its last proposal, while it is a coordinator
  };

  // view_group.cc
  void send(MulticastId id, Runtime& runtime);
  void on_message(ProcessId at, MulticastId id, Runtime& runtime);
  void take_in(ProcessId at, MulticastId id);
  void release(ProcessId at, MulticastId id, MulticastId by);

  // view_group_flush.cc
  void on_trust(ProcessId at, Runtime& runtime);
  void on_ask(ProcessId at, ProcessId from, std::uint32_t promised, Runtime& runtime);
  void propose(ProcessId at, Runtime& runtime);
  void on_propose(ProcessId at, ProposalId id, Runtime& runtime);
  void on_answer(ProcessId at, ProcessId from, ProposalId id, Runtime& runtime);
  void on_install(ProcessId at, ProposalId id, Runtime& runtime);

  VsyncRules own_rules_{};
  VsyncRules& rules_;
  const CausalRule order_{};
  Connections connections_;
  std::deque<Member> members_{};
  std::deque<Proposal> proposals_{};
  std::deque<Multicast> multicasts_{};  // queues refer to their clocks
  std::vector<Deed> deeds_{};
  std::vector<HoldEvent> holds_{};
  HoldMetrics metrics_{};
};

}  // namespace causalcheck
