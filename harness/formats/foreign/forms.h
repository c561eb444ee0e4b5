#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

namespace causalcheck::foreign {

/// One value of EDN or JSON.
///
/// A value and all it holds lie one behind the other in a vector: what a list at `i` holds begins
/// at i + 1, and `next` leads from one value to the one after it. A map holds keys and values in
/// turn.
struct Form {
  enum class Kind : std::uint8_t { kNil, kWord, kText, kList, kMap, kSet };
  Kind kind = Kind::kNil;
  std::uint32_t next = 0;
  /// A word (a number, a symbol, a keyword without its colon) or what a string says.
  std::string_view text{};

  [[nodiscard]] bool is_atom() const { return kind == Kind::kWord || kind == Kind::kText; }
  [[nodiscard]] bool is_list() const { return kind == Kind::kList; }
};

/// The value of `key` in the map at `map`; nullptr when it has none, or is no map.
const Form* member(const std::vector<Form>& forms, std::size_t map, std::string_view key);
/// The value at `at` in words, the same for every way to write it.
std::string text_of(const std::vector<Form>& forms, std::size_t at);

/// Reads values of EDN or JSON, which needs no telling apart, one after another.
///
/// Comments, tags (`#jepsen.history.Op{...}` is a map) and metadata are passed over. `text` must
/// outlive the reader.
class FormReader {
 public:
  static constexpr int kDepthMax = 64;

  explicit FormReader(std::string_view text) : text_(text) {}

  /// Steps into the list, map or set that comes next. False, and nothing is read, when something
  /// else does.
  bool enter();

  /// Reads the next value whole into forms(). False at the end of what was entered, which is left
  /// with that, at the end of the text, and at something that is no value: then has_problem().
  bool next();

  /// Passes over what is left of all that was entered, up to the end of the text. False when
  /// something is not closed, or follows: then has_problem().
  bool finish();

  /// The value that next() read, first, and what it holds. Valid until the next call.
  [[nodiscard]] const std::vector<Form>& forms() const { return forms_; }
  /// The same as it stands in the text.
  [[nodiscard]] std::string_view source() const { return source_; }
  /// The line on which it begins, from 1; or the one with the problem.
  [[nodiscard]] std::size_t line();

  [[nodiscard]] bool has_problem() const { return !problem_.empty(); }
  [[nodiscard]] const std::string& problem() const { return problem_; }
  /// True when nothing but space and comments is left.
  [[nodiscard]] bool at_end();
  /// What comes next begins with this.
  [[nodiscard]] bool comes(char c) { return !at_end() && text_[at_] == c; }

 private:
  void skip_space();
  void skip_colon();
  bool skip_value();
  bool read_value();
  bool read_value_here();
  bool read_collection(Form::Kind kind);
  bool read_string();
  bool read_word();
  std::string_view unescaped(std::string_view raw);
  void add_atom(Form::Kind kind, std::string_view text);
  bool fail(std::string_view problem);

  std::string_view text_;
  std::size_t at_ = 0;
  int depth_ = 0;
  std::size_t line_ = 1;  // of the place up to which lines were counted
  std::size_t lines_until_ = 0;
  std::size_t value_at_ = 0;  // where the value began, or the problem is
  std::string_view source_{};
  std::string entered_{};  // the closing brackets that are owed, innermost last
  std::vector<Form> forms_{};
  std::deque<std::string> unescaped_{};
  std::string problem_{};
};

}  // namespace causalcheck::foreign
