#include "harness/formats/json/json_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "harness/formats/json/json_text.h"
#include "harness/support/text/nearest_word.h"
#include "harness/support/text/words.h"

namespace causalcheck {

JsonNode::JsonNode(const nlohmann::json* value, std::string name, std::string& problem)
    : value_(value), name_(std::move(name)), problem_(&problem) {}

const nlohmann::json& JsonNode::parsed() const {
  static const nlohmann::json kAbsent;
  return value_ == nullptr ? kAbsent : *value_;
}

void JsonNode::refuse(const std::string& what) const {
  if (!problem_->empty()) return;
  *problem_ =
      fmt::format("{} must be {}, {}", name_.empty() ? "it" : '"' + shown(name_) + '"', what,
                  value_ == nullptr ? "and is missing" : "found " + shown(value_->dump()));
}

JsonNode JsonNode::operator[](const std::string& member) const {
  if (!parsed().is_object()) refuse("an object");
  const auto found = parsed().find(member);
  return {found == parsed().end() ? nullptr : &*found,
          name_.empty() ? member : name_ + '.' + member, *problem_};
}

JsonNode JsonNode::given(const std::string& member) const {
  JsonNode node = (*this)[member];
  if (node.parsed().is_null()) node.value_ = nullptr;
  return node;
}

std::vector<std::string> JsonNode::member_names() const {
  std::vector<std::string> names;
  if (parsed().is_object()) {
    for (const auto& member : value_->items()) names.push_back(member.key());
  } else {
    refuse("an object");
  }
  return names;
}

std::vector<JsonNode> JsonNode::list(std::size_t size_max) const {
  std::vector<JsonNode> values;
  if (value_ == nullptr || !value_->is_array()) {
    refuse("a list");
  } else if (value_->size() > size_max) {
    refuse("a list of no more than " + grouped(size_max));
  } else {
    for (const nlohmann::json& one : *value_) {
      values.emplace_back(&one, name_ + '[' + std::to_string(values.size()) + ']', *problem_);
    }
  }
  return values;
}

void JsonNode::expect_only(const std::vector<std::string>& known) const {
  for (const std::string& name : member_names()) {
    if (!problem_->empty() || std::ranges::contains(known, name)) continue;
    *problem_ =
        fmt::format("\"{}\" has no meaning here; known are {}{}", shown((*this)[name].name_),
                    shown(listed(known), 200), did_you_mean(name, known, '"'));
  }
}

std::string JsonNode::text() const {
  if (value_ != nullptr && value_->is_string()) return value_->get<std::string>();
  refuse("a string");
  return {};
}

std::uint64_t JsonNode::number(std::uint64_t low, std::uint64_t high) const {
  if (value_ != nullptr && value_->is_number_unsigned()) {
    const auto number = value_->get<std::uint64_t>();
    if (number >= low && number <= high) return number;
  }
  refuse(low == high ? grouped(low)
                     : fmt::format("a whole number from {} to {}", grouped(low), grouped(high)));
  return low;
}

std::int64_t JsonNode::signed_number(std::int64_t low, std::int64_t high) const {
  const bool too_large = parsed().is_number_unsigned() && value_->get<std::uint64_t>() > INT64_MAX;
  if (parsed().is_number_integer() && !too_large) {
    const auto number = value_->get<std::int64_t>();
    if (number >= low && number <= high) return number;
  }
  refuse(fmt::format("a whole number from {} to {}", low, high));
  return low;
}

bool JsonNode::flag() const {
  if (value_ == nullptr) return false;
  if (value_->is_boolean()) return value_->get<bool>();
  refuse("true or false");
  return false;
}

std::size_t JsonNode::index_in(const std::vector<std::string>& words) const {
  for (std::size_t at = 0; value_ != nullptr && value_->is_string() && at < words.size(); ++at) {
    if (words[at] == text()) return at;
  }
  refuse("one of " + shown(listed(words), 200));
  return 0;
}

Attempt<void> read_json_node(const nlohmann::json& document,
                             const std::function<void(const JsonNode&)>& read) {
  std::string problem;
  read(JsonNode(&document, "", problem));
  if (!problem.empty()) return Refusal::because(problem);
  return {};
}

}  // namespace causalcheck
