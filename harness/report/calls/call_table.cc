#include "harness/report/calls/call_table.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "checker/explain/model_counterexample.h"
#include "checker/explain/network_story.h"
#include "checker/explain/wrong_read.h"
#include "harness/report/calls/call_picture.h"
#include "harness/report/markup.h"

namespace causalcheck {
namespace {

constexpr std::size_t kCallRowsMax = 2000;
constexpr std::size_t kCallBarsMax = 40;

std::span<const ShownCall> last_calls(const std::vector<ShownCall>& calls, std::size_t most) {
  return std::span(calls).last(std::min(calls.size(), most));
}

void add_call_row(const ShownCall& call, std::string& out) {
  if (call.kind == ShownCall::Kind::kGap) {
    return add(out, "<tr class=\"gap\"><td colspan=\"4\">{}</td></tr>\n", markup(call.text));
  }
  if (call.kind == ShownCall::Kind::kMessage || call.kind == ShownCall::Kind::kNote) {
    return add(out,
               "<tr class=\"soft\"><td>{}</td><td></td><td></td><td><code>{}</code></td></tr>\n",
               call.start, markup(call.text));
  }
  const char* const style = !call.expected.empty() ? "broken" : call.is_involved ? "involved" : "";
  add(out, "<tr class=\"{}\"><td>{}</td><td>{}</td><td>{}</td><td><code>{}</code>{}</td></tr>\n",
      style, call.start, call.end == kNever ? "never" : std::to_string(call.end),
      markup(call.client), markup(call.text),
      call.expected.empty() ? "" : ", expected " + markup(call.expected));
}

void add_call_table(const std::vector<ShownCall>& calls, std::string& out) {
  out += "<div class=\"wide\">\n<table>\n<thead><tr>";
  for (const char* const name : {"start", "end", "client", "call"}) {
    add(out, "<th scope=\"col\">{}</th>", name);
  }
  out += "</tr></thead>\n<tbody>\n";
  if (calls.size() > kCallRowsMax) {
    add_call_row({.kind = ShownCall::Kind::kGap, .text = "the history file has the earlier calls"},
                 out);
  }
  for (const ShownCall& call : last_calls(calls, kCallRowsMax)) add_call_row(call, out);
  out += "</tbody>\n</table>\n</div>\n";
}

/// `calls` with the messages of a simulated network up to the failure, if there is one.
std::vector<ShownCall> with_network_messages(std::vector<ShownCall> calls,
                                             const Violation* violation, const History& history) {
  if (history.network_events.empty()) return calls;
  std::optional<model::Failure> failure;
  if (violation != nullptr && violation->failure) failure = *violation->failure;
  const Position end = failure ? history.api_calls[failure->call].end : 0;
  Counterexample shown{.calls = std::move(calls)};
  add_network_messages(history, end == 0 ? kNever : end, failure, shown);
  for (std::string& left_out : shown.advice) {
    shown.calls.push_back({.kind = ShownCall::Kind::kGap, .text = std::move(left_out)});
  }
  return std::move(shown.calls);
}

}  // namespace

std::string call_tables(const std::vector<ReportedRun>& runs) {
  std::string out = "<section id=\"calls\" class=\"conflict\">\n<h2>The calls</h2>\n";
  for (const ReportedRun& run : runs) {
    const History& history = run.file->history;
    if (history.api_calls.empty()) continue;
    const Violation* const violation = main_violation(*run.report, history);
    const std::vector<ShownCall> calls = calls_of_table(violation, history);
    const bool is_first = &run == &runs.front();
    // A violation has its picture further up.
    if (is_first && violation == nullptr) {
      const std::span<const ShownCall> last = last_calls(calls, kCallBarsMax);
      const Counterexample drawn{
          "Timeline", "The last calls of the run", {last.begin(), last.end()}};
      add(out, "<figure>\n{}</figure>\n",
          call_picture(drawn, {}, history, SvgUse::kInline, "last"));
    }
    add(out, "<details{}><summary>{}{}</summary>\n", is_first ? " open" : "", markup(run.name),
        violation == nullptr ? "" : ", up to the failure");
    add_call_table(with_network_messages(calls, violation, history), out);
    out += "</details>\n";
  }
  return out + "</section>\n";
}

}  // namespace causalcheck
