#include "checker/annotate.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "checker/call_failure.h"
#include "checker/checker.h"
#include "checker/explain.h"
#include "checker/judge/observed_order.h"
#include "checker/model/as_operations.h"
#include "checker/timeline.h"

namespace causalcheck {
namespace {

/// One place at which something is fed to the checker.
struct Feed {
  Position position = 0;
  bool is_return = false;
  OperationIndex operation = 0;
};

std::vector<Feed> feeds_of(const History& history) {
  std::vector<Feed> feeds;
  for (const OperationIndex i : by_start(history)) {
    const Operation& o = history.operations[i];
    feeds.push_back({o.start, false, i});
    if (o.end != kNever) feeds.push_back({o.end, true, i});
  }
  std::stable_sort(feeds.begin(), feeds.end(), [](const Feed& a, const Feed& b) {
    return a.position != b.position ? a.position < b.position : a.is_return < b.is_return;
  });
  return feeds;
}

/// Writes the lines of one event after another.
class Annotator {
 public:
  /// Violations are those of `judged`.
  Annotator(const History& history, const History& judged, Annotation annotation,
            Grounding grounding)
      : history_(history),
        judged_(judged),
        annotation_(annotation),
        line_(timeline_of(history)),
        observed_(history, line_, grounding),
        told_(line_.events.size(), false) {}

  /// What is to be known before the first event.
  [[nodiscard]] std::string head() const {
    if (observed_.is_known()) return "";
    return "P3 clauses are left out: there are " + std::to_string(history_.clients.size()) +
           " clients, and " + std::to_string(line_.events.size()) + " events\n";
  }

  /// The lines of `operation`, where it has its number.
  std::string event(Position position, OperationIndex operation, const Violation* violation) {
    std::string text =
        std::to_string(position) + "  " + describe(history_.operations[operation], history_) + '\n';
    const std::uint32_t e = line_.event_of[operation];
    std::string added;
    if (e != kNoEvent && !told_[e]) {
      told_[e] = true;
      const Symbol& at = line_.events[e].at;
      text +=
          "     grounding  " + to_string(at, history_) + " = " + std::to_string(at.number) + '\n';
      added = clauses(e, operation);
    }
    if (annotation_ == Annotation::kAllClauses) {
      all_ += added;
      text += all_;
    } else {
      text += added;
    }
    return text + "     so far     " + so_far(violation) + '\n';
  }

 private:
  [[nodiscard]] std::string clause_line(const Clause& clause, std::string_view verdict) const {
    return "     clause     " + to_string(clause, history_) + "  (" +
           std::to_string(clause.before.number) + " < " + std::to_string(clause.after.number) +
           std::string(verdict) + ")\n";
  }

  /// The clauses that event `e` adds.
  [[nodiscard]] std::string clauses(std::uint32_t e, OperationIndex operation) const {
    const auto verdict = [](const Clause& clause) {
      return clause.before.number < clause.after.number ? "" : " is FALSE";
    };
    const Event& event = line_.events[e];
    Symbol before{event.at.client, 0, 0};
    std::uint32_t p = line_.previous[e];
    while (p != kNoEvent && !line_.leads_on(p)) p = line_.previous[p];
    if (p != kNoEvent) before = line_.events[p].at;
    const Clause own{Principle::kClientOrder, before, event.at, operation};
    std::string text = clause_line(own, verdict(own));
    if (event.is_publish) return text;
    const Clause sent{Principle::kSendBeforeReceive,
                      line_.events[line_.publish_of(event.message)].at, event.at, operation};
    text += clause_line(sent, verdict(sent));
    const ObservedOrder::Added order = observed_.added_by(operation);
    if (order.left_out > 0) {
      text += "     left out   " + std::to_string(order.left_out) + " that " +
              history_.clients[event.at.client] + " knew earlier\n";
    }
    for (const ToldClause& told : order.clauses) text += clause_line(told.clause, told.verdict);
    return text;
  }

  std::string so_far(const Violation* violation) {
    if (violation == nullptr) return "holds";
    if (!first_ || *first_ != *violation) {
      first_ = *violation;
      sentence_ = std::string(to_string(violation->guarantee)) + " breaks" +
                  (violation->pending ? " (pending)" : "") + ": " + sentence(*violation, judged_);
    }
    return sentence_;
  }

  const History& history_;
  const History& judged_;
  Annotation annotation_;
  Timeline line_;
  ObservedOrder observed_;
  std::vector<bool> told_;  // per event
  std::string all_{};       // clauses so far, for kAllClauses
  std::optional<Violation> first_{};
  std::string sentence_{};  // of first_
};

/// The last line.
std::string verdict_line(const Report& report, const History& history, bool told_why) {
  std::string text = "end  " + std::string(to_string(report.verdict));
  if (!report.why.empty()) text += ": " + report.why;
  if (!told_why) {  // it takes the whole run to see it
    for (const Guarantee id : all_guarantees()) {
      const std::optional<Violation>& violation = report[id].violation;
      if (!violation) continue;
      text += ' ' + std::string(to_string(id)) + ": " + sentence(*violation, history);
      break;
    }
  }
  return text + '\n';
}

/// The clauses are those of the reads and writes in its calls, and the verdict that of its models.
Report annotate_table(const History& history, Annotation annotation, Grounding grounding,
                      const TakeLines& take) {
  const model::TableOperations table = model::as_operations(history);
  Report report = check(history, grounding);
  const Violation* const violation = first_broken(report);
  Annotator annotator(table.history, history, annotation, grounding);
  bool wanted = take(annotator.head());
  bool has_broken = false;
  for (const Feed& feed : feeds_of(table.history)) {
    if (!wanted || feed.is_return == table.history.operations[feed.operation].is_write()) continue;
    has_broken = has_broken || (violation != nullptr && violation->failure &&
                                violation->failure->call == table.calls[feed.operation]);
    wanted = take(annotator.event(feed.position, feed.operation, has_broken ? violation : nullptr));
  }
  if (wanted) take(verdict_line(report, history, has_broken));
  return report;
}

}  // namespace

Report annotate(const History& history, Annotation annotation, Grounding grounding,
                const TakeLines& take) {
  if (!history.api_calls.empty()) return annotate_table(history, annotation, grounding, take);
  Annotator annotator(history, history, annotation, grounding);
  Checker checker(grounding);
  checker.begin(history);
  bool wanted = take(annotator.head());
  for (const Feed& feed : feeds_of(history)) {
    if (feed.is_return) {
      checker.completed(feed.operation);
    } else {
      checker.invoked(feed.operation);
    }
    const Operation& o = history.operations[feed.operation];
    if (!wanted || o.is_drain() || feed.is_return == o.is_write()) continue;  // has no number here
    wanted = take(annotator.event(feed.position, feed.operation, checker.first_violation()));
  }
  const bool told_why = checker.first_violation() != nullptr;
  Report report = checker.finish();
  if (wanted) take(verdict_line(report, history, told_why));
  return report;
}

std::string annotate(const History& history, Annotation annotation, Grounding grounding) {
  std::string text;
  annotate(history, annotation, grounding, [&text](std::string_view lines) {
    text += lines;
    return true;
  });
  return text;
}

}  // namespace causalcheck
