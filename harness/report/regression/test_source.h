#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/report/regression/api_calls.h"

namespace causalcheck {

/// What a regression test is written from, in any language.
struct TestOutline {
  std::string name{};     // an identifier
  std::string failure{};  // the sentence
  std::string backend{};  // with the variables of its environment
  ServedStore store{};
  std::map<std::string, std::uint32_t> options{};  // as Plan::options
  ApiTest api{};
  std::uint32_t rounds = 1;
  std::string needs{};                // why it replays
  std::vector<std::string> replay{};  // the arguments of `causalcheck` for that
  std::string loaders{};  // the flags of `node` that the adapter needs, each behind a space

  [[nodiscard]] bool is_direct() const { return needs.empty(); }
  /// Whether the test gives the store a folder, and reopens it by making it again.
  [[nodiscard]] bool opens_store() const { return store.given == "api" || store.given == "folder"; }
};

[[nodiscard]] std::string node_test(const TestOutline& outline);
[[nodiscard]] std::string python_test(const TestOutline& outline);
[[nodiscard]] std::string cpp_test(const TestOutline& outline);

enum class TestLanguage : std::uint8_t { kNode, kPython, kCpp };

/// `text` as a string literal of printable ASCII.
[[nodiscard]] std::string string_literal(std::string_view text, TestLanguage language);
/// A list of such literals.
[[nodiscard]] std::string list_literal(const std::vector<std::string>& texts,
                                       TestLanguage language);
/// The store's options as a map from each name to the number of its choice.
[[nodiscard]] std::string options_literal(const TestOutline& outline, TestLanguage language);
/// The definitions of those functions, given with their names, that `code` calls.
[[nodiscard]] std::string helpers_for(
    const std::string& code,
    std::initializer_list<std::pair<std::string_view, std::string_view>> helpers);
/// The comment with which a test begins. Its first two lines hold nothing of the user's.
[[nodiscard]] std::string opening_comment(const TestOutline& outline, TestLanguage language);

/// Gives long values a name, so that the calls stay readable.
class ValueNames {
 public:
  explicit ValueNames(TestLanguage language) : language_(language) {}
  /// A literal, or the name of a constant.
  [[nodiscard]] std::string of(const std::string& value);
  /// The definitions of the constants, one a line.
  [[nodiscard]] std::string definitions() const;

 private:
  TestLanguage language_;
  std::vector<std::string> long_values_{};
};

/// The function `calls`, and those that check the store and remove keys if `outline.api` has them.
/// Each takes the store or what opens it, and the prefix of keys or what adds it.
[[nodiscard]] std::string api_functions(const TestOutline& outline, TestLanguage language,
                                        ValueNames& values);

}  // namespace causalcheck
