#include "harness/cli/print/junit.h"

#include <fmt/format.h>

#include <array>
#include <boost/locale/utf.hpp>
#include <pugixml.hpp>
#include <sstream>

#include "harness/campaign/artifacts.h"
#include "harness/report/annotation.h"
#include "harness/report/summary/broken_text.h"
#include "harness/report/summary/coverage_text.h"
#include "harness/report/summary/summary_text.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

/// The characters of XML 1.0, section 2.2.
bool is_xml_character(boost::locale::utf::code_point c) {
  if (c < 0x20) return c == '\t' || c == '\n';
  return c <= 0xFFFD ? c < 0xD800 || c > 0xDFFF : c >= 0x10000;
}

void set(pugi::xml_node node, const char* name, std::string_view value) {
  node.append_attribute(name) = xml_text(value).c_str();
}

void add_text(pugi::xml_node node, std::string_view text) {
  node.append_child(pugi::node_pcdata).set_value(xml_text(text).c_str());
}

/// The cases of one campaign, counted.
class Suite {
 public:
  explicit Suite(pugi::xml_node node) : node_(node) {}

  pugi::xml_node add(std::string_view class_name, std::string_view name) {
    ++tests_;
    pugi::xml_node test = node_.append_child("testcase");
    set(test, "classname", class_name);
    set(test, "name", name);
    return test;
  }
  void fail(pugi::xml_node test, std::string_view kind, std::string_view message,
            std::string_view text) {
    ++failures_;
    add_problem(test.append_child("failure"), kind, message, text);
  }
  void report_error(pugi::xml_node test, std::string_view kind, std::string_view message,
                    std::string_view text) {
    ++errors_;
    add_problem(test.append_child("error"), kind, message, text);
  }
  void skip(pugi::xml_node test, std::string_view why) {
    ++skipped_;
    set(test.append_child("skipped"), "message", why);
  }
  void count_into(pugi::xml_node suites) {
    for (pugi::xml_node node : {node_, suites}) {
      node.append_attribute("tests") = tests_;
      node.append_attribute("failures") = failures_;
      node.append_attribute("errors") = errors_;
    }
    // Jenkins validates the file, and its schema has no such attribute on <testsuites>.
    node_.append_attribute("skipped") = skipped_;
  }

 private:
  static void add_problem(pugi::xml_node problem, std::string_view kind, std::string_view message,
                          std::string_view text) {
    set(problem, "message", message);
    set(problem, "type", kind);
    add_text(problem, text);
  }

  pugi::xml_node node_;
  unsigned tests_ = 0;
  unsigned failures_ = 0;
  unsigned errors_ = 0;
  unsigned skipped_ = 0;
};

void add_guarantee(Suite& suite, const CampaignOptions& options, const CampaignResult& result,
                   Guarantee id) {
  const GuaranteeTally& tally = result.summary[id];
  pugi::xml_node test = suite.add(options.plan.backend, to_string(id));
  if (tally.claimed && tally.runs_broken > 0) {
    const BrokenGuarantee broken = broken_text(options, result, id);
    suite.fail(test, broken.kind, broken.sentence, broken.explanation);
  } else if (tally.is_known()) {
    suite.skip(test, "known failure: it broke in " + counted(tally.runs_known, "run"));
  } else if (const std::string why = result.summary.why_not(id); !why.empty()) {
    suite.skip(test, why);
  } else if (tally.runs_could_fail == 0) {
    suite.skip(test, "nothing in any run could have broken it");
  } else if (id == Guarantee::kNoLostUpdates && leaves_out_lost_updates(result.summary)) {
    suite.skip(test, "it held for compare-and-set, and was not checked for transactions");
  }
}

std::string first_line(std::string_view text) {
  return std::string(text.substr(0, text.find('\n')));
}

// What a saved plan came to, for people; with the command where that shows it again.
std::string replay_text(const CampaignOptions& options, const CorpusReplay& replay) {
  return fmt::format(
      "{}: {}{}", to_string(replay.outcome), replay.text,
      replay.fails() ? "\nAgain: " + replay.command() + replay_flags(options) + "\n" : "");
}

void add_saved_plan(Suite& suite, const CampaignOptions& options, const CorpusReplay& replay) {
  pugi::xml_node test = suite.add(options.plan.backend, "saved plan " + replay.path);
  if (replay.fails()) {
    suite.fail(test, replay.fingerprint, first_line(replay.text), replay_text(options, replay));
  } else if (replay.outcome == CorpusOutcome::kNotReplayed) {
    suite.report_error(test, to_string(replay.outcome), first_line(replay.text),
                       replay_text(options, replay));
  }
}

std::string failure_text(const CampaignResult& result) {
  return fmt::format("seed {}: {}", result.failed_seed, result.failure->text);
}

void add_campaign(Suite& suite, const CampaignOptions& options, const CampaignResult& result,
                  const std::string& command) {
  pugi::xml_node test = suite.add(options.plan.backend, "campaign");
  test.append_attribute("time") = fmt::format("{:.3f}", seconds_of(result.elapsed)).c_str();
  const std::string again = "\nAgain: " + command + "\n";
  if (result.failure) {
    const std::string text = failure_text(result);
    suite.report_error(test, "no verdict", first_line(text), text + again);
  } else if (result.verdict.verdict == Verdict::kUnknown) {
    suite.report_error(test, "unknown", "unknown, " + result.verdict.why,
                       "unknown, " + result.verdict.why + again);
  } else if (result.interrupted) {
    const std::string text = "interrupted before its end; what was found until then is kept";
    suite.report_error(test, "interrupted", text, text + again);
  }
  if (const std::string untested = not_tested_lines(result.summary); !untested.empty()) {
    add_text(test.append_child("system-out"), untested);
  }
}

}  // namespace

std::string xml_text(std::string_view text) {
  namespace utf = boost::locale::utf;
  std::string out;
  out.reserve(text.size());
  for (auto at = text.begin(); at != text.end();) {
    const auto begin = at;
    const utf::code_point c = utf::utf_traits<char>::decode(at, text.end());
    if (utf::is_valid_codepoint(c) && is_xml_character(c)) {
      out.append(begin, at);
      continue;
    }
    if (!utf::is_valid_codepoint(c)) at = begin + 1;
    for (auto byte = begin; byte != at; ++byte) {
      out += fmt::format("\\x{:02X}", static_cast<unsigned char>(*byte));
    }
  }
  return out;
}

std::string campaign_to_junit(const CampaignOptions& options, const CampaignResult& result,
                              const std::string& command, const CorpusResult& corpus,
                              const std::vector<ShardEnd>& shards) {
  pugi::xml_document document;
  pugi::xml_node declaration = document.append_child(pugi::node_declaration);
  declaration.append_attribute("version") = "1.0";
  declaration.append_attribute("encoding") = "UTF-8";
  pugi::xml_node suites = document.append_child("testsuites");
  pugi::xml_node node = suites.append_child("testsuite");
  set(node, "name", "causalcheck fuzz " + options.plan.backend);

  pugi::xml_node properties = node.append_child("properties");
  const auto add_property = [&](const char* name, std::string_view value) {
    pugi::xml_node property = properties.append_child("property");
    set(property, "name", name);
    set(property, "value", value);
  };
  add_property("command", command);
  add_property("runs", std::to_string(result.summary.runs));
  add_property("events", std::to_string(result.summary.events));

  Suite suite(node);
  if (!result.failure) {
    for (const Guarantee id : all_guarantees()) {
      if (goes_without_saying(result.summary.why_not(id))) continue;
      add_guarantee(suite, options, result, id);
    }
  }
  for (const KnownFailure& known : result.known) {
    if (known.runs == 0 || known.is_over) continue;
    suite.skip(suite.add(options.plan.backend, "known failure " + known.fingerprint),
               fmt::format("in {}, {}", counted(known.runs, "run"), known.text()));
  }
  for (const CorpusReplay& replay : corpus.replays) add_saved_plan(suite, options, replay);
  for (const SkippedEntry& entry : corpus.skipped) {
    suite.skip(suite.add(options.plan.backend, "saved plan " + entry.path), entry.text());
  }
  for (const ShardEnd& end : shards) {
    if (end.finished()) continue;
    suite.report_error(suite.add(options.plan.backend, end.name()), end.state_name(),
                       first_line(end.text), end.text + "\nAgain: " + end.command + '\n');
  }
  add_campaign(suite, options, result, command);
  suite.count_into(suites);

  std::ostringstream out;
  document.save(out, "  ", pugi::format_default, pugi::encoding_utf8);
  return out.str();
}

std::string campaign_to_annotations(const CampaignOptions& options, const CampaignResult& result,
                                    const CorpusResult& corpus) {
  const std::string& backend = options.plan.backend;
  std::string lines;
  for (const CorpusReplay& replay : corpus.replays) {
    if (replay.outcome == CorpusOutcome::kNotSeen) continue;
    lines += annotation(replay.fails() ? AnnotationLevel::kError : AnnotationLevel::kWarning,
                        fmt::format("{}: saved plan {}", backend, replay.path),
                        replay_text(options, replay));
  }
  for (const SkippedEntry& entry : corpus.skipped) {
    lines +=
        annotation(AnnotationLevel::kWarning, fmt::format("{}: saved plan {}", backend, entry.path),
                   "skipped: " + entry.text());
  }
  if (result.failure) {
    return lines +
           annotation(AnnotationLevel::kError, backend + ": no verdict", failure_text(result));
  }
  for (const Guarantee id : all_guarantees()) {
    if (!result.summary[id].claimed || result.summary[id].runs_broken == 0) continue;
    const BrokenGuarantee broken = broken_text(options, result, id);
    lines += annotation(AnnotationLevel::kError,
                        fmt::format("{}: {} breaks", backend, to_string(id)), broken.explanation);
  }
  if (result.verdict.verdict == Verdict::kUnknown) {
    lines += annotation(AnnotationLevel::kWarning, backend + ": unknown", result.verdict.why);
  }
  return lines;
}

}  // namespace causalcheck::cli
