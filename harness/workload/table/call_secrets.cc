#include "harness/workload/table/call_secrets.h"

#include <algorithm>
#include <utility>

#include "harness/workload/table/arguments.h"

namespace causalcheck {
namespace {

Datum scrubbed_message(const Datum& message) {
  return with_texts(message, [](const std::string& text) { return scrub_secrets(text); });
}

}  // namespace

Datum with_scrubbed_options(const Datum& offer) {
  Datum::Members options = offer["options"].members();
  if (options.empty()) return offer;
  for (auto& [name, choices] : options) choices = scrubbed_message(choices);
  return offer.with("options", Datum::of_object(std::move(options)));
}

Datum CallSecrets::take_offer(const Datum& offer) {
  operations_ = scrubbed_operations_ = offer["operations"];
  for (const auto& [name, given] : operations_.members()) {
    std::vector<Datum> kinds = given.items();
    for (Datum& kind : kinds) {
      if (kind.is_list()) kind = scrubbed(kind);
    }
    scrubbed_operations_ = scrubbed_operations_.with(name, Datum::of_list(std::move(kinds)));
  }
  return with_scrubbed_options(offer).with("operations", scrubbed_operations_);
}

Invocation CallSecrets::revealed(Invocation call) const {
  if (call.verb != ApiVerb::kOperation) return call;
  std::vector<Datum> arguments = call.arguments.items();
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::vector<Datum>& choices = scrubbed_operations_[call.way].at(i).items();
    const auto chosen = std::ranges::find(choices, arguments[i]);
    if (chosen == choices.end()) continue;
    arguments[i] =
        operations_[call.way].at(i).at(static_cast<std::size_t>(chosen - choices.begin()));
  }
  call.arguments = Datum::of_list(std::move(arguments));
  return call;
}

void CallSecrets::note_arguments(const Invocation& call) {
  std::erase_if(secrets_, [&](const std::string& one) { return has_text(call.arguments, one); });
}

Datum CallSecrets::scrubbed(const Datum& data) const {
  // Digits alone may be the value of a counter.
  if (data.is_text() && data.text().find_first_not_of("0123456789") == std::string::npos) {
    return data;
  }
  Datum result = data;
  for (const std::string& secret : secrets_) result = with_replaced(result, secret, "***");
  return result;
}

void CallSecrets::scrub_reply(ApiCall& call) const {
  Datum& result = call.reply.result;
  if (!call.reply.is_ok() || call.invocation.verb == ApiVerb::kInvariant) {
    result = scrubbed_message(result);
    return;
  }
  if (returns_notifications(call.invocation.verb) && !result["ended"].is_null()) {
    result = result.with("ended", scrubbed_message(result["ended"]));
  }
  if (!secrets_.empty()) result = scrubbed(result);
}

}  // namespace causalcheck
