#include "harness/cli/print/corpus_text.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "harness/cli/print/json/json_object.h"

namespace causalcheck::cli {
namespace {

using Json = nlohmann::ordered_json;

constexpr CorpusOutcome kOutcomes[] = {CorpusOutcome::kFailsStill, CorpusOutcome::kFailsOtherwise,
                                       CorpusOutcome::kNotSeen, CorpusOutcome::kNotReplayed};

Json entries(const CorpusResult& result) {
  Json list = Json::array();
  for (const CorpusReplay& replay : result.replays) {
    list.push_back(
        {{"path", replay.path}, {"outcome", to_string(replay.outcome)}, {"text", replay.text}});
    if (!replay.backend.empty()) list.back()["backend"] = replay.backend;
  }
  return list;
}

Json skipped_entries(const CorpusResult& result) {
  Json list = Json::array();
  for (const SkippedEntry& entry : result.skipped) {
    list.push_back({{"path", entry.path}, {"backend", entry.backend}, {"text", entry.text()}});
  }
  return list;
}

}  // namespace

std::string corpus_to_text(const CampaignOptions& options, const std::string& folder,
                           const CorpusResult& result) {
  std::string text = fmt::format("corpus {}: {} saved plan{}", folder, result.replays.size(),
                                 result.replays.size() == 1 ? "" : "s");
  for (const CorpusOutcome outcome : kOutcomes) {
    if (const auto count = result.count(outcome)) {
      text += fmt::format(", {} {}", count, to_string(outcome));
    }
  }
  if (result.of_other_backends > 0) {
    text += fmt::format("; {} of other backends skipped", result.of_other_backends);
  }
  text += '\n';
  for (const CorpusReplay& replay : result.replays) {
    text +=
        fmt::format("  {:<15} {}\n    {}\n", to_string(replay.outcome), replay.path, replay.text);
    if (replay.fails())
      text += fmt::format("    Again: {}\n", replay.command() + replay_flags(options));
  }
  for (const SkippedEntry& entry : result.skipped) {
    text += fmt::format("  {:<15} {}\n    {}\n", "skipped", entry.path, entry.text());
  }
  return text;
}

std::string corpus_to_json(const CampaignOptions& options, const CorpusResult& result,
                           const std::string& command) {
  return json_object({{"verdict", to_string(result.verdict())},
                      {"why", kNoNewSeeds},
                      {"backend", options.plan.backend},
                      {"command", command},
                      {"corpus", entries(result)},
                      {"corpus_skipped", skipped_entries(result)},
                      {"saved", Json::array()}});
}

void add_corpus(Json& campaign, Verdict verdict, const CorpusResult& result,
                const std::vector<std::string>& saved) {
  if (const std::string_view why = why_worse(verdict, result.verdict()); !why.empty()) {
    campaign["verdict"] = to_string(both(verdict, result.verdict()));
    campaign["why"] = why;
  }
  campaign["corpus"] = entries(result);
  campaign["corpus_skipped"] = skipped_entries(result);
  campaign["saved"] = saved;
}

Verdict both(Verdict campaign, Verdict corpus) {
  for (const Verdict worst : {Verdict::kBreaks, Verdict::kUnknown}) {
    if (campaign == worst || corpus == worst) return worst;
  }
  return Verdict::kHolds;
}

std::string_view why_worse(Verdict campaign, Verdict corpus) {
  if (both(campaign, corpus) == campaign) return "";
  return corpus == Verdict::kBreaks ? "a saved plan fails" : "a saved plan could not be replayed";
}

}  // namespace causalcheck::cli
