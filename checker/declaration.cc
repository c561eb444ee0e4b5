#include "checker/declaration.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace causalcheck {
namespace {

template <class T, std::size_t N>
using Names = std::array<std::pair<T, std::string_view>, N>;

constexpr Names<Guarantee, kGuaranteeCount> kGuarantees{{
    {Guarantee::kNoLostWrites, "no-lost-writes"},
    {Guarantee::kReadYourWrites, "read-your-writes"},
    {Guarantee::kMonotonicReads, "monotonic-reads"},
    {Guarantee::kMonotonicWrites, "monotonic-writes"},
    {Guarantee::kWritesFollowReads, "writes-follow-reads"},
    {Guarantee::kFifo, "fifo"},
    {Guarantee::kCausal, "causal"},
    {Guarantee::kTotal, "total"},
    {Guarantee::kDelivery, "delivery"},
    {Guarantee::kIdentity, "identity"},
    {Guarantee::kOutcome, "outcome"},
    {Guarantee::kIntegrity, "integrity"},
    {Guarantee::kRealTime, "real-time"},
    {Guarantee::kNoLostUpdates, "no-lost-updates"},
    {Guarantee::kReadCommitted, "read-committed"},
    {Guarantee::kReadAtomic, "read-atomic"},
    {Guarantee::kCausalConvergence, "causal-convergence"},
    {Guarantee::kVirtualSynchrony, "virtual-synchrony"},
    {Guarantee::kCausalMemory, "causal-memory"},
    {Guarantee::kConvergence, "convergence"},
    {Guarantee::kVersionOrder, "version-order"},
    {Guarantee::kSnapshotIsolation, "snapshot-isolation"},
    {Guarantee::kSerializable, "serializable"},
    {Guarantee::kStrongSessionSnapshotIsolation, "strong-session-snapshot-isolation"},
    {Guarantee::kStrongSessionSerializable, "strong-session-serializable"},
    {Guarantee::kStrongSnapshotIsolation, "strong-snapshot-isolation"},
    {Guarantee::kStrictSerializable, "strict-serializable"},
    {Guarantee::kNoDuplicates, "no-duplicates"},
    {Guarantee::kOrder, "order"},
    {Guarantee::kAddWins, "add-wins"},
    {Guarantee::kMoves, "moves"},
    {Guarantee::kAvailability, "availability"},
    {Guarantee::kModel, "model"},
    {Guarantee::kReload, "reload"},
    {Guarantee::kIdempotence, "idempotence"},
    {Guarantee::kChangeEvents, "change-events"},
}};
constexpr Names<Slots, 3> kSlots{
    {{Slots::kNone, "none"}, {Slots::kSparse, "sparse"}, {Slots::kContiguous, "contiguous"}}};
constexpr Names<Reads, 2> kReads{{{Reads::kLatest, "latest"}, {Reads::kFeed, "feed"}}};
constexpr Names<Level, 3> kLevels{
    {{Level::kFifo, "fifo"}, {Level::kCausal, "causal"}, {Level::kTotal, "total"}}};
constexpr Names<Scope, 2> kScopes{{{Scope::kTopic, "topic"}, {Scope::kAll, "all"}}};
// What is undeclared has no word: the field is left out.
constexpr Names<Retries, 2> kRetries{
    {{Retries::kNone, "none"}, {Retries::kAtLeastOnce, "at-least-once"}}};
constexpr Names<Keeps, 3> kKeeps{
    {{Keeps::kLog, "log"}, {Keeps::kLatest, "latest"}, {Keeps::kCache, "cache"}}};
constexpr Names<Deletes, 3> kDeletes{
    {{Deletes::kMarked, "marked"}, {Deletes::kLeaveNothing, "nothing"}, {Deletes::kNone, "none"}}};
constexpr Names<Revisions, 3> kRevisions{{{Revisions::kForEver, "for-ever"},
                                          {Revisions::kUntilDeleted, "until-deleted"},
                                          {Revisions::kNone, "none"}}};

template <class T, std::size_t N>
std::string_view name_of(const Names<T, N>& names, T value) {
  for (const auto& [known, name] : names) {
    if (known == value) return name;
  }
  return "undeclared";
}

template <class T, std::size_t N>
std::optional<T> value_of(const Names<T, N>& names, std::string_view text) {
  for (const auto& [value, name] : names) {
    if (name == text) return value;
  }
  return std::nullopt;
}

}  // namespace

bool is_claimed(const Declaration& declared, Guarantee id) {
  if (declared.waived.contains(id)) return false;
  switch (id) {
    case Guarantee::kNoLostWrites:
    case Guarantee::kDelivery:
    case Guarantee::kIdentity:
    case Guarantee::kOutcome:
    case Guarantee::kIntegrity:
    case Guarantee::kNoLostUpdates:
    case Guarantee::kFifo:
    case Guarantee::kReadCommitted:
    case Guarantee::kReadAtomic:
      return true;
    case Guarantee::kCausal:
      return declared.level >= Level::kCausal;
    case Guarantee::kTotal:
      return declared.level >= Level::kTotal;
    case Guarantee::kCausalConvergence:
      // One order of everything is one that converges.
      return declared.claims.contains(id) ||
             (declared.level >= Level::kTotal && declared.scope == Scope::kAll);
    default:
      return declared.claims.contains(id);
  }
}

bool claims_isolation(const Declaration& declared) {
  return std::any_of(kGuarantees.begin(), kGuarantees.end(), [&](const auto& entry) {
    return is_isolation_level(entry.first) && is_claimed(declared, entry.first);
  });
}

bool keeps_only_latest(const Declaration& declared) {
  if (declared.reads == Reads::kFeed) return false;
  if (declared.keeps != Keeps::kUndeclared) return declared.keeps != Keeps::kLog;
  return !slots_tell_order(declared) || declared.revisions == Revisions::kUntilDeleted;
}

bool may_forget(const Declaration& declared) {
  return declared.keeps == Keeps::kCache && declared.reads != Reads::kFeed;
}

bool slots_tell_order(const Declaration& declared) {
  return declared.slots != Slots::kNone && declared.revisions != Revisions::kNone;
}

bool deletes_read_as_nothing(const Declaration& declared) {
  if (declared.reads == Reads::kFeed) return false;
  if (declared.deletes != Deletes::kUndeclared) return declared.deletes == Deletes::kLeaveNothing;
  return keeps_only_latest(declared);
}

std::string_view to_string(Guarantee id) { return name_of(kGuarantees, id); }
std::string_view to_string(Slots value) { return name_of(kSlots, value); }
std::string_view to_string(Reads value) { return name_of(kReads, value); }
std::string_view to_string(Level value) { return name_of(kLevels, value); }
std::string_view to_string(Scope value) { return name_of(kScopes, value); }
std::string_view to_string(Retries value) { return name_of(kRetries, value); }
std::string_view to_string(Keeps value) { return name_of(kKeeps, value); }
std::string_view to_string(Deletes value) { return name_of(kDeletes, value); }
std::string_view to_string(Revisions value) { return name_of(kRevisions, value); }

std::optional<Guarantee> parse_guarantee(std::string_view text) {
  if (text == "linearizable" || text == "linearizability") return Guarantee::kRealTime;
  return value_of(kGuarantees, text);
}
std::optional<Slots> parse_slots(std::string_view text) { return value_of(kSlots, text); }
std::optional<Reads> parse_reads(std::string_view text) { return value_of(kReads, text); }
std::optional<Level> parse_level(std::string_view text) { return value_of(kLevels, text); }
std::optional<Scope> parse_scope(std::string_view text) {
  return text == "key" ? Scope::kTopic : value_of(kScopes, text);
}
std::optional<Retries> parse_retries(std::string_view text) { return value_of(kRetries, text); }
std::optional<Keeps> parse_keeps(std::string_view text) { return value_of(kKeeps, text); }
std::optional<Deletes> parse_deletes(std::string_view text) { return value_of(kDeletes, text); }
std::optional<Revisions> parse_revisions(std::string_view text) {
  return value_of(kRevisions, text);
}

std::optional<bool> parse_partial_replicas(std::string_view text) {
  if (text != "full" && text != "partial") return std::nullopt;
  return text == "partial";
}

const std::vector<Guarantee>& all_guarantees() {
  static const std::vector<Guarantee> all = [] {
    std::vector<Guarantee> ids;
    for (const auto& [id, name] : kGuarantees) ids.push_back(id);
    return ids;
  }();
  return all;
}

}  // namespace causalcheck
