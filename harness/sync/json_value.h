#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "checker/documents/history.h"
#include "harness/formats/json/json_node.h"
#include "harness/formats/json/json_writer.h"

namespace causalcheck::documents {

/// More keys than this are read neither in a view nor in a history.
inline constexpr std::size_t kKeysMax = 2 * kEventsMax;
/// Of Shown::published.
inline constexpr std::size_t kPublishedMax = 64;

/// A JsonNode that can also be read as the types of documents.
class JsonValue : public JsonNode {
 public:
  using JsonNode::JsonNode;
  JsonValue(JsonNode node) : JsonNode(std::move(node)) {}

  [[nodiscard]] JsonValue operator[](const std::string& member) const {
    return JsonNode::operator[](member);
  }
  [[nodiscard]] std::vector<JsonValue> list(std::size_t size_max) const;
  /// Reads the plain JSON of a document: an array, an object, a string for a text, or a number.
  [[nodiscard]] View view(Shape shape) const;

  template <class Enum>
  [[nodiscard]] Enum word() const {
    return static_cast<Enum>(index_in(names_in(every<Enum>())));
  }
  /// None when it is not there.
  template <class Enum>
  [[nodiscard]] std::set<Enum> words() const {
    std::set<Enum> values;
    if (!*this) return values;
    for (const JsonValue& one : list(kEventsMax)) values.insert(one.word<Enum>());
    return values;
  }
};

/// Hands the value that `text` is to `read`. Errors: it is no JSON, or not what `read` asked for.
[[nodiscard]] Attempt<void> read_json(std::string_view text,
                                      const std::function<void(const JsonValue&)>& read);

/// Writes an object on one line, its members in the order given.
class JsonObject {
 public:
  JsonObject& json(std::string_view name, std::string_view json) {
    members_.key(name).raw(json);
    return *this;
  }
  JsonObject& text(std::string_view name, std::string_view text) {
    members_.key(name).text(text);
    return *this;
  }
  JsonObject& texts(std::string_view name, const std::vector<std::string>& texts) {
    members_.texts(name, texts);
    return *this;
  }
  JsonObject& number(std::string_view name, std::uint64_t number) {
    return json(name, std::to_string(number));
  }
  JsonObject& flag(std::string_view name, bool flag) { return json(name, flag ? "true" : "false"); }
  [[nodiscard]] std::string str() const { return '{' + members_.str() + '}'; }

 private:
  JsonWriter members_{};
};

/// The inverse of JsonValue::view.
[[nodiscard]] std::string view_json(const View& view, Shape shape);

/// The list of `values`, each of which is JSON already.
[[nodiscard]] std::string json_list(const std::vector<std::string>& values);

}  // namespace causalcheck::documents
