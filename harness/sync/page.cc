#include "harness/sync/page.h"

#include "harness/report/html_report.h"
#include "harness/report/markup.h"
#include "harness/support/text/words.h"
#include "harness/sync/board.h"
#include "harness/sync/explain.h"
#include "harness/sync/json_value.h"

namespace causalcheck::documents {
namespace {

std::string noun_of(Shape shape) {
  return shape == Shape::kNested ? "nested document" : name_of(shape);
}

std::vector<Chip> legend() {
  return {{"all show it", ""},
          {"not all show it", "apart"},
          {"gone", "gone"},
          {"breaks a guarantee", "wrong"}};
}

void add_chips(std::string& out, const std::vector<Chip>& chips) {
  for (const Chip& chip : chips) {
    add(out, "<span class=\"entry {}\">{}</span> ", chip.marks, markup(chip.text));
  }
}

void add_board(std::string& out, const Run& run, std::size_t number) {
  out += "<ul>\n";
  for (const Finding& finding : run.report.findings) {
    add(out, "<li><a href=\"#e{}-{}\">{}</a>: {}</li>\n", number, finding.event + 1,
        name_of(finding.guarantee), markup(sentence(finding, run.history)));
  }
  if (run.report.doubled_by_moves) add(out, "<li>{}</li>\n", kDoubledByMoves);
  out += "</ul>\n<div class=\"wide\"><table class=\"replicas\">\n<caption>";
  add_chips(out, legend());
  out += "</caption>\n<thead><tr><th scope=\"col\">event</th>";
  for (const std::string& name : run.history.replicas) {
    add(out, "<th scope=\"col\">{} shows</th>", markup(name));
  }
  out += "<td></td></tr></thead>\n<tbody>\n";
  std::size_t count = 0;
  for (const Row& row : board_of(run.history, run.report)) {
    add(out, "<tr id=\"e{0}-{1}\" class=\"{2}\"><th scope=\"row\">{1}. {3}</th>", number, ++count,
        row.marks, markup(row.text));
    for (const Cell& cell : row.cells) {
      add(out, "<td class=\"{}\">", cell.read ? "read" : "idle");
      add_chips(out, cell.chips);
      out += "</td>";
    }
    add(out, "<td>{}</td></tr>\n", markup(row.note));
  }
  out += "</tbody>\n</table></div>\n";
}

std::string headline(const Run& run) {
  return run.report.findings.empty() ? run.report.why
                                     : sentence(run.report.findings.front(), run.history);
}

std::string chips_json(const std::vector<Chip>& chips) {
  std::vector<std::string> objects;
  for (const Chip& chip : chips) {
    objects.push_back(JsonObject().text("text", chip.text).text("marks", chip.marks).str());
  }
  return json_list(objects);
}

}  // namespace

std::string report_page(const std::vector<NamedRun>& runs, const std::string& title,
                        const std::string& command) {
  const Run& first = runs.front().run;
  std::string out = page_head(title) + "<main id=\"report\">\n";
  add(out,
      "{}<p class=\"sentence\">{}</p>\n<p class=\"facts\">{} \u00b7 a {} \u00b7 {} \u00b7 {}</p>\n",
      verdict_heading(first.report.verdict), markup(headline(first)), markup(title),
      noun_of(first.history.shape), counted(first.history.replicas.size(), "replica"),
      counted(first.history.events.size(), "event"));
  if (!command.empty()) {
    add(out, "<section class=\"again\"><h2>Again</h2><pre><code>{}</code></pre></section>\n",
        markup(command));
  }
  add(out, "</header>\n<h2>Replicas side by side, {}</h2>\n", markup(runs.front().name));
  add_board(out, first, 0);
  for (std::size_t at = 1; at < runs.size(); ++at) {
    add(out, "<details><summary>The run {}: {}</summary>\n", markup(runs[at].name),
        counted(runs[at].run.history.events.size(), "event"));
    add_board(out, runs[at].run, at);
    out += "</details>\n";
  }
  out += "<h2>What was checked</h2>\n<table>\n";
  for (const auto& [id, tally] : tallied(first.report)) {
    add(out, "<tr class=\"{}\"><th scope=\"row\">{}</th><td>{}</td><td>{}</td></tr>\n",
        tally.runs_broken > 0 ? "broken" : "", name_of(id), to_string(tally.verdict()),
        tally_text(tally));
  }
  return out + "</table>\n</main>\n</body>\n</html>\n";
}

std::vector<std::string> live_records(const Run& run) {
  const std::string title = fmt::format("{}, seed {} \u00b7 a {}", visible(run.plan.engine),
                                        run.plan.seed, noun_of(run.plan.shape));
  std::vector<std::string> records{JsonObject()
                                       .text("type", "replicas")
                                       .text("title", title)
                                       .texts("names", run.history.replicas)
                                       .json("legend", chips_json(legend()))
                                       .str()};
  for (const Row& row : board_of(run.history, run.report)) {
    std::vector<std::string> cells;
    for (const Cell& cell : row.cells) {
      cells.push_back(
          JsonObject().flag("read", cell.read).json("chips", chips_json(cell.chips)).str());
    }
    JsonObject record;
    record.text("type", "row").text("text", row.text).json("cells", json_list(cells));
    record.text("note", row.note).text("marks", row.marks);
    if (!row.breaks.empty()) record.text("sentence", headline(run));
    records.push_back(record.str());
  }
  records.push_back(JsonObject()
                        .text("type", "verdict")
                        .text("verdict", to_string(run.report.verdict))
                        .text("sentence", headline(run))
                        .str());
  return records;
}

}  // namespace causalcheck::documents
