#include "harness/campaign/gaps.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <span>

#include "checker/visible.h"
#include "harness/support/text/shell_word.h"
#include "harness/support/text/words.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {
namespace {

// So many errors without one success are no accident.
constexpr std::uint64_t kErrorsOfADeadVerb = 3;
// The same where a precondition or a conflict may account for some.
constexpr std::uint64_t kErrorsOfADeadOperation = 20;
constexpr std::uint64_t kWritesToReadOneBack = 100;

/// A checkpoint of an earlier version has only the successful calls.
std::map<std::string, std::uint64_t> results_by_method(const Coverage& coverage) {
  std::map<std::string, std::uint64_t> results = coverage.decided;
  results.insert(coverage.api_calls.begin(), coverage.api_calls.end());
  return results;
}

std::uint64_t count_of_method(const std::map<std::string, std::uint64_t>& counts,
                              const std::string& method) {
  const auto found = counts.find(method);
  return found == counts.end() ? 0 : found->second;
}

/// Whether the library makes the call itself, so that no adapter offers it.
bool is_of_library(ApiVerb verb) {
  const ApiVerbRow& row = row_of(verb);
  if (row.is_listed || verb == ApiVerb::kReopen || verb == ApiVerb::kOperation) return false;
  return row.group != ApiGroup::kMove && row.group != ApiGroup::kTransaction;
}

std::string why_undecided(const Coverage& coverage, const std::string& method) {
  const ApiVerb verb = verb_of_method(method);
  if (verb == ApiVerb::kClose) return "not called; concurrent_close needs close in the table";
  if (verb == ApiVerb::kResume) return "no call succeeded; it needs notifications with revisions";
  if (count_of_method(coverage.api_calls, method) == 0) return "offered, but no call succeeded";
  if (gets_notifications(verb)) return "opened, but no notification came";
  if (row_of(verb).opens_handle()) return "opened, but no read of it had a result to check";
  if (verb == ApiVerb::kAck) return "a lost ack would look like a duplicate, which was allowed";
  return "called, but any result would have passed";
}

void add_by_reason(const char* id, const std::map<std::string, std::string>& reasons,
                   std::vector<Untested>& all) {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const auto& [what, why] : reasons) by_reason[why].push_back(visible(what));
  for (const auto& [why, whats] : by_reason) {
    all.push_back({id, listed(whats) + ": " + why, whats});
    std::erase_if(all.back().gaps, is_only_a_hint);
  }
}

}  // namespace

ApiVerb verb_of_method(const std::string& method) {
  return invocation_of(method).value_or(Invocation{ApiVerb::kOperation}).verb;
}

std::vector<std::string> undecided_methods(const Coverage& coverage) {
  std::vector<std::string> methods;
  for (const auto& [method, results] : results_by_method(coverage)) {
    if (results > 0 || coverage.left_out.contains(method) ||
        coverage.left_out.contains(gap_text(Gap::kSharedRead, method)))
      continue;
    if (verb_of_method(method) == ApiVerb::kResume) {
      if (count_of_method(coverage.api_calls, method) == 0) methods.push_back(method);
      continue;
    }
    const bool closes = invocation_of(method).value_or(Invocation{}).closes_while_busy();
    if (closes ? !coverage.left_out.contains(gap_text(Gap::kConcurrentClose))
               : !is_of_library(verb_of_method(method))) {
      methods.push_back(method);
    }
  }
  return methods;
}

std::vector<std::string> decided_methods(const Coverage& coverage) {
  std::vector<std::string> methods;
  for (const auto& [method, results] : results_by_method(coverage)) {
    if (results > 0) methods.push_back(visible(method));
  }
  return methods;
}

std::map<std::string, std::string> points_never_true(const Coverage& coverage) {
  GapReasons reasons;
  for (const auto& [name, runs] : coverage.runs_at_point) {
    if (count_of_method(coverage.runs_with_true_point, name) > 0) continue;
    note_gap(
        reasons, Gap::kPoint, name,
        runs == 0 ? "listed in the contract, but no run reached it" : "reached, but never true");
  }
  return reasons;
}

void add_undecided(const Coverage& coverage, std::vector<Untested>& all) {
  std::map<std::string, std::string> uncalled;
  std::map<std::string, std::string> undecided;
  for (const std::string& method : undecided_methods(coverage)) {
    (count_of_method(coverage.api_calls, method) == 0 ? uncalled : undecided)[method] =
        why_undecided(coverage, method);
  }
  for (const auto& [choice, results] : coverage.decided_by_option) {
    if (results > 0) continue;
    undecided[choice] = coverage.decided.empty() ? "no run with a verdict had it"
                                                 : "no run with this option had a result to check";
  }
  add_by_reason("never-called", uncalled, all);
  add_by_reason("never-decided", undecided, all);
  add_by_reason("never-true", points_never_true(coverage), all);
  GapReasons left_out = coverage.left_out;
  for (const auto& [name, runs] : coverage.runs_at_point)
    left_out.erase(gap_text(Gap::kUnreachedPoint, name));
  add_by_reason("left-out", left_out, all);
}

std::map<std::string, std::vector<std::string>> unmet_verbs(const Coverage& coverage) {
  std::set<std::string> verbs;
  for (const auto& [method, decided] : coverage.decided) {
    const std::optional<Invocation> call = invocation_of(method, true);
    if (decided == 0 || !call) continue;
    const ApiVerbRow& row = row_of(call->verb);
    if (row.is_listed || call->verb == ApiVerb::kOperation) verbs.emplace(row.name);
  }
  std::map<std::string, std::vector<std::string>> by_fault;
  for (const auto& [fault, met] : coverage.decided_after_fault) {
    std::ranges::copy_if(verbs, std::back_inserter(by_fault[fault]),
                         [&met = met](const std::string& verb) { return !met.contains(verb); });
  }
  return by_fault;
}

void add_unmet_pairs(const Coverage& coverage, std::vector<Untested>& all) {
  constexpr std::size_t kGroupsMax = 3;
  constexpr std::size_t kVerbsMax = 6;
  std::map<std::vector<std::string>, std::vector<std::string>> faults_by_verbs;
  for (const auto& [fault, unmet] : unmet_verbs(coverage)) {
    if (!unmet.empty()) faults_by_verbs[unmet].push_back(fault);
  }
  std::vector<std::string> groups;
  std::size_t left_out = 0;
  for (const auto& [unmet, faults] : faults_by_verbs) {
    const std::size_t shown = groups.size() < kGroupsMax ? std::min(unmet.size(), kVerbsMax) : 0;
    left_out += (unmet.size() - shown) * faults.size();
    if (shown == 0) continue;
    groups.push_back(fmt::format("{} after {}", fmt::join(std::span(unmet).first(shown), ", "),
                                 fmt::join(faults, " or ")));
  }
  if (groups.empty()) return;
  if (left_out > 0) groups.push_back(fmt::format("and {} more", left_out));
  all.push_back({"never-met", fmt::format("pairs of verb and fault: {}", fmt::join(groups, "; "))});
}

std::string why_never_worked(const CampaignSummary& summary) {
  const Coverage& coverage = summary.coverage;
  for (const auto& [method, errors] : coverage.api_errors) {
    const ApiVerb verb = verb_of_method(method);
    if (is_of_library(verb) || count_of_method(coverage.decided, method) > 0) continue;
    // A call with an empty list may succeed where no other does.
    const std::uint64_t succeeded = count_of_method(coverage.api_calls, method);
    const bool may_refuse =
        succeeded > 0 || verb == ApiVerb::kOperation || verb == ApiVerb::kTransact;
    if (errors.calls < succeeded + (may_refuse ? kErrorsOfADeadOperation : kErrorsOfADeadVerb)) {
      continue;
    }
    return fmt::format("{} never succeeded in {}; the first error: {}", visible(method),
                       counted(errors.calls, "call"), errors.first);
  }
  // One run may overwrite or delete each value before it reads the key.
  if (summary[Guarantee::kModel].runs_judged == 0 || coverage.is_one_seed) return {};
  for (const auto& [method, decided] : coverage.decided) {
    const std::uint64_t writes = count_of_method(coverage.api_calls, method);
    if (verb_of_method(method) != ApiVerb::kPut || decided > 0 || writes < kWritesToReadOneBack) {
      continue;
    }
    return fmt::format(
        "no value was read back from {} of {}; a store that keeps nothing would pass",
        counted(writes, "call"), visible(method));
  }
  return {};
}

bool declares_gap(const Coverage& coverage, const std::string& what) {
  return std::ranges::contains(coverage.untested, gap_name(what));
}

std::vector<Untested> undeclared_gaps(const CampaignSummary& summary) {
  std::vector<Untested> lines = not_tested(summary);
  std::set<std::string> seen;
  for (Untested& line : lines) {
    if (summary.coverage.is_one_seed &&
        (line.id == "never-called" || line.id == "never-decided" || line.id == "never-true"))
      line.gaps.clear();
    std::erase_if(line.gaps, [&](const std::string& what) {
      // Only some campaigns of a table have a cascade, which names each kind of refused value.
      const bool is_unusual = line.id == "refused-values" && what != "long values";
      if (is_unusual && declares_gap(summary.coverage, "unusual values")) return true;
      return declares_gap(summary.coverage, what) || !seen.insert(what).second;
    });
  }
  std::erase_if(lines, [](const Untested& line) { return line.gaps.empty(); });
  return lines;
}

std::vector<std::string> gaps_to_declare(const CampaignSummary& summary) {
  std::set<std::string> all(summary.coverage.untested.begin(), summary.coverage.untested.end());
  for (const Untested& line : undeclared_gaps(summary)) {
    for (const std::string& what : line.gaps) all.insert(gap_name(what));
  }
  return {all.begin(), all.end()};
}

std::string why_not_strict(const CampaignSummary& summary) {
  const Coverage& coverage = summary.coverage;
  if (!coverage.is_strict) return {};
  std::vector<std::string> undeclared;
  for (const Untested& line : undeclared_gaps(summary)) {
    undeclared.insert(undeclared.end(), line.gaps.begin(), line.gaps.end());
  }
  if (undeclared.empty()) return {};
  const std::vector<std::string> all = gaps_to_declare(summary);
  const std::string declaration =
      fmt::format(R"(add untested: ["{}"] to {}, or )", fmt::join(all, R"(", ")"),
                  coverage.decided.empty() ? "the options of serve" : "the contract");
  return fmt::format("strict, and not tested: {}; to accept that, {}pass --untested {}",
                     listed(undeclared), summary.clients == 0 ? "" : declaration,
                     shell_word(fmt::format("{}", fmt::join(all, ","))));
}

}  // namespace causalcheck
