#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "checker/verdict.h"
#include "harness/campaign/corpus.h"

namespace causalcheck::cli {

/// What became of the plans saved in `folder`, one a line after the counts.
[[nodiscard]] std::string corpus_to_text(const CampaignOptions& options, const std::string& folder,
                                         const CorpusResult& result);

/// Why a campaign has no verdict of its own that ended at its corpus.
inline constexpr std::string_view kNoNewSeeds =
    "a saved plan fails; no new seeds were run (--keep-going runs them)";

/// One JSON object, for such a campaign.
[[nodiscard]] std::string corpus_to_json(const CampaignOptions& options, const CorpusResult& result,
                                         const std::string& command);

/// Adds to `campaign`, what is said with --json of one that ends in `verdict`, what became of the
/// corpus and what was saved to it.
void add_corpus(nlohmann::ordered_json& campaign, Verdict verdict, const CorpusResult& result,
                const std::vector<std::string>& saved);

/// The verdict of a campaign and its corpus: breaks before unknown before holds.
[[nodiscard]] Verdict both(Verdict campaign, Verdict corpus);

/// Why that is another one than that of the campaign, "a saved plan fails"; empty where it is not.
[[nodiscard]] std::string_view why_worse(Verdict campaign, Verdict corpus);

}  // namespace causalcheck::cli
