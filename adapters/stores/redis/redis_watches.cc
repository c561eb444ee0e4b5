#include "adapters/stores/redis/redis_watches.h"

#include <map>
#include <utility>

namespace causalcheck {
namespace {

RedisConnection::Clock::time_point redis_deadline(Time limit) {
  return RedisConnection::Clock::now() + limit;
}

std::string glob_of_prefix(const std::string& prefix) {
  std::string glob;
  for (const char c : prefix) {
    if (std::string_view("*?[]\\").contains(c)) glob += '\\';
    glob += c;
  }
  return glob + '*';
}

const std::map<ApiVerb, std::string>& further_redis_commands() {
  static const std::map<ApiVerb, std::string> kCommands{
      {ApiVerb::kHas, "EXISTS"},       {ApiVerb::kGetMany, "MGET"},
      {ApiVerb::kIncrement, "INCRBY"}, {ApiVerb::kAppend, "APPEND"},
      {ApiVerb::kPutExpiring, "SET"},  {ApiVerb::kExpire, "PEXPIRE"},
      {ApiVerb::kTimeToLive, "PTTL"}};
  return kCommands;
}

std::vector<std::string> redis_words_of(const Invocation& call) {
  const Datum& first = call.arguments.at(0);
  if (call.verb == ApiVerb::kList) return {"KEYS", glob_of_prefix(first.text())};
  std::vector<std::string> words{further_redis_commands().at(call.verb)};
  for (const Datum& one : (first.is_list() ? first : call.arguments).items()) {
    words.push_back(one.is_text() ? one.text() : one.json());
  }
  if (call.verb == ApiVerb::kPutExpiring) words.insert(words.end() - 1, "PX");
  return words;
}

Datum datum_of_reply(const RedisReply& reply) {
  if (reply.is_nil()) return {};
  if (reply.is_number()) return Datum::of_number(static_cast<double>(reply.number()));
  if (!reply.is_list()) return std::string(reply.text());
  std::vector<Datum> items;
  for (std::size_t i = 0; i < reply.size(); ++i) items.push_back(datum_of_reply(reply.at(i)));
  return Datum::of_list(std::move(items));
}

class RedisWatchStream final : public WatchStream {
 public:
  explicit RedisWatchStream(RedisAddress server) : connection_(std::move(server)) {}

  Result<void> start(const std::string& key, bool is_prefix, Time limit) {
    const std::string channel = is_prefix ? glob_of_prefix(key) : key;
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

  Result<Datum> invoke(const Invocation& call, Time limit) override {
    const std::vector<std::string> words = redis_words_of(call);
    if (words.size() == 1) return Error(ErrorCode::kRejected, words[0] + " needs a key");
    const RedisConnection::Words request(words.begin(), words.end());
    const Result<RedisReply> reply = row_of(call.verb).writes
                                         ? client_.write(request, redis_deadline(limit))
                                         : client_.read(request, redis_deadline(limit));
    if (reply.has_error()) return reply.error();
    return call.verb == ApiVerb::kHas ? Datum::of_boolean(reply->number() > 0)
                                      : datum_of_reply(*reply);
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

std::vector<Datum> further_redis_verbs() {
  std::vector<Datum> verbs;
  for (const auto& [verb, command] : further_redis_commands())
    verbs.emplace_back(std::string(row_of(verb).name));
  return verbs;
}

std::unique_ptr<WatchedStore> redis_watches(RedisClient client, RedisAddress server) {
  return std::make_unique<RedisWatches>(std::move(client), std::move(server));
}

}  // namespace causalcheck
