#include "harness/store/table/store_error.h"

#include <algorithm>
#include <boost/system/system_error.hpp>
#include <cctype>
#include <memory>
#include <system_error>
#include <utility>

#include "checker/judge/failure_cause.h"
#include "checker/model/error_class.h"
#include "checker/visible.h"
#include "harness/support/current_exception.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

void add_errno_of(const std::error_code& code, ErrorFacts& facts) {
  const std::error_condition condition = code.default_error_condition();
  if (condition.category() == std::generic_category()) {
    facts.codes.push_back(Datum::of_number(condition.value()));
  }
}

/// Libraries begin the text of an error with its type. Those that send no facts tell nothing else.
bool begins_with_type_of_mistake(const std::string& text) {
  std::string type = text.substr(0, text.find_first_of("( "));
  if (type.ends_with(':')) type.pop_back();
  const bool is_type =
      type.ends_with("Error") || type.starts_with("std::") || type == "StopIteration";
  return is_type && model::class_of_error({.types = {type}}) == model::ErrorClass::kMistake;
}

}  // namespace

ApiReply error_reply(std::string text, ErrorFacts facts) {
  const bool is_of_environment =
      model::class_of_error(facts) == model::ErrorClass::kEnvironment ||
      (facts.kind == ErrorFacts::Kind::kPanic && quotes_code_of_environment(text));
  return {.status = is_of_environment ? ApiReply::Status::kFailed : ApiReply::Status::kThrew,
          .result = std::move(text),
          .facts = scrubbed_facts(std::move(facts))};
}

std::shared_ptr<const ErrorFacts> scrubbed_facts(ErrorFacts facts) {
  constexpr std::size_t kFactBytesMax = 300;
  const auto scrub = [](const std::string& text) {
    return std::string(utf8_start(scrub_secrets(text), kFactBytesMax));
  };
  for (std::string& frame : facts.stack) frame = scrub(frame);
  for (Datum& code : facts.codes) {
    if (!code.is_number()) code = scrub(code.text());
  }
  return std::make_shared<const ErrorFacts>(std::move(facts));
}

ErrorFacts facts_of_exception(const std::exception_ptr& thrown) {
  ErrorFacts facts;
  for (std::exception_ptr next = thrown; next != nullptr;) {
    try {
      std::rethrow_exception(std::exchange(next, nullptr));
    } catch (const std::exception& error) {
      facts.types.push_back(type_of_current_exception());
      if (const auto* const standard = dynamic_cast<const std::system_error*>(&error)) {
        add_errno_of(standard->code(), facts);
      }
      if (const auto* const of_boost = dynamic_cast<const boost::system::system_error*>(&error)) {
        add_errno_of(of_boost->code(), facts);
      }
      if (const auto* const outer = dynamic_cast<const std::nested_exception*>(&error)) {
        next = outer->nested_ptr();
      }
    } catch (...) {
      facts.types.push_back(type_of_current_exception());
    }
  }
  return facts;
}

bool is_deliberate_refusal(const ApiReply& reply) {
  if (reply.status == ApiReply::Status::kRejected) return true;
  if (reply.status != ApiReply::Status::kThrew) return false;
  return !begins_with_type_of_mistake(reply.result.text()) &&
         (!reply.facts || model::class_of_error(*reply.facts) == model::ErrorClass::kOwn);
}

bool quotes_code_of_environment(std::string_view text) {
  text = text.substr(0, text.find(kStackMark));
  const auto is_in_word = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  while (!text.empty()) {
    const std::string_view word(text.begin(), std::ranges::find_if_not(text, is_in_word));
    if (model::is_code_of_environment(word)) return true;
    text.remove_prefix(std::min(word.size() + 1, text.size()));
  }
  return false;
}

}  // namespace causalcheck
