#include "checker/judge/failure_cause.h"

#include <algorithm>
#include <array>
#include <sstream>

#include "checker/cause_marks.h"
#include "checker/model/table_offer.h"

namespace causalcheck {
namespace failure_cause {
namespace {

constexpr std::size_t kNowhere = std::string_view::npos;
constexpr int kFramesCompared = 2;

/// Empty if `text` has no `mark`.
std::string_view after(std::string_view text, std::string_view mark) {
  const std::size_t at = text.find(mark);
  return at == kNowhere ? std::string_view() : text.substr(at + mark.size());
}

std::string_view before(std::string_view text, std::string_view mark) {
  return text.substr(0, text.find(mark));
}

/// Without their lines, which move with every edit. Only its line tells a lambda from another.
std::string top_functions(std::string_view stack) {
  std::string names;
  for (int i = 0; i < kFramesCompared && !stack.empty(); ++i, stack = after(stack, kCallerMark)) {
    const std::string_view frame = before(stack, kCallerMark);
    // Below the top, a lambda is the adapter's, and several verbs may lead to one bug.
    if (i > 0 && frame.find("operator()") != kNowhere) break;
    names.append(" in ").append(frame.starts_with("operator()") ? frame : before(frame, " ("));
  }
  return names;
}

std::string last_word(std::string_view text) {
  return std::string(text.substr(text.find_last_of(" /") + 1));
}

/// The place in the source that `message` names, if that says all. Otherwise empty.
std::string named_place(std::string_view message) {
  if (const std::string_view condition = after(message, ": Assertion `"); !condition.empty()) {
    const std::string_view head = before(message, ": Assertion `");
    const std::string_view function = head.substr(head.rfind(": ") + 1);
    return last_word(before(function, "(")) + ": " + std::string(before(condition, "' failed"));
  }
  if (const std::string_view place = after(message, " panicked at "); !place.empty()) {
    return last_word(before(place, " | "));
  }
  const std::string place = last_word(before(message, ": runtime error: "));
  return !after(message, ": runtime error: ").empty() && place.find(':') != kNowhere ? place : "";
}

/// The method of the call that failed first after the last answer.
std::string unanswered_method(const History& history) {
  std::string method;
  for (const ApiCall& call : history.api_calls) {
    if (row_of(call.invocation.verb).is_record()) continue;
    if (call.reply.is_ok()) method.clear();
    if (call.reply.is_unknown() && method.empty()) method = call.invocation.method();
  }
  for (const RecordedCall& call : history.calls) {
    if (!history.api_calls.empty()) break;
    if (call.error.empty()) method.clear();
    if (!call.error.empty() && method.empty()) method = call.method;
  }
  return method;
}

bool is_new_folder(const History& history) {
  return !history.api_calls.empty() && offer_in(history).is_in_folder &&
         std::ranges::none_of(history.api_calls, [](const ApiCall& call) {
           return row_of(call.invocation.verb).writes && call.reply.is_ok();
         });
}

}  // namespace
}  // namespace failure_cause

std::string frames_text(std::string_view mark, const std::vector<std::string>& frames) {
  std::string text;
  for (const std::string& frame : frames)
    text.append(text.empty() ? mark : kCallerMark).append(frame);
  return text;
}

std::vector<std::string> take_frames(std::string& line) {
  const std::size_t mark = std::min({line.find(kStackMark), line.find(kRaisedMark), line.size()});
  std::vector<std::string> frames;
  for (std::string_view rest = failure_cause::after(std::string_view(line).substr(mark), ": ");
       !rest.empty(); rest = failure_cause::after(rest, kCallerMark)) {
    const std::string_view frame = failure_cause::before(rest, kCallerMark);
    const bool is_ours = frame.starts_with("causalcheck.") || frame.starts_with("causalcheck::") ||
                         frame.contains("/libraries/go.");
    if (!is_ours) frames.emplace_back(frame);
  }
  line.resize(mark);
  return frames;
}

std::string gist_of_error(std::string_view error) {
  constexpr std::array<std::string_view, 7> kBeforeCodes{"signal", "code",   "errno", "[Errno",
                                                         "error",  "status", "rc"};
  std::istringstream words{std::string(error)};
  std::string gist;
  for (std::string word, last; words >> word; last = word) {
    const bool is_code = std::ranges::count(kBeforeCodes, last) > 0 &&
                         word.find_first_not_of("-0123456789:,)]") == std::string::npos;
    // Python's "KeyError('k1')" keeps its name.
    const std::string name = word.substr(0, word.find_first_of("(:"));
    if (name.empty() || (!is_code && name.find_first_of("0123456789/'\"") != std::string::npos))
      continue;
    gist += (gist.empty() ? "" : " ") + name;
  }
  return gist;
}

std::string cause_of_failure(const FaultWindow& failure, const History& history) {
  using failure_cause::after;
  using failure_cause::before;
  if (failure.kind == "store-hang" || failure.kind == kNoProgress || failure.kind == kMessageStorm)
    return {};
  if (failure.kind == kBrokenInvariant) return gist_of_error(failure.detail);
  std::string_view message = after(
      before(before(before(failure.detail, kRaisedMark), kStackMark), "; with the options "), ": ");
  if (std::string place = failure_cause::named_place(message); !place.empty()) return place;
  std::string where = failure_cause::top_functions(after(failure.detail, kStackMark));
  const std::string_view report = after(message, "Sanitizer: ");
  // What a store has logged before a signal is chance, unless it aborted for that reason.
  const bool is_signal = !after(message, "ended by signal ").empty();
  if (is_signal && (!where.empty() || after(message, "signal 6: ").empty()))
    message = before(message, ": ");
  const bool says_little = !report.empty() || after(message, ": ").empty();
  if (where.empty() && failure.kind != "store-crash") where = " in recovery";
  if (where.empty() && says_little && !is_on_network(history))
    where = " in " + failure_cause::unanswered_method(history);
  if (failure.kind == "failed-recovery" && failure_cause::is_new_folder(history))
    where += kOfNewStore;
  return message.empty() ? std::string() : gist_of_error(report.empty() ? message : report) + where;
}

}  // namespace causalcheck
