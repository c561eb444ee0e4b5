// A folder for each saved run: whole, and of one run alone.
#include "harness/campaign/saved_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "harness/campaign/run_facts.h"
#include "harness/support/files/files.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;

class SavedRunTest : public testing::Test {
 protected:
  Attempt<SavedRun> save(const std::string& run, const std::string& report = "") {
    return save_run(
        out(), "memory-7",
        [&](const std::string& folder) {
          return Artifact{report + folder, "page", "history " + run, "plan " + run};
        },
        [](const std::string&) { return std::vector<std::string>(); });
  }
  [[nodiscard]] std::string out() const { return folder_->path() + "/out"; }
  [[nodiscard]] std::vector<std::string> names() const {
    std::vector<std::string> names;
    for (const auto& entry : fs::directory_iterator(out()))
      names.push_back(entry.path().filename());
    std::sort(names.begin(), names.end());
    return names;
  }
  static std::string content(const std::string& path) { return read_file(path).value(); }

  Result<TemporaryFolder> folder_ = TemporaryFolder::make("saved-run");
};

TEST_F(SavedRunTest, HasTheUsualNameAndNamesItsFolder) {
  const auto saved = save("a");
  ASSERT_TRUE(saved) << saved.error().text;
  EXPECT_EQ(saved->folder, out() + "/memory-7");
  EXPECT_EQ(content(saved->folder + "/report.txt"), saved->folder);
  EXPECT_THAT(names(), ElementsAre("memory-7"));
}

TEST_F(SavedRunTest, AnotherRunGetsANameOfItsOwn) {
  for (const char* const run : {"a", "b", "c", "b"}) ASSERT_TRUE(save(run));
  EXPECT_THAT(names(), ElementsAre("memory-7", "memory-7-2", "memory-7-3"));
  for (const auto& [name, run] : {std::pair("", "a"), std::pair("-2", "b"), std::pair("-3", "c")}) {
    const std::string saved = out() + "/memory-7" + name;
    EXPECT_EQ(content(saved + "/plan.json"), std::string("plan ") + run);
    EXPECT_EQ(content(saved + "/history.jsonl"), std::string("history ") + run);
    EXPECT_EQ(content(saved + "/report.txt"), saved);
  }
}

TEST_F(SavedRunTest, TheSameRunIsToldAnewAndFilesOfOthersStay) {
  const std::string folder = save("a", "old ")->folder;
  ASSERT_TRUE(write_file_atomically(folder + "/notes.txt", "mine"));
  fs::create_directory(folder + "/shrunk");
  ASSERT_TRUE(write_file_atomically(folder + "/shrunk/plan.json", "of an earlier search"));
  EXPECT_EQ(save("a", "new ")->folder, folder);
  EXPECT_EQ(content(folder + "/report.txt"), "new " + folder);
  EXPECT_EQ(content(folder + "/notes.txt"), "mine");
  EXPECT_FALSE(fs::exists(folder + "/shrunk"));
}

TEST_F(SavedRunTest, NobodyElseSavesWhereSomebodyIsAtWork) {
  const auto first = save("a");
  const auto second = save("a");
  ASSERT_TRUE(first && second);
  EXPECT_EQ(second->folder, first->folder + "-2");
}

TEST_F(SavedRunTest, ManyAtOnceNeverMixTheirFiles) {
  std::vector<std::jthread> savers;
  for (int i = 0; i < 8; ++i) {
    savers.emplace_back([this, i] { ASSERT_TRUE(save(std::to_string(i))); });
  }
  savers.clear();
  EXPECT_EQ(names().size(), 8U) << "and nothing half done stays";
  for (const std::string& name : names()) {
    const std::string plan = content(out() + '/' + name + "/plan.json");
    EXPECT_EQ(content(out() + '/' + name + "/history.jsonl"), "history " + plan.substr(5));
  }
}

TEST_F(SavedRunTest, SkipsATemporaryNameThatIsTaken) {
  fs::create_directory(out());
  const std::string taken = ".memory-7." + std::to_string(::getpid()) + "-0";
  ASSERT_TRUE(write_file_atomically(out() + '/' + taken, "in the way"));
  const auto saved = save("a");
  ASSERT_TRUE(saved) << saved.error().text;
  EXPECT_THAT(names(), ElementsAre(taken, "memory-7"));
}

TEST_F(SavedRunTest, SaysWhereItCouldNotBeWritten) {
  ASSERT_TRUE(write_file_atomically(out(), "in the way"));
  const auto saved = save("a");
  ASSERT_FALSE(saved);
  EXPECT_THAT(saved.error().text, HasSubstr(out()));
}

TEST_F(SavedRunTest, TellsWhoMadeTheRun) {
  const RunFacts facts = run_facts("memory", "causalcheck fuzz memory --seed 7");
  EXPECT_FALSE(facts.version.empty());
  EXPECT_FALSE(facts.commit.empty());
  EXPECT_THAT(facts.when, testing::MatchesRegex("20..-..-..T..:..:..Z"));
  ASSERT_TRUE(write_run_facts(folder_->path(), facts));
  EXPECT_EQ(read_run_facts(folder_->path()), facts);
  EXPECT_THAT(to_string(facts), HasSubstr("causalcheck " + facts.version));
  EXPECT_FALSE(read_run_facts(out()));
}

}  // namespace
}  // namespace causalcheck
