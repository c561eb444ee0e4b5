#include "harness/workload/survey/legal_variation.h"

#include <string>

#include "harness/store/table/store_error.h"
#include "harness/workload/table/arguments.h"

namespace causalcheck {

bool is_clean_refusal(const ApiCall& call) { return is_deliberate_refusal(call.reply); }

Datum with_doubled_quotes(const Datum& arguments) {
  return with_texts(arguments, [](const std::string& text) {
    std::string doubled;
    for (const char c : text) doubled.append(c == '\'' || c == '"' ? 2 : 1, c);
    return doubled;
  });
}

bool finds_nothing(const ApiCall& get) {
  return get.reply.result.is_null() || get.reply.result["$"] == "undefined";
}

}  // namespace causalcheck
