#include "adapters/stores/redis/redis_eviction.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>

namespace causalcheck {
namespace {

using Clock = RedisConnection::Clock;

// What INFO says of `name`; empty when it does not.
std::string_view line_of(std::string_view info, std::string_view name) {
  const std::string start = fmt::format("{}:", name);
  std::size_t at = info.find(start);
  while (at != std::string_view::npos && at > 0 && info[at - 1] != '\n') {
    at = info.find(start, at + 1);
  }
  if (at == std::string_view::npos) return {};
  const std::string_view rest = info.substr(at + start.size());
  return rest.substr(0, rest.find_first_of("\r\n"));
}

struct Policy {
  std::string name{};       // empty: the server does not tell
  std::string maxmemory{};  // bytes; "0": no limit; empty: the same
  std::string why{};        // it does not tell
};

Result<Policy> ask_info(RedisConnection& connection, Clock::time_point until) {
  const Result<RedisReply> info = connection.ask_one({"INFO", "memory"}, until);
  if (info.has_error()) return info.error();
  if (!info->is_text()) return Policy{{}, {}, fmt::format("INFO: {}", info->text())};
  return Policy{std::string(line_of(info->text(), "maxmemory_policy")),
                std::string(line_of(info->text(), "maxmemory")), "INFO has no maxmemory_policy"};
}

Result<Policy> ask_config(RedisConnection& connection, Clock::time_point until) {
  Policy policy;
  for (const auto& [name, value] :
       {std::pair{"maxmemory-policy", &policy.name}, std::pair{"maxmemory", &policy.maxmemory}}) {
    const Result<RedisReply> answer = connection.ask_one({"CONFIG", "GET", name}, until);
    if (answer.has_error()) return answer.error();
    if (answer->is_list() && answer->size() == 2 && answer->at(1).is_text()) {
      *value = answer->at(1).text();
    } else {
      policy.why = fmt::format("CONFIG: {}", answer->text());
    }
  }
  return policy;
}

}  // namespace

Result<std::optional<std::string>> look_for_eviction(RedisConnection& connection, RedisKeys keys,
                                                     Clock::time_point until) {
  Result<Policy> policy = ask_info(connection, until);
  if (policy.has_value() && policy->name.empty()) {
    const std::string before = policy->why;
    policy = ask_config(connection, until);
    if (policy.has_value()) policy->why = fmt::format("{}; {}", before, policy->why);
  }
  if (policy.has_error()) return Error(ErrorCode::kUnavailable, policy.error().text);
  if (policy->name.empty()) {
    return std::optional(
        fmt::format("the server at {} does not tell whether it removes keys when it is full ({}); "
                    "what it removed would look like lost messages",
                    to_string(connection.address().at), policy->why));
  }
  const bool spares_ours = policy->name == "noeviction" ||
                           (keys == RedisKeys::kStay && policy->name.starts_with("volatile-"));
  if (spares_ours || policy->maxmemory == "0") return std::optional<std::string>();
  return Error(ErrorCode::kUnavailable,
               fmt::format("the server at {} removes keys when it is full, ours as well "
                           "(maxmemory-policy {}, maxmemory {}), and that would look like lost "
                           "messages; use one with noeviction{}",
                           to_string(connection.address().at), policy->name, policy->maxmemory,
                           keys == RedisKeys::kStay ? " or a volatile- policy" : ""));
}

}  // namespace causalcheck
