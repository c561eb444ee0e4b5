#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "adapters/hosts/exec/exec_channel.h"
#include "adapters/hosts/exec/lock_step/step_protocol.h"
#include "adapters/hosts/exec/lock_step/storage_faults.h"
#include "adapters/hosts/exec/lock_step/transcript.h"

namespace causalcheck {

/// A gate that the program waits at.
struct Gate {
  GateReport report{};
  Time due{};         // opening it moves the clock to this time, at least
  Time held_until{};  // by a fault
  bool is_second = false;
  std::optional<StorageFate> fate{};  // once it is drawn
};

/// Makes the steps of a program in lock step, and knows what the program waits for. Which step
/// comes next is decided by its caller. Times are those of the program's clock.
///
/// A step blocks the thread. It throws AdapterMisuse if the program breaks the protocol.
class Stepper {
 public:
  Stepper(ExecChannel& channel, const LockStepHello& hello, StorageFaults& faults)
      : channel_(channel), hello_(hello), faults_(faults) {}

  /// Forgets the last run. The next request has to be the reset. `run` is the prefix of its keys.
  void begin_run(const RunStart& start, std::string run);
  /// The program's process was killed, which ends its open requests.
  void note_restart();
  /// A new process takes over at `time`. The next request has to be the reset.
  void begin_process(const RunStart& start, Time time);
  /// Kills the program, and gives `why` as the reason.
  void lose_control(const std::string& why);

  void send(const ExecCall& call, const std::string& line, ExecBrings brings,
            const std::string& client, Time skew, Time time);
  /// `through`: a storage call is not to stop again before its response.
  void open(std::uint64_t id, bool through, Time time);
  /// REQUIRES: there is a timer.
  void fire_timer();
  /// The next step comes no earlier than `time`.
  void advance_to(Time time) { now_ = std::max(now_, time); }

  /// The oldest first.
  [[nodiscard]] std::vector<Gate>& gates() { return gates_; }
  /// When the next timer is due; Time::max() if there is none.
  [[nodiscard]] Time timer() const { return timer_; }
  /// The number of steps in this run.
  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  [[nodiscard]] Time now() const { return now_; }
  /// Whether anybody has yet to take a response.
  [[nodiscard]] bool has_open_request() const;
  [[nodiscard]] bool has_ended() const { return ended_.has_value(); }
  /// Whether the request has its response, or never will because the program has ended.
  [[nodiscard]] bool is_over(std::uint64_t request) const;
  /// The response, or the error that the program has ended. None while the request is open, in
  /// which case a later response is ignored.
  [[nodiscard]] std::optional<Result<ExecFrame>> take(std::uint64_t request);

  /// Whether a client has died inside a call in this run.
  [[nodiscard]] bool has_dead_client() const { return has_dead_client_; }
  /// Why the program lost control in this run; empty if it did not.
  [[nodiscard]] const std::string& lost() const { return lost_; }
  /// The first error of this run that nothing in the store caught; empty if there was none.
  [[nodiscard]] const std::string& crash() const { return crash_; }
  [[nodiscard]] const Transcript& transcript() const { return transcript_; }
  void drop_steps_from(std::size_t first);
  void hide_lists(bool hides) { transcript_.hide_lists(hides); }
  void warn(const std::string& warning);
  [[nodiscard]] std::vector<std::string> take_warnings();

 private:
  struct Request {
    ExecBrings brings = ExecBrings::kPlain;
    std::string client{};
    bool is_awaited = true;
    std::optional<Result<ExecFrame>> response{};
  };

  void step(const std::string& line);
  [[nodiscard]] Attempt<void> take_response(const std::string& line);
  void take_report(StepReport report);
  void add_gate(GateReport report);
  void end_client(const std::string& client);
  void end(Error error);

  ExecChannel& channel_;
  const LockStepHello hello_;
  StorageFaults& faults_;
  std::optional<RunStart> start_{};  // until the reset is sent
  std::uint64_t steps_ = 0;
  Time now_{};
  Time timer_ = Time::max();
  std::vector<Gate> gates_{};
  std::map<std::uint64_t, Gate> between_gates_{};   // storage calls, by id
  std::map<std::uint64_t, std::size_t> effects_{};  // their steps, if the run is traced
  bool traces_ = false;
  std::map<std::uint64_t, Request> requests_{};
  std::set<std::uint64_t> dead_requests_{};  // whose clients died; a response is ignored
  bool has_dead_client_ = false;
  std::optional<Error> ended_{};
  std::string lost_{};
  std::string crash_{};
  Transcript transcript_{};
  std::set<std::string> warned_{};
  std::vector<std::string> warnings_{};
};

}  // namespace causalcheck
