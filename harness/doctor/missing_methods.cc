#include "harness/doctor/missing_methods.h"

#include <memory>

#include "harness/run/fresh_name.h"
#include "harness/run/record/session_powers.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/backend_powers.h"

namespace causalcheck {

std::vector<MissingMethod> missing_methods(Backend& backend) {
  SteadyRuntime runtime;
  if (backend.reset({fresh_name("doctor"), {"t0"}}).has_error()) return {};
  const Result<std::unique_ptr<Session>> session = backend.open({0, "A", 1}, runtime, nullptr);
  if (session.has_error() || *session == nullptr) return {};
  const SessionPowers powers = powers_of(**session);
  const Declaration promises = promises_of(backend.declare());
  std::vector<MissingMethod> missing;
  const auto add = [&missing](bool is_there, const char* name, const char* finds) {
    if (!is_there) missing.push_back({name, finds});
  };
  if (keeps_only_latest(promises)) {
    add(promises.deletes != Deletes::kNone, "delete", "deleted values that come back");
    add(powers.conditional_writes != nullptr, "putIf", "lost updates");
    add(powers.reads_many != nullptr, "getMany", "stale, missing or misplaced values in a batch");
    add(powers.has(Method::kList), "list", "listings that disagree with the keys");
    add(powers.transactions != nullptr, "transact", "fractured reads, and isolation anomalies");
    add(powers.has(Method::kSubscribe), "subscribe", "subscribers that miss the last change");
    add(powers.has(Method::kExpiry), "putExpiring",
        "expiry that removes a newer value, or never comes");
    add(promises.slots != Slots::kNone, "revisions", "writes that take effect out of order");
  } else {
    add(promises.reads == Reads::kFeed, "subscribe",
        "messages that subscribers miss, or get out of order");
  }
  add(powers.has(Method::kReopen), "reopen", "data that a clean close and open loses");
  add(powers.has(Method::kMaintain), "maintain", "data that compaction loses or brings back");
  add(powers_of(backend).crash != nullptr, "crash, restart",
      "acknowledged writes that a crash loses");
  return missing;
}

}  // namespace causalcheck
