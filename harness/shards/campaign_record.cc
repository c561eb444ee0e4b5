#include "harness/shards/campaign_record.h"

#include <fmt/format.h>
#include <zlib.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <type_traits>

#include "checker/visible.h"
#include "harness/campaign/campaign_shrink.h"
#include "harness/files/files.h"
#include "harness/json/json_document.h"
#include "harness/plan/plan_file.h"
#include "harness/shards/members.h"
#include "harness/version.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr std::string_view kRecordFormat = "causalcheck-campaign";
constexpr std::size_t kLatencyBucketsMax = 200;  // the last of them is for calls that took years

// The state is one flat list of numbers and strings: the members of each struct in their order, and
// a length before what has one. No member is named here, so none can be forgotten. In return only
// the build that wrote a record reads it.

template <class T>
concept IsOptional = std::is_same_v<T, std::optional<typename T::value_type>>;
template <class T>
concept IsVector = std::is_same_v<T, std::vector<typename T::value_type>>;
template <class T>
concept IsArray = std::is_same_v<T, std::array<typename T::value_type, std::tuple_size<T>::value>>;
template <class T>
concept IsDuration = std::is_same_v<T, std::chrono::duration<typename T::rep, typename T::period>>;

class StateWriter {
 public:
  explicit StateWriter(json& list) : list_(list) {}

  void put(std::uint64_t number) { list_.push_back(number); }
  void put(const std::string& text) { list_.push_back(text); }
  void put(const Plan& plan) { put(plan_to_json(plan)); }
  void put(const HistoryFile& file) { put(to_jsonl(file)); }
  void put(const Environment& environment) {
    put(environment.size());
    for (const auto& [name, value] : environment) {
      put(name);
      put(value);
    }
  }
  void put(const GuaranteeSet& set) {
    for (const Guarantee id : all_guarantees()) put(set.contains(id));
  }
  void put(const CallTally& tally) {
    put(tally.buckets());
    put(tally.failed);
    put(tally.unknown);
  }
  template <class T>
  void put(const T& value) {
    if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      put(static_cast<std::uint64_t>(value));
    } else if constexpr (IsDuration<T>) {
      put(value.count());
    } else if constexpr (IsOptional<T>) {
      put(value.has_value());
      if (value) put(*value);
    } else if constexpr (IsVector<T> || IsArray<T>) {
      put(value.size());
      for (const auto& element : value) put(element);
    } else {
      static_assert(std::is_aggregate_v<T>, "say here and in StateReader how it is kept");
      for_each_member(value, [this](const auto& member) { this->put(member); });
    }
  }

 private:
  json& list_;
};

/// Throws std::invalid_argument at what does not fit.
class StateReader {
 public:
  explicit StateReader(const json& list) : list_(list) { expect(list.is_array()); }

  void finish() const { expect(at_ == list_.size()); }

  void take(std::string& value) { value = text(); }
  void take(Plan& plan) {
    Attempt<LoadedPlan> loaded = parse_plan(text());
    expect(loaded.has_value());
    plan = std::move(loaded->plan);
  }
  void take(HistoryFile& file) {
    Attempt<HistoryFile> parsed = parse_history(text());
    expect(parsed.has_value());
    file = *std::move(parsed);
  }
  void take(Environment& environment) {
    for (std::uint64_t left = number(); left > 0; --left) take(environment[text()]);
  }
  void take(Guarantee& id) { id = static_cast<Guarantee>(number(kGuaranteeCount - 1)); }
  void take(GuaranteeSet& set) {
    set = {};
    for (const Guarantee id : all_guarantees()) {
      if (number(1) == 1) set.insert(id);
    }
  }
  void take(CallTally& tally) {
    std::vector<std::uint64_t> buckets;
    take(buckets);
    expect(buckets.empty() || (buckets.back() > 0 && buckets.size() <= kLatencyBucketsMax));
    tally.set_buckets(std::move(buckets));
    take(tally.failed);
    take(tally.unknown);
  }
  template <class T>
  void take(T& value) {
    if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      value = static_cast<T>(number());
    } else if constexpr (IsDuration<T>) {
      value = T(static_cast<typename T::rep>(number()));
    } else if constexpr (IsOptional<T>) {
      value.reset();
      if (number(1) == 1) take(value.emplace());
    } else if constexpr (IsVector<T>) {
      value.clear();
      for (std::uint64_t left = number(); left > 0; --left) take(value.emplace_back());
    } else if constexpr (IsArray<T>) {
      expect(number() == value.size());
      for (auto& element : value) take(element);
    } else {
      for_each_member(value, [this](auto& member) { this->take(member); });
    }
  }

 private:
  void expect(bool fits) const {
    if (!fits) throw std::invalid_argument(fmt::format("element {} of its state is wrong", at_));
  }
  const json& next(json::value_t type) {
    expect(at_ < list_.size() && list_[at_].type() == type);
    return list_[at_++];
  }
  std::string text() { return next(json::value_t::string).get<std::string>(); }
  std::uint64_t number(std::uint64_t most = UINT64_MAX) {
    const auto value = next(json::value_t::number_unsigned).get<std::uint64_t>();
    expect(value <= most);
    return value;
  }

  const json& list_;
  std::size_t at_ = 0;
};

std::string dumped(const json& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

std::uint64_t checksum_of(const json& state) {
  const std::string text = dumped(state);
  return crc32_z(0, reinterpret_cast<const Bytef*>(text.data()), text.size());
}

std::string this_build() { return fmt::format("{} ({})", program_version(), program_commit()); }

Attempt<CampaignRecord> parse_record(std::string_view text) {
  Attempt<json> parsed = parse_json_document(text);
  if (!parsed) return Refusal::because("is damaged: " + parsed.error().text);
  json& file = *parsed;
  if (!file.is_object() || file["format"] != kRecordFormat) {
    return Refusal::because("is no record of a campaign");
  }
  if (file["program"] != this_build()) {
    return Refusal::because(fmt::format("can only be read by causalcheck {:.80}; this is \"{}\"",
                                        visible(dumped(file["program"])), this_build()));
  }
  if (file["checksum"] != checksum_of(file["state"])) {
    return Refusal::because("is damaged: its checksum is wrong");
  }
  CampaignRecord record;
  try {
    StateReader reader(file["state"]);
    reader.take(record);
    reader.finish();
  } catch (const std::invalid_argument& error) {
    return Refusal::because(std::string("is damaged: ") + error.what());
  }
  if (const Attempt<void> valid = validate(options_of(record)); !valid) {
    return Refusal::because("is damaged: " + valid.error().text);
  }
  return record;
}

void find_artifacts(const fs::path& folder, CampaignResult& result) {
  for (FoundViolation& found : result.found) {
    if (found.folder.empty()) continue;
    const fs::path here = folder / fs::path(found.folder).filename();
    std::error_code error;
    if (fs::exists(here / kPageFile, error)) {
      found.folder = here.string();
      if (!found.shrunk_folder.empty()) found.shrunk_folder = shrunk_folder_of(found.folder);
    } else {
      result.problems.push_back(fmt::format("the artifact {} is gone", visible(here.string())));
      found.folder = found.shrunk_folder = "";
    }
  }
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
          .on_violation = options.on_violation};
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
  return options;
}

bool of_one_campaign(const CampaignRecord& a, const CampaignRecord& b) {
  const bool seeds_fit = a.first_seed == b.first_seed || !(a.seed_was_named || b.seed_was_named);
  return a.kind == b.kind && a.shards == b.shards && a.runs == b.runs && seeds_fit;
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
  StateWriter(file["state"]).put(record);
  file["format"] = kRecordFormat;
  file["program"] = this_build();
  file["checksum"] = checksum_of(file["state"]);
  // For people; the state has them, too.
  file["command"] = record.command;
  file["finished"] = record.finished;
  file["runs"] = record.result.summary.runs;
  return write_file_atomically(path, dumped(file) + '\n');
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

}  // namespace causalcheck
