#include "harness/cli/print/campaign_page.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "harness/campaign/run_facts.h"
#include "harness/cli/print/campaign_text.h"
#include "harness/cli/print/plots.h"
#include "harness/report/html_report.h"
#include "harness/report/markup.h"
#include "harness/report/summary/broken_text.h"
#include "harness/report/summary/summary_text.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

/// `text` as a part of an address: every byte that is not plain is escaped.
std::string address_of(std::string_view text) {
  std::string address;
  for (const char c : text) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '/' || c == '.' || c == '_' || c == '-';
    if (plain) {
      address += c;
    } else {
      add(address, "%{:02X}", static_cast<unsigned>(static_cast<unsigned char>(c)));
    }
  }
  return address;
}

/// As duration_text, with milliseconds where there is less than a second.
std::string short_time(std::chrono::nanoseconds time) {
  using std::chrono::milliseconds;
  return time < std::chrono::seconds(1)
             ? fmt::format("{} ms", std::chrono::ceil<milliseconds>(time).count())
             : duration_text(time);
}

/// Whether the report of `found` opens with a run that breaks `id`.
bool opens_with_broken(const FoundViolation& found, Guarantee id) {
  if (found.shrunk_comes_first())
    return std::ranges::contains(found.shrunk_broken, id, &BrokenGuarantee::guarantee);
  return id == found.guarantee ||
         (found.report != nullptr && (*found.report)[id].answer == Answer::kBreaks);
}

/// A shrunk script may show the same symptom under another guarantee than the recorded one.
Guarantee guarantee_of_report(const FoundViolation& found) {
  return found.shrunk_broken.empty() || opens_with_broken(found, found.guarantee)
             ? found.guarantee
             : found.shrunk_broken.front().guarantee;
}

class Page {
 public:
  Page(const CampaignOptions& options, const CampaignResult& result, Stage stage,
       const std::vector<ShardEnd>& shards)
      : options_(options),
        result_(result),
        summary_(result.summary),
        running_(stage == Stage::kRunning),
        shards_(shards) {}

  std::string write(std::string_view command, const std::vector<CampaignProgress>& progress) {
    out_ = page_head(options_.plan.backend + " campaign");
    if (running_) {
      out_.insert(out_.find("<title>"), "<meta http-equiv=\"refresh\" content=\"5\">\n");
    }
    out_ += "<main>\n";
    head();
    violations();
    known_failures();
    guarantees();
    untested();
    if (options_.subject_kind != SubjectKind::kSyncEngine) interleavings();
    faults();
    if (!progress.empty()) plots(progress);
    latencies();
    shard_ends();
    add(out_, "<section class=\"again\">\n<h2>Again</h2>\n<pre><code>{}</code></pre>\n</section>\n",
        markup(command));
    out_ += "</main>\n</body>\n</html>\n";
    return std::move(out_);
  }

 private:
  void head() {
    const bool open = running_ && result_.verdict.verdict != Verdict::kBreaks;
    out_ += open ? "<header class=\"verdict unknown\">\n<h1>Running</h1>\n"
                 : verdict_heading(result_.verdict.verdict);
    const std::string now = run_facts({}, {}).when;
    if (running_) add(out_, "<p>Still running at {}. This page refreshes itself.</p>\n", now);
    for (const std::string& problem : result_.problems) add(out_, "<p>{}</p>\n", markup(problem));
    if (!result_.verdict.why.empty()) add(out_, "<p>{}</p>\n", markup(result_.verdict.why));
    if (result_.failure) {
      add(out_, "<p>The campaign ended at seed {}: {}</p>\n", result_.failed_seed,
          markup(result_.failure->text));
    }
    add(out_,
        "<p class=\"facts\">{} \u00b7 {} runs \u00b7 {} events \u00b7 {}{} \u00b7 written "
        "{}</p>\n</header>\n",
        markup(options_.plan.backend), grouped(summary_.runs), grouped(summary_.events),
        duration_text(result_.elapsed), result_.interrupted ? " \u00b7 interrupted" : "", now);
  }

  void violations() {
    if (result_.found.empty()) return;
    add(out_, "<h2>What was found</h2>\n");
    const FoundViolation& first =
        *std::min_element(result_.found.begin(), result_.found.end(),
                          [](const auto& a, const auto& b) { return a.after < b.after; });
    add(out_, "<p>First failure after {}{}. {} of {} runs broke something.</p>\n",
        short_time(first.after), shards_.empty() ? ", in run " + grouped(first.run) : "",
        grouped(summary_.broke), grouped(summary_.runs));
    out_ +=
        "<div class=\"wide\"><table>\n<thead><tr><th scope=\"col\">guarantee</th><th "
        "scope=\"col\">what "
        "happened</th><th scope=\"col\">runs</th><th scope=\"col\">lowest seed</th><th "
        "scope=\"col\">events</th><th scope=\"col\">kind</th></tr></thead>\n<tbody>\n";
    for (const FoundViolation& found : result_.found) {
      add(out_,
          "<tr class=\"broken\"><th scope=\"row\">{}</th><td "
          "class=\"said\">{}</td><td>{}</td><td>{}</td>"
          "<td>{}</td><td><code>{}</code></td></tr>\n",
          to_string(guarantee_of_report(found)),
          markup(shortened(sentence_of(found), kSentenceMax)), grouped(found.runs),
          std::to_string(found.seed) + link_to(found, "report"), events_of(found),
          markup(found.fingerprint));
    }
    out_ += "</tbody>\n</table></div>\n";
    // A run is filed under the first guarantee that it breaks; this is where the others are told.
    out_ += "<p>Each broken guarantee, in the run with the lowest seed that broke it:</p>\n";
    for (const Guarantee id : all_guarantees()) {
      if (result_.examples[static_cast<std::size_t>(id)].seeds.empty()) continue;
      const BrokenGuarantee broken = broken_text(options_, result_, id);
      // Each refresh would close a proof that is being read.
      add(out_,
          "<details id=\"{0}\"{3}><summary><strong>{0}</strong>: {1}</summary>\n"
          "<pre>{2}</pre>\n</details>\n",
          to_string(id), markup(shortened(broken.sentence, kSentenceMax)),
          markup(broken.explanation), running_ ? " open" : "");
    }
  }

  /// Of the run that its report opens with.
  static const std::string& sentence_of(const FoundViolation& found) {
    return found.shrunk_comes_first() ? found.shrunk_sentence : found.sentence;
  }

  /// After a space; empty if `found` has no report.
  static std::string link_to(const FoundViolation& found, std::string_view words) {
    if (found.folder.empty()) return {};
    return fmt::format(" <a href=\"{}\">{}</a>", address_of(report_copy(found)), words);
  }

  /// A seed that broke `id`, with a link to a report that shows it broken, where there is one.
  [[nodiscard]] std::string with_report(std::uint64_t seed, Guarantee id) const {
    std::string link;
    for (const FoundViolation& found : result_.found) {
      if (!opens_with_broken(found, id)) continue;
      if (found.seed == seed) return std::to_string(seed) + link_to(found, "report");
      if (link.empty()) link = link_to(found, fmt::format("(report of seed {})", found.seed));
    }
    return std::to_string(seed) + link;
  }

  static std::string events_of(const FoundViolation& found) {
    if (found.shrunk_explanation.empty()) return "not shrunk";
    if (found.shrunk_calls > 0) return shrunk_sizes(found);
    return fmt::format("{}, shrunk from {}", found.shrunk_events, found.events);
  }

  void guarantees() {
    out_ +=
        "<h2>What was checked</h2>\n"
        "<div class=\"wide\"><table>\n"
        "<thead><tr><th scope=\"col\">guarantee</th><th scope=\"col\">came out</th><th "
        "scope=\"col\">runs checked</th><th scope=\"col\">could have failed in</th><th "
        "scope=\"col\">runs broken</th><th scope=\"col\">times checked</th><th "
        "scope=\"col\">lowest seed that broke it</th></tr></thead>\n"
        "<tbody>\n";
    for (const Guarantee id : all_guarantees()) {
      const GuaranteeTally& tally = summary_[id];
      const auto& seeds = result_.examples[static_cast<std::size_t>(id)].seeds;
      if (breaks_only_when_shrunk(result_, id) && !tally.is_known()) {
        add(out_,
            "<tr class=\"broken\"><th scope=\"row\">{}</th><td>breaks</td><td colspan=\"5\" "
            "class=\"soft\">in the shrunk run only</td></tr>\n",
            to_string(id));
        continue;
      }
      if (tally.answer() == Answer::kNotApplicable && !tally.is_known()) {
        if (goes_without_saying(summary_.why_not(id))) continue;
        add(out_,
            "<tr><th scope=\"row\">{}</th><td>n/a</td><td colspan=\"5\" "
            "class=\"soft\">{}</td></tr>\n",
            to_string(id), markup(summary_.why_not(id)));
        continue;
      }
      add(out_,
          "<tr class=\"{}\"><th scope=\"row\">{}</th><td>{}</td><td>{}</td><td>{}</td><td>{}</td>"
          "<td>{}</td><td>{}</td></tr>\n",
          tally.answer() == Answer::kBreaks ? "broken" : "", to_string(id), tally.word(),
          grouped(tally.runs_judged), grouped(tally.runs_could_fail),
          grouped(tally.is_known() ? tally.runs_known : tally.runs_broken), grouped(tally.judged),
          seeds.empty() ? std::string() : with_report(seeds.front(), id));
    }
    out_ += "</tbody>\n</table></div>\n";
  }

  void known_failures() {
    if (result_.known.empty()) return;
    out_ += "<h2>Known failures</h2>\n<ul>\n";
    for (const KnownFailure& known : result_.known) {
      add(out_, "<li><code>{}</code> in {}, {}{}</li>\n", markup(known.fingerprint),
          counted(known.runs, "run"), markup(known.text()), known.is_over ? " (expired)" : "");
    }
    out_ += "</ul>\n";
  }

  void untested() {
    std::string items;
    for (const Untested& one : not_tested(summary_)) add(items, "<li>{}</li>\n", markup(one.text));
    if (!items.empty()) add(out_, "<h2>Not tested</h2>\n<ul>\n{}</ul>\n", items);
  }

  void interleavings() {
    out_ += "<h2>Interleavings</h2>\n<div class=\"wide\"><table>\n<tbody>\n";
    const auto count = [this](std::string_view what, std::uint64_t number) {
      add(out_, "<tr><th scope=\"row\">{}</th><td>{}</td></tr>\n", what, grouped(number));
    };
    count("observations of another client's message", summary_.counts.foreign_observes);
    count("calls while another client's was open", summary_.counts.overlaps);
    if (result_.declared.execution == Execution::kDeterministic) {
      count("switches inside operations", summary_.switches_inside);
      count("runs with such a switch", summary_.runs_with_switches);
    }
    out_ += "</tbody>\n</table></div>\n";
  }

  void shard_ends() {
    if (shards_.empty()) return;
    out_ += "<h2>Shards</h2>\n<div class=\"wide\"><table>\n<tbody>\n";
    for (const ShardEnd& end : shards_) {
      add(out_, "<tr class=\"{}\"><th scope=\"row\">{}</th><td>{}</td><td class=\"said\">{}",
          end.finished() ? "" : "broken", end.name(), end.state_name(), markup(end.text));
      if (!end.finished()) add(out_, "<br><code>{}</code>", markup(end.command));
      out_ += "</td></tr>\n";
    }
    out_ += "</tbody>\n</table></div>\n";
  }

  void faults() {
    std::string rows;
    for (const auto& [name, tally] : summary_.asked_faults()) {
      add(rows, "<tr><th scope=\"row\">{}</th><td>{}</td><td>{}</td><td>{}</td><td>{}</td></tr>\n",
          markup(name), grouped(tally.runs_armed), grouped(tally.fired), grouped(tally.hit),
          grouped(tally.runs_hit));
    }
    if (rows.empty()) {
      if (summary_.runs > 0) out_ += "<h2>Faults</h2>\n<p>No faults were injected.</p>\n";
      return;
    }
    add(out_,
        "<h2>Faults</h2>\n<div class=\"wide\"><table>\n<thead><tr><th scope=\"col\">fault</th><th "
        "scope=\"col\">runs "
        "armed</th><th scope=\"col\">fired</th><th scope=\"col\">hit an operation</th><th "
        "scope=\"col\">runs hit</th></tr></thead>\n<tbody>\n{}</tbody>\n</table></div>\n",
        rows);
  }

  void plots(const std::vector<CampaignProgress>& progress) {
    out_ += "<h2>Over time</h2>\n<div class=\"plots\">\n";
    const auto line = [&](std::string_view title, std::uint64_t CampaignProgress::*member) {
      draw_line_plot(out_, title, progress, member, result_.elapsed);
    };
    line("operations", &CampaignProgress::events);
    line("runs", &CampaignProgress::runs);
    line("runs that broke something", &CampaignProgress::broke);
    const auto asked = [](const FaultTally& tally) { return tally.asked; };
    if (std::any_of(summary_.faults.begin(), summary_.faults.end(), asked)) {
      line("faults that fired", &CampaignProgress::faults);
    }
    out_ += "</div>\n";
  }

  void latencies() {
    std::string plots;
    for (std::size_t i = 0; i < kTimedCallCount; ++i) {
      if (summary_.latencies[i].calls() == 0) continue;
      draw_latency_plot(plots, to_string(static_cast<TimedCall>(i)), summary_.latencies[i]);
    }
    if (plots.empty()) return;
    add(out_,
        "<h2>How long calls took</h2>\n<p class=\"soft\">As the clients saw it, waits for faults "
        "included. The axis is logarithmic; the dashed lines are p50 and p99.</p>\n"
        "<div class=\"plots\">\n{}</div>\n",
        plots);
  }

  static constexpr std::size_t kSentenceMax = 300;

  const CampaignOptions& options_;
  const CampaignResult& result_;
  const CampaignSummary& summary_;
  const bool running_;
  const std::vector<ShardEnd>& shards_;
  std::string out_{};
};

}  // namespace

std::string report_copy(const FoundViolation& found) {
  return "reports/" + std::filesystem::path(found.folder).filename().string() + ".html";
}

std::string campaign_page(const CampaignOptions& options, const CampaignResult& result,
                          std::string_view command, const std::vector<CampaignProgress>& progress,
                          Stage stage, const std::vector<ShardEnd>& shards) {
  return Page(options, result, stage, shards).write(command, progress);
}

}  // namespace causalcheck::cli
