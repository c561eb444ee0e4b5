#include "harness/report/keys/keyed_page.h"

#include <fmt/format.h>

#include "harness/report/html_report.h"
#include "harness/report/keys/keyed_picture.h"
#include "harness/report/keys/keyed_words.h"
#include "harness/report/markup.h"
#include "harness/support/text/words.h"

namespace causalcheck::keys {
namespace {

void add_step_list(std::string& out, const std::vector<Step>& steps, const KeyedWords& words) {
  if (steps.empty()) return;
  out += "<ol class=\"clauses\">\n";
  for (const Step& step : steps) {
    add(out, "<li class=\"chain\"><code>{} &lt; {}</code> because {}</li>\n",
        markup(words.transaction(step.from)), markup(words.transaction(step.to)),
        markup(words.because(step)));
  }
  out += "</ol>\n";
}

void add_finding(std::string& out, const FindingGroup& group, const KeyedHistory& history,
                 std::size_t number) {
  const KeyedWords words(history);
  const Finding& finding = *group.finding;
  add(out, "<section class=\"conflict\" id=\"v{}\">\n<h2>{}</h2>\n<p class=\"breaks\">{}.</p>\n",
      number, markup(listed(group.names())),
      markup(words.sentence(group.guarantees.front(), finding)));
  add_step_list(out, finding.steps, words);
  add(out, "<figure>\n{}</figure>\n",
      finding_svg(group.guarantees.front(), finding, history, SvgUse::kInline,
                  fmt::format("c{}", number)));
  out +=
      "<p class=\"legend\"><span>box: a transaction, with its number in the session</span> "
      "<span>arrow: comes before, numbered as above</span></p>\n";
  if (!finding.otherwise.empty()) out += "<p>With two of these writes in the other order:</p>\n";
  add_step_list(out, finding.otherwise, words);
  if (!finding.operations.empty()) {
    out += "<details class=\"operations\"><summary>The operations involved</summary>\n<ul>\n";
    for (const OperationIndex operation : finding.operations) {
      add(out, "<li><code>{}</code></li>\n", markup(words.operation(operation)));
    }
    out += "</ul></details>\n";
  }
  out += "</section>\n";
}

}  // namespace

std::string keyed_page(const KeyedReport& report, const KeyedHistory& history,
                       std::string_view title, std::string_view command) {
  const std::vector<FindingGroup> groups = finding_groups(report);
  std::string out = page_head(title);
  out += "<main id=\"report\">\n" + verdict_heading(report.verdict);
  add(out, "<p class=\"why\">{}</p>\n", markup(headline(report)));
  if (!report.hint.empty()) add(out, "<p class=\"why\">{}</p>\n", markup(report.hint));
  if (!groups.empty()) {
    add(out, "<p class=\"sentence\">{}.</p>\n",
        markup(KeyedWords(history).sentence(groups.front().guarantees.front(),
                                            *groups.front().finding)));
  }
  add(out, "<p class=\"facts\">{} \u00b7 {} \u00b7 {} \u00b7 {}</p>\n",
      counted(history.session_count(), "session"),
      counted(history.transaction_count(), "transaction"),
      counted(history.operations.size(), "operation"), counted(history.key_count(), "key"));
  if (!command.empty()) {
    add(out, "<section class=\"again\">\n<h2>Again</h2>\n<pre><code>{}</code></pre>\n</section>\n",
        markup(command));
  }
  out += "</header>\n";
  for (std::size_t at = 0; at < groups.size(); ++at) add_finding(out, groups[at], history, at + 1);
  out +=
      "<section class=\"guarantees\">\n"
      "<h2>What was checked</h2>\n"
      "<table>\n"
      "<thead><tr><th scope=\"col\">guarantee</th><th scope=\"col\">verdict</th><th "
      "scope=\"col\">why</th></tr></thead>\n"
      "<tbody>\n";
  for (std::size_t at = 0; at < kGuaranteeCount; ++at) {
    const auto id = static_cast<Guarantee>(at);
    const Judgement& judgement = report.verdicts[id];
    add(out, "<tr class=\"{}\"><th scope=\"row\">{}</th><td>{}</td><td>{}</td></tr>\n",
        judgement.answer == Answer::kBreaks ? "broken" : "", to_string(id),
        to_string(judgement.answer), markup(remark_on(report, id)));
  }
  for (const OtherLevel& other : report.others) {
    add(out, "<tr><th scope=\"row\">{}</th><td>n/a</td><td>{}</td></tr>\n", other.id, other.judge);
  }
  return out + "</tbody>\n</table>\n</section>\n</main>\n</body>\n</html>\n";
}

std::string keyed_svg_file(const KeyedReport& report, const KeyedHistory& history) {
  const std::vector<FindingGroup> groups = finding_groups(report);
  if (groups.empty()) return {};
  return finding_svg(groups.front().guarantees.front(), *groups.front().finding, history,
                     SvgUse::kFile, "conflict");
}

}  // namespace causalcheck::keys
