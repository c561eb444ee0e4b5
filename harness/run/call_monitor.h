#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "checker/history.h"
#include "harness/run/call_outcomes.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Counts the outcomes of a run's calls, and decides which errors an injected fault explains.
///
/// A fault explains the errors of the calls that it overlaps. After it the store gets time to
/// recover: connections are dead, a leader is elected. On a single node that time ends, for a
/// client and a type of call, with three successes in a row. Under the real clock it also ends
/// after `recovery`, and clients are told to back off meanwhile, so that a run lasts long enough to
/// tell a store that needs a moment from one that stays broken. Virtual time has no such limit,
/// since a wait would change the history of a saved plan.
///
/// One object serves the runs of one backend. Calls must not be concurrent.
class CallMonitor {
 public:
  /// Begins a run. `history` is the one being recorded. `recovery` is none under virtual time.
  void begin(const History& history, std::optional<Time> recovery);

  void succeeded(CallType type, OperationIndex operation);
  void refused(CallType type, OperationIndex operation, const Error& error);
  void failed(CallType type, OperationIndex operation, const Error& error, Time now);
  /// Whether no fault accounts for the error that `failed` counted last.
  [[nodiscard]] bool was_unexplained() const { return was_unexplained_; }
  /// Counts a call that is no operation of the history. `error` is null if it succeeded.
  void count_apart(CallType type, const Error* error);
  /// The same for one whose error a fault may explain.
  void count_excused(CallType type) { ++outcomes_of(type).calls; }
  /// Whether no injected fault can account for an error of `operation`.
  [[nodiscard]] bool is_unexplained(CallType type, OperationIndex operation, Time now) {
    return cause_of(type, history_->operations[operation], now) == Cause::kNone;
  }

  /// How long the client whose call was counted last should wait. Resets the answer to zero.
  [[nodiscard]] Time take_pause() { return std::exchange(pause_, Time::zero()); }
  /// Whether reads fail after a fault and are worth repeating before anything new is written.
  [[nodiscard]] bool awaits_reads(Time now) const;

  /// Ends the run.
  [[nodiscard]] AllCallOutcomes finish();

 private:
  static constexpr std::size_t kSuccessesToRecover = 3;

  /// The calls of one type by one client.
  struct Health {
    std::array<Position, kSuccessesToRecover> starts{};  // of the last successes, as a ring
    std::uint64_t in_a_row = 0;
    Position well_from = 0;  // the start of the latest series of enough successes
  };
  struct ClientState {
    std::array<Health, kCallTypeCount> health{};
    Position fault_end = 0;  // of the last fault that the client was seen to recover from
    Time failing_since{};    // its first error after that fault
  };
  /// Errors of one type on one key, with no success between them.
  struct Series {
    Time since{};
    Time awaited_until{};
    CallErrors unexplained{};
    CallErrors recovering{};
  };
  enum class Cause : std::uint8_t { kNone, kFault, kRecovery };

  [[nodiscard]] Cause cause_of(CallType type, const Operation& operation, Time now);
  void answered(CallType type, OperationIndex operation);
  [[nodiscard]] ClientState& state_of(ClientId client);
  [[nodiscard]] CallOutcomes& outcomes_of(CallType type) {
    return outcomes_[static_cast<std::size_t>(type)];
  }

  const History* history_ = nullptr;
  std::optional<Time> recovery_{};
  AllCallOutcomes outcomes_{};
  std::vector<ClientState> clients_{};
  std::map<std::pair<CallType, TopicId>, Series> series_{};
  Time pause_{};
  bool was_unexplained_ = false;

  // Kept from run to run.
  bool follows_node_fault_ = false;   // a server may still be recovering from the previous run
  bool gave_up_ = false;              // the store once stayed broken: more waiting teaches nothing
  std::uint32_t runs_left_open_ = 0;  // in a row that ended before the store was back
};

}  // namespace causalcheck
