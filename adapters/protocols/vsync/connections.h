#pragma once

#include <cstdint>
#include <optional>
#include <queue>
#include <string>
#include <vector>

#include "adapters/protocols/network/network.h"
#include "harness/faults/link_faults.h"
#include "harness/store/runtime.h"

namespace causalcheck {

/// What one member of a group sends to another.
struct GroupPacket {
  enum class Kind : std::uint8_t {
    kMessage,    // `subject` is the message
    kPropose,    // a view; `subject` is the proposal, as of the next two
    kAnswer,     // what its sender has of its old view
    kInstall,    // what all have of their old views
    kAsk,        // for a proposal above the number `subject`
    kKeepAlive,  // nothing
  };
  Kind kind = Kind::kKeepAlive;
  std::uint32_t subject = 0;
};

/// Reliable connections between processes over lossy links, and the failure detector that comes
/// with them.
///
/// A packet is sent again until it arrives or one of its ends dies; it may arrive twice and out of
/// order. While one is overdue, its two ends do not trust each other. Nothing happens by itself:
/// `next` catches up with the time. Needs no more of a Runtime than `now` and `choose`.
class Connections {
 public:
  /// Something that process `to` has to act on: a packet, or that it trusts others than before.
  struct News {
    NodeId from = 0;
    NodeId to = 0;
    std::optional<GroupPacket> packet{};
  };

  /// A packet is overdue when it was lost `suspect_after` times.
  Connections(const LinkSettings& links, std::uint32_t suspect_after);

  /// A new process. It and those that live know of each other at once.
  NodeId add(std::string label);
  /// What it has not got through is lost. The others notice after the time of an overdue packet.
  void crash(NodeId process);
  /// Those that are cut off reach each other, and nobody else.
  void cut(NodeId process, Runtime& runtime);
  void heal(NodeId process, Runtime& runtime);

  void send(NodeId from, NodeId to, GroupPacket packet, Runtime& runtime);
  /// The next news for a live process by the time of `runtime`.
  [[nodiscard]] std::optional<News> next(Runtime& runtime);
  /// When `next` has something to do; Time::max() when all is quiet.
  [[nodiscard]] Time next_event() const {
    return events_.empty() ? Time::max() : events_.top().due;
  }
  /// How far it has caught up.
  [[nodiscard]] Time now() const { return now_; }

  /// Whom `process` trusts, itself too; the oldest first.
  [[nodiscard]] std::vector<NodeId> trusted_by(NodeId process) const;
  [[nodiscard]] bool is_live(NodeId process) const { return ends_[process].live; }
  [[nodiscard]] const std::string& label(NodeId process) const { return ends_[process].label; }
  [[nodiscard]] NodeId size() const { return network_.nodes(); }
  [[nodiscard]] std::uint64_t retransmitted() const { return retransmitted_; }

  [[nodiscard]] Link& link(NodeId from, NodeId to) { return network_.link(from, to); }
  /// The first try of message number `message` to `to` will be lost.
  void lose(std::uint32_t message, NodeId to) { ends_[to].loses.push_back(message); }
  /// From here on `faults` decides over each packet that is at risk; null: nobody does.
  void use_link_faults(LinkFaults* faults) { faults_ = faults; }

 private:
  struct Pair {
    std::uint32_t doubts = 0;    // overdue packets, and a death that was noticed
    std::uint32_t mistakes = 0;  // overdue packets of view changes that came after all
  };
  struct End {
    std::string label{};
    std::vector<Pair> with_older{};  // and with itself
    std::vector<std::uint32_t> loses{};
    bool live = true;
    bool cut = false;
  };
  enum class Step : std::uint8_t { kArrives, kTimesOut, kMissed };
  struct Event {
    News news{};
    Step step = Step::kArrives;
    std::uint32_t losses = 0;
    bool overdue = false;
    Time due{};
    std::uint64_t order = 0;
  };

  [[nodiscard]] Pair& pair_of(const News& news);
  void schedule(Event event, Step step, Time due);
  void tell_both(const News& news);
  void transmit(Event event, Runtime& runtime);
  void time_out(Event event, Runtime& runtime);
  void change_sides(NodeId process, Runtime& runtime);

  Network network_;
  const std::uint32_t suspect_after_;
  LinkFaults* faults_ = nullptr;
  std::vector<End> ends_{};
  std::priority_queue<Event, std::vector<Event>, LaterDue> events_{};
  std::vector<Event> behind_cut_{};
  std::uint64_t scheduled_ = 0;
  std::uint64_t retransmitted_ = 0;
  Time now_{};
};

}  // namespace causalcheck
