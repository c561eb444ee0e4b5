#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "checker/datum.h"

namespace causalcheck {

/// What a run of the whole API can ask of a store (docs/reference/tables.md). Each has a row in
/// kApiVerbs.
enum class ApiVerb : std::uint8_t {
  kPut,
  kGet,
  kDelete,
  kHas,
  kRemove,
  kTake,
  kPutIf,
  kPutIfAbsent,
  kGetOrPut,
  kIncrement,
  kAppend,
  kPutExpiring,
  kExpire,
  kTimeToLive,
  kGetMany,
  kHasMany,
  kPutMany,
  kDeleteMany,
  kBatch,
  kTransact,
  kList,
  kScan,
  kCount,
  kSize,
  kKeys,
  kValues,
  kEntries,
  kKeysWith,
  kClear,
  kDeleteRange,
  kDeletePrefix,
  kSnapshot,
  kIterate,
  kCursor,
  kMaintain,
  kInvariant,
  kEnqueue,
  kDequeue,
  kAck,
  kNack,
  kLength,
  kWatch,
  kWatchPrefix,
  kSync,
  kBegin,
  // An adapter does not list the rest: they follow from the others, and from its contract.
  kNext,
  kPrev,
  kSeek,
  kCommit,
  kRollback,
  kClose,
  kReopen,
  kWait,
  kDrain,
  kNotifications,  // of a watch, since they were last asked for
  kCatchUp,        // the same, once the last one of a key has its value
  kResume,
  kReconnect,  // with the session token of the client that it names; false if there is none
  kSettle,     // faults end, and the reads after it are repeated until they agree
  kGetAt,      // a read of one node's own data, after kSettle
  kOperation,  // one of the user's own
  kGenerate,   // an argument of one, from the user's generator; its way is "PLACE.OPERATION"
  // An adapter lists these for a log.
  kCommitRecord,  // "commit", like the end of a transaction
  kCommitMany,
  kRead,
  kReadFrom,
  kTrim,
  kTruncate,
  kCommitOffset,
  kCommittedOffset,
  kSubscribe,
  // The harness records these two itself, as the first and the last call of a run.
  kOpen,
  kModel,
};

/// What a verb reads or changes.
enum class ApiReach : std::uint8_t {
  kNothing,
  kKey,    // its first argument
  kKeys,   // those that it names, or a range that can be confined to the run's keys
  kStore,  // possibly any key, so it goes only to a store that the run has to itself
  kQueue,
  kLog,  // the topic that its first argument names
};

/// The family of a verb.
enum class ApiGroup : std::uint8_t {
  kPlain,        // put, get, delete and has
  kConditional,  // a write of one key whose effect or result depends on its value
  kUpdate,       // increment and append
  kExpiry,
  kBulk,       // it takes a list of keys or steps
  kRangeRead,  // it takes a prefix or a range
  kStoreRead,  // it reads all keys, and takes nothing
  kIndexRead,
  kRangeDelete,
  kView,  // it opens a snapshot or a cursor
  kMove,  // of a cursor
  kTransaction,
  kUpkeep,
  kQueue,
  kWatch,
  kLifetime,  // close, reopen and wait
  kReplicas,  // the harness uses these to check replicas
  kOwn,
  kGenerator,
  kLog,
  kRecord,  // no call, but a line of the history
};

/// The kind of an argument. Its value is its letter in ApiVerbRow::arguments.
enum class ApiArgument : char {
  kNone = '\0',
  kKey = 'k',
  kValue = 'v',
  kValueOrNull = 'e',
  kAmount = 'n',
  kSuffix = 's',  // text to append
  kMilliseconds = 't',
  kFlag = 'f',
  kPrefix = 'p',
  kBounds = 'b',
  kDirectedBounds = 'd',
  kLimitedBounds = 'r',  // with a direction and a limit
  kKeys = 'K',
  kValues = 'V',
  kOffset = 'o',
  kPairs = 'P',
  kWrites = 'B',  // puts and deletes
  kSteps = 'T',   // of a transaction
  kName = 'c',    // of a client or a node
};

constexpr bool is_range(ApiArgument kind) {
  using enum ApiArgument;
  return kind == kBounds || kind == kDirectedBounds || kind == kLimitedBounds;
}
constexpr bool has_steps(ApiArgument kind) {
  return kind == ApiArgument::kWrites || kind == ApiArgument::kSteps;
}

/// What the adapter sends back. Its value is its letter in the exec protocol.
enum class ApiResult : char {
  kNothing = '-',
  kValue = 'v',
  kBoolean = 'b',
  kUnlessFalse = 'f',  // whether the store's result is anything but false
  kList = 'l',
  kOfSteps = 't',  // the results of a transaction
  kHandle = 'h',   // nothing, and the adapter keeps a handle
};

struct ApiVerbRow {
  std::string_view name{};
  std::string_view arguments{};  // read it through `argument`
  char returns = '-';            // read it through `result`
  ApiReach reach = ApiReach::kNothing;
  bool writes = false;
  std::uint32_t weight = 0;  // among the verbs of a run; 0: it is not drawn by weight
  ApiGroup group = ApiGroup::kPlain;
  bool is_listed = false;  // a table names it among its verbs

  [[nodiscard]] constexpr std::size_t argument_count() const { return arguments.size(); }
  [[nodiscard]] constexpr ApiArgument argument(std::size_t place = 0) const {
    return place < arguments.size() ? static_cast<ApiArgument>(arguments[place])
                                    : ApiArgument::kNone;
  }
  [[nodiscard]] constexpr bool takes(ApiArgument kind) const {
    return arguments.find(static_cast<char>(kind)) != std::string_view::npos;
  }
  [[nodiscard]] constexpr bool takes_only_key() const {
    return argument() == ApiArgument::kKey && argument_count() == 1;
  }
  [[nodiscard]] constexpr bool takes_key_and_value() const {
    return argument() == ApiArgument::kKey && argument(1) == ApiArgument::kValue;
  }
  /// Whether an argument may contain a whole value.
  [[nodiscard]] constexpr bool takes_values() const {
    return takes(ApiArgument::kValue) || takes(ApiArgument::kValueOrNull) ||
           takes(ApiArgument::kValues) || takes(ApiArgument::kPairs) || has_steps(argument());
  }

  [[nodiscard]] constexpr ApiResult result() const { return static_cast<ApiResult>(returns); }
  [[nodiscard]] constexpr bool returns_nothing() const { return result() == ApiResult::kNothing; }
  [[nodiscard]] constexpr bool opens_handle() const { return result() == ApiResult::kHandle; }

  /// Whether it is a verb of a map that names each of its keys.
  [[nodiscard]] constexpr bool names_keys() const {
    using enum ApiGroup;
    return group == kPlain || group == kConditional || group == kUpdate || group == kExpiry ||
           group == kBulk;
  }
  /// Whether it reads keys that it does not name, in one call.
  [[nodiscard]] constexpr bool lists() const {
    using enum ApiGroup;
    return group == kRangeRead || group == kStoreRead || group == kIndexRead;
  }
  /// Whether it reads or writes a map in one call, without a handle.
  [[nodiscard]] constexpr bool is_on_map() const {
    return names_keys() || lists() || group == ApiGroup::kRangeDelete;
  }
  [[nodiscard]] constexpr bool only_reads_map() const { return is_on_map() && !writes; }
  [[nodiscard]] constexpr bool is_on_log() const { return reach == ApiReach::kLog; }
  /// Whether it only reads a map or a log, in one call.
  [[nodiscard]] constexpr bool only_reads() const {
    return (is_on_map() || is_on_log()) && !writes && !opens_handle();
  }
  [[nodiscard]] constexpr bool is_of_queue_or_log() const {
    return reach == ApiReach::kQueue || is_on_log();
  }
  [[nodiscard]] constexpr bool is_record() const { return group == ApiGroup::kRecord; }
  [[nodiscard]] constexpr bool is_of_harness() const {
    return group == ApiGroup::kReplicas || group == ApiGroup::kGenerator || is_record();
  }
};

/// By ApiVerb.
inline constexpr std::array<ApiVerbRow, 73> kApiVerbs{{
    {"put", "kv", '-', ApiReach::kKey, true, 40, ApiGroup::kPlain, true},
    {"get", "k", 'v', ApiReach::kKey, false, 30, ApiGroup::kPlain, true},
    {"delete", "k", '-', ApiReach::kKey, true, 15, ApiGroup::kPlain, true},
    {"has", "k", 'b', ApiReach::kKey, false, 10, ApiGroup::kPlain, true},
    {"remove", "k", 'b', ApiReach::kKey, true, 10, ApiGroup::kConditional, true},
    {"take", "k", 'v', ApiReach::kKey, true, 10, ApiGroup::kConditional, true},
    {"putIf", "kee", 'b', ApiReach::kKey, true, 15, ApiGroup::kConditional, true},
    {"putIfAbsent", "kv", 'b', ApiReach::kKey, true, 15, ApiGroup::kConditional, true},
    {"getOrPut", "kv", 'v', ApiReach::kKey, true, 15, ApiGroup::kConditional, true},
    {"increment", "kn", 'v', ApiReach::kKey, true, 40, ApiGroup::kUpdate, true},
    {"append", "ks", 'f', ApiReach::kKey, true, 25, ApiGroup::kUpdate, true},
    {"putExpiring", "kvt", '-', ApiReach::kKey, true, 40, ApiGroup::kExpiry, true},
    {"expire", "kt", '-', ApiReach::kKey, true, 10, ApiGroup::kExpiry, true},
    {"timeToLive", "k", 'v', ApiReach::kKey, false, 10, ApiGroup::kExpiry, true},
    {"getMany", "K", 'l', ApiReach::kKeys, false, 10, ApiGroup::kBulk, true},
    {"hasMany", "K", 'l', ApiReach::kKeys, false, 10, ApiGroup::kBulk, true},
    {"putMany", "P", '-', ApiReach::kKeys, true, 10, ApiGroup::kBulk, true},
    {"deleteMany", "K", '-', ApiReach::kKeys, true, 6, ApiGroup::kBulk, true},
    {"batch", "B", '-', ApiReach::kKeys, true, 15, ApiGroup::kBulk, true},
    {"transact", "T", 't', ApiReach::kKeys, true, 15, ApiGroup::kBulk, true},
    {"list", "p", 'l', ApiReach::kKeys, false, 10, ApiGroup::kRangeRead, true},
    {"scan", "r", 'l', ApiReach::kKeys, false, 20, ApiGroup::kRangeRead, true},
    {"count", "b", 'v', ApiReach::kKeys, false, 8, ApiGroup::kRangeRead, true},
    {"size", "", 'v', ApiReach::kStore, false, 8, ApiGroup::kStoreRead, true},
    {"keys", "", 'l', ApiReach::kStore, false, 6, ApiGroup::kStoreRead, true},
    {"values", "", 'l', ApiReach::kStore, false, 4, ApiGroup::kStoreRead, true},
    {"entries", "", 'l', ApiReach::kStore, false, 6, ApiGroup::kStoreRead, true},
    {"keysWith", "v", 'l', ApiReach::kStore, false, 10, ApiGroup::kIndexRead, true},
    {"clear", "", '-', ApiReach::kStore, true, 3, ApiGroup::kRangeDelete, true},
    {"deleteRange", "b", '-', ApiReach::kStore, true, 5, ApiGroup::kRangeDelete, true},
    {"deletePrefix", "p", '-', ApiReach::kStore, true, 5, ApiGroup::kRangeDelete, true},
    {"snapshot", "", 'h', ApiReach::kKeys, false, 5, ApiGroup::kView, true},
    {"iterate", "d", 'h', ApiReach::kStore, false, 6, ApiGroup::kView, true},
    {"cursor", "", 'h', ApiReach::kStore, false, 6, ApiGroup::kView, true},
    {"maintain", "", '-', ApiReach::kNothing, false, 6, ApiGroup::kUpkeep, true},
    {"invariant", "", 'v', ApiReach::kNothing, false, 8, ApiGroup::kUpkeep, true},
    {"enqueue", "v", '-', ApiReach::kQueue, true, 40, ApiGroup::kQueue, true},
    {"dequeue", "", 'v', ApiReach::kQueue, true, 35, ApiGroup::kQueue, true},
    {"ack", "", '-', ApiReach::kQueue, true, 25, ApiGroup::kQueue, true},
    {"nack", "", '-', ApiReach::kQueue, true, 12, ApiGroup::kQueue, true},
    {"length", "", 'v', ApiReach::kQueue, false, 8, ApiGroup::kQueue, true},
    {"watch", "k", 'h', ApiReach::kKeys, false, 0, ApiGroup::kWatch, true},
    {"watchPrefix", "p", 'h', ApiReach::kKeys, false, 0, ApiGroup::kWatch, true},
    {"sync", "", '-', ApiReach::kNothing, false, 10, ApiGroup::kUpkeep, true},
    {"begin", "", 'h', ApiReach::kKeys, false, 8, ApiGroup::kTransaction, true},
    {"next", "", 'v', ApiReach::kStore, false, 0, ApiGroup::kMove, false},
    {"prev", "", 'v', ApiReach::kStore, false, 0, ApiGroup::kMove, false},
    {"seek", "k", 'v', ApiReach::kStore, false, 0, ApiGroup::kMove, false},
    {"commit", "", '-', ApiReach::kKeys, true, 0, ApiGroup::kTransaction, false},
    {"rollback", "", '-', ApiReach::kNothing, false, 0, ApiGroup::kTransaction, false},
    {"close", "", '-', ApiReach::kNothing, false, 0, ApiGroup::kLifetime, false},
    {"reopen", "", '-', ApiReach::kNothing, false, 4, ApiGroup::kLifetime, false},
    {"wait", "tf", '-', ApiReach::kNothing, false, 15, ApiGroup::kLifetime, false},
    {"drain", "", 'l', ApiReach::kQueue, true, 0, ApiGroup::kQueue, false},
    {"notifications", "", 'v', ApiReach::kKeys, false, 0, ApiGroup::kWatch, false},
    {"catchUp", "k", 'v', ApiReach::kKeys, false, 0, ApiGroup::kWatch, false},
    {"resume", "", '-', ApiReach::kKeys, false, 0, ApiGroup::kWatch, false},
    {"reconnect", "c", 'b', ApiReach::kNothing, false, 0, ApiGroup::kReplicas, false},
    {"settle", "", '-', ApiReach::kNothing, false, 0, ApiGroup::kReplicas, false},
    {"getAt", "kc", 'v', ApiReach::kKey, false, 0, ApiGroup::kReplicas, false},
    {"operation", "", 'v', ApiReach::kKeys, true, 30, ApiGroup::kOwn, false},
    {"generate", "nn", 'v', ApiReach::kNothing, false, 0, ApiGroup::kGenerator, false},
    {"commit", "kv", 'v', ApiReach::kLog, true, 60, ApiGroup::kLog, true},
    {"commitMany", "kV", 'v', ApiReach::kLog, true, 15, ApiGroup::kLog, true},
    {"read", "k", 'l', ApiReach::kLog, false, 12, ApiGroup::kLog, true},
    {"readFrom", "ko", 'l', ApiReach::kLog, false, 15, ApiGroup::kLog, true},
    {"trim", "ko", '-', ApiReach::kLog, true, 5, ApiGroup::kLog, true},
    {"truncate", "ko", '-', ApiReach::kLog, true, 6, ApiGroup::kLog, true},
    {"commitOffset", "ko", '-', ApiReach::kLog, true, 10, ApiGroup::kLog, true},
    {"committedOffset", "k", 'v', ApiReach::kLog, false, 8, ApiGroup::kLog, true},
    {"subscribe", "k", 'h', ApiReach::kLog, false, 0, ApiGroup::kLog, true},
    {"open", "", '-', ApiReach::kNothing, false, 0, ApiGroup::kRecord, false},
    {"model", "", '-', ApiReach::kNothing, false, 0, ApiGroup::kRecord, false},
}};
static_assert(kApiVerbs.size() == static_cast<std::size_t>(ApiVerb::kModel) + 1);

constexpr const ApiVerbRow& row_of(ApiVerb verb) {
  return kApiVerbs[static_cast<std::size_t>(verb)];
}

constexpr bool is_put_get_or_delete(ApiVerb verb) {
  return verb == ApiVerb::kPut || verb == ApiVerb::kGet || verb == ApiVerb::kDelete;
}
constexpr bool opens_watch(ApiVerb verb) {
  return verb == ApiVerb::kWatch || verb == ApiVerb::kWatchPrefix;
}
constexpr bool gets_notifications(ApiVerb verb) {
  return opens_watch(verb) || verb == ApiVerb::kSubscribe;
}
constexpr bool commits_records(ApiVerb verb) {
  return verb == ApiVerb::kCommitRecord || verb == ApiVerb::kCommitMany;
}
constexpr bool ends_transaction(ApiVerb verb) {
  return verb == ApiVerb::kCommit || verb == ApiVerb::kRollback;
}
constexpr bool returns_notifications(ApiVerb verb) {
  return verb == ApiVerb::kNotifications || verb == ApiVerb::kCatchUp;
}

/// The way of ApiVerb::kReopen that also replaces the process of a store in a folder. For any other
/// store it is a plain reopening.
inline constexpr const char* kInNewProcess = "inNewProcess";

/// The way of ApiVerb::kClose that closes the store itself while other calls may be under way.
inline constexpr const char* kWhileBusy = "whileBusy";
/// With this way, ApiVerb::kInvariant asks a library for the ways of a transaction or snapshot.
inline constexpr const char* kListWays = "$ways";

/// One call of a run of the whole API.
struct Invocation {
  ApiVerb verb = ApiVerb::kGet;
  std::string way{};  // of a verb that the store offers in several; the name of a kOperation
  Datum arguments = Datum::of_list({});
  /// Null: the store. A text: that namespace. A number: what the call with that `handle` made.
  Datum on{};
  /// Of the snapshot, cursor, transaction, watch or message it makes, or else of its result.
  std::uint32_t handle = 0;

  /// "get", "get.peek", "operation.lock"
  [[nodiscard]] std::string method() const;
  [[nodiscard]] bool reopens_in_new_process() const {
    return verb == ApiVerb::kReopen && way == kInNewProcess;
  }
  [[nodiscard]] bool closes_while_busy() const {
    return verb == ApiVerb::kClose && way == kWhileBusy;
  }
  /// Whether the adapter keeps something under `handle`.
  [[nodiscard]] bool keeps_handle() const {
    return handle != 0 && (row_of(verb).opens_handle() || verb == ApiVerb::kDequeue);
  }
  /// Whether an argument is the result of an earlier call.
  [[nodiscard]] bool uses_results() const;
  bool operator==(const Invocation&) const = default;
};

/// The reverse of Invocation::method. "commit" ends a transaction if it `is_of_handle`.
[[nodiscard]] std::optional<Invocation> invocation_of(std::string_view method,
                                                      bool is_of_handle = false);

/// The argument that stands for the result of the call with this `handle`. Scripts and histories
/// have it, and the store gets the result.
[[nodiscard]] Datum result_of_handle(std::uint32_t handle);
/// The reverse. None for any other argument.
[[nodiscard]] std::optional<std::uint32_t> handle_behind(const Datum& argument);

/// What is wrong with the arguments of `call`, as "needs ..."; empty if they fit its verb.
[[nodiscard]] std::string problem_with(const Invocation& call);

/// Whether a failed call was the end of its store.
enum class FatalEnd : std::uint8_t {
  kNone,
  kHang,  // the call did not return in time
  kExit,  // the adapter program exited or died of a signal
};

struct ErrorFacts;

/// What became of an Invocation.
struct ApiReply {
  enum class Status : std::uint8_t {
    kOk,
    kSkipped,   // it was not made: its handle or its method is missing
    kRejected,  // it certainly had no effect
    kThrew,     // the store raised an error of its own
    kFailed,    // an error of the system or the network, or no answer
  };
  Status status = Status::kFailed;
  Datum result{};  // of an error: its text
  /// The store's clock at the call and at its return, in milliseconds; 0 in runs without expiry.
  double called_ms = 0;
  double returned_ms = 0;
  std::optional<double> revision{};           // that the store gave to a put
  FatalEnd fatal = FatalEnd::kNone;           // only with kFailed
  std::shared_ptr<const ErrorFacts> facts{};  // of an error, if they are known

  [[nodiscard]] bool is_ok() const { return status == Status::kOk; }
  [[nodiscard]] bool is_unknown() const { return status >= Status::kThrew; }
  bool operator==(const ApiReply& other) const;
};

/// By ApiReply::Status, as files and the exec protocol have them.
inline constexpr std::array<std::string_view, 5> kApiStatusNames{"ok", "skipped", "rejected",
                                                                 "threw", "failed"};

/// One call of a run of the whole API, as the history has it.
struct ApiCall {
  Invocation invocation{};
  ApiReply reply{};
  std::uint32_t client = 0;  // 0 for A, and so on
  std::uint64_t start = 0;
  std::uint64_t end = 0;  // 0: it never returned
  /// This read was made before, unrecorded, while it waited for a write to show.
  bool was_repeated = false;
  bool outlasted_lag = false;           // that wait took as long as replicas may take to converge
  std::optional<std::uint32_t> node{};  // of a simulated network: where it ended
  /// Only in a request: each client makes its calls as fast as it can, whatever the others do.
  bool is_in_burst = false;
  bool kept_connection = false;  // it got no response, and its client did not connect again
  bool operator==(const ApiCall&) const = default;
};

}  // namespace causalcheck
