#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "checker/history.h"
#include "harness/store/verb.h"
#include "harness/workload/plan/fault_kind.h"
#include "harness/workload/plan/planned_call.h"

namespace causalcheck {

/// One key of a call in a script.
struct ScriptStep {
  StepAction action = StepAction::kGet;
  std::string key{};  // the name of a topic
  /// Of a put. None: the harness makes one, of `shape`.
  std::optional<std::string> value{};
  ValueShape shape{};
  bool operator==(const ScriptStep&) const = default;
};

struct ScriptFault {
  FaultKind kind = FaultKind::kCrash;
  std::uint32_t how = 0;      // below 256: how long, which way, which node
  std::uint32_t request = 0;  // which request of its call it hits, from 0
  bool operator==(const ScriptFault&) const = default;
};

/// One line of a script. docs/spec/scripts.md describes the members as files have them.
struct ScriptEntry {
  enum class Kind : std::uint8_t {
    kCall,
    kFault,      // one of `faults`, between calls
    kLeave,      // the client leaves for good
    kFinalRead,  // of one key at every node, after all other entries
  };
  /// For how long a read of a table is repeated until it shows the latest write.
  enum class Await : std::uint8_t {
    kNo,
    kLink,  // for a short time, which adapts to the store
    kLag,   // as long as replicas may take to converge
  };
  Kind kind = Kind::kCall;
  Verb verb = Verb::kGet;
  std::string client = "A";
  /// A Verb::kPutExpiring that expires at once has StepAction::kDelete.
  std::vector<ScriptStep> steps{};
  bool expects_nothing = false;  // a Verb::kPutIf; otherwise it expects what its client last saw
  bool awaits_expiry = false;    // the client waits until the value has expired
  std::uint32_t messages = 0;    // a receive is repeated until so many have come
  bool reconnects = false;       // the client opens a new session first
  bool is_unanswered = false;    // the client never learns the outcome

  /// Neighbouring entries begin and return in the order of these numbers. 0: it overlaps nothing.
  Position start = 0;
  Position end = 0;
  Position sent = 0;  // if not 0, it is sent only after everything up to this number

  std::vector<ScriptFault> faults{};
  std::vector<std::uint32_t> draws{};  // like the next two, as in PlannedCall
  CallDelays delays{};
  std::uint32_t due_ms = 0;
  Invocation invocation{};      // of Verb::kInvoke
  bool is_involved = false;     // in the failure; for the shrinker, and not saved
  std::uint32_t due_fault = 0;  // as in PlannedCall
  Await awaits = Await::kNo;

  [[nodiscard]] bool is_call() const { return kind == Kind::kCall || kind == Kind::kFinalRead; }
  [[nodiscard]] bool is(Verb which) const { return kind == Kind::kCall && verb == which; }
  [[nodiscard]] bool writes() const;
  /// Whether it is a call of a client that the history has operations for.
  [[nodiscard]] bool has_operations() const {
    return kind == Kind::kCall && row_of(verb).effect != VerbEffect::kNone;
  }
  bool operator==(const ScriptEntry&) const = default;
};

/// Calls and faults in their order. Every sublist of a valid script is valid.
using CallScript = std::vector<ScriptEntry>;

/// Whether `script` is of the whole API. A valid one then has no other calls.
[[nodiscard]] bool is_of_api(const CallScript& script);

inline constexpr std::size_t kScriptEntriesMax = 100'000;

}  // namespace causalcheck
