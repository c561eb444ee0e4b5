#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/keys/guarantee.h"
#include "checker/keys/keyed_history.h"

namespace causalcheck::keys {

/// The transaction that wrote the initial state, in front of all others.
inline constexpr TransactionIndex kInitialState = std::numeric_limits<TransactionIndex>::max();
inline constexpr OperationIndex kNoOperation = std::numeric_limits<OperationIndex>::max();

/// Why one transaction comes before another.
enum class Link : std::uint8_t {
  kSession,     // their session ran them in this order
  kReadFrom,    // the later one read what the earlier one wrote
  kReplaced,    // a read that could see both versions returned the later one
  kWriteWrite,  // ww: the version of `write` is before that of `read`, here a write of `to`
  kReadWrite,   // rw: `read`, of `from`, shows a version before that of `write`, of `to`
  kRealTime,    // the earlier one had ended when the later one was called
};

/// One step of a cycle: `from` comes before `to`.
struct Step {
  TransactionIndex from = 0;
  TransactionIndex to = 0;
  Link why = Link::kSession;
  /// The read that forces it; kNoOperation for kSession. For kReplaced it is an operation of a
  /// third transaction, which read the key from `to` although `from`, which wrote it too, was
  /// visible.
  OperationIndex read = kNoOperation;
  /// What `read` refers to: the write in `from`; kNoOperation for kSession.
  OperationIndex write = kNoOperation;
  /// The history does not show the order of the two versions; the step holds in the one assumed.
  bool assumed = false;
  bool operator==(const Step&) const = default;
};

/// The way in which a guarantee was broken.
enum class Reason : std::uint8_t {
  kNobodyWrote,       // a read shows what nobody wrote
  kAborted,           // a read shows what an aborted transaction wrote
  kOlder,             // a read shows an older version than one that counts for it
  kCameBack,          // a version came back that the session had seen replaced
  kNotFinal,          // a read shows what its writer replaced itself
  kFuture,            // a transaction read what it wrote only afterwards
  kNotOwnWrite,       // a transaction wrote a key and then read another version of it
  kTwoWriters,        // a transaction read one key from two others
  kCycle,             // transactions each of which comes before the next
  kNoSource,          // nothing that the read may have seen fits
  kNotLinearizable,   // no order that respects real time explains the key
  kLost,              // an acknowledged write is gone at the end
  kReplicasDiffer,    // at the end two replicas show different versions
  kSameVersionTwice,  // two conditional writes succeeded on one version
  kOppositeOrders,    // two lists have two elements in opposite orders, or one has one twice
  kDoubled,           // a list has an element twice that was appended once
  kMissingAppend,     // a list lacks an append that counts for it
  kDivergedLists,     // no single sequence of appends gives these lists
};

/// The name of a violation after Adya (1999) and Elle.
enum class Anomaly : std::uint8_t {
  kNone,
  kG0,        // a cycle of ww edges
  kG1a,       // an aborted write was read
  kG1b,       // an intermediate write was read
  kG1c,       // a cycle of ww and wr edges
  kInternal,  // a transaction contradicts its own reads or writes
  kDuplicateElements,
  kIncompatibleOrder,
  kLostUpdate,
  kGSingle,  // a cycle with one rw edge
  kLongFork,
  kGNonadjacent,    // a cycle with several rw edges, no two of them in a row
  kWriteSkew,       // G2-item: any other cycle; legal at snapshot isolation
  kNoVersionOrder,  // every order of the versions has some cycle
};

/// The id in reports: "G-single", "write-skew". Empty for kNone.
std::string_view to_string(Anomaly anomaly);

/// One violation: what somebody has to look at to see it. A value; every text is a function of it.
struct Finding {
  Reason reason = Reason::kCycle;
  /// The read or write that breaks the guarantee, then what it is held against.
  std::vector<OperationIndex> operations{};
  /// A shortest cycle, for kCycle; for kOlder how the newer version came to count.
  std::vector<Step> steps{};
  /// What was found at the end, for kLost and kReplicasDiffer.
  std::vector<FinalRead> final_reads{};
  Anomaly anomaly = Anomaly::kNone;
  /// Where `steps` assumes an order of two versions: the cycle that the opposite order closes.
  std::vector<Step> otherwise{};
  bool operator==(const Finding&) const = default;
};

enum class Answer : std::uint8_t { kHolds, kBreaks, kUnknown, kNotApplicable };

/// How one guarantee came out.
struct Judgement {
  Answer answer = Answer::kNotApplicable;
  std::string why{};  // for kUnknown and kNotApplicable: a clause in words
  std::optional<Finding> finding{};
  bool operator==(const Judgement&) const = default;
};

/// How all guarantees came out.
struct Verdicts {
  std::array<Judgement, kGuaranteeCount> judgements{};

  [[nodiscard]] const Judgement& operator[](Guarantee id) const {
    return judgements[static_cast<std::size_t>(id)];
  }
  [[nodiscard]] Judgement& operator[](Guarantee id) {
    return judgements[static_cast<std::size_t>(id)];
  }
  bool operator==(const Verdicts&) const = default;
};

}  // namespace causalcheck::keys
