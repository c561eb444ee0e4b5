#include "checker/documents/whole_views.h"

#include <algorithm>
#include <utility>

#include "checker/documents/edits.h"

namespace causalcheck::documents {
namespace {

class ViewComparer {
 public:
  ViewComparer(const History& history, Report& report)
      : history_(history),
        report_(report),
        expected_(history.replicas.size()),
        has_refused_(history.replicas.size()) {}

  void run() {
    const bool nested = history_.shape == Shape::kNested;
    const bool predicts = nested || history_.shape == Shape::kCounter;
    for (; now_ < history_.events.size(); ++now_) {
      const Event& event = history_.events[now_];
      if (predicts && is_write(event.act)) {
        apply_write(event, expected_[event.replica], history_.shape);
      }
      follow_refusals(event);
      for (const Shown& shown : event.shows) {
        const View& expected = expected_[shown.replica];
        if (predicts && is_write(event.act)) {
          expect({.guarantee = Guarantee::kReadYourWrites, .write = now_}, shown, expected);
        }
        // A restart that loses a write is reported as that loss alone.
        if (event.act == Act::kRestart && !has_refused_[shown.replica] && !broke_already()) {
          expect({Guarantee::kReload}, shown, expected);
        }
        if (event.act == Act::kResend) expect({Guarantee::kIdempotence}, shown, expected);
        if (event.act == Act::kReplace && shown.replica == event.replica) {
          expect({.guarantee = Guarantee::kConvergence, .other_replica = shown.replica}, shown,
                 expected);
        }
        if (const Shown& first = event.shows.front();
            nested && event.is_complete() && &shown != &first) {
          expect({.guarantee = Guarantee::kConvergence, .other_replica = first.replica}, shown,
                 first.view);
        }
        if (shown.by_events) expect({Guarantee::kChangeEvents}, shown, *shown.by_events);
        expected_[shown.replica] = shown.view;
      }
    }
  }

 private:
  /// A write that is going to be refused may vanish at any time, and come back after a kill.
  void follow_refusals(const Event& event) {
    if (event.refused) has_refused_[event.replica] = true;
    if (event.act == Act::kQuiet) has_refused_.assign(has_refused_.size(), false);
  }

  bool broke_already() const {
    return std::any_of(report_.findings.begin(), report_.findings.end(), [&](const Finding& one) {
      return one.event <= now_ && one.guarantee != Guarantee::kChangeEvents;
    });
  }

  void expect(Finding finding, const Shown& shown, const View& view) {
    if (history_.shape == Shape::kCustom && view.empty()) return;  // its first view is unknown
    ++report_.judged[finding.guarantee];
    if (shown.view == view) return;
    Place place = first_difference(shown.view, view);
    finding.event = now_;
    finding.replica = shown.replica;
    finding.path = std::move(place.path);
    finding.key = std::move(place.key);
    if (history_.shape == Shape::kCounter) finding.expected = std::to_string(counter_of(view));
    add_finding(report_, std::move(finding));
  }

  const History& history_;
  Report& report_;
  std::vector<View> expected_;  // the last view of each replica, with its own writes since
  std::vector<bool> has_refused_;
  std::size_t now_ = 0;
};

}  // namespace

void compare_whole_views(const History& history, Report& report) {
  ViewComparer(history, report).run();
}

void add_finding(Report& report, Finding finding) {
  const Finding* const known = report.finding_of(finding.guarantee);
  if (known != nullptr && known->event <= finding.event) return;
  std::vector<Finding>& findings = report.findings;
  std::erase_if(findings, [&](const Finding& one) { return one.guarantee == finding.guarantee; });
  // What a resend changes explains whatever else breaks there.
  const bool leads = finding.guarantee == Guarantee::kIdempotence;
  const auto later = std::find_if(findings.begin(), findings.end(), [&](const Finding& one) {
    return leads ? one.event >= finding.event : one.event > finding.event;
  });
  findings.insert(later, std::move(finding));
}

}  // namespace causalcheck::documents
