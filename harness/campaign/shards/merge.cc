#include "harness/campaign/shards/merge.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <tuple>

#include "checker/visible.h"
#include "harness/campaign/campaign_job.h"
#include "harness/campaign/shards/subject_version.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

/// Of the tries at one shard, the one with the highest rank counts.
auto rank_of(const CampaignRecord& record) {
  return std::tuple(record.finished, record.result.summary.runs);
}

/// Makes `summary` show at least the breaks of `other`, a try whose runs are not counted.
void keep_breaks(CampaignSummary& summary, const CampaignSummary& other) {
  summary.broke = std::max(summary.broke, other.broke);
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    if (other.guarantees[i].runs_broken > summary.guarantees[i].runs_broken) {
      summary.guarantees[i] = other.guarantees[i];
    }
  }
}

void add_findings(CampaignResult& all, const CampaignResult& shard, bool counts) {
  for (const FoundViolation& found : shard.found) add_finding(found, counts, all.found);
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) all.examples[i].merge(shard.examples[i]);
}

void add_known(std::vector<KnownFailure>& all, const std::vector<KnownFailure>& shard) {
  for (const KnownFailure& known : shard) {
    const auto same = std::find_if(all.begin(), all.end(), [&](const KnownFailure& other) {
      return other.fingerprint == known.fingerprint;
    });
    if (same == all.end()) {
      all.push_back(known);
    } else {
      same->merge(known);
    }
  }
}

void add_replays(CorpusResult& all, const CorpusResult& shard) {
  for (const CorpusReplay& replay : shard.replays) {
    const auto same = std::find_if(all.replays.begin(), all.replays.end(), [&](const auto& other) {
      return fs::path(other.path).filename() == fs::path(replay.path).filename();
    });
    if (same == all.replays.end()) {
      all.replays.push_back(replay);
    } else if (!same->fails() && replay.outcome != CorpusOutcome::kNotSeen) {
      *same = replay;
    }
  }
  for (const SkippedEntry& entry : shard.skipped) {
    const auto is_same = [&](const SkippedEntry& other) {
      return fs::path(other.path).filename() == fs::path(entry.path).filename();
    };
    if (std::ranges::none_of(all.skipped, is_same)) all.skipped.push_back(entry);
  }
  all.of_other_backends = all.skipped.size();
}

/// The command of the whole campaign, without what says where its files go.
std::string whole_command(const CampaignRecord& record) {
  std::string command = seeds_command(options_of(record), {record.first_seed, record.runs});
  if (record.time) {
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(*record.time).count();
    command +=
        ms % 1000 == 0 ? fmt::format(" --time {}s", ms / 1000) : fmt::format(" --time {}ms", ms);
  }
  if (!record.corpus_place.empty()) command += " --corpus " + shell_word(record.corpus_place);
  return record.on_violation == OnViolation::kStop ? command : command + " --keep-going";
}

/// Makes the shard `number` of the campaign of `file`, in the folder of that file.
std::string shard_command(const ShardFile& file, std::uint64_t number) {
  std::string command = whole_command(file.record);
  if (!file.record.seed_was_named) {  // with a seed it would be of another campaign
    const std::string seed = fmt::format(" --seed {}", file.record.first_seed);
    if (const std::size_t at = command.rfind(seed); at != command.npos) {
      command.erase(at, seed.size());
    }
  }
  const std::string folder = fs::path(file.path).parent_path().string();
  return fmt::format("{} --shard {}/{} --resume --out {}", command, number, file.record.shards,
                     shell_word(folder.empty() ? "." : folder));
}

ShardEnd end_of(const ShardFile& file, std::size_t tries) {
  const CampaignResult& result = file.record.result;
  const std::uint64_t number = file.record.shard + 1;
  ShardEnd end{number, number, ShardEnd::State::kFinished, result.summary.runs,
               counted(result.summary.runs, "run")};
  if (result.summary.broke > 0) end.text += ", " + grouped(result.summary.broke) + " broke";
  if (tries > 1) end.text += fmt::format(", the furthest of {} tries", tries);
  if (file.record.finished) return end;
  end.state = ShardEnd::State::kUnfinished;
  end.command = shard_command(file, number);
  if (result.failure) {
    end.text += fmt::format("; it ended at seed {}: {}", result.failed_seed, result.failure->text);
  } else if (!result.position.empty() && !result.interrupted) {
    end.text += "; programs are left to search";
  } else if (result.overdue) {
    end.text += "; then a run did not end in time";
  } else {
    end.text += result.interrupted ? "; it was interrupted" : "; it died, or is still running";
  }
  return end;
}

void add_shard(MergedCampaign& merged, std::vector<const ShardFile*> tries) {
  std::iter_swap(tries.begin(),
                 std::max_element(tries.begin(), tries.end(), [](const auto* a, const auto* b) {
                   return rank_of(a->record) < rank_of(b->record);
                 }));
  const CampaignResult& best = tries.front()->record.result;
  CampaignResult& all = merged.result;
  CampaignSummary summary = best.summary;
  for (const ShardFile* file : tries) {
    keep_breaks(summary, file->record.result.summary);
    add_findings(all, file->record.result, file == tries.front());
    add_replays(merged.corpus, file->record.corpus);
  }
  if (all.summary.runs == 0) all.declared = best.declared;
  all.summary.merge(summary);
  all.elapsed = std::max(all.elapsed, best.elapsed);
  for (const auto& [kind, time] : best.time_by_kind) all.time_by_kind[kind] += time;
  add_known(all.known, best.known);
  merged.shards.push_back(end_of(*tries.front(), tries.size()));
  all.unknown_folders.insert(all.unknown_folders.end(), best.unknown_folders.begin(),
                             best.unknown_folders.end());
  if (all.errors.empty()) all.errors = best.errors;
  for (const std::string& problem : best.problems) {
    all.problems.push_back(merged.shards.back().name() + ": " + problem);
  }
}

/// Why the finished shards do not describe one state of the code under test; else empty.
std::string why_stale(const MergedCampaign& merged, const ShardFolders& left) {
  for (const ShardFile& file : left.records) {
    const ShardFile& first = left.records.front();
    if (!tested_other_code(first.record.version, file.record.version)) continue;
    return fmt::format("{} and {} tested different versions of the code: run the older one again",
                       visible(first.path), visible(file.path));
  }
  for (const KnownFailure& known : merged.result.known) {
    if (known.runs == 0 || !has_expired(known)) continue;
    return fmt::format("the known failure {} was accepted only until {}", known.fingerprint,
                       known.until);
  }
  return {};
}

CampaignVerdict judge_merged(const MergedCampaign& merged, const ShardFolders& left) {
  const std::size_t unread = left.unread.size();
  CampaignVerdict verdict = judge_campaign(merged.result.summary);
  if (verdict.verdict == Verdict::kBreaks) return verdict;
  if (merged.corpus.verdict() == Verdict::kBreaks) return {Verdict::kBreaks, "a saved plan fails"};
  std::vector<std::string> lacks;
  for (const ShardEnd& end : merged.shards) {
    if (!end.finished()) lacks.push_back(fmt::format("{} {}", end.name(), end.state_name()));
  }
  if (std::string why = why_stale(merged, left); !why.empty()) lacks.push_back(std::move(why));
  if (unread > 0) lacks.push_back(counted(unread, "file") + " could not be read");
  if (merged.corpus.verdict() == Verdict::kUnknown) {
    lacks.emplace_back("a saved plan could not be replayed");
  }
  return lacks.empty() ? verdict : CampaignVerdict{Verdict::kUnknown, listed(lacks)};
}

Refusal nothing_to_merge(const ShardFolders& left) {
  if (!left.unread.empty()) return Refusal::because(left.unread.front());
  return Refusal::because(
      (left.absent.empty() ? "no shard left a record there"
                           : "there is no " + listed(left.absent)) +
      ". Name the folders that `causalcheck fuzz --shard I/N` had as --out, or one above them");
}

}  // namespace

Attempt<MergedCampaign> merge_shards(const ShardFolders& left) {
  if (left.records.empty()) return nothing_to_merge(left);
  const ShardFile& first = left.records.front();
  std::map<std::uint64_t, std::vector<const ShardFile*>> by_shard;
  std::set<std::optional<std::chrono::nanoseconds>> times;
  for (const ShardFile& file : left.records) {
    if (!of_one_campaign(first.record, file.record)) {
      return Refusal::because(
          fmt::format("these are shards of different campaigns; merge each by itself:\n  {}\n    "
                      "{}\n  {}\n    {}",
                      visible(first.path), visible(first.record.command), visible(file.path),
                      visible(file.record.command)));
    }
    by_shard[file.record.shard].push_back(&file);
    times.insert(file.record.time);
  }
  MergedCampaign merged{options_of(first.record), whole_command(first.record)};
  const auto miss_up_to = [&](std::uint64_t last) {
    const std::uint64_t told = merged.shards.empty() ? 0 : merged.shards.back().last;
    if (told == last) return;
    merged.shards.push_back({told + 1, last, ShardEnd::State::kMissing, 0,
                             "no record: never begun, or its folder is not here",
                             shard_command(first, told + 1)});
  };
  for (const auto& [shard, tries] : by_shard) {
    miss_up_to(shard);
    add_shard(merged, tries);
  }
  miss_up_to(first.record.shards);
  CampaignResult& all = merged.result;
  std::sort(all.found.begin(), all.found.end(),
            [](const FoundViolation& a, const FoundViolation& b) { return a.seed < b.seed; });
  for (const std::string& problem : left.unread) all.problems.push_back(problem);
  for (const std::string& folder : left.absent) all.problems.push_back("there is no " + folder);
  if (times.size() > 1) all.problems.emplace_back("the shards ran with different --time");
  all.verdict = judge_merged(merged, left);
  if (!all.found.empty()) all.errors.clear();
  // A shard alone may have tested too little.
  if (all.verdict.verdict == Verdict::kHolds) all.unknown_folders.clear();
  return merged;
}

}  // namespace causalcheck
