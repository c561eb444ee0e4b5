// What users of the released version stored is read whole: nothing of a file is missing when it is
// written again.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "harness/campaign/corpus.h"
#include "harness/formats/history/history_file.h"
#include "harness/support/files/files.h"
#include "harness/sync/files.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck {
namespace {

using Json = nlohmann::json;

/// The files below fixtures/release/`folder` that are called `name`, or all that end so.
std::vector<std::string> stored(const std::string& folder, const std::string& name) {
  std::vector<std::string> paths;
  const std::string root = CAUSALCHECK_SOURCE_DIR "/fixtures/release/" + folder;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root)) {
    if (entry.path().string().ends_with(name)) paths.push_back(entry.path().string());
  }
  EXPECT_FALSE(paths.empty()) << folder;
  return paths;
}

/// The same of several folders.
std::vector<std::string> stored_in(const std::vector<std::string>& folders,
                                   const std::string& name) {
  std::vector<std::string> paths;
  for (const std::string& folder : folders) {
    for (const std::string& path : stored(folder, name)) paths.push_back(path);
  }
  return paths;
}

/// Whether everything in `old` is in `now`, which may say more. Null says as much as no member.
bool has_all(const Json& now, const Json& old) {
  if (old.is_object() && now.is_object()) {
    const auto members = old.items();
    return std::all_of(members.begin(), members.end(), [&](const auto& member) {
      return member.value().is_null() ||
             (now.contains(member.key()) && has_all(now.at(member.key()), member.value()));
    });
  }
  if (old.is_array() && now.is_array()) {
    return std::equal(now.begin(), now.end(), old.begin(), old.end(), has_all);
  }
  return now == old;
}

/// A plan of version 1 without what version 2 has no place for.
Json kept_of(Json plan) {
  for (const char* const member :
       {"version", "hash", "records_calls", "interrupts_calls", "simulation_rules",
        "keeps_page_cache", "atomic_sectors", "long_prefix"}) {
    plan.erase(member);
  }
  if (!plan.contains("calls")) return plan;
  for (Json& call : plan["calls"]) call.erase("before");
  return plan;
}

std::vector<Json> json_lines_of(const std::string& text) {
  std::vector<Json> lines;
  std::istringstream all(text);
  for (std::string line; std::getline(all, line);) lines.push_back(Json::parse(line));
  return lines;
}

TEST(Released, HistoriesAreReadWhole) {
  for (const std::string& path : stored_in(
           {"histories", "runs", "e0d7f7b/runs", "023a68c/runs", "89bfd5b0/runs", "ff7145bf/runs",
            "e4c68c1a/runs", "e0a08147/runs", "8a5bf9c6/runs", "1e32c665/runs"},
           ".jsonl")) {
    SCOPED_TRACE(path);
    const Attempt<HistoryFile> file = read_history(path);
    ASSERT_TRUE(file) << file.error().text;
    const std::vector<Json> now = json_lines_of(to_jsonl(*file));
    for (const Json& old : json_lines_of(read_file(path).value())) {
      EXPECT_TRUE(std::any_of(now.begin(), now.end(), [&](const Json& line) {
        return has_all(line, old);
      })) << old;
    }
  }
}

TEST(Released, PlansAreReadWhole) {
  std::vector<std::string> paths = stored("plans", ".json");
  paths.append_range(
      stored_in({"runs", "e0d7f7b/runs", "023a68c/runs", "89bfd5b0/runs", "ff7145bf/runs",
                 "e4c68c1a/runs", "e0a08147/runs", "8a5bf9c6/runs", "1e32c665/runs"},
                "plan.json"));
  for (const std::string& path : paths) {
    SCOPED_TRACE(path);
    const Attempt<LoadedPlan> plan = read_plan(path);
    ASSERT_TRUE(plan) << plan.error().text;
    EXPECT_TRUE(plan->as_saved()) << "it is another plan now";
    EXPECT_TRUE(plan->upgrade.contains("upgraded from version 1"));
    const std::string saved_again = plan_to_json(plan->plan);
    EXPECT_TRUE(has_all(Json::parse(saved_again), kept_of(Json::parse(*read_file(path)))));
    EXPECT_EQ(parse_plan(saved_again).value().plan, plan->plan);
  }
}

TEST(Released, EntriesOfACorpusAreReadWhole) {
  for (const std::string& path :
       stored_in({"corpus", "e0d7f7b/corpus", "023a68c/corpus", "89bfd5b0/corpus",
                  "ff7145bf/corpus", "ff7145bf/project/causalcheck-corpus", "e4c68c1a/corpus",
                  "e4c68c1a/project/causalcheck-corpus", "e0a08147/corpus", "8a5bf9c6/corpus",
                  "8a5bf9c6/project/causalcheck-corpus", "1e32c665/corpus"},
                 ".json")) {
    SCOPED_TRACE(path);
    const std::string text = read_file(path).value();
    const Attempt<CorpusEntry> entry = parse_corpus_entry(text);
    ASSERT_TRUE(entry) << entry.error().text;
    Json old = Json::parse(text);
    if (old.contains("plan")) old["plan"] = kept_of(old["plan"]);
    EXPECT_TRUE(has_all(Json::parse(corpus_entry_to_json(*entry)), old));
  }
}

TEST(Released, ADamagedRunInAnEntryOfACorpusIsRefused) {
  int with_runs = 0;
  for (const std::string& path : stored_in({"023a68c/corpus"}, ".json")) {
    SCOPED_TRACE(path);
    const std::string text = read_file(path).value();
    if (!parse_corpus_entry(text).value().run) continue;
    ++with_runs;
    const auto refusal_with = [&text](const std::string& part, const std::string& other) {
      const auto entry =
          parse_corpus_entry(std::string(text).replace(text.find(part), part.size(), other));
      return entry ? std::string() : entry.error().text;
    };
    EXPECT_NE(refusal_with(R"("plan_hash":")", R"("plan_hash":"0)").find("not one of its plan"),
              std::string::npos);
    EXPECT_NE(refusal_with(R"("op":"write")", R"("op":"wrote")").find("its run: line "),
              std::string::npos);
  }
  EXPECT_GT(with_runs, 0);
}

TEST(Released, FilesOfSyncEnginesKeepTheirBytes) {
  for (const std::string& path : stored_in({"e0d7f7b/sync", "89bfd5b0/sync"}, "/plan.json")) {
    const Attempt<documents::Plan> plan = documents::load_plan(path);
    ASSERT_TRUE(plan) << plan.error().text;
    EXPECT_EQ(documents::plan_text(*plan), read_file(path).value());
  }
  for (const std::string& path : stored_in({"e0d7f7b/sync", "89bfd5b0/sync"}, "/history.jsonl")) {
    const Attempt<documents::History> history = documents::load_history(path);
    ASSERT_TRUE(history) << history.error().text;
    EXPECT_EQ(documents::history_text(*history), read_file(path).value());
  }
}

}  // namespace
}  // namespace causalcheck
