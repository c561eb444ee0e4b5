#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/campaign/campaign.h"
#include "harness/cli/options/judging_options.h"
#include "harness/cli/options/limit_options.h"
#include "harness/search/search.h"
#include "harness/support/refusal.h"

namespace causalcheck::cli {

/// What stands on the command line of `fuzz`, as it was typed.
struct FuzzArguments {
  std::string backend{};
  std::string seed{};
  std::string seeds{};
  std::string runs{};
  std::string time{};
  std::string max_time{};
  std::uint32_t clients = 3;
  std::uint32_t events = 100;
  std::uint32_t topics = 1;
  bool topics_given = false;
  bool events_given = false;
  std::string vary{};
  std::string kind{};
  std::uint32_t pipeline = 1;
  std::uint32_t jobs = 1;
  bool jobs_given = false;
  std::string shard{};
  std::string faults = "none";
  bool faults_given = false;
  std::string upgrade_from{};
  std::string long_faults{};
  std::string file_system{};
  std::string small_first{};
  std::string strategy{};
  bool every_interleaving = false;
  SearchScope scope{};
  std::string program{};
  std::string out = "causalcheck-out";
  std::string shrink_time{};
  std::string shrink_runs{};
  std::string confirm_time{};
  std::string history{};
  std::string corpus{};
  std::string junit{};
  std::string html{};
  std::vector<std::string> environment{};
  std::string known{};
  std::string prometheus{};
  bool resume = false;
  JudgingWords words{};
  LimitWords limits{};
  bool keep_going = false;
  bool json = false;
  bool verbose = false;
};

/// The campaign that `a` asks for, without its backend and what that has to undergo. Whether
/// everything that it is to leave can be written is looked at, too: better said before than after.
/// Errors: what is wrong, and what to write instead.
[[nodiscard]] Attempt<CampaignOptions> campaign_of(const FuzzArguments& a);

/// What --every-interleaving goes through. `options` are those of campaign_of.
[[nodiscard]] SearchScope scope_of(const FuzzArguments& a, const CampaignOptions& options);

/// Whether small programs and plans come before the seeds, where the backend allows it. By default
/// they do, in the first shard, unless the command line names every run.
[[nodiscard]] bool begins_small(const FuzzArguments& a, const CampaignOptions& options);

/// The command that makes this campaign again.
[[nodiscard]] std::string command_of(const FuzzArguments& a, const CampaignOptions& options);

}  // namespace causalcheck::cli
