#include "adapters/stores/redis/redis_values.h"

#include <fmt/format.h>

#include <algorithm>

namespace causalcheck {
namespace {

using Clock = RedisExpiry::Clock;

// Redis keeps the time of an expiry in whole milliseconds.
constexpr std::chrono::milliseconds kRounding{2};

// ARGV: whether a value is expected, and which; whether one is to be set, and which; its life.
constexpr std::string_view kCompareAndSet =
    "local expected = ARGV[1] == '1' and ARGV[2] "
    "if redis.call('GET', KEYS[1]) ~= expected then return 0 end "
    "if ARGV[3] == '0' then redis.call('DEL', KEYS[1]) "
    "elseif ARGV[5] then redis.call('SET', KEYS[1], ARGV[4], 'PX', ARGV[5]) "
    "else redis.call('SET', KEYS[1], ARGV[4]) end "
    "return 1";

// ARGV, for each key: the command, the number of its further words, and those.
constexpr std::string_view kEachRequest =
    "local answers, at = {}, 1 "
    "for i, key in ipairs(KEYS) do "
    "local last = at + 1 + ARGV[at + 1] "
    "answers[i] = redis.call(ARGV[at], key, unpack(ARGV, at + 2, last)) "
    "at = last + 1 end "
    "return answers";

Error may_have_expired(ErrorCode code) {
  return Error(code, "nothing is there, and what was may have expired");
}

Error undecodable_answer(std::string_view request) {
  return Error(ErrorCode::kUndecodable, fmt::format("the answer to {} is none", request));
}

/// SET `name`; the value goes after `life`, if it has one.
RedisConnection::Words words_of_set(std::string_view name, std::string_view value,
                                    const std::optional<std::string>& life) {
  RedisConnection::Words set = {"SET", name, value};
  if (life) set.insert(set.end(), {"PX", *life});
  return set;
}

bool is_ok(const RedisReply& answer) { return answer.is_text() && answer.text() == "OK"; }

/// What `request` was told of a key. Where nothing is there, and that may have expired, `expired`.
Result<std::optional<Entry>> entry_of(std::string_view request, const RedisReply& answer,
                                      Clock::time_point certain_until, ErrorCode expired) {
  if (answer.is_text()) return std::optional<Entry>({std::string(answer.text()), {}, false});
  if (!answer.is_nil()) return undecodable_answer(request);
  if (Clock::now() >= certain_until) return may_have_expired(expired);
  return std::optional<Entry>();
}

/// Watches and reads the keys that `steps` read before their first write, one after another.
Result<std::vector<StepAnswer>> watch_and_read(RedisConnection& server,
                                               const std::vector<KeyStep>& steps,
                                               const std::vector<std::string>& names,
                                               const std::vector<Clock::time_point>& certain_until,
                                               Clock::time_point until) {
  std::vector<StepAnswer> answers;
  for (std::size_t i = 0; i < steps.size() && steps[i].does == KeyStep::Does::kGet; ++i) {
    Result<RedisReply> answer = last_answer(server, {{"WATCH", names[i]}}, until);
    if (answer.has_value()) answer = last_answer(server, {{"GET", names[i]}}, until);
    if (answer.has_error()) return answer.error();
    Result<std::optional<Entry>> found =
        entry_of("GET", *answer, certain_until[i], ErrorCode::kRejected);
    if (found.has_error()) return found.error();
    answers.push_back({*std::move(found), {}});
  }
  return answers;
}

}  // namespace

std::optional<std::string> RedisExpiry::life() const {
  if (life_.count() == 0) return std::nullopt;
  return std::to_string(life_.count());
}

void RedisExpiry::sending(std::string_view key, Clock::time_point now) {
  if (life_.count() == 0) return;
  const std::scoped_lock lock(mutex_);
  keys_.try_emplace(std::string(key), Sent{now, {}});
}

void RedisExpiry::taken(std::string_view key, Clock::time_point sent) {
  if (life_.count() == 0) return;
  const std::scoped_lock lock(mutex_);
  Clock::time_point& last = keys_.find(key)->second.last_taken;
  last = std::max(last, sent);
}

Clock::time_point RedisExpiry::certain_until(std::string_view key) {
  if (life_.count() == 0) return Clock::time_point::max();
  const std::scoped_lock lock(mutex_);
  const auto found = keys_.find(key);
  if (found == keys_.end()) return Clock::time_point::max();
  if (!one_clock_) return Clock::time_point::min();
  return std::max(found->second.first, found->second.last_taken) + life_ - kRounding;
}

void RedisExpiry::forget() {
  const std::scoped_lock lock(mutex_);
  keys_.clear();
}

Result<Ack> RedisValues::put(std::string_view key, std::string_view value, Runtime&,
                             Time deadline) {
  const std::string name = name_of(key);
  const std::optional<std::string> life = expiry_.life();
  const Clock::time_point sent = Clock::now();
  expiry_.sending(key, sent);
  const Result<RedisReply> done =
      client_.write(words_of_set(name, value, life), client_.real(deadline));
  if (done.has_error()) return done.error();
  if (!is_ok(*done)) return undecodable_answer("SET");
  expiry_.taken(key, sent);
  return Ack{};
}

Result<std::optional<Entry>> RedisValues::get(std::string_view key, Runtime&, Time deadline) {
  const std::string name = name_of(key);
  const Clock::time_point certain_until = expiry_.certain_until(key);
  const Result<RedisReply> answer = client_.read({"GET", name}, client_.real(deadline));
  if (answer.has_error()) return answer.error();
  return entry_of("GET", *answer, certain_until, ErrorCode::kRejected);
}

Result<Ack> RedisValues::put_expiring(std::string_view key, std::string_view value,
                                      std::chrono::milliseconds ttl, Runtime&, Time deadline) {
  const Result<RedisReply> done = client_.write(
      words_of_set(name_of(key), value, std::to_string(ttl.count())), client_.real(deadline));
  if (done.has_error()) return done.error();
  if (!is_ok(*done)) return undecodable_answer("SET");
  return Ack{};
}

Result<std::vector<ListedKey>> RedisValues::list(std::string_view prefix, Runtime&, Time deadline) {
  const std::string start = name_of(prefix);
  RedisConnection& server = client_.reader();  // a cursor belongs to one server
  std::vector<ListedKey> keys;
  std::string cursor = "0";
  do {
    const Result<RedisReply> page = last_answer(server, {{"SCAN", cursor}}, client_.real(deadline));
    if (page.has_error()) return page.error();
    if (!page->is_list() || page->size() != 2 || !page->at(0).is_text() || !page->at(1).is_list()) {
      return undecodable_answer("SCAN");
    }
    for (std::size_t i = 0; i < page->at(1).size(); ++i) {
      const std::string_view name = page->at(1).at(i).text();
      if (name.starts_with(start)) keys.push_back({std::string(name.substr(prefix_.size()))});
    }
    cursor = page->at(0).text();
  } while (cursor != "0");
  return keys;
}

Result<Ack> RedisValues::remove(std::string_view key, Runtime&, Time deadline) {
  const std::string name = name_of(key);
  const Result<RedisReply> done = client_.write({"DEL", name}, client_.real(deadline));
  if (done.has_error()) return done.error();
  if (!done->is_number()) return undecodable_answer("DEL");
  return Ack{};
}

Result<Ack> RedisValues::compare_and_set(std::string_view key, const Entry* expected,
                                         const std::string_view* value, Runtime&, Time deadline) {
  const std::string name = name_of(key);
  const std::optional<std::string> life = expiry_.life();
  RedisConnection::Words words = {"EVAL", kCompareAndSet, "1", name};
  words.push_back(expected != nullptr ? "1" : "0");
  words.push_back(expected != nullptr ? std::string_view(expected->payload) : "");
  words.push_back(value != nullptr ? "1" : "0");
  words.push_back(value != nullptr ? *value : "");
  if (life) words.push_back(*life);
  const Clock::time_point certain_until = expiry_.certain_until(key);
  const Clock::time_point sent = Clock::now();
  if (value != nullptr) expiry_.sending(key, sent);
  const Result<RedisReply> done = client_.write(words, client_.real(deadline));
  if (done.has_error()) return done.error();
  if (!done->is_number()) return undecodable_answer("the script");
  if (done->number() == 0) return Error(ErrorCode::kRejected, "the key holds something else");
  if (value != nullptr) expiry_.taken(key, sent);
  // It happened; that it replaced nothing is what nobody can say.
  if (expected == nullptr && Clock::now() >= certain_until) {
    return may_have_expired(ErrorCode::kDeadline);
  }
  return Ack{};
}

Result<std::vector<std::optional<Entry>>> RedisValues::get_all(
    const std::vector<std::string_view>& keys, Runtime&, Time deadline) {
  std::vector<std::string> names;
  std::vector<Clock::time_point> certain_until;
  for (const std::string_view key : keys) {
    names.push_back(name_of(key));
    certain_until.push_back(expiry_.certain_until(key));
  }
  RedisConnection::Words words = {"MGET"};
  words.insert(words.end(), names.begin(), names.end());
  const Result<RedisReply> answer = client_.read(words, client_.real(deadline));
  if (answer.has_error()) return answer.error();
  if (!answer->is_list() || answer->size() != keys.size()) return undecodable_answer("MGET");
  std::vector<std::optional<Entry>> entries;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    Result<std::optional<Entry>> one =
        entry_of("MGET", answer->at(i), certain_until[i], ErrorCode::kRejected);
    if (one.has_error()) return std::move(one).error();
    entries.push_back(*std::move(one));
  }
  return entries;
}

Result<RedisReply> RedisValues::as_one(std::vector<RedisConnection::Words> requests,
                                       RedisConnection& server, bool reads,
                                       Clock::time_point until) {
  const std::string keys = std::to_string(requests.size());
  if (client_.settings().atomic == RedisAtomic::kScript) {
    constexpr std::string_view kCounts[] = {"0", "1", "2", "3"};  // SET has a value, PX and a time
    RedisConnection::Words words = {"EVAL", kEachRequest, keys};
    for (const RedisConnection::Words& request : requests) words.push_back(request[1]);
    for (const RedisConnection::Words& request : requests) {
      words.insert(words.end(), {request[0], kCounts[request.size() - 2]});
      words.insert(words.end(), request.begin() + 2, request.end());
    }
    requests = {words};
  } else {
    requests.insert(requests.begin(), RedisConnection::Words{"MULTI"});
    requests.push_back({"EXEC"});
  }
  return reads ? last_answer(server, requests, until) : client_.write_all(requests, until);
}

Result<std::vector<StepAnswer>> RedisValues::transact(const std::vector<KeyStep>& steps, Runtime&,
                                                      Time deadline) {
  const std::optional<std::string> life = expiry_.life();
  std::vector<std::string> names;
  std::vector<Clock::time_point> certain_until;
  for (const KeyStep& step : steps) {
    names.push_back(name_of(step.key));
    certain_until.push_back(expiry_.certain_until(step.key));
  }
  const bool reads = only_reads(steps);
  const Clock::time_point until = client_.real(deadline);
  RedisConnection& server = reads ? client_.reader() : client_.writer();
  std::vector<StepAnswer> answers;
  if (client_.settings().atomic == RedisAtomic::kWatch) {
    Result<std::vector<StepAnswer>> read =
        watch_and_read(server, steps, names, certain_until, until);
    if (read.has_error()) {
      server.close();  // which ends the watch
      return read;
    }
    answers = *std::move(read);
  }
  const std::size_t watched = answers.size();
  std::vector<RedisConnection::Words> requests;
  const Clock::time_point sent = Clock::now();
  for (std::size_t i = watched; i < steps.size(); ++i) {
    if (steps[i].does == KeyStep::Does::kGet) requests.push_back({"GET", names[i]});
    if (steps[i].does == KeyStep::Does::kRemove) requests.push_back({"DEL", names[i]});
    if (steps[i].does != KeyStep::Does::kPut) continue;
    requests.push_back(words_of_set(names[i], steps[i].value, life));
    expiry_.sending(steps[i].key, sent);
  }
  const Result<RedisReply> done = as_one(requests, server, reads, until);
  if (done.has_error()) return done.error();
  if (watched > 0 && done->is_nil())
    return Error(ErrorCode::kRejected, "a key that it read was written meanwhile");
  if (!done->is_list() || done->size() != requests.size())
    return undecodable_answer("the transaction");
  answers.resize(steps.size());
  std::optional<Error> problem;
  for (std::size_t i = watched; i < steps.size(); ++i) {
    const RedisReply one = done->at(i - watched);
    // The other commands of the transaction have run all the same.
    if (one.is_error()) return Error(ErrorCode::kConnectionLost, error_of(one).text);
    if (steps[i].does == KeyStep::Does::kRemove && !one.is_number())
      problem = undecodable_answer("DEL");
    if (steps[i].does == KeyStep::Does::kPut) {
      if (!is_ok(one)) problem = undecodable_answer("SET");
      if (is_ok(one)) expiry_.taken(steps[i].key, sent);
    }
    if (steps[i].does != KeyStep::Does::kGet) continue;
    // What it wrote is written, whatever it may have read.
    Result<std::optional<Entry>> found =
        entry_of("GET", one, certain_until[i], reads ? ErrorCode::kRejected : ErrorCode::kDeadline);
    if (found.has_error()) {
      problem = std::move(found).error();
    } else {
      answers[i].entry = *std::move(found);
    }
  }
  if (problem) return *std::move(problem);
  return answers;
}

}  // namespace causalcheck
