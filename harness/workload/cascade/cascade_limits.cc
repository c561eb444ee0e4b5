// Tells a store's limits on values from its other errors. The writes here come after the final
// read and are not recorded, so a plan gives the same history with and without them.
#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "harness/run/store_limit.h"
#include "harness/workload/cascade/cascade.h"

namespace causalcheck {

// Shortest first: a limit on the size, or on a kind of value, then explains all that follow.
void Cascade::count_refused_writes() {
  std::vector<BackendCalls::RefusedWrite> writes = calls_.take_refused_writes();
  std::ranges::stable_sort(writes, {}, [](const auto& write) { return write.payload.size(); });
  std::array<bool, kValueKindNames.size()> limited{};
  bool& size_is_limited = limited[static_cast<std::size_t>(ValueKind::kPlain)];
  for (const BackendCalls::RefusedWrite& write : writes) {
    const Operation operation = recorder_.history().operations[write.operation];
    bool& kind_is_limited = limited[static_cast<std::size_t>(write.kind)];
    if (!size_is_limited && !kind_is_limited && is_limit(operation, write.payload)) {
      const bool is_size = write.kind != ValueKind::kPlain && !is_literal(write.kind) &&
                           is_limit(operation, std::string(write.payload.size(), 'x'));
      (is_size ? size_is_limited : kind_is_limited) = true;
    }
    if (size_is_limited || kind_is_limited) {
      calls_.count_limit(size_is_limited ? ValueKind::kPlain : write.kind, write);
    } else {
      calls_.count_error(write);
    }
  }
}

// The same client writes to the same key, or another one if that client has left.
bool Cascade::is_limit(const Operation& write, std::string_view payload) {
  const auto active = clients_.begin() + plan_->clients;
  auto client = std::ranges::find(clients_.begin(), active, write.client, &Client::id);
  if (client == active || client->session == nullptr) {
    client = std::find_if(clients_.begin(), active,
                          [](const Client& other) { return other.session != nullptr; });
  }
  if (client == active) return false;
  const auto can_write = [&] { return client->session != nullptr && calls_.store_answers(); };
  std::uint32_t plain_values = 0;
  return is_store_limit(
      [&] {
        if (!can_write()) return false;
        const Result<Ack> answer = probe_write(*client, write.topic, payload);
        return answer.has_error() && answer.error().code != ErrorCode::kDeadline;
      },
      [&] {
        const std::string plain = "causalcheck plain value " + std::to_string(++plain_values);
        return can_write() && probe_write(*client, write.topic, plain).has_value();
      });
}

// A session ends with an unknown outcome, as it does during the run.
Result<Ack> Cascade::probe_write(Client& client, TopicId topic, std::string_view payload) {
  Result<Ack> answer = calls_.probe_write(*client.session, {topics_[topic], payload, false},
                                          deadline(client, times_.call_deadline));
  if (answer.has_value() || outcome_of(answer.error().code) == Outcome::kFail) return answer;
  Result<ResumeToken> token =
      calls_.close(std::move(client.session), deadline(client, times_.call_deadline));
  client.token.reset();
  if (token.has_value()) client.token = std::move(*token);
  const ClientInfo info{client.id, recorder_.history().clients[client.id], client.incarnation};
  auto opened = calls_.open_patiently(info, *client.runtime, client.token, times_.call_deadline);
  if (opened.has_value()) client.session = std::move(*opened);
  return answer;
}

}  // namespace causalcheck
