// dbcop's text format: `[x:=1 y:=2] [y==2]`, transactions of one session; a line of dashes behind
// it.
#include <fmt/format.h>

#include "harness/formats/foreign/readers.h"
#include "harness/formats/foreign/reading.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck::foreign {
namespace {

using keys::Action;
using keys::HistoryBuilder;

class HistReader {
 public:
  explicit HistReader(HistoryBuilder& builder) : builder_(builder) {}

  Attempt<void> read(std::string_view text) {
    Lines lines(text);
    while (lines.next()) {
      rest_ = lines.line();
      line_ = static_cast<std::uint32_t>(lines.number());
      if (rest_.find_first_not_of('-') == std::string_view::npos) {
        if (is_open_) return at_line(line_, kOpen);
        session_begun_ = false;
        continue;
      }
      while (skip_space()) {
        const std::string_view here = rest_;
        if (!read_part())
          return at_line(line_, fmt::format("{}, found {}", expected_, shown(here)));
      }
    }
    if (is_open_) return at_line(line_, kOpen);
    return {};
  }

 private:
  static constexpr std::string_view kOpen =
      "a transaction has no ] at its end; a line of dashes separates sessions";

  /// False at the end of the line, or at a comment.
  bool skip_space() {
    const std::size_t at = rest_.find_first_not_of(" \t,");
    rest_ = at == std::string_view::npos ? std::string_view() : rest_.substr(at);
    return !rest_.empty() && !rest_.starts_with("//");
  }

  bool read_part() {
    if (!is_open_) {
      expected_ = "expected a transaction like [x:=1 y==2]";
      if (rest_.front() != '[') return false;
      rest_.remove_prefix(1);
      if (!session_begun_) session_ = builder_.session(++sessions_);
      session_begun_ = true;
      transaction_ = builder_.begin(session_);
      is_open_ = true;
      return true;
    }
    if (rest_.front() != ']') return read_operation();
    rest_.remove_prefix(1);
    is_open_ = false;
    if (!rest_.empty() && rest_.front() == '!') {
      builder_.end(transaction_, Outcome::kFail);
      rest_.remove_prefix(1);
    }
    return true;
  }

  bool read_operation() {
    expected_ = "expected x:=1, x==1, x==? or a ] in a transaction";
    const std::size_t sign = rest_.find_first_of(":= \t[]!");
    if (sign == 0 || sign == std::string_view::npos) return false;
    const std::string_view name = rest_.substr(0, sign);
    rest_.remove_prefix(sign);
    skip_space();
    const std::string_view how = rest_.substr(0, 2);
    if (how != ":=" && how != "==") return false;
    rest_.remove_prefix(2);
    skip_space();
    const std::string_view value = rest_.substr(0, rest_.find_first_of(" \t,[]!:="));
    rest_.remove_prefix(value.size());
    if (rest_.starts_with(':') || rest_.starts_with('=')) return false;
    const bool writes = how == ":=";
    if (value.empty() || (writes && value == "?")) return false;
    builder_.add(transaction_,
                 {value == "?" ? keys::kNoValue : value_of(builder_, value), key_of(builder_, name),
                  writes ? Action::kWrite : Action::kRead},
                 {.line = line_});
    return true;
  }

  HistoryBuilder& builder_;
  std::string_view rest_{};  // of the line
  std::string_view expected_{};
  std::uint32_t line_ = 0;
  std::uint64_t sessions_ = 0;
  keys::SessionIndex session_ = 0;
  HistoryBuilder::Transaction transaction_{};
  bool session_begun_ = false;
  bool is_open_ = false;
};

}  // namespace

Attempt<void> read_hist(std::string_view text, Recording& recording) {
  return HistReader(recording.builder).read(text);
}

}  // namespace causalcheck::foreign
