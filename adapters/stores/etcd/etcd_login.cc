#include "adapters/stores/etcd/etcd_login.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>

#include "adapters/support/http/throttling.h"
#include "harness/formats/json/json_codec.h"
#include "harness/formats/json/json_datum.h"
#include "harness/run/schedule/steady_runtime.h"

namespace causalcheck {
namespace {

// etcd uses one status and one code for throttling and for a full store.
Throttled throttling_of(const HttpAnswer& answer) {
  if (answer.status != kTooManyRequests) return Throttled::kNo;
  const std::string reason = etcd_reason(answer);
  if (reason == "etcdserver: too many requests") return Throttled::kRefused;
  return reason.starts_with("etcdserver: ") ? Throttled::kNo : Throttled::kRepeatable;
}

// A token has expired, was lost in a restart, or is older than the last change of users and roles.
// etcd looks at it before it applies anything.
bool refuses_token(const HttpAnswer& answer) {
  return answer.status == 401 ||
         (answer.status != 200 && etcd_reason(answer).ends_with("revision of auth store is old"));
}

bool is_printable(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
}

}  // namespace

std::string etcd_reason(const HttpAnswer& answer) {
  const nlohmann::json body = parse_json(answer.body);
  if (!body.is_object()) return {};
  // In `message`, and before 3.6 in `error` as well.
  for (const char* name : {"message", "error", "reason"}) {
    const auto found = body.find(name);
    if (found != body.end() && found->is_string()) return found->get<std::string>();
  }
  return {};
}

std::string etcd_complaint(const HttpAnswer& answer) {
  constexpr std::size_t kLineMax = 200;
  std::string reason = etcd_reason(answer);
  // The gateway explains a refused certificate, or HTTP on a TLS port, in one line of plain text.
  if (reason.empty() && answer.status == 400) {
    reason = answer.body.substr(0, std::min(answer.body.find('\n'), kLineMax));
    if (!is_printable(reason)) reason.clear();
  }
  if (reason.empty()) return fmt::format("an answer with status {}", answer.status);
  return fmt::format("{} ({})", reason, answer.status);
}

HttpRequest EtcdLogin::with_token(HttpRequest request) {
  const std::lock_guard lock(mutex_);
  if (!token_.empty()) request.headers.emplace_back("Authorization", token_);
  return request;
}

Result<void> EtcdLogin::log_in(HttpOrigin& origin, std::chrono::nanoseconds limit) {
  const std::string body = dump_json(nlohmann::json{{"name", user_}, {"password", password_}});
  const Result<HttpAnswer> answer = send_with_backoff(
      origin, {"POST", "/v3/auth/authenticate", {{"Content-Type", "application/json"}}, body},
      limit, &throttling_of);
  if (answer.has_error()) return answer.error();
  const nlohmann::json parsed = parse_json(answer->body);
  const auto token = parsed.find("token");
  if (answer->status != 200 || token == parsed.end() || !token->is_string() ||
      !is_printable(token->get_ref<const std::string&>())) {
    return Error(answer->status >= 500 ? ErrorCode::kConnectionLost : ErrorCode::kRejected,
                 fmt::format("{}: the user {} cannot log in with the password in "
                             "ETCDCTL_PASSWORD: {}",
                             origin.authority(), user_, etcd_complaint(*answer)));
  }
  const std::lock_guard lock(mutex_);
  token_ = token->get<std::string>();
  return {};
}

Result<HttpAnswer> EtcdLogin::send(HttpOrigin& origin, const HttpRequest& request,
                                   std::chrono::nanoseconds limit) {
  SteadyRuntime clock;
  const Result<HttpAnswer> answer =
      send_with_backoff(origin, with_token(request), limit, &throttling_of);
  if (user_.empty() || answer.has_error() || !refuses_token(*answer)) return answer;
  if (const Result<void> renewed = log_in(origin, limit - clock.now()); renewed.has_error()) {
    return Error(ErrorCode::kUnavailable, renewed.error().text);
  }
  return send_with_backoff(origin, with_token(request), limit - clock.now(), &throttling_of);
}

}  // namespace causalcheck
