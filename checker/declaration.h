#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "checker/enum_set.h"

namespace causalcheck {

/// What is judged; docs/spec/semantics.md says when each breaks. In the order reports list them.
enum class Guarantee : std::uint8_t {
  kNoLostWrites,       // SG-1
  kReadYourWrites,     // SG-2
  kMonotonicReads,     // SG-3
  kMonotonicWrites,    // Terry et al. 1994
  kWritesFollowReads,  // Terry et al. 1994
  kFifo,               // P3 for one sender's messages
  kCausal,             // P3 for messages ordered by happened-before
  kTotal,              // P3 for all messages of a topic
  kDelivery,           // no gaps in a feed
  kIdentity,           // one slot one message, one id one payload
  kOutcome,            // what failed stays invisible
  kIntegrity,          // only what was written is ever read
  kRealTime,           // linearizability of the log, slots as the witness order
  kNoLostUpdates,      // of conditional writes, one alone replaces a message
  kReadCommitted,      // of transactions, as the next two: docs/spec/keys.md
  kReadAtomic,
  kCausalConvergence,
  kVirtualSynchrony,  // of a group: who goes on together has delivered the same
  // The rest are opt-in, and defined in docs/spec/keys.md.
  kCausalMemory,
  kConvergence,
  kVersionOrder,
  kSnapshotIsolation,
  kSerializable,
  kStrongSessionSnapshotIsolation,
  kStrongSessionSerializable,
  kStrongSnapshotIsolation,
  kStrictSerializable,
  // Of sync engines alone: docs/spec/semantics.md, "Documents".
  kNoDuplicates,
  kOrder,
  kAddWins,
  kMoves,
  // Opt-in, and claimed by any history in which the store failed.
  kAvailability,
  // Claimed by any run of the whole API: docs/reference/tables.md.
  kModel,
  // More of sync engines alone. They come last because checkpoints store these values.
  kReload,
  kIdempotence,
  kChangeEvents,
};
inline constexpr std::size_t kGuaranteeCount = 36;
static_assert(kGuaranteeCount <= 64, "an EnumSet has 64 bits");

/// Whether only the checker of documents knows `id`.
constexpr bool is_of_documents(Guarantee id) {
  return (id >= Guarantee::kNoDuplicates && id <= Guarantee::kMoves) ||
         (id >= Guarantee::kReload && id <= Guarantee::kChangeEvents);
}

/// Whether `id` is checked, and has a line in reports, only when it is claimed by name.
constexpr bool is_opt_in(Guarantee id) { return id >= Guarantee::kCausalMemory; }

/// Whether `id` is snapshot isolation, serializability, or a variant of them.
constexpr bool is_isolation_level(Guarantee id) {
  return id >= Guarantee::kSnapshotIsolation && id <= Guarantee::kStrictSerializable;
}

/// Whether `id` speaks of transactions, and so of nothing in a run without any.
constexpr bool is_of_transactions(Guarantee id) {
  return (id >= Guarantee::kReadCommitted && id <= Guarantee::kCausalConvergence) ||
         is_isolation_level(id);
}

using GuaranteeSet = EnumSet<Guarantee>;

/// Whether messages get positions: none, positions with gaps, or positions without.
enum class Slots : std::uint8_t { kNone, kSparse, kContiguous };
/// A poll that resolves the freshest message, or a feed that hands over one after another.
enum class Reads : std::uint8_t { kLatest, kFeed };
/// Which pairs of messages P3 speaks about; each level contains the ones before it.
enum class Level : std::uint8_t { kFifo, kCausal, kTotal };
/// Whether order is promised inside one topic or across all.
enum class Scope : std::uint8_t { kTopic, kAll };
/// Whether an acknowledged message may occupy two slots. Nothing declared, nothing asserted.
enum class Retries : std::uint8_t { kUndeclared, kNone, kAtLeastOnce };
/// What can still be found of a topic: every message, or the newest alone, as of a key that is
/// overwritten, or the newest unless it was evicted. Undeclared: a log with slots or in a feed,
/// else the newest.
enum class Keeps : std::uint8_t { kUndeclared, kLog, kLatest, kCache };
/// What a delete leaves behind. Undeclared: a mark where a log is kept, else either.
enum class Deletes : std::uint8_t {
  kMarked,        // a message like any other: it is read as a delete, with its payload
  kLeaveNothing,  // what was there is gone, and a reader finds nothing
  kNone,          // there are no deletes
  kUndeclared,
};
/// How long the slots of a topic go on: for ever, until a delete after which they start over, or
/// not at all, where what is told as a slot has no order. Undeclared: for ever.
enum class Revisions : std::uint8_t { kUndeclared, kForEver, kUntilDeleted, kNone };

/// What a backend says of itself (docs/spec/exec-protocol.md, "What hello declares").
///
/// `claims` is what gets judged beside what every backend owes; `offers` is what the chosen
/// settings are documented to give. Levels are not listed in the sets: `level` stands for itself
/// and for all levels below it. `waived` is not judged whatever else is said: what every backend
/// owes and these settings do not offer, when only what is offered is asked for. The defaults are
/// those of a history without a header.
struct Declaration {
  Slots slots = Slots::kNone;
  Reads reads = Reads::kLatest;
  Level level = Level::kCausal;
  Scope scope = Scope::kAll;
  Retries retries = Retries::kUndeclared;
  GuaranteeSet claims{Guarantee::kReadYourWrites, Guarantee::kMonotonicReads,
                      Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads};
  GuaranteeSet offers{};
  GuaranteeSet waived{};
  Keeps keeps = Keeps::kUndeclared;
  Deletes deletes = Deletes::kUndeclared;
  Revisions revisions = Revisions::kUndeclared;
  /// A node need not hold every write, as with shards or quorums without repair.
  bool partial_replicas = false;
  bool operator==(const Declaration&) const = default;
};

/// Whether an older message cannot be found any more once a newer one replaced it.
bool keeps_only_latest(const Declaration& declared);

/// Whether any key may be gone at any time, so that a read which finds nothing proves nothing.
bool may_forget(const Declaration& declared);

/// Whether a larger slot means a newer message, at least as long as nothing is deleted.
bool slots_tell_order(const Declaration& declared);

/// Whether a read that finds nothing may show a delete.
bool deletes_read_as_nothing(const Declaration& declared);

/// Whether `id` is judged of a backend that declares this: what every backend owes, the levels up
/// to the declared one, and what it claims, but for what is waived. Not whether it applies
/// (docs/spec/semantics.md, "Guarantees").
bool is_claimed(const Declaration& declared, Guarantee id);

/// Whether `declared` claims any isolation level.
bool claims_isolation(const Declaration& declared);

/// The ids used in files, on the command line and in reports, and back. Parsing knows exactly
/// these, and "linearizable" and "linearizability" for real-time.
std::string_view to_string(Guarantee id);
std::string_view to_string(Slots value);
std::string_view to_string(Reads value);
std::string_view to_string(Level value);
std::string_view to_string(Scope value);
std::string_view to_string(Retries value);
std::string_view to_string(Keeps value);
std::string_view to_string(Deletes value);
std::string_view to_string(Revisions value);
std::optional<Guarantee> parse_guarantee(std::string_view text);
std::optional<Slots> parse_slots(std::string_view text);
std::optional<Reads> parse_reads(std::string_view text);
std::optional<Level> parse_level(std::string_view text);
std::optional<Scope> parse_scope(std::string_view text);
std::optional<Retries> parse_retries(std::string_view text);
std::optional<Keeps> parse_keeps(std::string_view text);
std::optional<Deletes> parse_deletes(std::string_view text);
std::optional<Revisions> parse_revisions(std::string_view text);
/// True for "partial", false for "full".
std::optional<bool> parse_partial_replicas(std::string_view text);

/// Every guarantee, in report order.
const std::vector<Guarantee>& all_guarantees();

}  // namespace causalcheck
