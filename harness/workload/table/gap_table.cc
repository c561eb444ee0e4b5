#include "harness/workload/table/gap_table.h"

#include <algorithm>
#include <array>

namespace causalcheck {
namespace {

struct GapRow {
  Gap gap{};
  std::string_view id{};       // tests contain it, so it never changes; a hint has none
  std::string_view text{};     // checkpoints contain it; {} is the subject
  std::string_view advice{};   // {} is the detail
  std::string_view meaning{};  // for the manual, where the advice needs a detail
};

constexpr auto kGapRows = std::to_array<GapRow>({
    {Gap::kMethod, "NAME", "{}", "{}",
     "this method, way or choice, such as `has`, `get.peek` or `page=64`"},
    {Gap::kLongValues, "long-values", "long values", "{}", "refused values of more than 100 bytes"},
    {Gap::kUnusualValues, "unusual-values", "unusual values", "{}", "other refused values"},
    {Gap::kRefusedKeys, "some-keys-of-the-family-NAME", "some keys of the family {}", "{}",
     "the keys of that family that the store refused"},
    {Gap::kManyKeys, "many-keys", "many keys", "{}", "more keys than the store takes"},
    {Gap::kEmptyLists, "empty-lists", "empty lists", "{}", "the store refused them"},
    {Gap::kLongLists, "long-lists", "long lists", "{}",
     "the store refused many keys in one call or transaction"},
    {Gap::kRepeatedKeys, "a-key-twice-in-one-call", "a key twice in one call", "{}",
     "the store refused that"},
    {Gap::kInvertedRanges, "ranges-that-end-before-they-begin", "ranges that end before they begin",
     "{}", "the store refused them"},
    {Gap::kPutCounters, "increments-of-a-value-that-was-put", "increments of a value that was put",
     "{}", "the store refused them"},
    {Gap::kMomentOfExpiry, "the-moment-of-expiry", "the moment of expiry", "{}",
     "the test cannot move the store's clock; set the option `clock`"},
    {Gap::kLongTtls, "times-to-live-of-26-days", "times to live of 26 days", "{}",
     "the store refused them"},
    {Gap::kLostValues, "lost-values", "lost values",
     "expiry may be a second early, which is all of ttl_ms {}; make each time to live longer",
     "expiry may be a second early, which is all of `ttl_ms` under some choice of options"},
    {Gap::kEffectOfExpire, "effect-of-expire", "effect of expire",
     "without read-your-writes, a read may show the value from before it"},
    {Gap::kExpiryInHandle, "expiry-inside-NAME", "expiry inside {}",
     "stores differ in which clock a transaction or snapshot reads"},
    {Gap::kRefusedStep, "NAME-inside-a-transaction", "{} inside a transaction", "{}",
     "the transaction lists this write, and raised an error for it"},
    {Gap::kUnlistedMethod, "unlisted-NAME", "unlisted {}",
     "the result of {} has it; list it in the store's own table too, or remove it",
     "a connection or namespace has this verb or way, and the store's own table does not"},
    {Gap::kRedelivery, "redelivery_ms", "redelivery_ms",
     "if the queue reads the time in this process, set the option clock"},
    {Gap::kFullCache, "a-full-cache", "a full cache",
     "no run has more than {} keys; test the eviction with a smaller capacity",
     "no run has more keys than the capacity"},
    {Gap::kConcurrentClose, "concurrent_close", "concurrent_close",
     "that needs a disposable map whose calls overlap on real threads, without connect or ttl_ms"},
    {Gap::kCausalOrder, "causal-order-of-NAME", "causal order of {}",
     "a result does not show which writes it reflects"},
    {Gap::kAtomicity, "atomicity-of-NAME", "atomicity of {}", "{}",
     "the consistency level allows lost updates, or `atomic` does not list the verb"},
    {Gap::kConvergenceOfOperations, "convergence-of-operations", "convergence of operations",
     "a result may reflect only some of the earlier calls"},
    {Gap::kUnreadReplica, "replicas-that-reject-reads", "replicas that reject reads",
     "{} still did so long after the last fault, so its data was never compared",
     "a node rejected its final reads, so its data was never compared"},
    {Gap::kValuesOfMethod, "the-values-of-NAME", "the values of {}",
     "it returned keys alone; return [key, value] pairs"},
    {Gap::kResultOfInvariant, "the-result-of-invariant", "the result of invariant",
     "it returned {}, and only false, a string or a list of problems fails",
     "it returned an object, and only false, a string or a list of problems fails"},
    {Gap::kUnreadableKeys, "unreadable-keys", "unreadable keys",
     "they may be lost, since get kept raising an error after a fault had ended: {}",
     "`get` kept failing after a fault had ended, until the last read of a run"},
    {Gap::kWritingTransactions, "transactions-that-write", "transactions that write",
     "the store refused all those of a run"},
    {Gap::kTransactionsUnderLongFaults, "open-transactions-under-long-faults",
     "open transactions under long faults",
     "a late request could join or block one; offer transact, which meets them"},
    {Gap::kVetoedKeys, "keys-without-a-prefix",
     "keys without a prefix, although the store is declared disposable",
     "they could be keys of others; {}",
     "a store that is declared disposable seems to have data of others"},
    {Gap::kRemovalOfKeys, "removal-of-the-tests-keys", "removal of the test's keys", "{}",
     "some may stay in a shared store"},
    {Gap::kIgnoredTurns, "threads-in-turns", "threads in turns",
     "this store ignores {}, and ran on plain threads "
     "(docs/reference/simulation.md#threads-in-turns)",
     "the store ran on plain threads"},
    {Gap::kSecondStore, "a-second-store-in-one-process", "a second store in one process",
     "a run failed there, and not in a new process: {}",
     "a run failed there, and not in a new process"},
    {Gap::kExactReplay, "exact-replay", "exact replay", "{}; see docs/reference/networks.md#replay",
     "a node did not do the same in two runs of one plan"},
    {Gap::kForbiddenFault, "the-fault-NAME", "the fault {}", "this machine forbids it: {}",
     "the default or the profile has this fault, and the machine forbids it"},
    {Gap::kPoint, "point-NAME", "point {}", "{}",
     "this `sometimes` or `buggify` was true in no run"},
    {Gap::kUnprefixedKeys, "", "keys without a prefix", "they could be keys of others; {}"},
    {Gap::kFillingOfSharedStore, "", "a large store",
     "it could evict data of others, so {} unless the store is disposable"},
    {Gap::kPathKeys, "", "keys that are nested paths", "{}"},
    {Gap::kByteKeys, "", "keys that are not UTF-8",
     "if the store takes any bytes, add the family bytes to those in the contract's keys"},
    {Gap::kLargeValues, "", "large values", "{}"},
    {Gap::kSharedRead, "", "{} of a shared store", "{}"},
    {Gap::kOtherVerbsOfHandle, "", "{}'s other verbs", "only the store itself gets {}"},
    {Gap::kRemovalOfOperations, "", "removal of the data of operations",
     "what delete does not reach stays in the store"},
    {Gap::kEvictedKeys, "", "which keys are evicted", "{}"},
    {Gap::kOrderOfNotifications, "", "order, gaps and duplicates of notifications",
     "list what the store promises in the contract's watch (docs/reference/tables.md#watches)"},
    {Gap::kDuplicatesAfterFault, "", "duplicates after a fault",
     "from then on any message may come again"},
    {Gap::kHalfDoneOperations, "", "results after an operation that a fault may have cut short",
     "atomic: false allows any state then, unless its model calls interrupted"},
    {Gap::kFaultsInUpgrade, "", "faults during an upgrade",
     "none falls inside the first open of the new version"},
    {Gap::kDyingClients, "", "clients that die between two requests", "{}"},
    {Gap::kCommittedOffsets, "", "committed offsets",
     "they are committed and listed, but any number passes"},
    {Gap::kReplication, "", "replication",
     "at this level a node may miss the writes of others for ever"},
    {Gap::kWriteCycles, "", "write cycles", "they are checked from snapshot-isolation up"},
    {Gap::kLargerStore, "", "a larger store", "it was full: {}"},
    {Gap::kLongerRuns, "", "runs of all the events that were asked for",
     "whatever --events says, a run of a table has at most {} calls"},
    {Gap::kProgressDuringFaults, "", "progress without a node",
     "{} (docs/reference/networks.md#the-contract)"},
    {Gap::kProgressAfterFaults, "", "that failed calls work again",
     "the adapter's program takes no stretches, which repeat them"},
    {Gap::kProgressAfterDiskError, "", "that calls work again after a disk error",
     "a store may stop until it is reopened on a healthy disk"},
    {Gap::kWritesAtEveryConnection, "", "writes at every connection",
     "some failed after a node had recovered, and had to work again at only one connection"},
    {Gap::kReadsBeforeSync, "", "reads of data that is not yet durable",
     "a value that was read may vanish at a restart if its write had no response; claim "
     "linearizable to check that"},
    {Gap::kBulkWrites, "", "all of the bulk writes",
     "a run made only {} in their time; lower the server's thresholds for snapshots and new files"},
    {Gap::kMovingClients, "", "clients that change their node",
     "each stayed at one; if yours move, offer connect with a session token "
     "(docs/reference/guarantees.md#session-tokens-and-revisions)"},
    {Gap::kUnreachedPoint, "", "{} (a point)", "it is in the program, but no run reached it"},
    {Gap::kLongestTimer, "", "the longest timer",
     "no run can outlast it while the shortest one fires; shorten it for the test"},
    {Gap::kPassingTime, "", "long pauses and old data",
     "the clock of this program cannot be replaced, so it runs in real time"},
});
static_assert(kGapRows.size() == static_cast<std::size_t>(Gap::kPassingTime) + 1);

const GapRow& row_of_gap(Gap gap) { return *std::ranges::find(kGapRows, gap, &GapRow::gap); }

std::string with_blank_filled(std::string_view pattern, std::string_view word) {
  std::string text(pattern);
  const std::size_t blank = text.find("{}");
  return blank == std::string::npos ? text : text.replace(blank, 2, word);
}

}  // namespace

std::string gap_text(Gap gap, std::string_view subject) {
  return with_blank_filled(row_of_gap(gap).text, subject);
}

void note_gap(GapReasons& reasons, Gap gap, std::string_view subject, std::string_view detail) {
  reasons.try_emplace(gap_text(gap, subject), with_blank_filled(row_of_gap(gap).advice, detail));
}

std::string gap_name(const std::string& text) {
  const auto* const row = std::ranges::find(kGapRows, text, &GapRow::text);
  if (row != kGapRows.end()) return std::string(row->id);
  std::string name = text;
  std::erase_if(name, [](char c) { return std::string_view(R"(,"'\)").contains(c); });
  std::ranges::replace(name, ' ', '-');
  return name;
}

bool is_only_a_hint(const std::string& text) {
  return std::ranges::any_of(kGapRows, [&text](const GapRow& row) {
    return row.id.empty() &&
           (row.text.starts_with("{}") ? text.ends_with(row.text.substr(2)) : text == row.text);
  });
}

}  // namespace causalcheck
