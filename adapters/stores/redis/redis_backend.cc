#include "adapters/stores/redis/redis_backend.h"

#include <fmt/format.h>
#include <poll.h>

#include <utility>

#include "adapters/stores/redis/redis_watches.h"
#include "adapters/support/servers/owner_mark.h"
#include "adapters/support/servers/retry.h"
#include "harness/run/call_errors.h"
#include "harness/store/key_value/key_value_session.h"

namespace causalcheck {
namespace {

// What lies outside of the operations has no deadline of its own.
constexpr std::chrono::seconds kAskLimit{5};
constexpr std::chrono::seconds kSettleLimit{20};
constexpr std::chrono::seconds kDrainLimit{9};
constexpr int kLookMs = 1;
constexpr std::int64_t kPage = 1000;
// What a replica may lag behind while nobody does anything to it, and far more than was seen: what
// comes later is held to be missing.
constexpr std::chrono::milliseconds kLag{250};

// KEYS: of all names, and the ones to remove.
constexpr std::string_view kRemove =
    "for i = 2, #KEYS do redis.call('UNLINK', KEYS[i]) redis.call('SREM', KEYS[1], KEYS[i]) end";
constexpr std::string_view kMark =
    "redis.call('SADD', KEYS[1], KEYS[2]) return redis.call('SET', KEYS[2], ARGV[1])";

}  // namespace

RedisBackend::RedisBackend(const RedisSettings& settings, std::unique_ptr<RedisNodes> nodes)
    : settings_(settings),
      own_nodes_(std::move(nodes)),
      nodes_(own_nodes_.get()),
      expiry_(settings_) {
  if (settings_.watches) {
    watches_ = std::make_shared<WatchApi>(
        std::vector<Datum>{"ordered", "unique", "complete", "readable"}, further_redis_verbs());
  }
  if (nodes_ != nullptr) admins_.resize(nodes_->size());
}

RedisBackend::~RedisBackend() {
  // Servers of our own are gone by now, and their keys with them. Nobody is left to hear of an
  // error; what could not be removed stays.
  if (own_nodes_ != nullptr) static_cast<void>(forget_run());
}

void RedisBackend::use(const RedisNodes& nodes) {
  nodes_ = &nodes;
  admins_.resize(nodes.size());
}

OffersApi* RedisBackend::watch_api() const { return watches_.get(); }

BackendDeclaration RedisBackend::declare() const {
  BackendDeclaration declared;
  declared.promises = settings_.watches ? WatchApi::promises() : promises_of(settings_);
  declared.execution = Execution::kThreads;
  declared.concurrency = Concurrency::kReadDuringCommit;
  declared.limit = settings_.may_evict;
  if (settings_.read != RedisRead::kPrimary) declared.lag_max = kLag + 2 * settings_.lag_high;
  return declared;
}

std::vector<std::string> RedisBackend::nodes() const {
  std::vector<std::string> names;
  for (std::size_t i = 0; i <= settings_.replicas; ++i) names.push_back(redis_node_name(i));
  return names;
}

Result<std::size_t> RedisBackend::find(std::string_view node) const {
  for (std::size_t i = 0; i <= settings_.replicas; ++i) {
    if (redis_node_name(i) == node) return i;
  }
  return Error(ErrorCode::kRejected, fmt::format("'{}' is not a server of this log", node));
}

RedisConnection& RedisBackend::admin(std::size_t node) {
  if (admins_[node] == nullptr) {
    admins_[node] = std::make_unique<RedisConnection>(nodes_->at(node));
  }
  return *admins_[node];
}

Result<RedisReply> RedisBackend::ask(std::size_t node, const RedisConnection::Words& request,
                                     Clock::time_point until) {
  const auto once = [&]() -> Result<RedisReply> {
    // A connection that lay idle may have been closed by the server: that is no news of it.
    if (admin(node).is_open() && !admin(node).is_fresh()) {
      const Result<RedisReply> pong = admin(node).ask_one({"PING"}, until);
      if (pong.has_error() && pong.error().code == ErrorCode::kDeadline) return pong.error();
      if (pong.has_error()) admin(node).close();
    }
    return last_answer(admin(node), {request}, until);
  };
  return with_retries(once, Retry::kRefusalsToo);
}

Result<void> RedisBackend::remove(const std::vector<std::string>& keys) {
  const std::string count = std::to_string(keys.size() + 1);
  RedisConnection::Words words = {"EVAL", kRemove, count, kRedisKeys};
  words.insert(words.end(), keys.begin(), keys.end());
  const Result<RedisReply> answer = ask(nodes_->primary(), words, Clock::now() + kAskLimit);
  if (answer.has_error()) return answer.error();
  return {};
}

std::vector<std::string> RedisBackend::message_keys() const {
  std::vector<std::string> keys;
  for (const std::string& topic : run_.info.topics) {
    keys.push_back(settings_.keeps == Keeps::kLatest
                       ? run_.value_prefix() + *run_.values.find(topic)
                       : run_.topic_key(topic));
  }
  return keys;
}

Result<void> RedisBackend::forget_run() {
  if (run_.info.id.empty()) return {};
  std::vector<std::string> keys = message_keys();
  keys.insert(keys.end(), {run_.log_key(), run_.mark_key()});
  if (Result<void> removed = remove(keys); removed.has_error()) return removed;
  run_.info.id.clear();
  return {};
}

Result<void> RedisBackend::forget_abandoned() {
  const Result<RedisReply> all =
      ask(nodes_->primary(), {"SMEMBERS", kRedisKeys}, Clock::now() + kAskLimit);
  if (all.has_error()) return all.error();
  std::vector<std::string> keys;
  for (std::size_t i = 0; all->is_list() && i < all->size(); ++i) {
    const std::string_view key = all->at(i).text();
    if (is_abandoned(owner_of_key(key))) keys.emplace_back(key);
  }
  return keys.empty() ? Result<void>() : remove(keys);
}

Result<void> RedisBackend::reset(const RunInfo& run) {
  if (run.id.empty()) return Error(ErrorCode::kRejected, "a run needs an id");
  if (Result<void> forgotten = forget_run(); forgotten.has_error()) return forgotten;
  run_.info = run;
  run_.owner = make_owner_mark();
  run_.values = KeyValueKeys(run);
  expiry_.forget();
  if (watches_) watches_->begin_run(run_.value_prefix() + "w:");
  const Clock::time_point until = Clock::now() + kSettleLimit;
  if (settings_.keeps == Keeps::kLatest) {
    // A SET says nothing of itself to that set.
    const std::vector<std::string> keys = message_keys();
    RedisConnection::Words words = {"SADD", kRedisKeys};
    words.insert(words.end(), keys.begin(), keys.end());
    const Result<RedisReply> noted = ask(nodes_->primary(), words, until);
    if (noted.has_error()) return noted.error();
  }
  for (std::size_t i = 0; i < nodes_->size(); ++i) {
    if (Result<void> settled = settle(i, until); settled.has_error()) return settled;
  }
  return {};
}

Result<RedisClient> RedisBackend::connect(const ClientInfo& client, Runtime& runtime) {
  std::vector<RedisAddress> addresses;
  for (std::size_t i = 0; i < nodes_->size(); ++i) addresses.push_back(nodes_->at(i));
  if (routes_ != nullptr) {
    for (RedisAddress& address : addresses) {
      const Result<Endpoint> way = routes_->route(client.label, address.at);
      if (way.has_error()) return way.error();
      address.at = *way;
    }
  }
  // Only there is one connection as good as another. The user's address may be that of a proxy.
  const bool is_plain = own_nodes_ == nullptr && routes_ == nullptr && shares_one_thread();
  return RedisClient(*nodes_, std::move(addresses), settings_, client.id, runtime,
                     is_plain ? pool_ : nullptr);
}

Result<std::unique_ptr<Session>> RedisBackend::open(const ClientInfo& client, Runtime& runtime,
                                                    const ResumeToken* resume) {
  Result<RedisClient> ways = connect(client, runtime);
  if (ways.has_error()) return ways.error();
  if (watches_) {
    return watches_->open(redis_watches(*std::move(ways), nodes_->at(nodes_->primary())), runtime);
  }
  if (settings_.keeps == Keeps::kLatest) {
    return KeyValueSession::make(
        std::make_unique<RedisValues>(run_.value_prefix(), expiry_, *std::move(ways)), run_.values,
        runtime, settings_.steps);
  }
  auto session = std::make_unique<RedisSession>(run_, settings_, *std::move(ways), runtime);
  if (resume != nullptr) {
    if (const Result<void> resumed = session->resume(*resume); resumed.has_error()) {
      return resumed.error();
    }
  }
  return std::unique_ptr<Session>(std::move(session));
}

Result<void> RedisBackend::settle(std::size_t node, Clock::time_point until) {
  const std::size_t primary = nodes_->primary();
  const std::string key = run_.mark_key();
  const std::string mark = std::to_string(++marks_);
  const Result<RedisReply> set = ask(primary, {"EVAL", kMark, "2", kRedisKeys, key, mark}, until);
  if (set.has_error()) return set.error();
  if (node == primary) return {};
  while (true) {
    const Result<RedisReply> got = ask(node, {"GET", key}, until);
    if (got.has_value() && got->is_text() && got->text() == mark) return {};
    if (Clock::now() >= until) {
      return Error(ErrorCode::kDeadline,
                   fmt::format("{} does not come up with its primary{}", redis_node_name(node),
                               got.has_error() ? ": " + got.error().text : std::string()));
    }
    ::poll(nullptr, 0, kLookMs);
  }
}

Result<std::vector<Entry>> RedisBackend::drain(std::string_view topic, std::string_view node,
                                               Runtime&) {
  if (!run_.index_of(topic)) return not_a_topic(topic);
  const Result<std::size_t> number = find(node);
  if (number.has_error()) return number.error();
  const Clock::time_point until = Clock::now() + kDrainLimit;
  if (nodes_->size() > 1) {
    if (const Result<void> settled = settle(*number, until); settled.has_error()) {
      return settled.error();
    }
  }
  if (settings_.keeps == Keeps::kLatest)
    return drain_value(*number, *run_.values.find(topic), until);
  return drain_log(*number, run_.topic_key(topic), until);
}

Result<std::vector<Entry>> RedisBackend::drain_value(std::size_t node, std::string_view key,
                                                     Clock::time_point until) {
  const std::string name = run_.value_prefix() + std::string(key);
  const Result<RedisReply> value = ask(node, {"GET", name}, until);
  if (value.has_error()) return value.error();
  std::vector<Entry> entries;
  if (value->is_nil()) return entries;
  entries.emplace_back().unreadable = !value->is_text();
  if (value->is_text()) entries.back().payload = value->text();
  return entries;
}

Result<std::vector<Entry>> RedisBackend::drain_log(std::size_t node, const std::string& key,
                                                   Clock::time_point until) {
  std::vector<Entry> entries;
  while (true) {
    const auto from = static_cast<std::int64_t>(entries.size());
    const std::string first = std::to_string(from);
    const std::string last = std::to_string(from + kPage - 1);
    const Result<RedisReply> page = ask(node, {"LRANGE", key, first, last}, until);
    if (page.has_error()) return page.error();
    for (std::size_t i = 0; page->is_list() && i < page->size(); ++i) {
      std::optional<Entry> entry;
      if (page->at(i).is_text()) entry = parse_redis_entry(page->at(i).text());
      // The place in the list is the slot, whatever an entry says of itself.
      if (!entry) entry.emplace().unreadable = true;
      entry->slot = static_cast<Slot>(entries.size());
      entries.push_back(*std::move(entry));
    }
    if (entries.size() < static_cast<std::size_t>(from + kPage)) return entries;
  }
}

}  // namespace causalcheck
