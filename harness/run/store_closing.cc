#include "harness/run/store_closing.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "checker/error_facts.h"
#include "checker/judge/failure_cause.h"
#include "checker/model/error_class.h"

namespace causalcheck {

std::optional<std::string> close_store_of_run(OffersApi& api) {
  if (!api.api_offer_of_run()["owned"].is_true() || !api.api_offer()["apart"].is_true() ||
      api.needs_exclusive_runs()) {
    return std::nullopt;
  }
  ApiCall call{{ApiVerb::kClose, kWayToCloseStore}, {}, 0, 1, 2};
  const Result<std::size_t> made = api.make_calls({&call, 1});
  if (made.has_error()) {
    call.reply = {.result = made.error().text.substr(0, made.error().text.find('\n')),
                  .fatal = made.error().fatal,
                  .facts = made.error().facts};
  }
  const bool has_thrown = call.reply.status == ApiReply::Status::kThrew &&
                          !(call.reply.facts && model::class_of_error(*call.reply.facts) ==
                                                    model::ErrorClass::kEnvironment);
  if (!has_thrown && !is_defect(call.reply)) return std::nullopt;
  return "the store failed when it was closed: " + error_in_one_line(call.reply);
}

std::string error_in_one_line(const ApiReply& reply) {
  if (!reply.facts || reply.facts->stack.empty()) return reply.result.text();
  return fmt::format("{}{}{}", reply.result.text(), kStackMark,
                     fmt::join(reply.facts->stack, kCallerMark));
}

}  // namespace causalcheck
