#include "harness/documents/json_value.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "harness/json/json_document.h"
#include "harness/json/json_text.h"
#include "harness/text/nearest_word.h"
#include "harness/text/words.h"

namespace causalcheck::documents {

JsonValue::JsonValue(const nlohmann::json* value, std::string name, std::string& problem)
    : value_(value), name_(std::move(name)), problem_(&problem) {}

void JsonValue::refuse(const std::string& what) const {
  if (!problem_->empty()) return;
  *problem_ =
      fmt::format("{} must be {}, {}", name_.empty() ? "it" : '"' + shown(name_) + '"', what,
                  value_ == nullptr ? "and is missing" : "found " + shown(value_->dump()));
}

JsonValue JsonValue::operator[](const std::string& member) const {
  const bool is_object = value_ != nullptr && value_->is_object();
  if (!is_object) refuse("an object");
  return {is_object && value_->contains(member) ? &value_->at(member) : nullptr,
          name_.empty() ? member : name_ + '.' + member, *problem_};
}

std::vector<JsonValue> JsonValue::list(std::size_t size_max) const {
  std::vector<JsonValue> values;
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

void JsonValue::expect_only(const std::vector<std::string>& known) const {
  if (value_ == nullptr || !value_->is_object()) return refuse("an object");
  for (auto member = value_->begin(); member != value_->end() && problem_->empty(); ++member) {
    if (std::find(known.begin(), known.end(), member.key()) != known.end()) continue;
    *problem_ = fmt::format("\"{}\" has no meaning here; known are {}{}",
                            shown((*this)[member.key()].name_), shown(listed(known), 200),
                            did_you_mean(member.key(), known, '"'));
  }
}

std::string JsonValue::text() const {
  if (value_ != nullptr && value_->is_string()) return value_->get<std::string>();
  refuse("a string");
  return {};
}

std::uint64_t JsonValue::number(std::uint64_t low, std::uint64_t high) const {
  if (value_ != nullptr && value_->is_number_unsigned()) {
    const auto number = value_->get<std::uint64_t>();
    if (number >= low && number <= high) return number;
  }
  refuse(low == high ? grouped(low)
                     : fmt::format("a whole number from {} to {}", grouped(low), grouped(high)));
  return low;
}

bool JsonValue::flag() const {
  if (value_ == nullptr) return false;
  if (value_->is_boolean()) return value_->get<bool>();
  refuse("true or false");
  return false;
}

std::size_t JsonValue::index_in(const std::vector<std::string>& words) const {
  for (std::size_t at = 0; value_ != nullptr && value_->is_string() && at < words.size(); ++at) {
    if (words[at] == text()) return at;
  }
  refuse("one of " + shown(listed(words), 200));
  return 0;
}

View JsonValue::view(Shape shape) const {
  View view;
  if (shape != Shape::kMap) {
    for (const JsonValue& key : list(kKeysMax)) view.push_back({key.text()});
  } else if (value_ == nullptr || !value_->is_object() || value_->size() > kKeysMax) {
    refuse("an object of no more than " + grouped(kKeysMax) + " keys");
  } else {
    for (auto member = value_->begin(); member != value_->end(); ++member) {
      view.push_back({member.key(), (*this)[member.key()].text()});
    }
  }
  if (shape != Shape::kList) std::sort(view.begin(), view.end());
  return view;
}

Attempt<void> read_json(std::string_view text, const std::function<void(const JsonValue&)>& read) {
  const Attempt<nlohmann::json> json = parse_json_document(text);
  if (!json) return json.error();
  std::string problem;
  read(JsonValue(&*json, "", problem));
  if (!problem.empty()) return Refusal::because(problem);
  return {};
}

JsonObject& JsonObject::json(std::string_view name, std::string_view json) {
  if (!members_.empty()) members_ += ',';
  append_json_string(members_, name);
  (members_ += ':') += json;
  return *this;
}

JsonObject& JsonObject::text(std::string_view name, std::string_view text) {
  append_json_string(json(name, "").members_, text);
  return *this;
}

JsonObject& JsonObject::texts(std::string_view name, const std::vector<std::string>& texts) {
  std::vector<std::string> values;
  for (const std::string& one : texts) append_json_string(values.emplace_back(), one);
  return json(name, json_list(values));
}

JsonObject& JsonObject::number(std::string_view name, std::uint64_t number) {
  return json(name, std::to_string(number));
}

JsonObject& JsonObject::flag(std::string_view name, bool flag) {
  return json(name, flag ? "true" : "false");
}

std::string json_list(const std::vector<std::string>& values) {
  return fmt::format("[{}]", fmt::join(values, ","));
}

}  // namespace causalcheck::documents
