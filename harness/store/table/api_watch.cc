#include "harness/store/table/api_watch.h"

#include <algorithm>
#include <chrono>
#include <optional>

namespace causalcheck {
namespace {

constexpr std::chrono::milliseconds kPromisedWatchLag{2000};
constexpr std::chrono::milliseconds kUnpromisedWatchLag{20};
constexpr std::chrono::milliseconds kWatchPollInterval{2};

Time watch_lag_of(const ContractTerms& contract) {
  const auto declared = static_cast<std::int64_t>(contract.lag_ms);
  if (declared > 0) return std::chrono::milliseconds(declared);
  const bool delivers = contract.watch.lists("complete") || contract.watch.lists("latest");
  return delivers ? kPromisedWatchLag : kUnpromisedWatchLag;
}

/// Keeps what a store passes to `notify` until it is asked for.
class NotifiedStream final : public WatchStream {
 public:
  NotifiedStream(const ApiTable::Watch& watch, const std::string& target, std::int64_t after) {
    const auto notify = [inbox = inbox_](Result<WatchedChanges> changes) {
      const std::lock_guard lock(inbox->mutex);
      if (changes.has_error()) inbox->end = changes.error();
      if (!inbox->end) inbox->unread.push_back(*std::move(changes));
    };
    unsubscribe_ = watch(target, notify, after);
  }

  Result<std::vector<WatchedChanges>> receive(Time) override {
    const std::lock_guard lock(inbox_->mutex);
    if (inbox_->unread.empty() && inbox_->end) return *inbox_->end;
    return std::exchange(inbox_->unread, {});
  }

  bool stop() override {
    if (const auto unsubscribe = std::exchange(unsubscribe_, nullptr)) unsubscribe();
    return true;
  }

 private:
  struct Inbox {
    std::mutex mutex{};
    std::vector<WatchedChanges> unread{};
    std::optional<Error> end{};
  };
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();
  std::function<void()> unsubscribe_{};
};

}  // namespace

std::unique_ptr<WatchStream> stream_of(const ApiTable::Watch& watch, const std::string& target,
                                       std::int64_t after) {
  return std::make_unique<NotifiedStream>(watch, target, after);
}

ApiWatch::ApiWatch(Invocation opening, const ContractTerms& contract, std::string prefix)
    : opening_(std::move(opening)),
      prefix_(std::move(prefix)),
      is_readable_(contract.watch.lists("readable")),
      lag_(watch_lag_of(contract)) {}

Result<ApiReply> ApiWatch::call(const Invocation& call, const WatchSource& source) {
  const std::lock_guard lock(mutex_);
  const bool starts =
      gets_notifications(call.verb) || (call.verb == ApiVerb::kResume && revision_ != 0);
  if (starts || call.verb == ApiVerb::kClose) {
    close(source);
    if (!starts) return ApiReply{ApiReply::Status::kOk};
    ended_ = {};
    Result<std::unique_ptr<WatchStream>> stream = source.subscribe(opening_, revision_);
    if (stream.has_error()) return stream.error();
    stream_ = *std::move(stream);
    return ApiReply{ApiReply::Status::kOk};
  }
  if (!returns_notifications(call.verb)) return ApiReply{ApiReply::Status::kSkipped};
  collect(source);
  Datum result = Datum::of_object({{"first", Datum::of_number(static_cast<double>(told_))}});
  if (call.verb == ApiVerb::kCatchUp && !has_timed_out_) {
    const Result<void> waited = catch_up(call.arguments.at(0), source);
    if (waited.has_error()) return waited.error();
    if (has_timed_out_) result = result.with("timed_out", Datum::of_boolean(true));
  }
  const auto first = static_cast<std::ptrdiff_t>(std::exchange(told_, events_.size()));
  result = result.with("events", Datum::of_list({events_.begin() + first, events_.end()}));
  return ApiReply{ApiReply::Status::kOk, result.with("ended", ended_)};
}

void ApiWatch::close(const WatchSource& source) {
  if (stream_ != nullptr && stream_->stop()) {
    collect(source);
    if (stream_ != nullptr) stopped_.push_back(std::move(stream_));
  }
  stream_.reset();
}

void ApiWatch::collect(const WatchSource& source) {
  for (const std::unique_ptr<WatchStream>& stream : stopped_) collect(*stream, source);
  if (stream_ != nullptr) collect(*stream_, source);
}

void ApiWatch::collect(WatchStream& stream, const WatchSource& source) {
  const Datum yes = Datum::of_boolean(true);
  const bool is_late = &stream != stream_.get();
  const auto received = stream.receive(source.deadline - source.runtime.now());
  if (received.has_error()) {
    if (is_late) return;
    ended_ = received.error().text;
    static_cast<void>(std::exchange(stream_, nullptr)->stop());
    return;
  }
  for (const WatchedChanges& together : *received) {
    for (const WatchedChange& change : together) {
      const Datum key = change.key.substr(change.key.starts_with(prefix_) ? prefix_.size() : 0);
      Datum::Members event{{"key", key}, {"value", change.value ? Datum(*change.value) : Datum()}};
      if (&change != together.data()) event.emplace_back("joined", yes);
      if (is_late) event.emplace_back("late", yes);
      if (!is_late && change.revision != 0) {
        revision_ = change.revision;
        event.emplace_back("revision", Datum::of_number(static_cast<double>(revision_)));
      }
      // A read that fails says nothing of the version.
      const Result<Datum> read =
          is_readable_ && !is_late ? source.get(key) : Result<Datum>(Error());
      if (read.has_value()) event.emplace_back("read", Datum::of_list({*read}));
      events_.push_back(Datum::of_object(std::move(event)));
    }
  }
}

Result<void> ApiWatch::catch_up(const Datum& key, const WatchSource& source) {
  const Result<Datum> value = source.get(key);
  if (value.has_error()) return value.error();
  const auto is_behind = [&] {
    const auto last = std::find_if(events_.rbegin(), events_.rend(), [&key](const Datum& event) {
      return event["key"] == key && !event["late"].is_true();
    });
    return stream_ != nullptr && (last == events_.rend() ? Datum() : (*last)["value"]) != *value;
  };
  Runtime& runtime = source.runtime;
  const Time until = runtime.now() + lag_;
  for (bool is_late = false; is_behind() && !is_late; collect(source)) {
    if (runtime.now() >= source.deadline) {
      return Error(ErrorCode::kDeadline, "the watch has not caught up");
    }
    is_late = runtime.now() > until;
    runtime.sleep_until(runtime.now() + kWatchPollInterval);
  }
  has_timed_out_ = is_behind();
  return {};
}

}  // namespace causalcheck
