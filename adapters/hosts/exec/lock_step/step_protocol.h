#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/store/runtime.h"
#include "harness/store/simulated.h"
#include "harness/support/refusal.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

// The lines of docs/spec/lock-step-protocol.md.

class JsonNode;
struct ExecCall;

/// How long a program under a debugger may take for its hello and for each step.
inline constexpr std::chrono::seconds kDebuggerWait = std::chrono::hours(24);

/// What `lock_step` in a hello declares.
struct LockStepHello {
  Time step = std::chrono::milliseconds(1);        // how long after it appears a gate can open
  Time max_wait = std::chrono::milliseconds(128);  // until others make way for a call
  bool isolated = false;                           // clients share nothing but the keys of gates
  FaultSet faults{};
  Time clock{};              // of a store in a folder, once it is open
  bool answers_500 = false;  // it takes that fault at a gate of S3
  SimulationTraits traits{};
};
[[nodiscard]] LockStepHello lock_step_hello_of(const JsonNode& declared);

/// A place at which the program waits until it is told to go on.
struct GateReport {
  enum class Kind : std::uint8_t { kPlain, kRead, kWrite, kList };
  std::uint64_t id = 0;
  std::uint64_t request = 0;  // that it works for; 0: none
  std::string client{};
  std::string strand{};  // whose it is outside a request; by default the client's
  Kind kind = Kind::kPlain;
  bool is_s3 = false;
  bool is_conditional = false;
  bool is_in_call = false;  // its request neither opens nor closes a connection or the store
  std::optional<std::string> key{};
  std::string text{};
  std::string detail{};
  std::string where{};
};

/// The last line of a step.
struct StepReport {
  std::vector<GateReport> gates{};      // new ones
  std::vector<std::uint64_t> closed{};  // that can no longer be opened
  std::optional<Time> timer{};
  std::vector<std::pair<std::uint64_t, std::string>> results{};
  std::vector<std::string> notes{};
  std::vector<std::string> warnings{};
  std::string lost{};   // why the program has lost control
  std::string crash{};  // an error that nothing in the store has caught
};

/// False for an ordinary response.
[[nodiscard]] bool is_step_report(std::string_view line);
/// Errors: what was expected and what came.
[[nodiscard]] Attempt<StepReport> parse_step_report(std::string_view line);

/// What the program needs to know at a reset.
struct RunStart {
  std::uint64_t seed = 0;
  bool trace = false;
  bool debug = false;
  bool varies = false;  // a simulated service may draw among its legal behaviours
};

/// The hello for a store in a folder, whose clock is to start at `clock`.
[[nodiscard]] std::string hello_line_at(const ExecCall& call, Time clock);

/// Each returns one line with its end. `request` is a line of the exec protocol.
[[nodiscard]] std::string reset_step_line(std::string_view request, const RunStart& start);
[[nodiscard]] std::string request_step_line(Time now, std::string_view request,
                                            std::string_view client, Time skew);
[[nodiscard]] std::string open_step_line(Time now, std::uint64_t gate, std::string_view fault,
                                         bool through);
[[nodiscard]] std::string timer_step_line(Time now);

}  // namespace causalcheck
