#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/campaign/campaign.h"
#include "harness/search/explorer.h"
#include "harness/search/search_scope.h"
#include "harness/workload/plan/program.h"

namespace causalcheck {

inline constexpr std::uint32_t kSurprisesMax = 8;

/// The programs of one size, or all.
struct ProgramsTally {
  std::uint32_t callers = 0;
  std::uint32_t calls = 0;
  std::uint64_t programs = 0;
  std::uint64_t done = 0;  // all their interleavings were run, or one broke
  Explored explored{};
};

/// How far a search came, with what the same search did before it was interrupted.
struct SearchTally {
  SearchScope scope{};
  std::vector<ProgramsTally> sizes{};  // the smallest first
  ProgramsTally all{};
  std::uint64_t runs_before = 0;  // made before it was interrupted
  std::string bookmark{};         // the file that it left; empty: none
  struct Broken {
    std::string program{};
    std::uint32_t calls = 0;
  } broken{};  // of the campaign's first failure
  [[nodiscard]] std::uint64_t left() const { return all.programs - all.done; }
};

struct SearchResult {
  /// Its seeds are the numbers of the programs, from 1. It holds only when none is left.
  CampaignResult campaign{};
  SearchTally tally{};
  AgainCommands again{};  // what these seeds need in the place of CampaignOptions::again
};

/// Runs every interleaving of every program in `scope`, the smallest programs first, and judges
/// each as `options` say. A program ends with its first violation, which needs no shrinking. Jobs
/// and shards share the programs; seeds, events and the pipeline of `options` have no meaning here.
///
/// Errors: a scope that is out of range or too large; a backend that needs threads.
[[nodiscard]] Attempt<SearchResult> search_every_interleaving(const CampaignOptions& options,
                                                              const SearchScope& scope);

/// The command that makes this search.
[[nodiscard]] std::string search_command(const CampaignOptions& options, const SearchScope& scope);

/// The plan that runs `program` on the topics and under all the faults of `options`.
[[nodiscard]] Plan program_plan(const PlanOptions& options, const CallProgram& program);

}  // namespace causalcheck
