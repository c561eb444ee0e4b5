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
  kOperation,  // one of the user's own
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
};

struct ApiVerbRow {
  std::string_view name{};
  /// A letter for each argument. k: key. v: value. e: value or null. n: amount. s: text to append.
  /// t: milliseconds. f: boolean. p: prefix. b: bounds. d: bounds and direction. r: those and a
  /// limit. K: keys. P: pairs. B: puts and deletes. T: steps of a transaction. c: a client.
  std::string_view arguments{};
  /// What the adapter sends back. -: nothing. v: a value. b: a boolean. f: whether it is not false.
  /// l: a list. t: the results of a transaction. h: nothing, and it keeps a handle.
  char returns = '-';
  ApiReach reach = ApiReach::kNothing;
  bool writes = false;
  std::uint32_t weight = 0;  // among the verbs of a run; 0: it is not drawn by weight
};

/// By ApiVerb.
inline constexpr std::array<ApiVerbRow, 62> kApiVerbs{{
    {"put", "kv", '-', ApiReach::kKey, true, 40},
    {"get", "k", 'v', ApiReach::kKey, false, 30},
    {"delete", "k", '-', ApiReach::kKey, true, 15},
    {"has", "k", 'b', ApiReach::kKey, false, 10},
    {"remove", "k", 'b', ApiReach::kKey, true, 10},
    {"take", "k", 'v', ApiReach::kKey, true, 10},
    {"putIf", "kee", 'b', ApiReach::kKey, true, 15},
    {"putIfAbsent", "kv", 'b', ApiReach::kKey, true, 15},
    {"getOrPut", "kv", 'v', ApiReach::kKey, true, 15},
    {"increment", "kn", 'v', ApiReach::kKey, true, 40},
    {"append", "ks", 'f', ApiReach::kKey, true, 25},
    {"putExpiring", "kvt", '-', ApiReach::kKey, true, 40},
    {"expire", "kt", '-', ApiReach::kKey, true, 10},
    {"timeToLive", "k", 'v', ApiReach::kKey, false, 10},
    {"getMany", "K", 'l', ApiReach::kKeys, false, 10},
    {"hasMany", "K", 'l', ApiReach::kKeys, false, 10},
    {"putMany", "P", '-', ApiReach::kKeys, true, 10},
    {"deleteMany", "K", '-', ApiReach::kKeys, true, 6},
    {"batch", "B", '-', ApiReach::kKeys, true, 15},
    {"transact", "T", 't', ApiReach::kKeys, true, 15},
    {"list", "p", 'l', ApiReach::kKeys, false, 10},
    {"scan", "r", 'l', ApiReach::kKeys, false, 20},
    {"count", "b", 'v', ApiReach::kKeys, false, 8},
    {"size", "", 'v', ApiReach::kStore, false, 8},
    {"keys", "", 'l', ApiReach::kStore, false, 6},
    {"values", "", 'l', ApiReach::kStore, false, 4},
    {"entries", "", 'l', ApiReach::kStore, false, 6},
    {"keysWith", "v", 'l', ApiReach::kStore, false, 10},
    {"clear", "", '-', ApiReach::kStore, true, 3},
    {"deleteRange", "b", '-', ApiReach::kStore, true, 5},
    {"deletePrefix", "p", '-', ApiReach::kStore, true, 5},
    {"snapshot", "", 'h', ApiReach::kKeys, false, 5},
    {"iterate", "d", 'h', ApiReach::kStore, false, 6},
    {"cursor", "", 'h', ApiReach::kStore, false, 6},
    {"maintain", "", '-', ApiReach::kNothing, false, 6},
    {"invariant", "", 'v', ApiReach::kNothing, false, 8},
    {"enqueue", "v", '-', ApiReach::kQueue, true, 40},
    {"dequeue", "", 'v', ApiReach::kQueue, true, 35},
    {"ack", "", '-', ApiReach::kQueue, true, 25},
    {"nack", "", '-', ApiReach::kQueue, true, 12},
    {"length", "", 'v', ApiReach::kQueue, false, 8},
    {"watch", "k", 'h', ApiReach::kKeys},
    {"watchPrefix", "p", 'h', ApiReach::kKeys},
    {"sync", "", '-', ApiReach::kNothing, false, 10},
    {"begin", "", 'h', ApiReach::kKeys, false, 8},
    {"next", "", 'v', ApiReach::kStore},
    {"prev", "", 'v', ApiReach::kStore},
    {"seek", "k", 'v', ApiReach::kStore},
    {"commit", "", '-', ApiReach::kKeys, true},
    {"rollback"},
    {"close"},
    {"reopen", "", '-', ApiReach::kNothing, false, 4},
    {"wait", "tf", '-', ApiReach::kNothing, false, 15},
    {"drain", "", 'l', ApiReach::kQueue, true},
    {"notifications", "", 'v', ApiReach::kKeys},
    {"catchUp", "k", 'v', ApiReach::kKeys},
    {"resume", "", '-', ApiReach::kKeys},
    {"reconnect", "c", 'b'},
    {"settle"},
    {"operation", "", 'v', ApiReach::kKeys, true, 30},
    {"open"},
    {"model"},
}};
static_assert(kApiVerbs.size() == static_cast<std::size_t>(ApiVerb::kModel) + 1);

constexpr const ApiVerbRow& row_of(ApiVerb verb) {
  return kApiVerbs[static_cast<std::size_t>(verb)];
}

constexpr bool opens_watch(ApiVerb verb) {
  return verb == ApiVerb::kWatch || verb == ApiVerb::kWatchPrefix;
}
constexpr bool ends_transaction(ApiVerb verb) {
  return verb == ApiVerb::kCommit || verb == ApiVerb::kRollback;
}
constexpr bool returns_notifications(ApiVerb verb) {
  return verb == ApiVerb::kNotifications || verb == ApiVerb::kCatchUp;
}

/// One call of a run of the whole API.
struct Invocation {
  ApiVerb verb = ApiVerb::kGet;
  std::string way{};  // of a verb that the store offers in several; the name of a kOperation
  Datum arguments = Datum::of_list({});
  /// Null: the store. A text: that namespace. A number: what the call with that `handle` made.
  Datum on{};
  std::uint32_t handle = 0;  // of the snapshot, cursor, transaction, watch or message it makes

  /// "get", "get.peek", "operation.lock"
  [[nodiscard]] std::string method() const;
  bool operator==(const Invocation&) const = default;
};

/// The reverse of Invocation::method.
[[nodiscard]] std::optional<Invocation> invocation_of(std::string_view method);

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
  bool outlasted_lag = false;  // that wait took as long as replicas may take to converge
  bool operator==(const ApiCall&) const = default;
};

}  // namespace causalcheck
