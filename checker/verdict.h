#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/declaration.h"
#include "checker/history.h"

namespace causalcheck {

/// Why one event must precede another (docs/spec/semantics.md, "Clauses").
enum class Principle : std::uint8_t {
  kClientOrder = 1,        // P1: a client's own order
  kSendBeforeReceive = 2,  // P2: a publish precedes every observation of it
  kObservedOrder = 3,      // P3: what a client observed first was published first
};

/// One event: a client's step, and the number that grounds it. Printed like "C2".
struct Symbol {
  ClientId client = 0;
  std::uint32_t step = 0;  // the client's own count from 1; 0 is the synthetic start
  Position number = 0;     // its grounding; 0 for step 0
  bool operator==(const Symbol&) const = default;
};

/// The claim "`before` happened before `after`", and the operation that taught it.
struct Clause {
  Principle why = Principle::kClientOrder;
  Symbol before{};
  Symbol after{};
  OperationIndex learned_from = 0;
  bool operator==(const Clause&) const = default;
};

/// The concrete way in which a guarantee was broken. Each belongs to one rule of
/// docs/spec/semantics.md.
enum class Reason : std::uint8_t {
  kObservedAgainstOrder,    // a message was observed after one that it precedes
  kReadNothing,             // nothing was read where something had to be there
  kReadOlder,               // an older message (no slots) was read
  kReadSmallerSlot,         // a smaller slot was read
  kFirstSlotsAgainstOrder,  // the log holds an effect in front of its cause
  kEffectWithoutCause,      // at the end a reader or the log has the effect and not the cause
  kNoCommonOrder,           // the orders of all receivers close a cycle
  kRefutedByRecordedOrder,  // --grounding instrumentation: false by event numbers only
  kMissingAtDrain,          // an acknowledged message is not in the durable log
  kReplacedAtDrain,         // its slot, or its topic, holds another message
  kNeverDelivered,          // an acknowledged message did not reach a live reader
  kSlotHeldTwoMessages,
  kIdStoodForTwoMessages,
  kHoleInLog,
  kMessageInTwoSlots,
  kFailedIsVisible,
  kNobodyWrote,
  kPayloadDiffers,
  kUndecodable,
  kAgainstRealTime,   // a later operation has the smaller slot
  kReplacedTwice,     // two conditional writes replaced the same message
  kFracturedRead,     // a transaction read a part of what another one wrote, and older ones beside
  kUnfinishedRead,    // a read shows what the transaction that wrote it replaced, or its own will
                      // write
  kTransactionCycle,  // no one order of what transactions wrote explains what others read
  kNothingFits,       // a transaction found nothing where no delete explains it
  kDifferentDeliveries,   // of two members that go on together, one lacks a message
  kDeliveredInOtherView,  // than the one in which it was sent
  kDeliveredWithoutView,  // by somebody who had installed none
  kStaleRead,             // a read shows a value that was replaced before the read was called
  kNotLinearizable,       // no order that respects real time explains the operations on a key
  kReplicasDiffer,        // two final reads of a key show different values
  kOppositeOrders,        // two final reads of a log disagree on its order, or one has a repeat
  kNoOrderForClient,      // no one order of the writes explains all reads of a client
  kDependencyCycle,       // transactions each of which has to come before the next
  kStoreFailed,           // it did not open again, crashed or hung; `anomaly` says which
  kReplicaLacksWrite,     // at the end one node has an acknowledged message, and another lacks it
  kAgainstModel,  // no state of the model allows the result of a call; `anomaly` names the methods
};

/// Why one transaction has to come before another, after Adya 1999.
enum class DependencyKind : std::uint8_t {
  kSession,     // one client ran them in this order
  kWriteRead,   // the later one read what the earlier one wrote
  kWriteWrite,  // the later one overwrote what the earlier one wrote
  kReadWrite,   // the later one overwrote what the earlier one read
  kRealTime,    // the earlier one had ended when the later one was called
};

/// One edge of a cycle of transactions, between an operation of each.
struct TransactionEdge {
  DependencyKind kind = DependencyKind::kSession;
  OperationIndex from = 0;
  OperationIndex to = 0;
  bool assumed = false;  // it rests on an order of two writes that the history does not show
  bool operator==(const TransactionEdge&) const = default;
};

namespace model {
struct Failure;
}

/// Holds what the checks of a table have found, and compares it by value. Null for other runs.
struct SharedFailure : std::shared_ptr<const model::Failure> {
  bool operator==(const SharedFailure& other) const;
};

/// One way in which a history breaks a guarantee. A value; every text and picture is a function of
/// it.
struct Violation {
  Guarantee guarantee = Guarantee::kCausal;
  Reason reason = Reason::kObservedAgainstOrder;
  /// True when no order of events can satisfy `broken`: it and `chain` close a cycle. False when
  /// only the recorded order, or the backend's own slots, are at odds with it.
  bool contradiction = false;
  std::optional<Clause> broken{};
  /// The shortest chain of clauses from `broken.after` to `broken.before`.
  std::vector<Clause> chain{};
  /// The operations a reader has to look at, in the order in which the sentence names them.
  std::vector<OperationIndex> operations{};
  /// Publishes on the chain whose outcome is still open: while there is one, the violation may go
  /// away.
  bool pending = false;
  /// The entries of History::views that the sentence speaks of, in its order.
  std::vector<ViewIndex> views{};
  /// For kDependencyCycle: the name of the anomaly, such as "write-skew", and the cycle.
  std::string anomaly{};
  std::vector<TransactionEdge> cycle{};
  /// Where `cycle` assumes an order of two writes: the cycle that the opposite order has.
  std::vector<TransactionEdge> other_cycle{};
  /// What tells this bug from others of its kind, such as the top frames of a crash. Empty if only
  /// the kind is known.
  std::string cause{};
  /// In the run of a table, this replaces `operations` and the clauses.
  SharedFailure failure{};
  /// The kinds of fault that its shrunk run has, sorted, if `cause` does not tell it from other
  /// bugs.
  std::optional<std::vector<std::string>> needed_faults{};
  /// With those, of a wrong result after a kill or a power loss: which writes the store loses.
  std::string extent{};
  bool operator==(const Violation&) const = default;
};

enum class Answer : std::uint8_t { kHolds, kBreaks, kNotApplicable };

/// Why `no-lost-updates`, and what speaks of transactions or of views, do not apply.
inline constexpr std::string_view kNoConditionalWrites = "there are no conditional writes";
inline constexpr std::string_view kNoTransactions = "there are no transactions";
inline constexpr std::string_view kNoViews = "there are no views";
/// Why an opt-in guarantee was not checked.
inline constexpr std::string_view kNotAskedFor = "not asked for";
/// Why a run of the whole API says nothing of the other guarantees.
inline constexpr std::string_view kOnlyModel = "only the model was checked";
/// Whether `why` is one of these: pages and texts for people leave out a line that says so.
constexpr bool goes_without_saying(std::string_view why) {
  return why == kNoConditionalWrites || why == kNoTransactions || why == kNoViews ||
         why == kNotAskedFor || why == kOnlyModel;
}

/// How one guarantee came out.
struct Judgement {
  Answer answer = Answer::kNotApplicable;
  /// How often it was judged where it could have failed. 0 with kHolds: nothing could have broken
  /// it.
  std::uint64_t judged = 0;
  /// How often it failed. `violation` is the first of them.
  std::uint64_t broken = 0;
  std::optional<Violation> violation{};
  /// For kNotApplicable: the reason, a clause in words.
  std::string why{};
  /// False when the backend does not claim it; the answer is then kNotApplicable, unless asked for.
  bool claimed = false;
  /// For kNotApplicable: it applies, and the checker could not decide it. The run is then unknown.
  bool undecided = false;
  /// One violation for each further fingerprint that broke it, in the order they were found.
  std::vector<Violation> others{};
  /// It broke in a way that the user has accepted as a known failure.
  bool known = false;
  bool operator==(const Judgement&) const = default;
};

/// Records `violation` as the first one, or among `others` if its fingerprint is new.
void add_violation(Judgement& judgement, Violation violation);

/// What the run exercised.
struct Counts {
  std::uint64_t operations = 0;        // of clients, without the drain
  std::uint64_t publishes = 0;         // events
  std::uint64_t observes = 0;          // events
  std::uint64_t foreign_observes = 0;  // of another client's message
  std::uint64_t clauses_p1 = 0;
  std::uint64_t clauses_p2 = 0;
  std::uint64_t clauses_p3 = 0;  // observed pairs that the judged level orders
  std::uint64_t reads_nothing = 0;
  std::uint64_t repeats = 0;     // latest: an equal answer again
  std::uint64_t duplicates = 0;  // feed: a copy after the first
  std::uint64_t skipped = 0;     // latest: slots jumped over by a reader
  std::uint64_t overlaps = 0;    // operations called while another client's was open
  std::uint64_t info = 0;        // operations with unknown outcome
  std::uint64_t fail = 0;
  bool operator==(const Counts&) const = default;
};

enum class Verdict : std::uint8_t { kHolds, kBreaks, kUnknown };

/// The judgement of one history.
struct Report {
  Verdict verdict = Verdict::kUnknown;
  std::string why{};  // for kUnknown
  bool contaminated = false;
  bool cut_off = false;
  bool vacuous = false;
  std::array<Judgement, kGuaranteeCount> guarantees{};
  Counts counts{};
  /// For each of History::api_calls, whether a checker could have rejected its result or effect.
  std::vector<bool> decided_calls{};

  [[nodiscard]] const Judgement& operator[](Guarantee id) const {
    return guarantees[static_cast<std::size_t>(id)];
  }
  [[nodiscard]] Judgement& operator[](Guarantee id) {
    return guarantees[static_cast<std::size_t>(id)];
  }
  bool operator==(const Report&) const = default;
};

/// Derives the verdict from the rest of `report`. It breaks if a guarantee does. It holds only if
/// it is whole, could have broken, and nothing gives a reason against it. No other code sets it.
void conclude(Report& report);
/// Makes the verdict unknown for the reason `why`, unless something broke.
void doubt(std::string why, Report& report);

/// The violation that a failing run is filed under: of the first broken guarantee, in the order of
/// reports. Null when none is.
[[nodiscard]] const Violation* first_broken(const Report& report);

/// One violation for each fingerprint in `report`, in the order of reports.
[[nodiscard]] std::vector<const Violation*> all_violations(const Report& report);

/// How P3 is read at level `total`: by happened-before, or literally by event number as the
/// prototypes did (`send(previous) < send(m)`).
enum class Grounding : std::uint8_t { kHappenedBefore, kInstrumentation };

std::string_view to_string(Principle why);
std::string_view to_string(Reason reason);
std::string_view to_string(DependencyKind kind);
std::string_view to_string(Answer answer);
std::string_view to_string(Verdict verdict);

/// Eight hex digits, equal for violations of one kind: same guarantee, reason, class and anomaly.
std::string kind_fingerprint(const Violation& violation);
/// The same for violations with one cause. Without a cause or needed faults, it is that of the
/// kind.
std::string fingerprint(const Violation& violation);
/// Whether `digits` is the fingerprint of the violation's cause, needed faults or kind.
bool has_fingerprint(const Violation& violation, std::string_view digits);
/// The same of the words that tell a kind.
std::string fingerprint(std::initializer_list<std::string_view> words);

}  // namespace causalcheck
