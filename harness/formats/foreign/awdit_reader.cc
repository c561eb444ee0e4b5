// AWDIT's test format: `w 0 1` and `r 0 1`, a line of dashes behind a transaction, one of equals
// signs behind a session.
#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "harness/formats/foreign/readers.h"
#include "harness/formats/foreign/reading.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck::foreign {
namespace {

using keys::Action;
using keys::HistoryBuilder;

struct Line {
  keys::KeyedOperation operation{};
  std::uint32_t number = 0;
};

class AwditReader {
 public:
  explicit AwditReader(HistoryBuilder& builder) : builder_(builder) {}

  Attempt<void> read(std::string_view text) {
    Lines lines(text);
    while (lines.next()) {
      const std::string_view line = lines.line();
      if (line.find_first_not_of('-') == std::string_view::npos) {
        end_transaction();
      } else if (line.find_first_not_of('=') == std::string_view::npos) {
        end_session();
      } else if (!read_operation(line, static_cast<std::uint32_t>(lines.number()))) {
        return at_line(lines.number(),
                       fmt::format("expected \"w KEY VALUE\", \"r KEY VALUE\" or a line of - or =, "
                                   "found {}",
                                   shown(line)));
      }
    }
    end_session();
    return {};
  }

 private:
  bool read_operation(std::string_view line, std::uint32_t number) {
    if (line.size() < 2 || (line[0] != 'r' && line[0] != 'w') || line[1] != ' ') return false;
    const std::string_view rest = line.substr(line.find_first_not_of(' ', 1));
    const std::size_t space = rest.find(' ');
    if (space == std::string_view::npos) return false;
    const auto key = whole_number(rest.substr(0, space));
    const auto value = whole_number(rest.substr(rest.find_first_not_of(' ', space)));
    if (!key || !value) return false;
    const Action action = line[0] == 'w' ? Action::kWrite : Action::kRead;
    session_.push_back({{*value, builder_.key(*key), action}, number});
    return true;
  }

  void end_transaction() {
    if (!session_.empty() && (ends_.empty() || ends_.back() != session_.size())) {
      ends_.push_back(session_.size());
    }
  }

  void end_session() {
    end_transaction();
    // One session writes 0 to every key: that is how a file says what the initial state is.
    const bool is_initial =
        !had_initial_ && ends_.size() == 1 &&
        std::all_of(session_.begin(), session_.end(), [](const Line& line) {
          return line.operation.action == Action::kWrite && line.operation.value == 0;
        });
    had_initial_ = had_initial_ || is_initial;
    std::size_t at = 0;
    const keys::SessionIndex session = ends_.empty() ? 0 : builder_.session(sessions_++);
    for (const std::size_t end : ends_) {
      if (is_initial) break;
      const HistoryBuilder::Transaction transaction = builder_.begin(session);
      for (; at < end; ++at) {
        builder_.add(transaction, session_[at].operation, {.line = session_[at].number});
      }
    }
    session_.clear();
    ends_.clear();
  }

  HistoryBuilder& builder_;
  std::vector<Line> session_{};      // what the current session did
  std::vector<std::size_t> ends_{};  // of its transactions
  std::uint64_t sessions_ = 0;
  bool had_initial_ = false;
};

}  // namespace

Attempt<void> read_awdit(std::string_view text, Recording& recording) {
  return AwditReader(recording.builder).read(text);
}

}  // namespace causalcheck::foreign
