#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/support/refusal.h"

namespace causalcheck {

/// A value in a JSON document that is being read, with its path. A request for the wrong type
/// returns a harmless value. The first such problem becomes the error of read_json_node.
class JsonNode {
 public:
  JsonNode(const nlohmann::json* value, std::string name, std::string& problem);

  /// Whether the value is present.
  explicit operator bool() const { return value_ != nullptr; }
  /// The parsed value; null when it is absent.
  [[nodiscard]] const nlohmann::json& parsed() const;
  [[nodiscard]] JsonNode operator[](const std::string& member) const;
  /// The same, but a member that is null counts as absent.
  [[nodiscard]] JsonNode given(const std::string& member) const;
  [[nodiscard]] std::vector<std::string> member_names() const;
  [[nodiscard]] std::vector<JsonNode> list(std::size_t size_max = SIZE_MAX) const;
  /// Requires an object whose members are all among `known`.
  void expect_only(const std::vector<std::string>& known) const;
  /// Records the problem that the value "must be `what`".
  void refuse(const std::string& what) const;

  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::uint64_t number(std::uint64_t low, std::uint64_t high) const;
  [[nodiscard]] std::int64_t signed_number(std::int64_t low, std::int64_t high) const;
  /// False when it is absent.
  [[nodiscard]] bool flag() const;
  [[nodiscard]] std::size_t index_in(const std::vector<std::string>& words) const;

  /// Each read() leaves `into` as it is when the value is absent.
  void read(std::string& into) const {
    if (*this) into = text();
  }
  template <std::integral Number>
  void read(Number& into) const {
    using Limits = std::numeric_limits<Number>;
    if (!*this) return;
    if constexpr (Limits::is_signed) {
      into = static_cast<Number>(signed_number(Limits::min(), Limits::max()));
    } else {
      into = static_cast<Number>(number(0, Limits::max()));
    }
  }
  template <class T>
  void read(std::optional<T>& into) const {
    if (*this) read(into.emplace());
  }
  template <class T>
  void read(std::vector<T>& into) const {
    if (!*this) return;
    into.clear();
    for (const JsonNode& item : list()) item.read(into.emplace_back());
  }
  template <class T>
  void read(std::map<std::string, T>& into) const {
    if (!*this) return;
    for (const std::string& name : member_names()) (*this)[name].read(into[name]);
  }
  /// A word that `parse` knows. `what` describes the words in the error.
  template <class T>
  void read(T& into, std::optional<T> (*parse)(std::string_view), const char* what) const {
    if (!*this) return;
    const std::optional<T> word = parse(text());
    if (!word) refuse(what);
    into = word.value_or(into);
  }
  /// A list of such words, as a set.
  template <class Set, class T>
  void read_set(Set& into, std::optional<T> (*parse)(std::string_view), const char* what) const {
    if (!*this) return;
    into = {};
    for (const JsonNode& item : list()) {
      T word{};
      item.read(word, parse, what);
      into.insert(word);
    }
  }

 private:
  const nlohmann::json* value_;
  std::string name_;
  std::string* problem_;
};

/// An object that may have only the members that its reader asks for.
template <class Node = JsonNode>
class JsonMembers {
 public:
  explicit JsonMembers(Node object) : object_(std::move(object)) {}
  Node operator[](const std::string& name) {
    if (std::find(asked_.begin(), asked_.end(), name) == asked_.end()) asked_.push_back(name);
    return object_[name];
  }
  void expect_no_more() const { object_.expect_only(asked_); }

 private:
  Node object_;
  std::vector<std::string> asked_{};
};

/// Passes `document` to `read`. Error: the first value that was not what `read` asked for.
[[nodiscard]] Attempt<void> read_json_node(const nlohmann::json& document,
                                           const std::function<void(const JsonNode&)>& read);

}  // namespace causalcheck
