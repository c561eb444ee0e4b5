#include "adapters/redis/redis_watches.h"

#include <utility>

namespace causalcheck {
namespace {

RedisConnection::Clock::time_point redis_deadline(Time limit) {
  return RedisConnection::Clock::now() + limit;
}

class RedisWatchStream final : public WatchStream {
 public:
  explicit RedisWatchStream(RedisAddress server) : connection_(std::move(server)) {}

  Result<void> start(const std::string& key, bool is_prefix, Time limit) {
    std::string channel;
    for (const char c : key) {
      if (is_prefix && std::string_view("*?[]\\").find(c) != std::string_view::npos)
        channel += '\\';
      channel += c;
    }
    if (is_prefix) channel += '*';
    const Result<RedisReply> done = last_answer(
        connection_, {{is_prefix ? "PSUBSCRIBE" : "SUBSCRIBE", channel}}, redis_deadline(limit));
    if (done.has_error()) return done.error();
    return {};
  }

  // The answer to a PING follows all that was published before it.
  Result<std::vector<WatchedChanges>> receive(Time limit) override {
    const auto until = redis_deadline(limit);
    std::vector<WatchedChanges> all;
    for (Result<RedisReply> reply = connection_.ask_one({"PING"}, until);;
         reply = connection_.next_reply(until)) {
      if (reply.has_error()) return reply.error();
      if (!reply->is_list()) return Error(ErrorCode::kConnectionLost, "the subscription is gone");
      if (reply->size() < 3) return all;
      const std::string_view message = reply->at(reply->size() - 1).text();
      WatchedChange change{std::string(reply->at(reply->size() - 2).text())};
      if (!message.empty()) change.value = message.substr(1);
      all.push_back({std::move(change)});
    }
  }

 private:
  RedisConnection connection_;
};

class RedisWatches final : public WatchedStore {
 public:
  RedisWatches(RedisClient client, RedisAddress server)
      : client_(std::move(client)), server_(std::move(server)) {}

  Result<std::optional<std::string>> get(const std::string& key, Time limit) override {
    const Result<RedisReply> value = client_.read({"GET", key}, redis_deadline(limit));
    if (value.has_error()) return value.error();
    return value->is_nil() ? std::nullopt : std::optional(std::string(value->text()));
  }

  // The message of a delete is empty, and that of a put is '=' and the value.
  Result<void> write(const WatchedChanges& changes, Time limit) override {
    std::vector<std::string> messages;
    messages.reserve(changes.size());
    std::vector<RedisConnection::Words> requests{{"MULTI"}};
    for (const WatchedChange& change : changes) {
      messages.push_back(change.value ? '=' + *change.value : "");
      requests.push_back(change.value ? RedisConnection::Words{"SET", change.key, *change.value}
                                      : RedisConnection::Words{"DEL", change.key});
      requests.push_back({"PUBLISH", change.key, messages.back()});
    }
    requests.push_back({"EXEC"});
    const Result<RedisReply> done = client_.write_all(std::move(requests), redis_deadline(limit));
    if (done.has_error()) return done.error();
    return {};
  }

  Result<std::unique_ptr<WatchStream>> watch(const std::string& key, bool is_prefix, std::int64_t,
                                             Time limit) override {
    auto stream = std::make_unique<RedisWatchStream>(server_);
    if (const Result<void> started = stream->start(key, is_prefix, limit); started.has_error()) {
      return started.error();
    }
    return std::unique_ptr<WatchStream>(std::move(stream));
  }

 private:
  RedisClient client_;
  const RedisAddress server_;
};

}  // namespace

std::unique_ptr<WatchedStore> redis_watches(RedisClient client, RedisAddress server) {
  return std::make_unique<RedisWatches>(std::move(client), std::move(server));
}

}  // namespace causalcheck
