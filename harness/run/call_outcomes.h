#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "harness/store/value_shape.h"
#include "harness/store/verb.h"
#include "harness/workload/cascade/latency.h"

namespace causalcheck {

/// Whether it is a call of OptionalMethods. A library finds those by their names, so one that never
/// works may be a method with another meaning.
constexpr bool is_optional_method(CallType type) { return type >= CallType::kList; }

/// "write", "compare-and-set", ...
[[nodiscard]] std::string_view to_string(CallType type);

/// What became of the calls of one type, in a run or a campaign. A call that is in none of the
/// groups failed while an injected fault was in force.
struct CallOutcomes {
  std::uint64_t calls = 0;
  std::uint64_t succeeded = 0;
  CallErrors refused{};      // a condition that did not hold, or a transaction conflict: no error
  CallErrors unexplained{};  // no injected fault accounts for them
  CallErrors recovering{};   // after a fault, while the store had time to recover
  /// Those that still failed when the time to recover was over.
  CallErrors overdue{};
  /// The longest series of unexplained errors on one key that lasted to the end of a run.
  CallErrors final_series{};
  /// Series of `recovering` errors on one key that a success ended, and that the run's end did.
  std::uint64_t outages_ended = 0;
  CallErrors outages_open{};
  /// The unexplained errors that an adapter may have caused: a plain write that was rejected, as a
  /// conflict is, or a read of a key that may have had no value.
  std::uint64_t avoidable = 0;

  void merge(const CallOutcomes& other);
  bool operator==(const CallOutcomes&) const = default;
};

/// By CallType.
using AllCallOutcomes = std::array<CallOutcomes, kCallTypeCount>;

/// What became of the writes of one kind of value, other than ordinary ones. A refusal counts here,
/// and not in CallOutcomes, once it has proved to be a limit of the store. Lengths are in bytes.
struct ValueOutcomes {
  std::uint64_t accepted = 0;
  std::uint64_t longest_accepted = 0;
  CallErrors refused{};
  std::uint64_t shortest_refused = 0;

  void merge(const ValueOutcomes& other);
  bool operator==(const ValueOutcomes&) const = default;
};

/// By ValueKind.
using AllValueOutcomes = std::array<ValueOutcomes, kValueKindNames.size()>;

/// What the store offered, and how far a run or a campaign went. The defaults state nothing, as is
/// right for a checkpoint that is older than a member.
struct Coverage {
  std::uint32_t offered_calls = 0;   // a bit for each CallType
  std::uint32_t offered_faults = 0;  // by an adapter program; a bit for each FaultKind
  bool offers_expiry = false;
  std::uint64_t expiring_writes = 0;
  bool lacks_delete = false;           // of a key-value store
  bool lacks_read_then_write = false;  // its transactions cannot write a key that they read
  std::uint32_t topics = 0;            // the most that a run had
  std::uint32_t keys_alive = 0;        // the most keys that had a value at once; 0 for a log
  /// The methods that an adapter lacks, each with a similar name that it has: "delete", "del".
  std::map<std::string, std::string> near_misses{};
  /// Of the whole API: the successful calls of each method, and what runs left out, with the
  /// reason.
  std::map<std::string, std::uint64_t> api_calls{};
  std::map<std::string, std::string> left_out{};
  /// Of the whole API: the decided calls (Report::decided_calls) of each method, and of the runs
  /// with each choice of an option, such as "page=64". What is offered and has none is listed too.
  std::map<std::string, std::uint64_t> decided{};
  std::map<std::string, std::uint64_t> decided_by_option{};
  /// The calls of each method that were refused or failed before any fault was injected.
  std::map<std::string, CallErrors> api_errors{};
  bool is_strict = false;               // a gap makes the verdict unknown,
  std::vector<std::string> untested{};  // unless it is one of these; sorted
  /// By consistency level, claimed or not: the runs that decided it, and of a broken one the text
  /// that leads to its counterexample.
  std::map<std::string, std::uint64_t> levels{};
  std::map<std::string, std::string> broken_levels{};
  /// By fault and then by verb: the decided calls of a table that ended after such a fault began.
  std::map<std::string, std::map<std::string, std::uint64_t>> decided_after_fault{};
  /// The campaign repeats one seed of a table, which need not reach every verb, fault and claim.
  bool is_one_seed = false;
  /// Of nodes in real time: the messages between them, and the calls that were made meanwhile.
  std::uint64_t node_messages = 0;
  std::uint64_t node_calls = 0;
  /// Of runs with bursts: the calls, and those that began before the previous one had returned.
  std::uint64_t burst_calls = 0;
  std::uint64_t burst_overlaps = 0;
  /// Of a simulation: the steps of its small programs and of all other runs, and by method the
  /// masks of SimulatedWork.
  std::uint64_t small_steps = 0;
  std::uint64_t other_steps = 0;
  std::map<std::string, std::uint64_t> points_seen{};
  std::map<std::string, std::uint64_t> points_held{};
  /// By the name that the store gives to `buggify` or `sometimes`: the runs that reached it, and
  /// those in which it was true. The first also has the names that the contract lists.
  std::map<std::string, std::uint64_t> runs_at_point{};
  std::map<std::string, std::uint64_t> runs_with_true_point{};
  /// By fault, and then by each site of the store's file calls that was seen: the aimed faults that
  /// have hit it.
  std::map<std::string, std::map<std::string, std::uint64_t>> faults_at_site{};
  /// The test of a table allows one client at a time, as a library with one writer needs. So it
  /// owes no race.
  bool has_one_client = false;

  void offer(CallType type) { offered_calls |= 1U << static_cast<unsigned>(type); }
  [[nodiscard]] bool offers(CallType type) const {
    return (offered_calls >> static_cast<unsigned>(type) & 1U) != 0;
  }
  void merge(const Coverage& other);
  bool operator==(const Coverage&) const = default;
};

}  // namespace causalcheck
