#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "harness/campaign/regression/direct_calls.h"

namespace causalcheck {

/// What a regression test is written from, in any language.
struct TestOutline {
  std::string failure{};  // the sentence
  std::string backend{};  // with the variables of its environment
  ServedStore store{};
  std::vector<CallStage> stages{};  // empty: the test replays the saved run
  std::uint32_t rounds = 1;
  std::string needs{};                // why it replays
  std::vector<std::string> replay{};  // the arguments of `causalcheck` for that
};

[[nodiscard]] std::string node_test(const TestOutline& outline);
[[nodiscard]] std::string python_test(const TestOutline& outline);

enum class TestLanguage : std::uint8_t { kNode, kPython };

/// `text` as a string literal of printable ASCII.
[[nodiscard]] std::string string_literal(std::string_view text, TestLanguage language);
/// A list of such literals.
[[nodiscard]] std::string list_literal(const std::vector<std::string>& texts,
                                       TestLanguage language);
/// The comment with which a test begins. Its first two lines hold nothing of the user's.
[[nodiscard]] std::string opening_comment(const TestOutline& outline, TestLanguage language);
/// The clients of `stage`, in the order of their first calls.
[[nodiscard]] std::vector<std::string> clients_in(const CallStage& stage);
/// Those of all stages, without the final reads.
[[nodiscard]] std::vector<std::string> clients_in(const std::vector<CallStage>& stages);
/// "client_a", also for the label "A~2".
[[nodiscard]] std::string variable_of(std::string_view client);

/// Gives long values a name, so that the calls stay readable.
class ValueNames {
 public:
  explicit ValueNames(TestLanguage language) : language_(language) {}
  /// A literal, or the name of a constant.
  [[nodiscard]] std::string of(const std::optional<std::string>& value);
  /// The definitions of the constants, one a line.
  [[nodiscard]] std::string definitions() const;

 private:
  TestLanguage language_;
  std::vector<std::string> long_values_{};
};

}  // namespace causalcheck
