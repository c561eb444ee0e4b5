#include "harness/cli/print/prometheus.h"

#include "harness/report/markup.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

/// With the comma before it.
std::string metric_label(std::string_view name, std::string_view value) {
  std::string text = fmt::format(",{}=\"", name);
  for (const char c : visible(value)) {
    if (c == '\\' || c == '"') text += '\\';
    text += c;
  }
  return text + '"';
}

class Metrics {
 public:
  explicit Metrics(const CampaignOptions& options)
      : labels_(fmt::format("shard=\"{}/{}\"{}", options.shard + 1, options.shards,
                            metric_label("backend", options.plan.backend))) {}

  Metrics& family(std::string_view name, std::string_view help) {
    name_ = name;
    add(text_, "# HELP causalcheck_{0} {1}\n# TYPE causalcheck_{0} {2}\n", name, help,
        name.ends_with("_total") ? "counter" : "gauge");
    return *this;
  }
  template <class Number>
  void sample(Number value, std::string_view labels = {}) {
    add(text_, "causalcheck_{}{{{}{}}} {}\n", name_, labels_, labels, value);
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  const std::string labels_;
  std::string_view name_{};
  std::string text_{};
};

void by_guarantee(Metrics& metrics, const CampaignSummary& s,
                  std::uint64_t GuaranteeTally::*count) {
  for (const Guarantee id : all_guarantees()) {
    if (s[id].answer() == Answer::kNotApplicable && !s[id].is_known()) continue;
    metrics.sample(s[id].*count, metric_label("guarantee", to_string(id)));
  }
}

void by_call(Metrics& metrics, const CampaignSummary& s, double share) {
  for (std::size_t i = 0; i < kTimedCallCount; ++i) {
    if (s.latencies[i].calls() == 0) continue;
    metrics.sample(seconds_of(s.latencies[i].quantile(share)),
                   metric_label("call", to_string(static_cast<TimedCall>(i))));
  }
}

}  // namespace

std::string campaign_to_prometheus(const CampaignOptions& options, const CampaignResult& result,
                                   bool running) {
  const CampaignSummary& s = result.summary;
  Metrics m(options);
  m.family("running", "1 until the campaign has ended.").sample(running ? 1 : 0);
  m.family("verdict", "1 for the verdict of the campaign.");
  for (const Verdict one : {Verdict::kHolds, Verdict::kBreaks, Verdict::kUnknown}) {
    m.sample(one == result.verdict.verdict ? 1 : 0, metric_label("verdict", to_string(one)));
  }
  m.family("elapsed_seconds", "Time spent on runs.").sample(seconds_of(result.elapsed));
  m.family("runs_total", "Runs made.").sample(s.runs);
  m.family("broken_runs_total", "Runs in which something broke.").sample(s.broke);
  m.family("unjudged_runs_total", "Runs that were cut off or contaminated.")
      .sample(s.cut_off + s.contaminated);
  m.family("findings", "Kinds of violation found.").sample(result.found.size());
  m.family("events_total", "Publishes and observations.").sample(s.events);
  m.family("overlaps_total", "Calls made while another client's was open.")
      .sample(s.counts.overlaps);
  m.family("switches_total", "Times that another client ran inside an operation.")
      .sample(s.switches_inside);
  by_guarantee(m.family("guarantee_judged_total", "Times that it could have broken."), s,
               &GuaranteeTally::judged);
  by_guarantee(m.family("guarantee_broken_total", "Times that it broke."), s,
               &GuaranteeTally::broken);
  by_guarantee(m.family("guarantee_known_runs_total", "Runs in which it broke in a known way."), s,
               &GuaranteeTally::runs_known);
  m.family("known_failure_runs_total", "Runs that showed a known failure.");
  for (const KnownFailure& known : result.known) {
    m.sample(known.runs, metric_label("fingerprint", known.fingerprint));
  }
  m.family("unexplained_errors_total", "Calls that failed with no injected fault to explain it.");
  for (std::size_t i = 0; i < kCallTypeCount; ++i) {
    if (s.calls[i].calls == 0) continue;
    m.sample(s.calls[i].unexplained.calls,
             metric_label("call", to_string(static_cast<CallType>(i))));
  }
  m.family("fault_hits_total", "Times that a fault hit an operation.");
  for (const auto& [name, tally] : s.asked_faults()) {
    m.sample(tally.hit, metric_label("fault", name));
  }
  by_call(m.family("call_p50_seconds", "Half of all calls took no longer."), s, 0.5);
  by_call(m.family("call_p99_seconds", "99 in 100 calls took no longer."), s, 0.99);
  return m.text();
}

}  // namespace causalcheck::cli
