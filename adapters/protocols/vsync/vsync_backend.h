#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/protocols/vsync/view_group.h"
#include "harness/backend.h"
#include "harness/faults/link_faults.h"
#include "harness/run/record/hold_events.h"
#include "harness/store/view_reporter.h"

namespace causalcheck {

/// What a virtually synchronous group promises.
[[nodiscard]] Declaration virtually_synchronous();

/// A virtually synchronous group as a backend under test: each client has a process in it.
///
/// `open` waits for the first view, and a commit until it is sent. A process delivers and flushes
/// whether or not its client receives. It crashes when its client restarts or goes without a close.
/// The drain lists what was sent.
class VsyncBackend : public Backend, public ViewReporter, public HoldReporter, public Linked {
 public:
  /// `rules` must be there from the first reset on; null: those of the protocol.
  explicit VsyncBackend(const VsyncSettings& settings, VsyncRules* rules = nullptr);

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;

  [[nodiscard]] std::vector<GroupView> take_views(ClientId client, std::uint64_t received) override;
  [[nodiscard]] std::vector<GroupSend> take_sends() override { return std::exchange(sends_, {}); }
  [[nodiscard]] std::vector<ClientId> stalled_members() const override;

  [[nodiscard]] std::vector<HoldEvent> take_hold_events() override {
    return group_->take_hold_events();
  }
  [[nodiscard]] std::vector<HoldEvent> stalled() const override {
    return held_at_drain_.value_or(group_->held());
  }
  [[nodiscard]] HoldMetrics hold_metrics() const override { return group_->metrics(); }

  void use_link_faults(LinkFaults* faults) override;

 private:
  class MemberSession;
  struct Installed {
    ViewGroup::ProposalId view = 0;
    std::size_t after = 0;  // deliveries
  };
  /// What a process has for its client.
  struct Inbox {
    ClientInfo client{};
    std::vector<ViewGroup::MulticastId> delivered{};
    std::deque<Installed> untold{};
    std::uint32_t sessions = 0;
    bool waited_in_vain = false;  // its last receive ended in a flush
  };

  void advance(Runtime& runtime);
  /// False when `deadline` comes first.
  template <class IsDone>
  bool wait(Runtime& runtime, Time deadline, IsDone is_done);
  [[nodiscard]] ProcessId process_of(const ClientInfo& client);
  [[nodiscard]] bool is_topic(std::string_view topic) const;

  const VsyncSettings settings_;
  VsyncRules* const rules_;
  std::unique_ptr<ViewGroup> group_;
  LinkFaults* link_faults_ = nullptr;
  std::vector<std::string> topics_{};
  std::deque<Inbox> inboxes_{};  // by process
  std::vector<GroupSend> sends_{};
  std::optional<std::vector<HoldEvent>> held_at_drain_{};
};

}  // namespace causalcheck
