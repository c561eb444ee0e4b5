#include "harness/api_store/watched_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "harness/record/call_session.h"

namespace causalcheck {
namespace {

// A watch that shows nothing for so long has lost a notification.
constexpr std::chrono::milliseconds kWatchLag{5000};
constexpr std::chrono::milliseconds kWatchPollInterval{2};

Datum offer_of_watches(std::vector<Datum> promised) {
  const Datum yes = Datum::of_boolean(true);
  const Datum words = Datum::of_list(std::move(promised));
  std::vector<Datum> verbs{"put", "get", "delete", "batch", "watch", "watchPrefix"};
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

Result<void> refuse_beside_watches(const BackendUrl& url,
                                   std::initializer_list<std::string> allowed) {
  if (!url.address.empty()) {
    return Error(ErrorCode::kRejected,
                 url.name + ": watches=on starts a server of its own; leave the address out");
  }
  for (const auto& [key, value] : url.settings) {
    if (key == "watches" || std::ranges::count(allowed, key) > 0) continue;
    return Error(
        ErrorCode::kRejected,
        fmt::format("{}: {}= does not apply with watches=on; leave it out", url.name, key));
  }
  return {};
}

struct WatchApi::OpenWatch {
  std::mutex mutex{};  // held during a call
  Invocation opening{};
  std::unique_ptr<WatchStream> stream{};  // null: closed or ended
  Datum ended{};
  std::vector<Datum> events{};
  std::size_t told = 0;
  std::int64_t revision = 0;  // of the last event
  bool has_timed_out = false;
};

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
    const Result<ApiReply> reply = invoke(*call.invocation);
    if (reply.has_value()) return Reply{.invoked = std::make_shared<ApiReply>(*reply)};
    if (reply.error().code != ErrorCode::kRejected) return reply.error();
    const ApiReply refusal{ApiReply::Status::kRejected, reply.error().text};
    return Reply{.invoked = std::make_shared<ApiReply>(refusal)};
  }

 private:
  [[nodiscard]] Offer offer() const override { return {}; }
  [[nodiscard]] Time left() const { return deadline_ - runtime_.now(); }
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
    if (call.verb != ApiVerb::kGet) return skipped();
    const Result<Datum> value = get(first);
    if (value.has_error()) return value.error();
    return ApiReply{ApiReply::Status::kOk, *value};
  }

  Result<ApiReply> open_watch(const Invocation& call) {
    const auto watch = std::make_shared<OpenWatch>();
    watch->opening = call;
    const Result<void> done = start(*watch);
    const std::lock_guard lock(api_.mutex_);
    if (done.has_value() && api_.prefix_ == prefix_) api_.watches_[call.handle] = watch;
    return reply_to(done);
  }

  Result<void> start(OpenWatch& watch) {
    watch.stream.reset();
    watch.ended = {};
    Result<std::unique_ptr<WatchStream>> stream =
        store_->watch(prefix_ + watch.opening.arguments.at(0).text(),
                      watch.opening.verb == ApiVerb::kWatchPrefix, watch.revision, left());
    if (stream.has_error()) return stream.error();
    watch.stream = *std::move(stream);
    return {};
  }

  [[nodiscard]] std::shared_ptr<OpenWatch> watch_of(const Datum& handle) const {
    const std::lock_guard lock(api_.mutex_);
    const auto found = api_.watches_.find(handle.number());
    return found == api_.watches_.end() || api_.prefix_ != prefix_ ? nullptr : found->second;
  }

  Result<ApiReply> on_watch(const Invocation& call) {
    const std::shared_ptr<OpenWatch> watch = watch_of(call.on);
    if (watch == nullptr) return skipped();
    const std::lock_guard lock(watch->mutex);
    if (call.verb == ApiVerb::kResume && watch->revision != 0) return reply_to(start(*watch));
    if (call.verb == ApiVerb::kClose) {
      watch->stream.reset();
      return ApiReply{ApiReply::Status::kOk};
    }
    if (!returns_notifications(call.verb)) return skipped();
    collect(*watch);
    Datum result =
        Datum::of_object({{"first", Datum::of_number(static_cast<double>(watch->told))}});
    if (call.verb == ApiVerb::kCatchUp && !watch->has_timed_out) {
      const Result<void> waited = catch_up(*watch, call.arguments.at(0));
      if (waited.has_error()) return waited.error();
      if (watch->has_timed_out) result = result.with("timed_out", Datum::of_boolean(true));
    }
    const auto first =
        static_cast<std::ptrdiff_t>(std::exchange(watch->told, watch->events.size()));
    result =
        result.with("events", Datum::of_list({watch->events.begin() + first, watch->events.end()}));
    return ApiReply{ApiReply::Status::kOk, result.with("ended", watch->ended)};
  }

  void collect(OpenWatch& watch) {
    if (watch.stream == nullptr) return;
    const Result<std::vector<WatchedChanges>> received = watch.stream->receive(left());
    if (received.has_error()) {
      watch.ended = received.error().text;
      watch.stream.reset();
      return;
    }
    for (const WatchedChanges& together : *received) {
      for (const WatchedChange& change : together) {
        const Datum key = change.key.substr(change.key.starts_with(prefix_) ? prefix_.size() : 0);
        Datum event = Datum::of_object({{"key", key}, {"value", text_or_null(change.value)}});
        if (&change != together.data()) event = event.with("joined", Datum::of_boolean(true));
        if (change.revision != 0) {
          event = event.with("revision", Datum::of_number(static_cast<double>(change.revision)));
        }
        // A read that fails says nothing of the version.
        if (const Result<Datum> read = get(key))
          event = event.with("read", Datum::of_list({*read}));
        watch.revision = change.revision;
        watch.events.push_back(std::move(event));
      }
    }
  }

  Result<void> catch_up(OpenWatch& watch, const Datum& key) {
    const Result<Datum> value = get(key);
    if (value.has_error()) return value.error();
    const auto is_behind = [&] {
      const auto last = std::find_if(watch.events.rbegin(), watch.events.rend(),
                                     [&key](const Datum& event) { return event["key"] == key; });
      return watch.stream != nullptr &&
             (last == watch.events.rend() ? Datum() : (*last)["value"]) != *value;
    };
    const Time until = runtime_.now() + kWatchLag;
    for (bool is_late = false; is_behind() && !is_late; collect(watch)) {
      if (left() <= Time::zero()) return Error(ErrorCode::kDeadline, "the watch has not caught up");
      is_late = runtime_.now() > until;
      runtime_.sleep_until(runtime_.now() + kWatchPollInterval);
    }
    watch.has_timed_out = is_behind();
    return {};
  }

  WatchApi& api_;
  const std::string prefix_;
  const std::unique_ptr<WatchedStore> store_;
  Runtime& runtime_;
  Time deadline_{};  // of the open call
};

WatchApi::WatchApi(std::vector<Datum> promised) : offer_(offer_of_watches(std::move(promised))) {}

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
