// What appends may make of a key in a store that has silently lost any of its writes.
//
// The model of a map gives up on such a key, since every choice of the lost writes leaves another
// value. But each of them is a value that was put, or none, followed by texts that were appended.
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "checker/model/accesses.h"
#include "checker/model/models.h"

namespace causalcheck::model {
namespace {

struct TextParts {
  std::set<std::string_view> starts{""};
  std::set<std::string_view> suffixes{};
  std::size_t last_append = 0;
};

/// No suffixes if `key` also has values that are not text, increments, or updates in transactions.
TextParts text_parts_of(const AccessedKey& key, const Accesses& accesses, const History& history) {
  TextParts parts;
  for (const std::size_t i : key.writes) {
    const KeyWrite& write = accesses.writes[i];
    if (write.leaves == KeyWrite::Leaves::kNothing) continue;
    if (write.leaves == KeyWrite::Leaves::kValue) {
      if (!write.value.is_text()) return {};
      parts.starts.insert(write.value.text());
      continue;
    }
    const Invocation& call = history.api_calls[write.call].invocation;
    if (call.verb == ApiVerb::kIncrement || ends_transaction(call.verb)) return {};
    parts.last_append = write.call;
    if (call.verb == ApiVerb::kAppend) parts.suffixes.insert(call.arguments.at(1).text());
    for (const Datum& step : call.arguments.at(0).items()) {
      if (step["op"] == "append" && step["key"] == key.name)
        parts.suffixes.insert(step["value"].text());
    }
  }
  return parts;
}

// A recovery may replay a part of its log twice, so suffixes may repeat, in any order.
bool is_made_of(std::string_view text, const TextParts& parts) {
  std::vector<bool> may_end_at(text.size() + 1);
  for (const std::string_view start : parts.starts) {
    if (text.starts_with(start)) may_end_at[start.size()] = true;
  }
  for (std::size_t end = 0; end < text.size(); ++end) {
    if (!may_end_at[end]) continue;
    for (const std::string_view suffix : parts.suffixes) {
      if (text.substr(end).starts_with(suffix)) may_end_at[end + suffix.size()] = true;
    }
  }
  return may_end_at.back();
}

}  // namespace

Result check_damaged_appends(const History& history, const Contract& contract) {
  Result result;
  const Accesses accesses = project(history, contract);
  std::map<std::size_t, TextParts> parts_of;
  for (std::size_t call = 0; call < accesses.calls.size(); ++call) {
    for (const KeyRead& read : accesses.calls[call].reads) {
      if (read.shows != KeyRead::Shows::kValue || !read.value.is_text()) continue;
      const AccessedKey& key = accesses.keys[read.key];
      const auto [known, is_new] = parts_of.try_emplace(read.key);
      if (is_new) known->second = text_parts_of(key, accesses, history);
      const TextParts& parts = known->second;
      if (parts.suffixes.empty()) continue;
      result.decide(call);
      if (is_made_of(read.value.text(), parts)) continue;
      result.failure = {call,
                        {{}, "no puts and appends of " + brief_text(key.name) + " give that"}};
      if (parts.last_append < call) result.failure->mismatch.cause = parts.last_append;
      return result;
    }
  }
  return result;
}

}  // namespace causalcheck::model
