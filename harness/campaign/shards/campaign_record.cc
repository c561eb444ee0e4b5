#include "harness/campaign/shards/campaign_record.h"

#include <fmt/format.h>
#include <zlib.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <nlohmann/json.hpp>
#include <sstream>

#include "checker/visible.h"
#include "harness/campaign/campaign_shrink.h"
#include "harness/campaign/shards/record_state.h"
#include "harness/formats/json/json_codec.h"
#include "harness/formats/json/json_document.h"
#include "harness/support/files/files.h"
#include "harness/support/text/hex_hash.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr std::string_view kRecordFormat = "causalcheck-campaign";
constexpr std::uint64_t kRecordVersion = 2;  // version 1 has no such field

std::uint64_t checksum_of(const json& state) {
  const std::string text = dump_json(state);
  return crc32_z(0, reinterpret_cast<const Bytef*>(text.data()), text.size());
}

/// Fills in what version 1 left implicit.
void upgrade(CampaignRecord& record, const json& program) {
  record.version.program = program.is_string() ? program.get<std::string>() : "";
  CampaignResult& result = record.result;
  const bool in_process = result.declared.execution == Execution::kDeterministic;
  result.summary.clients = record.plan.clients;
  result.summary.interleaves = in_process && result.declared.interleaves;
  if (in_process && !record.plan.strategy) record.subject_flags = " --strategy plain";
}

Attempt<CampaignRecord> parse_record(std::string_view text) {
  Attempt<json> parsed = parse_json_document(text);
  if (!parsed) return Refusal::because("is damaged: " + parsed.error().text);
  json& file = *parsed;
  if (!file.is_object() || file["format"] != kRecordFormat) {
    return Refusal::because("is not a campaign checkpoint");
  }
  if (!file["version"].is_null() && file["version"] != kRecordVersion) {
    return Refusal::because(
        fmt::format("has version {:.20}, and this program reads up to {}: upgrade causalcheck",
                    visible(dump_json(file["version"])), kRecordVersion));
  }
  if (file["checksum"] != checksum_of(file["state"])) {
    return Refusal::because("is damaged: its checksum is wrong");
  }
  Attempt<CampaignRecord> read = record_of_state(file["state"]);
  if (!read) return Refusal::because("is damaged: " + read.error().text);
  CampaignRecord& record = *read;
  if (file["version"].is_null()) upgrade(record, file["program"]);
  if (const Attempt<void> valid = validate(options_of(record)); !valid) {
    return Refusal::because("is damaged: " + valid.error().text);
  }
  record.kind = seeds_command(options_of(record), {});  // as this version spells it
  return read;
}

void find_artifacts(const fs::path& folder, CampaignResult& result) {
  for (std::string& kept : result.unknown_folders) {
    kept = (folder / kUnknownRunsFolder / fs::path(kept).filename()).string();
  }
  const auto find_artifact = [&](FoundViolation& found) {
    if (found.folder.empty()) return;
    const fs::path here = folder / fs::path(found.folder).filename();
    std::error_code error;
    if (fs::exists(here / kPageFile, error)) {
      found.folder = here.string();
      if (!found.shrunk_folder.empty()) found.shrunk_folder = shrunk_folder_of(found.folder);
    } else {
      result.problems.push_back(fmt::format("the artifact {} is gone", visible(here.string())));
      found.folder = found.shrunk_folder = "";
    }
  };
  std::ranges::for_each(result.found, find_artifact);
  std::ranges::for_each(result.errors, find_artifact);
}

}  // namespace

CampaignRecord record_of(const CampaignOptions& options) {
  return {.kind = seeds_command(options, {}),
          .plan = options.plan,
          .settings = options.settings,
          .grounding = options.grounding,
          .known_file = options.known_file,
          .first_seed = options.first_seed,
          .runs = options.runs,
          .time = options.time,
          .shard = options.shard,
          .shards = options.shards,
          .on_violation = options.on_violation,
          .subject_kind = options.subject_kind,
          .subject_flags = options.subject_flags,
          .limits = options.limits};
}

CampaignOptions options_of(const CampaignRecord& record) {
  CampaignOptions options;
  options.plan = record.plan;
  options.settings = record.settings;
  options.grounding = record.grounding;
  options.known_file = record.known_file;
  options.first_seed = record.first_seed;
  options.runs = record.runs;
  options.time = record.time;
  options.shard = record.shard;
  options.shards = record.shards;
  options.on_violation = record.on_violation;
  options.subject_kind = record.subject_kind;
  options.subject_flags = record.subject_flags;
  options.limits = record.limits;
  return options;
}

bool of_one_campaign(const CampaignRecord& a, const CampaignRecord& b) {
  const bool seeds_fit = a.first_seed == b.first_seed || !(a.seed_was_named || b.seed_was_named);
  const bool runs_fit = a.runs == b.runs || a.subject_kind == SubjectKind::kSearch;
  return a.kind == b.kind && a.shards == b.shards && runs_fit && seeds_fit;
}

std::string record_name(const CampaignOptions& options) {
  return fmt::format("campaign-{}-of-{}.json",
                     artifact_name(options.plan.backend, options.shard + 1), options.shards);
}

bool is_record_name(std::string_view name) {
  return name.starts_with("campaign-") && name.find("-of-") != name.npos && name.ends_with(".json");
}

Attempt<void> write_record(const std::string& path, const CampaignRecord& record) {
  json file;
  file["state"] = record_state(record);
  file["format"] = kRecordFormat;
  file["version"] = kRecordVersion;
  file["checksum"] = checksum_of(file["state"]);
  // For people; the state has them, too.
  file["command"] = record.command;
  file["program"] = record.version.program;
  file["verdict"] = to_string(record.result.verdict.verdict);
  file["finished"] = record.finished;
  file["runs"] = record.result.summary.runs;
  return write_file_atomically(path, dump_json(file) + '\n');
}

Attempt<CampaignRecord> read_record(const std::string& path) {
  std::error_code error;
  if (fs::file_size(path, error) > kRecordBytesMax && !error) {
    return Refusal::because(
        fmt::format("{} is larger than {} MiB", visible(path), kRecordBytesMax >> 20U));
  }
  const Attempt<std::string> text = read_file(path);
  if (!text) return text.error();
  Attempt<CampaignRecord> record = parse_record(*text);
  if (!record) return Refusal::because(visible(path) + ' ' + record.error().text);
  find_artifacts(fs::path(path).parent_path(), record->result);
  return record;
}

// Three lines: the build, a hash of the third line, and numbers. Such a search had no findings.
std::optional<CampaignRecord> read_old_bookmark(const std::string& path, CampaignRecord asked) {
  constexpr std::size_t kNumbersFromRuns = 2 + 18 * 4 + 16 * 2;  // then guarantees and faults
  const Attempt<std::string> text = read_file(path);
  if (!text || !text->starts_with("causalcheck search, build ")) return std::nullopt;
  const std::string line = text->substr(text->rfind('\n') + 1);
  std::istringstream words(line);
  const std::vector<std::uint64_t> numbers{std::istream_iterator<std::uint64_t>(words), {}};
  if (!text->contains(hex_hash(line)) || numbers.size() < kNumbersFromRuns) {
    return std::nullopt;
  }
  asked.version.program = "of an earlier build";
  CampaignSummary& summary = asked.result.summary;
  summary.runs = numbers[numbers.size() - kNumbersFromRuns];
  summary.vacuous = numbers[numbers.size() - kNumbersFromRuns + 1];
  summary.held = summary.runs - summary.vacuous;
  return asked;
}

}  // namespace causalcheck
