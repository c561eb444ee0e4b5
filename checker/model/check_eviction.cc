// Follows which keys a cache with a declared eviction policy holds. check_map.cc checks their
// values.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "checker/model/models.h"
#include "checker/model/table_offer.h"

namespace causalcheck::model {
namespace {

constexpr std::size_t kCachesMax = 64;

/// One state that the cache may be in.
struct Cache {
  std::map<Datum, std::size_t> used{};      // its keys, each with the call that last refreshed it
  std::map<std::string, bool> refreshes{};  // by method, where the policy leaves that open
};

bool is_among(ApiVerb verb, std::initializer_list<ApiVerb> verbs) {
  return std::ranges::count(verbs, verb) > 0;
}

class EvictionCheck {
 public:
  EvictionCheck(const History& history, const Contract& contract, double capacity)
      : history_(history),
        contract_(contract),
        capacity_(capacity),
        is_lru_(contract.eviction == ContractTerms::Eviction::kLru) {
    const Datum verbs = offer_in(history).verbs;
    for (const Datum& method : verbs.items()) {
      const bool is_get = method == "get" || method.text().starts_with("get.");
      if (is_get && first_get_.empty()) first_get_ = method.text();
    }
  }

  /// It ends at the first call whose effect on the order is not known.
  Result run() && {
    const std::vector<bool> overlapped = overlapped_calls(history_);
    Result result;
    for (std::size_t i = 1; i < history_.api_calls.size() && caches_.size() <= kCachesMax; ++i) {
      const ApiCall& call = history_.api_calls[i];
      if (call.reply.status == ApiReply::Status::kSkipped) continue;
      if (overlapped[i] || !call.reply.is_ok() || !call.invocation.on.is_null()) break;
      std::optional<Mismatch> first;
      std::erase_if(caches_, [&](const Cache& cache) {
        const std::optional<Mismatch> wrong = mismatch(cache, call);
        if (!first) first = wrong;
        return wrong.has_value();
      });
      if (caches_.empty()) result.failure = {i, std::move(first).value_or(Mismatch{})};
      if (caches_.empty() || !apply(call.invocation, i)) break;
    }
    return result;
  }

 private:
  [[nodiscard]] std::optional<Mismatch> mismatch(const Cache& cache, const ApiCall& call) const {
    using enum ApiVerb;
    const ApiVerb verb = call.invocation.verb;
    const Datum& result = call.reply.result;
    const Datum& key = call.invocation.arguments.at(0);
    if (verb == kGet || verb == kTake) {
      const bool is_absent = contract_.stores_null ? result["$"] == "undefined" : result.is_null();
      return unless_held(cache, key, !is_absent);
    }
    if (verb == kHas || verb == kRemove) return unless_held(cache, key, result.is_true());
    // A stored null may count as no value, and a getOrPut may find the value that it would write.
    if (verb == kPutIfAbsent && !contract_.stores_null)
      return unless_held(cache, key, !result.is_true());
    if (verb == kGetOrPut && result != call.invocation.arguments.at(1))
      return unless_held(cache, key, true);
    if (verb == kGetOrPut && !contract_.stores_null &&
        !written_.contains(call.invocation.arguments))
      return unless_held(cache, key, false);
    if (!is_among(verb, {kSize, kKeys, kValues, kEntries})) return std::nullopt;
    for (const Datum& row : result.items()) {
      if (verb == kValues) break;
      if (auto wrong = unless_held(cache, row.is_list() ? row.at(0) : row, true)) return wrong;
    }
    const double count =
        verb == kSize ? result.number() : static_cast<double>(result.items().size());
    if (count == static_cast<double>(cache.used.size())) return std::nullopt;
    return Mismatch{.detail = cache_text() + " holds " + std::to_string(cache.used.size())};
  }

  [[nodiscard]] std::optional<Mismatch> unless_held(const Cache& cache, const Datum& key,
                                                    bool is_shown) const {
    if (cache.used.contains(key) == is_shown) return std::nullopt;
    return Mismatch{.detail = cache_text() + (is_shown ? " has evicted " : " still holds ") +
                              brief_text(key)};
  }

  [[nodiscard]] std::string cache_text() const {
    return std::string(is_lru_ ? "an LRU" : "a FIFO") + " cache of capacity " +
           Datum::of_number(capacity_).json();
  }

  /// False if the order is unknown afterwards. A listing of values may refresh each key.
  bool apply(const Invocation& call, std::size_t index) {
    using enum ApiVerb;
    const Datum& key = call.arguments.at(0);
    const bool adds = is_among(call.verb, {kPut, kPutIfAbsent, kGetOrPut});
    const bool uses = adds || call.verb == kGet || call.verb == kHas;
    const bool removes = is_among(call.verb, {kDelete, kRemove, kTake});
    if (adds && has_get_or_put_) written_.insert(call.arguments);
    if (uses) decide_refreshing(call);
    for (Cache& cache : caches_) {
      if (call.verb == kClear) cache.used.clear();
      if (removes) cache.used.erase(key);
      if (uses && (cache.used.contains(key) ? cache.refreshes[call.method()] : adds))
        cache.used[key] = index;
      if (static_cast<double>(cache.used.size()) <= capacity_) continue;
      cache.used.erase(
          std::ranges::min_element(cache.used, {}, [](const auto& one) { return one.second; }));
    }
    return uses || removes || is_among(call.verb, {kClear, kSize, kKeys}) ||
           (!is_lru_ && is_among(call.verb, {kValues, kEntries}));
  }

  /// Where a method may refresh a key or not, each state becomes two at its first call.
  void decide_refreshing(const Invocation& call) {
    const std::string method = call.method();
    if (caches_.front().refreshes.contains(method)) return;
    const bool is_put = call.verb == ApiVerb::kPut;
    const bool is_open = is_lru_ ? !is_put && method != "get" && method != first_get_ : is_put;
    std::vector<Cache> others = is_open ? caches_ : std::vector<Cache>();
    for (Cache& cache : caches_) cache.refreshes[method] = is_lru_;
    for (Cache& cache : others) caches_.emplace_back(std::move(cache)).refreshes[method] = !is_lru_;
  }

  const History& history_;
  const Contract& contract_;
  const double capacity_;
  const bool is_lru_;
  std::string first_get_{};
  const bool has_get_or_put_ = std::ranges::any_of(history_.api_calls, [](const ApiCall& call) {
    return call.invocation.verb == ApiVerb::kGetOrPut;
  });
  std::set<Datum> written_{};  // pairs of a key and a value
  std::vector<Cache> caches_{Cache{}};
};

}  // namespace

Result check_eviction(const History& history, const Contract& contract) {
  if (!contract.capacity || !contract.follows_eviction() || !history.faults.empty()) return {};
  return EvictionCheck(history, contract, *contract.capacity).run();
}

}  // namespace causalcheck::model
