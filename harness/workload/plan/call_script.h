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

/// The point at which a call of a simulation stops while the calls inside its span are made. The
/// faults of the call strike there. A *gate* is a storage call, or a lock or file call of a thread.
struct ScriptHold {
  /// Which later storage calls of the call meet its fault too.
  enum class Repeats : std::uint8_t { kNo, kRetries, kAll };
  std::uint32_t gate = 0;      // of the call, from 0
  bool counts_writes = false;  // other gates do not count
  bool is_after = false;       // the storage call has taken effect
  bool stops_clock = false;    // from the start of the call until another one writes
  Repeats repeats = Repeats::kNo;
  bool operator==(const ScriptHold&) const = default;
};

/// One visit of the store's `buggify(name)` that is to be true.
struct ArmedPoint {
  std::string name{};
  std::uint32_t skip = 0;               // the visits before it, from the start of its entry on
  std::optional<std::uint32_t> node{};  // on a network, only the visits of this one count
  bool operator==(const ArmedPoint&) const = default;
};

/// Nodes of a simulated network, a bit for each.
using NodeMask = std::uint32_t;
inline constexpr std::uint32_t kNodesMax = 16;
inline constexpr std::uint32_t kRealTimeNodesMax = 25;
inline constexpr NodeMask kAllNodes = 0xFFFF'FFFF;
/// A message that is delayed for so long waits until its link is healed.
inline constexpr std::int32_t kUntilHealedMs = 1'000'000'000;

/// The faults that can keep a node out of a run's ending.
inline constexpr FaultSet kToleratedFaults{FaultKind::kCrash, FaultKind::kPartition,
                                           FaultKind::kPause};

/// A change of the links or nodes of a simulated network. It names no message, so it keeps its
/// meaning when other entries are removed.
struct NetworkChange {
  enum class Target : std::uint8_t {
    kNetwork,
    kDisks,       // syncs of the nodes `to` take `ms`
    kEnding,      // the nodes `to` have the fault while the others have to serve
    kInvariants,  // from now on, the verb is checked after each event
    kLag,         // all is healed, for as long as replicas may lag
  };
  /// None: the links are healed, and the nodes `to` are resumed and started.
  std::optional<FaultKind> fault{};
  NodeMask from = kAllNodes;
  NodeMask to = kAllNodes;  // also the victims of a fault of nodes
  bool both_ways = false;
  bool stays_down = false;  // after a crash, until it is healed
  std::int32_t ms = 0;      // of a delay, or the offset of a clock
  std::uint32_t count = 0;  // of the messages that it meets on each link; 0: all
  Target target = Target::kNetwork;
  bool keeps_unsynced = false;  // a crash loses nothing of `kept`
  bool varies = false;          // each message has a delay of its own, of up to `ms`

  bool operator==(const NetworkChange&) const = default;
};

/// When an entry happens on a simulated network, in virtual time.
struct NetworkTiming {
  enum class Trigger : std::uint8_t { kNone, kSend, kReceipt, kOwnCall };
  std::uint32_t after_ms = 0;  // since the entry before it
  /// It happens earlier, once `node` has sent or received `count` messages, or once the previous
  /// call of its client has ended.
  Trigger trigger = Trigger::kNone;
  std::uint32_t node = 0;
  std::uint32_t count = 0;
  /// How long the script waits for a call. It may still finish until its client's next one.
  std::optional<std::uint32_t> wait_ms{};
  bool tries_once = false;  // a rejected call goes to no other node
  /// Without a trigger, it happens earlier once the network has had so many events. 0: no limit.
  std::uint32_t events_max = 0;

  [[nodiscard]] bool counts_messages() const {
    return trigger == Trigger::kSend || trigger == Trigger::kReceipt;
  }
  bool operator==(const NetworkTiming&) const = default;
};

/// One line of a script. docs/spec/scripts.md describes the members as files have them.
struct ScriptEntry {
  enum class Kind : std::uint8_t {
    kCall,
    kFault,      // one of `faults`, between calls
    kLeave,      // the client leaves for good
    kFinalRead,  // of one key at every node, after all other entries
    kNetwork,    // `change`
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
  NetworkChange change{};
  NetworkTiming timing{};
  /// Neighbours that have this are a burst: each client goes through its own entries in a tight
  /// loop, and makes this one in so many rounds.
  std::uint32_t burst = 0;
  std::optional<ScriptHold> hold{};
  std::vector<ArmedPoint> points{};
  /// One of thousands of writes in a row. Its long fault lasts until they are made, and the last
  /// ones are left out if the store is slow or down.
  bool is_bulk = false;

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
