#include "harness/report/html_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>

#include "checker/explain.h"
#include "checker/holdback/holdback.h"
#include "checker/timeline.h"
#include "harness/report/calls/call_picture.h"
#include "harness/report/calls/call_table.h"
#include "harness/report/calls/power_loss_table.h"
#include "harness/report/conflict/conflict.h"
#include "harness/report/conflict/conflict_svg.h"
#include "harness/report/conflict/conflict_text.h"
#include "harness/report/conflict/window.h"
#include "harness/report/markup.h"
#include "harness/report/page_assets.h"
#include "harness/run/record/hold_events.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck {
namespace {

constexpr std::size_t kNeighbours = 10;  // rows either side of one of the conflict
constexpr std::size_t kRowsWithoutConflict = 40;
constexpr std::size_t kLinesMax = 200;  // of lists at the end

std::string_view heading_of(const Violation& v) {
  if (v.contradiction) return "No order of these events is possible";
  if (v.broken) return "Impossible only in the order this run recorded";
  return "The store's responses show the failure";
}

std::string clause_words(const Clause& clause, const History& history) {
  return to_string(clause.before, history) + " < " + to_string(clause.after, history);
}

std::string plural(std::size_t count, std::string_view one, std::string_view more = "s") {
  return fmt::format("{} {}{}", count, one, count == 1 ? "" : more);
}

/// `text` with a capital letter if it begins with an article. Any other word may be the user's.
std::string opening(std::string text, const History& history) {
  const std::string first = text.substr(0, text.find(' '));
  const bool is_article = first == "a" || first == "an" || first == "the";
  if (is_article && !std::ranges::contains(history.clients, first)) {
    text[0] = static_cast<char>(text[0] - 'a' + 'A');
  }
  return text;
}

/// "26 calls"
std::string size_of_run(const ReportedRun& run) {
  const History& history = run.file->history;
  return history.api_calls.empty() ? plural(timeline_of(history).events.size(), "event")
                                   : plural(run.report->counts.operations, "call");
}

/// A timeline needs a vector clock for each event and each client, here and in the browser.
bool has_room_for_clocks(const ReportedRun& run) {
  constexpr std::size_t kFewClients = 256;
  constexpr std::size_t kClockEntriesMax = 50'000'000;  // 200 MB
  const History& history = run.file->history;
  const std::size_t clients = history.clients.size();
  return clients <= kFewClients || !history.api_calls.empty() ||
         clients * (clients + history.operations.size()) <= kClockEntriesMax;
}

/// Verdict and sentence of one run as HTML.
class ReportPage {
 public:
  explicit ReportPage(const HtmlReport& report)
      : report_(report),
        file_(*report.runs.front().file),
        judged_(*report.runs.front().report),
        shown_(with_short_names(file_.history)),
        timeline_(timeline_of(shown_)),
        groups_(violation_groups(judged_, file_.history)) {
    if (plan_ != nullptr) return;
    loaded_ = plan_of_config(file_.header.config);
    if (loaded_) plan_ = &loaded_->plan;
  }

  std::string write() {
    out_ = page_head(report_.title);
    add(out_, "<div class=\"running\" aria-hidden=\"true\">{}</div>\n", markup(report_.title));
    add(out_, "<a class=\"skip\" href=\"#{}\">Skip to the run</a>\n<main id=\"report\">\n",
        is_table() ? "calls" : "run");
    head();
    for (std::size_t i = 0; i < groups_.size(); ++i) conflict(i);
    if (!report_.fault_timeline.empty()) {
      add(out_,
          "<section id=\"faults\">\n<h2>Faults in the recorded "
          "run</h2>\n<figure>\n{}</figure>\n</section>\n",
          report_.fault_timeline);
    }
    out_ += power_loss_tables(report_.runs);
    guarantees();
    if (is_table()) {
      out_ += call_tables(report_.runs);
    } else {
      out_ += has_timeline_ ? "<section id=\"run\" aria-label=\"The run\"></section>\n"
                            : "<p>This run has too many clients for a timeline.</p>\n";
      events();
      lists();
    }
    if (!has_timeline_) return std::move(out_) + "</main>\n</body>\n</html>\n";
    out_ += "</main>\n<script type=\"application/json\" id=\"data\">";
    out_ += json_for_script(data_block(report_.runs, report_.grounding));
    out_ += "</script>\n" + page_script_element() + "</body>\n</html>\n";
    return std::move(out_);
  }

 private:
  [[nodiscard]] bool is_table() const { return !shown_.api_calls.empty(); }

  void head() {
    const bool breaks = judged_.verdict == Verdict::kBreaks;
    const bool unknown = judged_.verdict == Verdict::kUnknown;
    out_ += verdict_heading(judged_.verdict);
    if (!judged_.why.empty()) add(out_, "<p class=\"why\">{}</p>\n", markup(judged_.why));
    if (unknown && !is_table()) not_judged();
    if (breaks) {
      const Violation& v = *groups_.front().violation;
      const std::optional<Counterexample> calls = counterexample_of(&v, shown_);
      add(out_, "<p class=\"sentence\">{}.</p>\n",
          markup(headline(calls ? calls->sentence : sentence(v, shown_), calls)));
    } else if (!unknown) {
      out_ +=
          "<p class=\"sentence\">This run, in this order, shows nothing that a backend may not "
          "do.</p>\n";
    }
    if (report_.runs.size() > 1) {
      add(out_,
          "<p>This page has two runs. It explains the first (<em>{}</em>). The second "
          "(<em>{}</em>, {}) "
          "is further down, and may use the same names for other things.</p>\n",
          markup(report_.runs[0].name), markup(report_.runs[1].name), size_of_run(report_.runs[1]));
    }
    add(out_, "<p class=\"facts\">{}</p>\n", markup(facts()));
    again();
    out_ += "</header>\n";
  }

  [[nodiscard]] std::string headline(const std::string& words,
                                     const std::optional<Counterexample>& calls) const {
    const auto is_shown_power_loss = [&calls](const FaultWindow& fault) {
      return fault.kind == "power-loss" &&
             std::ranges::count(calls->calls, fault.start, &ShownCall::start) > 0;
    };
    if (!calls || std::ranges::none_of(shown_.faults, is_shown_power_loss))
      return opening(words, shown_);
    const std::string model =
        plan_ != nullptr ? fmt::format(" (file system model: {})", to_string(plan_->file_system))
                         : "";
    return fmt::format("After a power loss{}, {}", model, words);
  }

  /// The share of the events that an unknown verdict leaves open.
  void not_judged() {
    if (judged_.contaminated) {
      add(out_, "<p>None of its {} was checked.</p>\n", plural(timeline_.events.size(), "event"));
    } else if (judged_.cut_off) {
      const std::vector<Operation>& all = file_.history.operations;
      const auto acknowledged = std::count_if(all.begin(), all.end(), [](const Operation& o) {
        return o.is_write() && !o.is_drain() && final_outcome(o) == Outcome::kOk;
      });
      add(out_, "<p>Not checked: whether its {} survived.</p>\n",
          plural(static_cast<std::size_t>(acknowledged), "acknowledged publish", "es"));
    }
  }

  /// "memory backend, topic chat, 3 clients, 5 events, seed 7, ..."
  std::string facts() const {
    std::string text;
    const auto also = [&text](std::string_view fact) {
      if (!text.empty()) text += " \u00b7 ";
      text += fact;
    };
    if (plan_ != nullptr && !plan_->backend.empty()) also(plan_->backend);
    if (!is_table()) {
      also(shown_.topics.size() == 1 ? "topic " + shown_.topics.front()
                                     : plural(shown_.topics.size(), "topic"));
    }
    also(plural(shown_.clients.size(), "client"));
    also(size_of_run(report_.runs.front()));
    if (has_timeline_ && timeline_.events.size() > kPageEventsMax) {
      also(
          "too many for a page: it holds the conflict, its past and what is around it; the history "
          "file has all");
    }
    if (judged_.counts.info > 0) {
      std::string unknown = plural(judged_.counts.info, "unknown outcome");
      if (judged_.verdict == Verdict::kUnknown) {
        unknown += fmt::format(" of {}", plural(judged_.counts.operations, "operation"));
      }
      also(unknown);
    }
    if (const auto faults = std::ranges::count(shown_.faults, false, &FaultWindow::is_failure))
      also(plural(static_cast<std::size_t>(faults), "fault"));
    const Declaration& d = file_.history.declared;
    if (!is_table()) {
      also(fmt::format("checked: {}, {} reads, {}", to_string(d.level), to_string(d.reads),
                       d.scope == Scope::kAll ? "order across topics" : "order inside a topic"));
    }
    if (file_.header.seed) also(fmt::format("seed {}", *file_.header.seed));
    if (plan_ != nullptr) also(fmt::format("{} scheduling", to_string(plan_->strategy.kind)));
    // What campaigns and a corpus file the run under, whatever the page begins with.
    if (const Violation* filed = first_broken(judged_)) also("fingerprint " + fingerprint(*filed));
    if (!report_.made_by.empty()) also(report_.made_by);
    return text;
  }

  void conflict(std::size_t index) {
    const ViolationGroup& group = groups_[index];
    const Violation& v = *group.violation;
    const std::optional<Counterexample> calls = counterexample_of(&v, shown_);
    const std::string words = calls ? calls->sentence : sentence(v, shown_);
    const Conflict picture = conflict_of(v, shown_, timeline_);
    const bool first = index == 0;
    add(out_, "<{} class=\"conflict\" id=\"v{}\">\n", first ? "section" : "details", index + 1);
    if (first) {
      add(out_, "<h2>{}</h2>\n<p class=\"breaks\">What breaks: {}.</p>\n", heading_of(v),
          listed(group.guarantees));
    } else {
      add(out_, "<summary><strong>{}</strong>: {}</summary>\n", listed(group.guarantees),
          markup(words));
    }
    if (calls) {
      add(out_, "<figure>\n{}</figure>\n<pre class=\"calls\">",
          call_picture(*calls, v, shown_, SvgUse::kInline, fmt::format("c{}", index + 1)));
      for (const std::string& line : lines_of(calls_text(calls->calls) + calls->cycle)) {
        out_ += markup(line) + '\n';
      }
      out_ += "</pre>\n";
    } else {
      proof(group, picture, index, words);
    }
    if (!is_table()) operations(picture, v);
    add(out_, "</{}>\n", first ? "section" : "details");
  }

  void operations(const Conflict& picture, const Violation& v) {
    out_ += "<details class=\"operations\"><summary>The operations involved</summary>\n<ul>\n";
    for (const ConflictRow& row : picture.rows) {
      add(out_, "<li><code>{}</code></li>\n",
          markup(describe(shown_.operations[row.operation], shown_)));
    }
    add(out_,
        "</ul>\n<p class=\"class\">{}. Fingerprint <code>{}</code>: equal for every failure of "
        "this "
        "kind.</p></details>\n",
        markup(class_of(v)), fingerprint(v));
  }

  void proof(const ViolationGroup& group, const Conflict& picture, std::size_t index,
             const std::string& words) {
    const Violation& v = *group.violation;
    if (v.broken || !v.chain.empty()) clauses(picture, index);
    const std::vector<std::string> faults = faults_at_work(v, picture.evidence, shown_);
    if (!faults.empty()) out_ += "<p>Faults active at the time:</p>\n<ul class=\"faults\">\n";
    for (const std::string& fault : faults) add(out_, "<li>{}</li>\n", markup(fault));
    if (!faults.empty()) out_ += "</ul>\n";
    add(out_, "<figure>\n{}</figure>\n",
        conflict_svg(picture, shown_, SvgUse::kInline, fmt::format("c{}", index + 1),
                     fmt::format("{} breaks", listed(group.guarantees)), words + "."));
    legend(picture);
  }

  void clauses(const Conflict& picture, std::size_t index) {
    out_ += "<ol class=\"clauses\">\n";
    for (const ConflictEdge& edge : picture.edges) {
      const bool yet = edge.broken && picture.edges.size() > 1;
      add(out_,
          "<li id=\"v{}-{}\" class=\"{}\">{}<code>{}</code> because {} <span "
          "class=\"soft\">({}{})</span>{}</li>\n",
          index + 1, edge.number, edge.broken ? "broken" : "chain", yet ? "yet " : "",
          markup(clause_words(edge.clause, shown_)), markup(because(edge.clause, shown_)),
          to_string(edge.clause.why), number_of(edge, picture),
          edge.broken ? " <strong>FALSE</strong>" : "");
    }
    out_ += "</ol>\n";
  }

  /// What the picture is drawn and written in: the signs that are in it, and no others.
  void legend(const Conflict& picture) {
    out_ += "<p class=\"legend\">";
    const auto sign = [this](bool is_used, std::string_view words) {
      if (is_used) add(out_, "<span>{}</span> ", words);
    };
    const auto row = [&](const auto& test) {
      return std::any_of(picture.rows.begin(), picture.rows.end(), test);
    };
    const auto clause = [&](Principle why) {
      return std::any_of(picture.edges.begin(), picture.edges.end(),
                         [why](const ConflictEdge& edge) { return edge.clause.why == why; });
    };
    const auto example = std::find_if(picture.rows.begin(), picture.rows.end(),
                                      [](const ConflictRow& r) { return !r.symbol.empty(); });
    if (example != picture.rows.end()) {
      sign(true, fmt::format("<code>{}</code>: event {} of {}", markup(example->symbol),
                             example->step, markup(picture.lanes[example->lane].label)));
    }
    for (const ConflictLane& lane : picture.lanes) {
      const std::size_t mark = lane.is_log ? std::string::npos : lane.label.rfind('~');
      if (mark == std::string::npos) continue;
      sign(true, fmt::format("<code>{}</code>: {}, back without its state", markup(lane.label),
                             markup(lane.label.substr(0, mark))));
      break;
    }
    using Kind = ConflictRow::Kind;
    sign(!picture.edges.empty(), "<code>&lt;</code>: happened before");
    sign(clause(Principle::kClientOrder), "P1: a client's events happen in its own order");
    sign(clause(Principle::kSendBeforeReceive), "P2: a publish happens before its observations");
    sign(clause(Principle::kObservedOrder), "P3: what a client observed first was published first");
    sign(row([](const auto& r) { return r.kind == Kind::kPublish && !r.open && !r.failed; }),
         "filled circle: a publish");
    sign(row([](const auto& r) { return r.open || r.failed; }),
         "dashed circle: a publish that failed, or of unknown outcome");
    sign(row([](const auto& r) { return r.kind == Kind::kObserve; }), "ring: an observation");
    sign(row([](const auto& r) { return r.kind == Kind::kEmpty || r.kind == Kind::kUnknown; }),
         "dashed ring: a read that brought no message");
    sign(row([](const auto& r) { return r.in_log; }), "square: a message in the log");
    sign(row([](const auto& r) { return r.in_log && !r.log_text.empty(); }),
         "<code>#</code>: its offset");
    sign(row([](const auto& r) { return r.kind == Kind::kDrain; }),
         "the final read: the log, read after the run");
    sign(true, "number: the place in the recorded order");
    out_ += "</p>\n";
  }

  /// ", number 6": where the clause was learned.
  static std::string number_of(const ConflictEdge& edge, const Conflict& picture) {
    if (edge.learned_at == kNoRow) return {};
    return fmt::format(", number {}", picture.rows[edge.learned_at].number);
  }

  void guarantees() {
    out_ +=
        "<details class=\"guarantees\"><summary>What was checked</summary>\n"
        "<table>\n"
        "<thead><tr><th scope=\"col\">guarantee</th><th scope=\"col\">verdict</th><th "
        "scope=\"col\">how</th></tr></thead>\n"
        "<tbody>\n";
    for (const Guarantee id : all_guarantees()) {
      const Judgement& j = judged_[id];
      if (goes_without_saying(j.why)) continue;
      std::string how = j.why;
      if (j.answer != Answer::kNotApplicable) how = how_often(j);
      add(out_, "<tr class=\"{}\"><th scope=\"row\">{}</th><td>{}</td><td>{}</td></tr>\n",
          j.answer == Answer::kBreaks ? "broken" : "", to_string(id), to_string(j.answer),
          markup(how));
    }
    out_ += "</tbody>\n</table>\n</details>\n";
  }

  /// The events around the conflict, for paper and for readers without scripts.
  void events() {
    const History& history = shown_;
    std::vector<OperationIndex> order(history.operations.size());
    for (OperationIndex i = 0; i < order.size(); ++i) order[i] = i;
    const auto number = [&](OperationIndex i) {
      const Operation& o = history.operations[i];
      return o.is_write() && !o.is_drain() ? o.start : (o.end == kNever ? o.start : o.end);
    };
    std::stable_sort(order.begin(), order.end(),
                     [&](OperationIndex a, OperationIndex b) { return number(a) < number(b); });
    std::set<OperationIndex> involved;
    for (const ViolationGroup& group : groups_) {
      for (const ConflictRow& row : conflict_of(*group.violation, history, timeline_).rows) {
        involved.insert(row.operation);
      }
    }
    std::vector<bool> keep(order.size(), false);
    for (std::size_t i = 0; i < order.size(); ++i) {
      if (involved.empty() && i < kRowsWithoutConflict) keep[i] = true;
      if (!involved.contains(order[i])) continue;
      const std::size_t from = i < kNeighbours ? 0 : i - kNeighbours;
      for (std::size_t k = from; k < std::min(order.size(), i + kNeighbours + 1); ++k) {
        keep[k] = true;
      }
    }
    add(out_,
        "<section class=\"static events\">\n<h2>{}</h2>\n<table>\n<thead><tr><th "
        "scope=\"col\">number</th><th scope=\"col\">event</th><th scope=\"col\">what "
        "happened</th></tr></thead>\n<tbody>\n",
        involved.empty() ? "How the run began" : "The events around the conflict");
    std::size_t left_out = 0;
    const auto gap = [&] {
      if (left_out > 0) {
        add(out_, "<tr class=\"gap\"><td colspan=\"3\">{} left out</td></tr>\n",
            plural(left_out, "operation"));
      }
      left_out = 0;
    };
    for (std::size_t i = 0; i < order.size(); ++i) {
      if (!keep[i]) {
        ++left_out;
        continue;
      }
      gap();
      const std::uint32_t event = timeline_.event_of[order[i]];
      add(out_, "<tr class=\"{}\"><td>{}</td><td>{}</td><td>{}</td></tr>\n",
          involved.contains(order[i]) ? "involved" : "", number(order[i]),
          event == kNoEvent ? std::string()
                            : markup(to_string(timeline_.events[event].at, history)),
          markup(describe(history.operations[order[i]], history)));
    }
    gap();
    out_ += "</tbody>\n</table>\n</section>\n";
  }

  void list(std::string_view title, const std::vector<std::string>& lines) {
    if (lines.empty()) return;
    add(out_, "<section class=\"static\">\n<h2>{}</h2>\n<ul>\n", title);
    for (std::size_t i = 0; i < std::min(lines.size(), kLinesMax); ++i) {
      add(out_, "<li>{}</li>\n", markup(lines[i]));
    }
    if (lines.size() > kLinesMax) add(out_, "<li>and {} more</li>\n", lines.size() - kLinesMax);
    out_ += "</ul>\n</section>\n";
  }

  void lists() {
    std::vector<std::string> waits;
    for (const CausalWait& wait :
         has_timeline_ ? causal_waits(shown_) : std::vector<CausalWait>()) {
      waits.push_back(shown_.clients[wait.reader] + ": " + to_string(wait, shown_));
    }
    list("What a causal receiver would have held back", waits);
    list("What the backend held back", lines_of(explain_holds(file_.other_lines, file_.history)));
    std::vector<std::string> faults;
    for (const FaultWindow& fault : shown_.faults) {
      faults.push_back(fmt::format(
          "{}{}{}, from {} {}", fault.kind, fault.target.empty() ? "" : " of ", fault.target,
          fault.start,
          fault.end == kNever ? std::string("to the end") : fmt::format("to {}", fault.end)));
    }
    list("Faults", faults);
  }

  void again() {
    if (report_.commands.empty()) return;
    out_ += "<section class=\"again\">\n<h2>Again</h2>\n";
    for (const std::string& command : report_.commands) {
      add(out_, "<pre><code>{}</code></pre>\n", markup(command));
    }
    out_ += "</section>\n";
  }

  const HtmlReport& report_;
  const Plan* plan_ = report_.runs.front().plan;  // of the first run; null if it is not known
  Attempt<LoadedPlan> loaded_{};
  const HistoryFile& file_;
  const Report& judged_;
  const History shown_;
  const Timeline timeline_;
  const std::vector<ViolationGroup> groups_;
  const bool has_timeline_ = std::ranges::all_of(report_.runs, &has_room_for_clocks);
  std::string out_{};
};

std::string joined(const PageAsset& asset) {
  std::string whole;
  for (const std::string_view piece : asset.pieces) whole += piece;
  return whole;
}

/// What both pictures of a report show.
struct MainConflict {
  History shown{};
  ViolationGroup group{};
  Conflict conflict{};
};
std::optional<MainConflict> main_conflict(const Report& report, const History& history) {
  const std::vector<ViolationGroup> groups = violation_groups(report, history);
  if (groups.empty()) return std::nullopt;
  MainConflict main{with_short_names(history), groups.front(), {}};
  main.conflict = conflict_of(*main.group.violation, main.shown, timeline_of(main.shown));
  return main;
}

}  // namespace

std::vector<std::string> lines_of(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    if (end > 0) lines.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(text.size(), end + 1));
  }
  return lines;
}

std::string page_head(std::string_view title, std::string_view policy) {
  return fmt::format(
      "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
      "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; script-src '{}'; "
      "style-src '{}'; base-uri 'none'; form-action 'none'{}\">\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
      "<meta name=\"color-scheme\" content=\"light dark\">\n"
      "<title>{} - CausalCheck</title>\n<style>{}</style>\n</head>\n<body>\n",
      page_script().hash, page_style().hash, policy, markup(title), joined(page_style()));
}

std::string verdict_heading(Verdict verdict) {
  const bool breaks = verdict == Verdict::kBreaks;
  const bool unknown = verdict == Verdict::kUnknown;
  return fmt::format(
      "<header class=\"verdict {}\">\n<h1><span class=\"mark\" aria-hidden=\"true\">{}</span> "
      "{}</h1>\n",
      to_string(verdict),
      breaks    ? "\u2717"
      : unknown ? "?"
                : "\u2713",
      breaks    ? "Breaks"
      : unknown ? "Unknown"
                : "Holds");
}

std::string page_script_element() { return "<script>" + joined(page_script()) + "</script>\n"; }

std::string html_report(const HtmlReport& report) { return ReportPage(report).write(); }

std::string conflict_svg_file(const Report& report, const History& history) {
  const std::optional<MainConflict> main = main_conflict(report, history);
  if (!main) return {};
  const Violation& v = *main->group.violation;
  if (const std::optional<Counterexample> calls = counterexample_of(&v, main->shown)) {
    return call_picture(*calls, v, main->shown, SvgUse::kFile, "conflict");
  }
  return conflict_svg(main->conflict, main->shown, SvgUse::kFile, "conflict",
                      listed(main->group.guarantees) + " breaks",
                      sentence(*main->group.violation, main->shown) + ".");
}

std::string conflict_text_of(const Report& report, const History& history) {
  const std::optional<MainConflict> main = main_conflict(report, history);
  if (!main) return {};
  const std::optional<Counterexample> calls = counterexample_of(main->group.violation, main->shown);
  return calls ? calls_text(calls->calls) : conflict_text(main->conflict, main->shown);
}

}  // namespace causalcheck
