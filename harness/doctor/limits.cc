#include "harness/doctor/limits.h"

#include <fmt/format.h>

#include <exception>
#include <optional>

#include "checker/visible.h"
#include "harness/run/store_limit.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

/// Fails the check unless topic "x" holds `before` and nothing else.
void expect_unchanged(ExaminedBackend& examined, Runtime& runtime, const Committed& before,
                      const std::string& refusal) {
  const bool is_cache = may_forget(examined.declared().promises);
  const std::vector<Entry> left =
      is_cache ? examined.drain(runtime, "x") : examined.drain(runtime, "x", {before.payload});
  const std::string changed = fmt::format("{}, but afterwards {} ", refusal, examined.named("x"));
  expect(is_cache || !left.empty(), changed + "has lost its value");
  for (const Entry& entry : left) {
    expect(entry.payload == before.payload, changed + "holds " + shown_payload(entry.payload));
  }
}

/// Writes `payload` to `topic` in a new run. Returns the error if the store refuses that.
std::optional<std::string> refusal_of(ExaminedBackend& examined, const std::string& topic,
                                      const std::string& payload) {
  std::optional<std::string> refusal;
  bool is_open = false;
  try {
    examined.reset("limit",
                   topic == "x" ? std::vector{topic} : std::vector<std::string>{"x", topic});
    examined.alone([&](Runtime& runtime) {
      ExaminedBackend::Client client = examined.open(0, runtime);
      is_open = true;
      const Committed before = client.commit("before");
      const Result<Ack> ack = client.session().commit({topic, payload, false}, client.soon());
      if (ack.has_value()) return;
      refusal = ack.error().text;
      const std::string failed = fmt::format("the write of {} failed: {}", shown_payload(payload),
                                             examined.said(ack.error()));
      expect(ack.error().code != ErrorCode::kDeadline && !examined.went_down(), failed);
      expect_unchanged(examined, runtime, before, failed);
    });
  } catch (const CheckFailed& failed) {
    // A store may refuse a name as soon as it learns of it.
    if (is_open || !failed.refused || examined.went_down()) throw;
    return failed.came;
  }
  return refusal;
}

}  // namespace

void check_within_limits(ExaminedBackend& examined, CheckInput kind,
                         const std::vector<std::string>& inputs,
                         const std::function<void(const std::vector<std::string>&)>& check) {
  // The deterministic scheduler cannot run while an exception is being handled.
  std::exception_ptr failure;
  try {
    return check(inputs);
  } catch (const CheckFailed& failed) {
    if (!failed.refused || examined.went_down()) throw;
    failure = std::current_exception();
  }
  const bool of_values = kind == CheckInput::kValue;
  const auto refusal = [&](const std::string& input) {
    return of_values ? refusal_of(examined, "x", input) : refusal_of(examined, input, "plain");
  };
  std::vector<std::string> accepted;
  std::vector<std::string> refused;
  std::string first_error;
  for (const std::string& input : inputs) {
    const auto is_refused = [&] {
      const std::optional<std::string> error = refusal(input);
      if (error && refused.empty()) first_error = error->substr(0, error->find('\n'));
      return error.has_value();
    };
    if (is_store_limit(is_refused, [&] { return !refusal("plain").has_value(); })) {
      refused.push_back(of_values ? shown_payload(input) : shown_topic(input));
    } else {
      accepted.push_back(input);
    }
  }
  if (refused.empty()) std::rethrow_exception(failure);
  check(accepted);
  examined.remark(fmt::format("a limit of the store, which refuses as a {} {}; the first error: {}",
                              of_values ? "value" : "name", listed(refused), visible(first_error)));
}

std::string shown_topic(const std::string& topic) {
  constexpr std::size_t kEndBytes = 8;
  if (topic.size() <= 3 * kEndBytes) return fmt::format("'{}'", topic);
  return fmt::format("'{}...{}' ({} bytes)", topic.substr(0, kEndBytes),
                     topic.substr(topic.size() - kEndBytes), topic.size());
}

}  // namespace causalcheck
