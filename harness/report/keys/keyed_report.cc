#include "harness/report/keys/keyed_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "harness/report/keys/keyed_chain.h"
#include "harness/report/keys/keyed_words.h"
#include "harness/support/text/words.h"

namespace causalcheck::keys {

namespace {

Guarantee guarantee_at(std::size_t index) { return static_cast<Guarantee>(index); }

/// Adds to each read of an older version how the versions and the read follow on each other, and
/// makes cycles short.
void explain_findings(const KeyedHistory& history, Verdicts& verdicts) {
  std::optional<KeyedChains> chains;
  const KeyedWords words(history);
  for (Judgement& judgement : verdicts.judgements) {
    if (!judgement.finding) continue;
    Finding& finding = *judgement.finding;
    const bool shows_older = finding.reason == Reason::kOlder ||
                             finding.reason == Reason::kCameBack ||
                             finding.reason == Reason::kMissingAppend;
    if (shows_older && finding.steps.empty() && finding.operations.size() > 1) {
      if (!chains) chains.emplace(history);
      const TransactionIndex newer = words.transaction_of(finding.operations.back());
      if (finding.operations.size() > 2) {
        finding.steps = merged(chains->between(words.transaction_of(finding.operations[1]), newer));
      }
      const auto known =
          merged(chains->between(newer, words.transaction_of(finding.operations.front())));
      finding.steps.insert(finding.steps.end(), known.begin(), known.end());
    } else {
      finding.steps = merged(finding.steps);
    }
  }
}

/// Whether there was something that could have broken: a read, or what is judged without any.
bool was_tested(const KeyedHistory& history, const Verdicts& verdicts, GuaranteeSet deciding) {
  for (const Guarantee id :
       {Guarantee::kNoLostWrites, Guarantee::kConvergence, Guarantee::kNoLostUpdates}) {
    if (deciding.contains(id) && verdicts[id].answer == Answer::kHolds) return true;
  }
  for (TransactionIndex t = 0; t < history.transaction_count(); ++t) {
    const auto begin = history.operations.begin();
    if (history.outcomes[t] == Outcome::kOk &&
        std::any_of(begin + history.transaction_begin[t], begin + history.transaction_begin[t + 1],
                    [](const KeyedOperation& operation) { return operation.is_read(); })) {
      return true;
    }
  }
  return false;
}

/// "transaction 2 of session A < transaction 1 of session B", then the reason below one another.
void add_steps(std::string& text, const std::vector<Step>& steps, const KeyedWords& words) {
  std::vector<std::string> orders;
  std::size_t width = 0;
  for (const Step& step : steps) {
    orders.push_back(words.transaction(step.from) + " < " + words.transaction(step.to));
    width = std::max(width, orders.back().size());
  }
  for (std::size_t at = 0; at < orders.size(); ++at) {
    text += fmt::format("    {:<{}}  {}\n", orders[at], width, words.because(steps[at]));
  }
}

}  // namespace

KeyedReport keyed_report(const KeyedHistory& history, Verdicts verdicts, GuaranteeSet deciding,
                         GuaranteeSet asked) {
  KeyedReport report;
  explain_findings(history, verdicts);
  bool breaks = false;
  bool holds = false;
  for (std::size_t at = 0; at < kGuaranteeCount; ++at) {
    const Guarantee id = guarantee_at(at);
    if (!deciding.contains(id)) continue;
    const Judgement& judgement = verdicts[id];
    breaks = breaks || judgement.answer == Answer::kBreaks;
    holds = holds || judgement.answer == Answer::kHolds;
    const bool open = judgement.answer == Answer::kUnknown ||
                      (judgement.answer == Answer::kNotApplicable && asked.contains(id));
    if (open && report.why.empty()) {
      report.why = fmt::format("{} was not decided: {}", to_string(id), judgement.why);
    }
  }
  if (!breaks && !holds && report.why.empty()) report.why = "nothing could be checked";
  if (!breaks && report.why.empty() && !was_tested(history, verdicts, deciding)) {
    report.why = "no transaction read anything, so nothing could show a violation";
  }
  report.verdict = breaks               ? Verdict::kBreaks
                   : report.why.empty() ? Verdict::kHolds
                                        : Verdict::kUnknown;
  if (breaks) report.why.clear();
  report.deciding = deciding;
  report.verdicts = std::move(verdicts);
  return report;
}

KeyedReport not_applicable_report(std::string why) {
  KeyedReport report;
  for (Judgement& judgement : report.verdicts.judgements) judgement.why = why;
  report.why = std::move(why);
  return report;
}

std::vector<std::string> FindingGroup::names() const {
  std::vector<std::string> names;
  for (const Guarantee id : guarantees) names.emplace_back(to_string(id));
  return names;
}

std::vector<FindingGroup> finding_groups(const KeyedReport& report) {
  std::vector<FindingGroup> groups;
  for (const bool decides : {true, false}) {
    for (std::size_t at = 0; at < kGuaranteeCount; ++at) {
      const Guarantee id = guarantee_at(at);
      const auto& finding = report.verdicts[id].finding;
      if (!finding || report.deciding.contains(id) != decides) continue;
      auto same = std::find_if(groups.begin(), groups.end(), [&](const FindingGroup& group) {
        return *group.finding == *finding;
      });
      if (same == groups.end()) same = groups.insert(same, {&*finding, {}});
      same->guarantees.push_back(id);
    }
  }
  return groups;
}

std::string headline(const KeyedReport& report) {
  if (report.verdict == Verdict::kUnknown) return report.why;
  const Answer verdict = report.verdict == Verdict::kHolds ? Answer::kHolds : Answer::kBreaks;
  const bool causal_holds =
      verdict == Answer::kHolds && report.deciding.contains(Guarantee::kCausal);
  std::vector<std::string> decided;
  std::vector<std::string> broken;
  for (std::size_t at = 0; at < kGuaranteeCount; ++at) {
    const Guarantee id = guarantee_at(at);
    const Answer answer = report.verdicts[id].answer;
    if (!report.deciding.contains(id)) {
      if (answer == Answer::kBreaks) broken.emplace_back(to_string(id));
    } else if (answer == verdict && !(causal_holds && id < Guarantee::kCausal)) {
      decided.emplace_back(to_string(id));
    }
  }
  if (broken.empty() || verdict == Answer::kBreaks) return listed(decided);
  return fmt::format("{}; but {} {} (to make that decide, use --levels)", listed(decided),
                     listed(broken), broken.size() == 1 ? "breaks" : "break");
}

std::string remark_on(const KeyedReport& report, Guarantee guarantee) {
  const Judgement& judgement = report.verdicts[guarantee];
  if (judgement.answer == Answer::kBreaks && !report.deciding.contains(guarantee)) {
    return "does not count: ask for it with --levels";
  }
  const bool is_silent = judgement.answer == Answer::kNotApplicable && judgement.why.empty();
  return is_silent ? "not asked for: --levels" : judgement.why;
}

std::string_view to_string(Answer answer) {
  constexpr std::array<std::string_view, 4> kWords{"holds", "breaks", "unknown", "n/a"};
  return kWords[static_cast<std::size_t>(answer)];
}

std::string_view to_string(Reason reason) {
  constexpr std::array<std::string_view, 18> kWords{"nobody-wrote",
                                                    "aborted",
                                                    "older",
                                                    "came-back",
                                                    "not-final",
                                                    "future",
                                                    "not-own-write",
                                                    "two-writers",
                                                    "cycle",
                                                    "no-source",
                                                    "not-linearizable",
                                                    "lost",
                                                    "replicas-differ",
                                                    "same-version-twice",
                                                    "opposite-orders",
                                                    "doubled",
                                                    "missing-append",
                                                    "diverged-lists"};
  return kWords[static_cast<std::size_t>(reason)];
}

std::string_view to_string(Link link) {
  constexpr std::array<std::string_view, 6> kWords{"session",     "reads-from", "replaced",
                                                   "write-write", "read-write", "real-time"};
  return kWords[static_cast<std::size_t>(link)];
}

std::string fingerprint(Guarantee guarantee, const Finding& finding) {
  if (kIsolationLevels.contains(guarantee)) {
    return causalcheck::fingerprint(
        {to_string(guarantee), to_string(finding.reason), to_string(finding.anomaly)});
  }
  return causalcheck::fingerprint({to_string(guarantee), to_string(finding.reason)});
}

std::string explain(Guarantee guarantee, const Finding& finding, const KeyedHistory& history) {
  const KeyedWords words(history);
  std::string text =
      fmt::format("{} breaks: {}.\n", to_string(guarantee), words.sentence(guarantee, finding));
  if (!finding.steps.empty()) {
    text += finding.reason == Reason::kCycle ? "  each comes before the next:\n"
                                             : "  this order is known:\n";
    add_steps(text, finding.steps, words);
  }
  if (!finding.otherwise.empty()) {
    text += "  and with two of these writes in the other order:\n";
    add_steps(text, finding.otherwise, words);
  }
  if (!finding.operations.empty()) text += "  operations:\n";
  for (const OperationIndex operation : finding.operations) {
    text += "    " + words.operation(operation) + '\n';
  }
  text += "  fingerprint " + fingerprint(guarantee, finding) + '\n';
  return text;
}

std::string explain(const KeyedReport& report, const KeyedHistory& history) {
  std::string text = fmt::format("{}: {}\n", to_string(report.verdict), headline(report));
  if (!report.hint.empty()) text += report.hint + '\n';
  text += '\n';
  for (std::size_t at = 0; at < kGuaranteeCount; ++at) {
    const Guarantee id = guarantee_at(at);
    const bool is_variant = id > Guarantee::kSerializable && id < Guarantee::kStrictSerializable;
    if (is_variant && !report.deciding.contains(id) &&
        report.verdicts[id].answer == Answer::kNotApplicable)
      continue;
    const std::string remark = remark_on(report, id);
    std::string line =
        fmt::format("  {:<21} {:<8}{}", to_string(id), to_string(report.verdicts[id].answer),
                    remark == report.why ? std::string() : remark);
    line.erase(line.find_last_not_of(' ') + 1);
    text += line + '\n';
  }
  for (const OtherLevel& other : report.others) {
    text +=
        fmt::format("  {:<22}{:<8}{}\n", other.id, to_string(Answer::kNotApplicable), other.judge);
  }
  for (const FindingGroup& group : finding_groups(report)) {
    text += '\n' + explain(group.guarantees.front(), *group.finding, history);
    if (group.guarantees.size() == 1) continue;
    std::vector<std::string> others = group.names();
    others.erase(others.begin());
    text += "  breaks for the same reason: " + listed(others) + '\n';
  }
  return text;
}

}  // namespace causalcheck::keys
