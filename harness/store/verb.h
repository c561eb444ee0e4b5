#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "harness/store/optional_methods.h"

namespace causalcheck {

/// The kinds of call whose outcomes are counted separately.
enum class CallType : std::uint8_t {
  kWrite,
  kDelete,
  kCompareAndSet,
  kRead,
  kMultiRead,
  kTransaction,
  kReadTransaction,
  kReceive,
  kList,
  kSubscribe,
  kNotification,
  kMaintain,
  kReopen,
};
inline constexpr std::size_t kCallTypeCount = 13;

/// What a call asks of a store. Each has a row in kVerbs.
enum class Verb : std::uint8_t {
  kPut,
  kDelete,
  kPutIf,
  kPutExpiring,
  kGet,
  kGetMany,
  kList,
  kTransact,
  kReceive,
  kSubscribe,
  kNotified,
  kMaintain,
  kReopen,
  kInvoke,  // a call of the whole API, which its Invocation describes
};

/// The steps that a call of a verb has.
enum class VerbTakes : std::uint8_t { kNone, kKey, kKeys, kSteps };

/// What the history makes of a call, and so how it is checked.
enum class VerbEffect : std::uint8_t {
  kNone,      // no operation
  kWrite,     // a write of its key
  kReads,     // a read of each key, all called at once
  kAtomic,    // a transaction
  kMessages,  // a read for each message that it brings
};

struct VerbRow {
  std::string_view name{};     // in scripts and histories; the method of a Node.js store
  std::string_view request{};  // the `op` of the exec protocol
  const char* what = "";       // in sentences
  VerbTakes takes = VerbTakes::kNone;
  VerbEffect effect = VerbEffect::kNone;
  CallType type = CallType::kWrite;
  std::optional<Method> method{};  // that a session has to offer for it
  bool may_conflict = false;       // ErrorCode::kRejected is an ordinary answer
  std::optional<Verb> simpler{};   // what the shrinker tries in its place
};

/// By Verb.
inline constexpr std::array<VerbRow, 14> kVerbs{{
    {"put", "commit", "a write", VerbTakes::kKey, VerbEffect::kWrite, CallType::kWrite},
    {"delete", "commit", "a write", VerbTakes::kKey, VerbEffect::kWrite, CallType::kDelete},
    {"putIf", "commit_if", "a write", VerbTakes::kKey, VerbEffect::kWrite, CallType::kCompareAndSet,
     std::nullopt, true, Verb::kPut},
    {"putExpiring", "commit", "a write", VerbTakes::kKey, VerbEffect::kWrite, CallType::kWrite,
     Method::kExpiry, false, Verb::kPut},
    {"get", "poll", "a read", VerbTakes::kKey, VerbEffect::kReads, CallType::kRead},
    {"getMany", "poll_all", "a read of several topics", VerbTakes::kKeys, VerbEffect::kReads,
     CallType::kMultiRead, std::nullopt, false, Verb::kGet},
    {"list", "list", "a listing", VerbTakes::kKeys, VerbEffect::kReads, CallType::kList,
     Method::kList, false, Verb::kGet},
    {"transact", "transact", "a transaction", VerbTakes::kSteps, VerbEffect::kAtomic,
     CallType::kTransaction, std::nullopt, true, Verb::kGet},
    {"receive", "receive", "a receive", VerbTakes::kNone, VerbEffect::kMessages,
     CallType::kReceive},
    {"subscribe", "subscribe", "a subscription", VerbTakes::kKeys, VerbEffect::kNone,
     CallType::kSubscribe, Method::kSubscribe},
    {"notified", "notified", "a look at a subscription", VerbTakes::kKey, VerbEffect::kNone,
     CallType::kNotification, Method::kSubscribe},
    {"maintain", "maintain", "maintenance", VerbTakes::kNone, VerbEffect::kNone,
     CallType::kMaintain, Method::kMaintain, true},
    {"reopen", "reopen", "a reopening", VerbTakes::kNone, VerbEffect::kNone, CallType::kReopen,
     Method::kReopen},
    {"invoke", "calls", "a call"},
}};

constexpr const VerbRow& row_of(Verb verb) { return kVerbs[static_cast<std::size_t>(verb)]; }

/// The name of Backend::drain in scripts and histories. No session makes that call.
inline constexpr std::string_view kFinalReadName = "finalRead";

}  // namespace causalcheck
