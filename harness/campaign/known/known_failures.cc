#include "harness/campaign/known/known_failures.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <sstream>
#include <tuple>
#include <utility>

#include "checker/cause_marks.h"
#include "checker/explain.h"
#include "checker/visible.h"
#include "harness/support/files/text_input.h"

namespace causalcheck {
namespace {

using Days = std::chrono::sys_days;

constexpr std::size_t kFingerprintDigits = 8;
constexpr std::size_t kDayLetters = 10;

std::string day_text(Days day) { return fmt::format("{:%Y-%m-%d}", day); }

Days today() { return std::chrono::floor<std::chrono::days>(std::chrono::system_clock::now()); }

bool are_digits(std::string_view text, std::string_view digits) {
  return !text.empty() && text.find_first_not_of(digits) == std::string_view::npos;
}

/// Whether `text` is a day of the calendar, written as 2027-03-31.
bool is_day(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789";
  if (text.size() != kDayLetters || text[4] != '-' || text[7] != '-') return false;
  const auto number = [&](std::size_t at, std::size_t size) {
    const std::string_view part = text.substr(at, size);
    return are_digits(part, kDigits) ? std::stoi(std::string(part)) : 0;
  };
  return std::chrono::year_month_day(std::chrono::year(number(0, 4)),
                                     std::chrono::month(static_cast<unsigned>(number(5, 2))),
                                     std::chrono::day(static_cast<unsigned>(number(8, 2))))
      .ok();
}

/// The first word of `rest`, which loses it and the blanks around it.
std::string_view take_word(std::string_view& rest) {
  constexpr std::string_view kBlanks = " \t\r";
  rest.remove_prefix(std::min(rest.find_first_not_of(kBlanks), rest.size()));
  const std::string_view word = rest.substr(0, rest.find_first_of(kBlanks));
  rest.remove_prefix(word.size());
  rest.remove_prefix(std::min(rest.find_first_not_of(kBlanks), rest.size()));
  rest = rest.substr(0, rest.find_last_not_of(kBlanks) + 1);
  return word;
}

/// Errors: what is wrong with the line.
Attempt<KnownFailure> parse_line(std::string_view line, std::string_view today) {
  std::string_view rest = line;
  KnownFailure known;
  known.fingerprint = take_word(rest);
  known.until = take_word(rest);
  known.reason = rest;
  if (known.fingerprint.size() != kFingerprintDigits ||
      !are_digits(known.fingerprint, "0123456789abcdef")) {
    return Refusal::because(fmt::format(
        "it has to begin with a fingerprint, 8 digits as a failure prints them, not \"{}\"",
        known.fingerprint));
  }
  if (!is_day(known.until)) {
    return Refusal::because(
        fmt::format("the fingerprint must be followed by the last day on which it is accepted, "
                    "such as 2027-03-31, not \"{}\"",
                    known.until));
  }
  if (known.reason.empty()) return Refusal::because("it must end with a reason");
  known.is_over = known.until < today;
  return known;
}

/// The line that names the cause of `violation` or its whole kind; one in force, if there is one.
auto line_for(const Violation& violation, std::vector<KnownFailure>& known) {
  const auto rank = [&violation](const KnownFailure& one) {
    return std::tuple(has_fingerprint(violation, one.fingerprint), !one.is_over,
                      one.fingerprint == fingerprint(violation),
                      one.fingerprint != kind_fingerprint(violation));
  };
  const auto best = std::ranges::max_element(known, {}, rank);
  return best != known.end() && has_fingerprint(violation, best->fingerprint) ? best : known.end();
}

/// Removes the accepted violations from a judgement that breaks.
void accept_in(std::vector<KnownFailure>& known, Judgement& judgement) {
  if (!judgement.violation) return;
  std::vector<Violation> all = std::exchange(judgement.others, {});
  all.insert(all.begin(), *std::exchange(judgement.violation, std::nullopt));
  std::string why;
  for (Violation& violation : all) {
    const auto one = line_for(violation, known);
    if (one != known.end()) ++one->runs;
    if (one == known.end() || one->is_over) {
      add_violation(judgement, std::move(violation));
    } else if (!std::exchange(judgement.known, true)) {
      why = one->text();
    }
  }
  if (judgement.violation) return;
  judgement.answer = Answer::kNotApplicable;
  judgement.judged = judgement.broken = 0;
  judgement.why = std::move(why);
}

/// "model: get("a") returned nothing (needs crash)"
std::string reason_for(const Violation& violation, const std::string& sentence) {
  std::string text = fmt::format("{}: {}", to_string(violation.guarantee), sentence);
  if (!violation.needed_faults) return text;
  if (violation.needed_faults->empty()) return text + " (needs no fault)";
  return fmt::format("{} (needs {}{}{})", text, fmt::join(*violation.needed_faults, ", "),
                     violation.extent.empty() ? "" : "; loses ", violation.extent);
}

}  // namespace

std::string KnownFailure::text() const {
  return fmt::format("known until {}: {}", until, visible(reason));
}

Attempt<std::vector<KnownFailure>> parse_known_failures(std::string_view text,
                                                        std::string_view today) {
  std::vector<KnownFailure> all;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    std::string_view rest = line;
    const std::string_view first = take_word(rest);
    if (first.empty() || first.front() == '#') continue;
    Attempt<KnownFailure> known = parse_line(line, today);
    if (!known) return Refusal::because(fmt::format("line {}: {}", number, known.error().text));
    const bool is_there = std::any_of(all.begin(), all.end(), [&](const KnownFailure& other) {
      return other.fingerprint == known->fingerprint;
    });
    if (is_there) {
      return Refusal::because(fmt::format("line {}: {} appears twice", number, known->fingerprint));
    }
    all.push_back(*std::move(known));
  }
  return all;
}

Attempt<std::vector<KnownFailure>> read_known_failures(const std::string& path) {
  const Attempt<std::string> text = read_text(path);
  if (!text) return text.error();
  Attempt<std::vector<KnownFailure>> known = parse_known_failures(*text, day_text(today()));
  if (!known) return Refusal::because(path + ", " + known.error().text);
  return known;
}

void accept_known(std::vector<KnownFailure>& known, Report& report) {
  if (known.empty()) return;
  bool breaks = false;
  bool accepted = false;
  for (Judgement& judgement : report.guarantees) {
    if (judgement.answer != Answer::kBreaks) continue;
    accept_in(known, judgement);
    accepted = accepted || judgement.known;
    breaks = breaks || judgement.answer == Answer::kBreaks;
  }
  if (!accepted || breaks || report.verdict != Verdict::kBreaks) return;
  // An accepted crash explains why its run did not finish.
  if (report[Guarantee::kAvailability].known) report.cut_off = false;
  conclude(report);
}

void accept_known(std::vector<KnownFailure>& known, Report& report, std::uint64_t seed,
                  const std::function<std::string(const Violation&)>& say) {
  if (known.empty()) return;
  for (const Violation* const one : all_violations(report)) {
    const auto line = line_for(*one, known);
    if (line == known.end() || line->is_over || !line->example.empty()) continue;
    if (names_one_bug(one->cause) && line->fingerprint != kind_fingerprint(*one)) continue;
    line->example = reason_for(*one, say(*one));
    if (!one->extent.empty() && line->fingerprint != fingerprint(*one)) {
      line->example += fmt::format("\nThis narrower line can replace it:\n{} {} {}",
                                   fingerprint(*one), line->until, line->reason);
    }
    line->example_seed = seed;
  }
  accept_known(known, report);
}

void KnownFailure::merge(const KnownFailure& other) {
  runs += other.runs;
  if (other.example.empty() || (!example.empty() && example_seed <= other.example_seed)) return;
  example = other.example;
  example_seed = other.example_seed;
}

std::string broad_warnings(const std::vector<KnownFailure>& known) {
  std::string text;
  for (const KnownFailure& one : known) {
    if (one.example.empty()) continue;
    text += fmt::format(
        "warning: the line {} is broad, and would accept another bug that shows in the same way. "
        "In seed {} it accepted:\n  {}\n",
        one.fingerprint, one.example_seed, one.example);
  }
  return text;
}

std::string lines_to_accept(const Report& report, const History& history) {
  return lines_to_accept(report,
                         [&](const Violation& broken) { return sentence(broken, history); });
}

bool has_expired(const KnownFailure& known) { return known.until < day_text(today()); }

std::string lines_to_accept(const Report& report,
                            const std::function<std::string(const Violation&)>& say) {
  constexpr std::chrono::days kForSoLong{30};
  std::string lines;
  const auto add = [&](const Violation& broken) {
    lines += fmt::format("{} {} {}\n", fingerprint(broken), day_text(today() + kForSoLong),
                         reason_for(broken, say(broken)));
  };
  for (const Violation* first : by_cause(report)) {
    add(*first);
    for (const Violation& other : report[first->guarantee].others) add(other);
  }
  return lines;
}

void add_lines_to_accept(const std::string& more, std::string& lines) {
  std::istringstream input(more);
  for (std::string line; std::getline(input, line);) {
    if (('\n' + lines).find('\n' + line.substr(0, line.find(' '))) == std::string::npos)
      lines += line + '\n';
  }
}

}  // namespace causalcheck
