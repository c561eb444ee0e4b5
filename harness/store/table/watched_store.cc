#include "harness/store/table/watched_store.h"

#include <chrono>
#include <utility>

#include "harness/run/record/call_session.h"
#include "harness/workload/table/arguments.h"

namespace causalcheck {
namespace {

// A watch that shows nothing for so long has lost a notification.
constexpr std::chrono::milliseconds kWatchLag{5000};

Datum offer_of_watches(std::vector<Datum> promised, std::vector<Datum> verbs) {
  const Datum yes = Datum::of_boolean(true);
  const Datum words = Datum::of_list(std::move(promised));
  verbs.insert(verbs.end(), {"put", "get", "delete", "batch", "list", "watch", "watchPrefix"});
  if (words.lists("resumable")) verbs.emplace_back("maintain");
  const Datum contract = Datum::of_object({{"keys", Datum::of_list({"plain", "prefixes"})},
                                           {"atomic", yes},
                                           {"evicts", Datum::of_boolean(false)},
                                           {"lag_ms", Datum::of_number(kWatchLag.count())},
                                           {"watch", words}});
  return Datum::of_object({{"verbs", Datum::of_list(std::move(verbs))},
                           {"contract", contract},
                           {"owned", yes},
                           {"connects", yes},
                           {"overlaps", yes}});
}

Datum text_or_null(std::optional<std::string> text) {
  return text ? Datum(*std::move(text)) : Datum();
}

}  // namespace

class WatchApi::WatchSession final : public CallSession {
 public:
  WatchSession(WatchApi& api, std::string prefix, std::unique_ptr<WatchedStore> store,
               Runtime& runtime)
      : api_(api), prefix_(std::move(prefix)), store_(std::move(store)), runtime_(runtime) {}

  [[nodiscard]] Result<Reply> perform(const Call& call, Time deadline) override {
    if (call.invocation == nullptr) {
      return Error(ErrorCode::kUnavailable, "with watches=on, a script has only calls of the API");
    }
    deadline_ = deadline;
    const double called_ms = now_ms();
    Result<ApiReply> reply = invoke(*call.invocation);
    if (reply.has_value()) {
      reply->called_ms = called_ms;
      reply->returned_ms = now_ms() + 1;
      return Reply{.invoked = std::make_shared<ApiReply>(*std::move(reply))};
    }
    if (reply.error().code != ErrorCode::kRejected) return reply.error();
    const ApiReply refusal{ApiReply::Status::kRejected, reply.error().text};
    return Reply{.invoked = std::make_shared<ApiReply>(refusal)};
  }

 private:
  [[nodiscard]] Offer offer() const override { return {}; }
  [[nodiscard]] Time left() const { return deadline_ - runtime_.now(); }
  [[nodiscard]] double now_ms() const {
    return static_cast<double>(
        std::chrono::floor<std::chrono::milliseconds>(runtime_.now()).count());
  }
  [[nodiscard]] static ApiReply skipped() { return {ApiReply::Status::kSkipped}; }
  [[nodiscard]] static Result<ApiReply> reply_to(const Result<void>& done) {
    if (done.has_error()) return done.error();
    return ApiReply{ApiReply::Status::kOk};
  }
  [[nodiscard]] Result<Datum> get(const Datum& key) {
    Result<std::optional<std::string>> found = store_->get(prefix_ + key.text(), left());
    if (found.has_error()) return found.error();
    return text_or_null(*std::move(found));
  }
  [[nodiscard]] WatchedChange change_of(const Datum& key, const Datum& value) const {
    return {prefix_ + key.text(), value.is_null() ? std::nullopt : std::optional(value.text())};
  }

  Result<ApiReply> invoke(const Invocation& call) {
    const Datum& first = call.arguments.at(0);
    if (call.on.is_number()) return on_watch(call);
    if (!call.on.is_null()) return skipped();
    if (opens_watch(call.verb)) return open_watch(call);
    if (call.verb == ApiVerb::kMaintain) return reply_to(store_->compact(left()));
    if (call.verb == ApiVerb::kPut || call.verb == ApiVerb::kDelete) {
      return reply_to(store_->write({change_of(first, call.arguments.at(1))}, left()));
    }
    if (call.verb == ApiVerb::kBatch) {
      WatchedChanges changes;
      for (const Datum& step : first.items())
        changes.push_back(change_of(step["key"], step["value"]));
      return reply_to(store_->write(changes, left()));
    }
    if (!api_.offer_.verbs.lists(row_of(call.verb).name)) return skipped();
    const Result<Datum> value = call.verb == ApiVerb::kGet
                                    ? get(first)
                                    : store_->invoke(with_prefix(call, prefix_), left());
    if (value.has_error()) return value.error();
    return ApiReply{ApiReply::Status::kOk, with_replaced(*value, prefix_, "")};
  }

  [[nodiscard]] WatchSource source() {
    const auto subscribe = [this](const Invocation& opening, std::int64_t after) {
      return store_->watch(prefix_ + opening.arguments.at(0).text(),
                           opening.verb == ApiVerb::kWatchPrefix, after, left());
    };
    return {subscribe, [this](const Datum& key) { return get(key); }, runtime_, deadline_};
  }

  Result<ApiReply> open_watch(const Invocation& call) {
    const auto watch = std::make_shared<ApiWatch>(call, api_.offer_.contract, prefix_);
    Result<ApiReply> reply = watch->call(call, source());
    const std::lock_guard lock(api_.mutex_);
    if (reply.has_value() && api_.prefix_ == prefix_) api_.watches_[call.handle] = watch;
    return reply;
  }

  Result<ApiReply> on_watch(const Invocation& call) {
    std::unique_lock lock(api_.mutex_);
    const auto found = api_.watches_.find(call.on.number());
    if (found == api_.watches_.end() || api_.prefix_ != prefix_) return skipped();
    const std::shared_ptr<ApiWatch> watch = found->second;
    lock.unlock();
    return watch->call(call, source());
  }

  WatchApi& api_;
  const std::string prefix_;
  const std::unique_ptr<WatchedStore> store_;
  Runtime& runtime_;
  Time deadline_{};  // of the open call
};

WatchApi::WatchApi(std::vector<Datum> promised, std::vector<Datum> further_verbs)
    : offer_(offer_of_watches(std::move(promised), std::move(further_verbs))) {}

Declaration WatchApi::promises() {
  Declaration promises{.claims = {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads},
                       .keeps = Keeps::kLatest};
  promises.claims.insert(Guarantee::kRealTime);
  promises.offers = all_judged(promises);
  return promises;
}

void WatchApi::begin_run(std::string prefix) {
  const std::lock_guard lock(mutex_);
  prefix_ = std::move(prefix);
  watches_.clear();
}

std::unique_ptr<Session> WatchApi::open(std::unique_ptr<WatchedStore> store, Runtime& runtime) {
  const std::lock_guard lock(mutex_);
  return std::make_unique<WatchSession>(*this, prefix_, std::move(store), runtime);
}

}  // namespace causalcheck
