#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "checker/history.h"
#include "checker/verdict.h"

namespace causalcheck {

/// One line of a counterexample.
struct ShownCall {
  enum class Kind : std::uint8_t { kCall, kFinalRead, kFault, kGap, kMessage, kOutput, kNote };
  /// What a line may have to do with the failure. A long run is folded by that.
  enum class Bearing : std::uint8_t {
    kOwed,         // the last acknowledged write to its keys, or a rejected one that it shows
    kMayLoseData,  // a fault of a process or a disk
    kRewrites,     // a reopening or maintenance
    kDisturbs,     // another fault that lasts or meets an involved call, or the end of all faults
    kOnKeys,       // a write that may reach the failure's keys, or a move of one of its clients
    kUnknown,
    kNone,  // a sync, a reconnection, or a call that failed on other keys
  };
  Kind kind = Kind::kCall;
  std::string client{};    // of a kCall
  std::string text{};      // get("k1") -> "v1"
  std::string expected{};  // of the read that is wrong
  Position start = 0;
  Position end = 0;
  bool is_involved = false;
  std::vector<OperationIndex> operations{};
  std::vector<std::string> steps{};  // of a transaction: one text for each operation
  // On a simulated network.
  std::optional<double> ms{};
  std::optional<std::uint32_t> node{};  // of a call or a note
  // Of a table.
  std::string method{};
  std::size_t count = 1;  // of the like calls that are folded into this line
  Bearing bearing = Bearing::kUnknown;
};

/// One call happened before another. They are named by their starts.
struct ShownLink {
  Position from = 0;
  Position to = 0;
  Principle why = Principle::kClientOrder;
};

/// A failure of a key-value store, as the calls that its author knows. Every text and picture of
/// such a failure is made from this.
struct Counterexample {
  std::string heading{};  // "read-your-writes breaks", or "error"
  std::string sentence{};
  std::vector<ShownCall> calls{};  // by start; of a long run, those that matter
  std::string cycle{};             // of transactions, or the chain of `links`; in lines
  std::vector<std::string> advice{};
  std::string fingerprint{};
  std::vector<ShownLink> links{};  // from a write to the read that misses it
};

/// "model breaks". A crash or a sanitizer's report is no matter of a guarantee: "the run breaks".
[[nodiscard]] std::string heading_of_violation(const Violation& violation);

[[nodiscard]] ShownCall shown_fault(const FaultWindow& fault);

/// None for a log or a feed, whose explanation is its proof. A null `violation` stands for the
/// first error that no fault explains.
[[nodiscard]] std::optional<Counterexample> counterexample_of(const Violation* violation,
                                                              const History& history);

/// The calls, one a line, or with a column for each client where they overlap.
[[nodiscard]] std::string calls_text(const std::vector<ShownCall>& calls);
/// Ends with a newline.
[[nodiscard]] std::string to_string(const Counterexample& counterexample);

/// The main failure of a run alone, as a counterexample or a proof. Empty if there is none.
[[nodiscard]] std::string failure_text(const Report& report, const History& history);
/// The same of a replay. That looks for no cause, so its fingerprint may not be the campaign's.
[[nodiscard]] std::string replayed_failure_text(const Report& report, const History& history);

/// Its first line.
[[nodiscard]] std::string failure_headline(const Report& report, const History& history);

}  // namespace causalcheck
