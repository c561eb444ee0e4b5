#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <vector>

#include "checker/history.h"
#include "checker/keys/guarantee.h"
#include "checker/keys/name_table.h"

/// Histories of reads and writes of keys, alone or in transactions, and their judge.
///
/// HistoryBuilder makes a KeyedHistory, judge() makes a Judgement of it (docs/spec/keys.md).
namespace causalcheck::keys {

/// Indices into the columns of a KeyedHistory. Dense from 0.
using SessionIndex = std::uint32_t;
using TransactionIndex = std::uint32_t;
using KeyIndex = std::uint32_t;

/// What a write wrote and a read found: a number, or a text that `KeyedHistory::texts` has.
///
/// Numbers are below kFirstText and stand for themselves; text i is kFirstText + i.
using Value = std::uint64_t;
inline constexpr Value kFirstText = Value{1} << 63U;
/// The key has no value: what a delete leaves, and what a read of it finds. Also the initial state.
inline constexpr Value kNoValue = std::numeric_limits<Value>::max();
/// In `KeyedHistory::expected`: the write asked for no version.
inline constexpr Value kUnconditional = kNoValue - 1;

enum class Action : std::uint8_t {
  kWrite,
  kDelete,  // its value is kNoValue, or what a read of the deleted key shows
  kRead,
  kReadOther,  // a read that found something else than `value`, as a failed compare-and-set does
};

/// One read or write of one key.
struct KeyedOperation {
  Value value = kNoValue;
  KeyIndex key = 0;
  Action action = Action::kRead;
  [[nodiscard]] bool is_read() const { return action >= Action::kRead; }
  bool operator==(const KeyedOperation&) const = default;
};
static_assert(sizeof(KeyedOperation) == 16);

/// What a read after the end of the run found, when everything had come to rest.
struct FinalRead {
  Value value = kNoValue;
  KeyIndex key = 0;
  std::uint32_t replica = 0;  // who answered; replicas are compared with each other
  Slot revision = kNoSlot;
  bool operator==(const FinalRead&) const = default;
};

/// The elements of one list, oldest first, as the operation `read` showed them.
struct ListRead {
  KeyIndex key = 0;
  OperationIndex read = 0;
  std::vector<Value> elements{};
  bool operator==(const ListRead&) const = default;
};

/// The list that one read showed: the first `length` elements of `KeyedHistory::lists[list]`.
struct ListPrefix {
  std::uint32_t list = 0;
  std::uint32_t length = 0;
  bool operator==(const ListPrefix&) const = default;
};

/// For how long the revisions of a key ascend.
enum class Revisions : std::uint8_t { kForEver, kUntilDeleted };
/// Whether a transaction reads its own writes, or the snapshot with which it began.
enum class OwnWrites : std::uint8_t { kSeen, kHidden };
/// What read-atomic asks of a transaction: the newest that its session wrote, too, or only that it
/// shows others whole.
enum class Snapshots : std::uint8_t { kKnowTheirSession, kMayBeOld };
/// What a value that nobody wrote says: it is made up, or the history begins in the middle.
enum class Unwritten : std::uint8_t { kNeverWas, kWasThereBefore };

/// What the store says of itself.
///
/// `claims` is what it promises beside the versions it shows: a promise also says what other
/// guarantees may build on (docs/spec/keys.md). The defaults are those of a file that says nothing.
struct StoreRules {
  Revisions revisions = Revisions::kForEver;
  OwnWrites own_writes = OwnWrites::kSeen;
  Retries retries = Retries::kUndeclared;
  Unwritten unwritten = Unwritten::kNeverWas;
  Snapshots snapshots = Snapshots::kKnowTheirSession;
  GuaranteeSet claims = kUsualGuarantees;
  bool operator==(const StoreRules&) const = default;
};

/// What clients of a store of keys did and saw.
///
/// Operations lie in program order, transaction after transaction, session after session: those of
/// transaction t are `operations[transaction_begin[t]]` up to `transaction_begin[t + 1]`, the
/// transactions of session s are `session_begin[s]` up to `session_begin[s + 1]`. A single
/// operation is a transaction of one. Columns that nobody filled are empty.
struct KeyedHistory {
  std::vector<KeyedOperation> operations{};
  std::vector<std::uint32_t> transaction_begin{0};
  std::vector<TransactionIndex> session_begin{0};
  std::vector<Outcome> outcomes{};  // one a transaction

  /// One each operation, or none: the store's own number of the version that was written or read
  /// (kNoSlot: not told); the version that a conditional write asked for; the line in the file.
  std::vector<Slot> revisions{};
  std::vector<Value> expected{};
  std::vector<std::uint32_t> lines{};

  /// One each transaction, or none: when it was called and when it had ended (kNever: it has not).
  /// Any clock will do that all clients share.
  std::vector<Position> called{};
  std::vector<Position> ended{};

  /// The transactions in the order in which the file had them; empty when that is their order here.
  /// It says nothing, but the judge is fastest when it is near the order in which they happened.
  std::vector<TransactionIndex> recorded{};

  std::vector<FinalRead> final_reads{};
  std::vector<ListRead> lists{};

  NameTable sessions{};
  NameTable keys{};
  NameTable texts{};
  StoreRules rules{};

  /// One each operation, or none: whether a write appends to a list rather than replaces the value;
  /// the list that a read showed. Without `appends` a list is judged by its last element.
  std::vector<char> appends{};
  std::vector<ListPrefix> prefixes{};
  /// One each key, or none: the value that kNoValue stands for, where a key starts with one.
  std::vector<Value> initial_values{};

  [[nodiscard]] bool is_append(OperationIndex at) const {
    return !appends.empty() && appends[at] != 0;
  }
  /// The elements that a read showed; none for any other operation.
  [[nodiscard]] std::span<const Value> list_of(OperationIndex read) const {
    if (prefixes.empty() || prefixes[read].length == 0) return {};
    return {lists[prefixes[read].list].elements.data(), prefixes[read].length};
  }
  /// Whether what a transaction wrote cannot land again, after others have replaced it.
  [[nodiscard]] bool settled(TransactionIndex writer) const {
    if (rules.retries == Retries::kUndeclared) return outcomes[writer] == Outcome::kOk;
    return rules.retries == Retries::kNone;
  }
  /// Whether a transaction had ended when another was called, where times are known. One of
  /// unknown outcome may take effect long after its client gave up.
  [[nodiscard]] bool ended_before(TransactionIndex one, TransactionIndex other) const {
    return !called.empty() && outcomes[one] == Outcome::kOk && ended[one] < called[other];
  }
  [[nodiscard]] std::size_t session_count() const { return session_begin.size() - 1; }
  [[nodiscard]] std::size_t transaction_count() const { return transaction_begin.size() - 1; }
  [[nodiscard]] std::size_t key_count() const { return keys.size(); }
};

/// The value as the file has it; "nothing" for kNoValue.
std::string value_text(const KeyedHistory& history, Value value);

}  // namespace causalcheck::keys
