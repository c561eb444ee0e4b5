#include "checker/model/failure_keys.h"

#include <algorithm>
#include <vector>

#include "checker/model/named_keys.h"

namespace causalcheck::model {
namespace {

std::vector<Datum> keys_named_by(const Invocation& call) {
  std::vector<Datum> keys;
  for_each_named_key(call, [&keys](const Datum& key) { keys.push_back(key); });
  return keys;
}

}  // namespace

void FailureKeys::add(const Invocation& call) {
  const std::vector<Datum> keys = keys_named_by(call);
  (keys.size() == 1 ? named_alone_ : named_together_).insert(keys.begin(), keys.end());
}

bool FailureKeys::may_be_reached_by(const Invocation& call) const {
  const std::set<Datum>& own = named_alone_.empty() ? named_together_ : named_alone_;
  const std::vector<Datum> keys = keys_named_by(call);
  return own.empty() || (keys.empty() && !takes_items(call)) ||
         std::ranges::any_of(keys, [&own](const Datum& key) { return own.contains(key); });
}

std::optional<std::size_t> owed_write(const Failure& failure, const History& history) {
  const std::vector<ApiCall>& calls = history.api_calls;
  const std::optional<std::size_t> cause = failure.mismatch.cause;
  if (!cause || calls[*cause].reply.is_ok()) return std::nullopt;
  FailureKeys keys;
  keys.add(calls[failure.call].invocation);
  keys.add(calls[*cause].invocation);
  for (std::size_t i = failure.call; i-- > 0;) {
    const Invocation& call = calls[i].invocation;
    if (calls[i].reply.is_ok() && row_of(call.verb).writes && keys.may_be_reached_by(call))
      return i;
  }
  return std::nullopt;
}

}  // namespace causalcheck::model
