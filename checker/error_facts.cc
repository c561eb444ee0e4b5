#include "checker/error_facts.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace causalcheck {
namespace {

/// By ErrorFacts::Kind.
constexpr std::array<std::string_view, 4> kErrorKindNames{"error", "panic", "assertion",
                                                          "unhandled"};

}  // namespace

Datum ErrorFacts::json() const {
  return Datum::of_object({{"kind", std::string(kErrorKindNames[static_cast<std::size_t>(kind)])},
                           {"types", Datum::of_list({types.begin(), types.end()})},
                           {"codes", Datum::of_list(codes)},
                           {"stack", Datum::of_list({stack.begin(), stack.end()})}});
}

std::shared_ptr<const ErrorFacts> error_facts_in(const Datum& json) {
  if (!json.is_object()) return nullptr;
  ErrorFacts facts{.codes = json["codes"].items()};
  const auto* const name = std::ranges::find(kErrorKindNames, json["kind"].text());
  if (name != kErrorKindNames.end()) {
    facts.kind = static_cast<ErrorFacts::Kind>(name - kErrorKindNames.begin());
  }
  for (const Datum& type : json["types"].items()) facts.types.push_back(type.text());
  for (const Datum& frame : json["stack"].items()) {
    if (facts.stack.size() < ErrorFacts::kFramesMax) facts.stack.push_back(frame.text());
  }
  return std::make_shared<const ErrorFacts>(std::move(facts));
}

bool is_defect(const ApiReply& reply) {
  return reply.status == ApiReply::Status::kThrew && reply.facts &&
         reply.facts->kind != ErrorFacts::Kind::kError;
}

bool ApiReply::operator==(const ApiReply& other) const {
  return status == other.status && result == other.result && called_ms == other.called_ms &&
         returned_ms == other.returned_ms && revision == other.revision && fatal == other.fatal &&
         (facts && other.facts ? *facts == *other.facts : facts == other.facts);
}

}  // namespace causalcheck
