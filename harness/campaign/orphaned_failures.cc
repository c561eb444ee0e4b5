// Finds kept failures whose test was renamed, moved or deleted. A test does not know which other
// tests exist, so each one leaves a stamp in the output folder, named like its kept folder. A test
// with kept failures renews its stamp in every run. That of any other test says when it was new.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>

#include "checker/visible.h"
#include "harness/campaign/test_places.h"
#include "harness/support/files/files.h"
#include "harness/support/files/folders.h"
#include "harness/support/files/out_folder.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

std::set<std::string> folders_in(const fs::path& corpus) {
  std::set<std::string> folders;
  std::error_code error;
  for (const auto& one : fs::directory_iterator(corpus, error)) {
    if (one.is_directory(error) && !fs::is_empty(one, error)) folders.insert(one.path());
  }
  return folders;
}

/// The folders of the test `own` from a time when its package began higher up in the repository.
std::vector<std::string> folders_above(const std::string& own, const fs::path& package) {
  std::vector<std::string> found;
  std::error_code error;
  const fs::path start = fs::canonical(package, error);
  for (fs::path top = start; top.has_relative_path() && !fs::exists(top / ".git", error);) {
    top = top.parent_path();
    const fs::path folder =
        top / kKeptFailures / test_folder_name(start.lexically_relative(top) / own);
    if (fs::exists(folder, error)) found.push_back(fs::proximate(folder, error));
  }
  return found;
}

class RunStamps {
 public:
  explicit RunStamps(const NamedTest& test)
      : top_(test.variables.out.empty() ? TestPlaces(test).top_out() : test.variables.out),
        folder_((test.variables.out.empty() ? TestPlaces(test).out() : top_) + "/.ran") {}

  [[nodiscard]] std::optional<fs::file_time_type> of(const fs::path& kept) const {
    std::error_code error;
    const fs::file_time_type time = fs::last_write_time(folder_ / kept.filename(), error);
    return error ? std::nullopt : std::optional(time);
  }

  [[nodiscard]] Attempt<void> renew(const fs::path& kept) const {
    if (const Attempt<void> made = make_out_folder(top_); !made) return made.error();
    if (const Attempt<void> made = make_folders(folder_); !made) return made.error();
    return write_file_atomically(folder_ / kept.filename(), "");
  }

 private:
  std::string top_;
  fs::path folder_;
};

}  // namespace

void record_kept_run(const NamedTest& test, const std::string& language, TestOutcome& outcome) {
  const TestPlaces places(test);
  const std::string own = places.kept_folder();
  const auto line = [&](const char* level, std::vector<std::string> folders, const char* finding) {
    if (folders.empty()) return std::string();
    for (std::string& folder : folders) folder = visible(places.for_shell(folder, language));
    return fmt::format("{}: the kept failures in {} {}. If they are this test's, move them to {}\n",
                       level, fmt::join(folders, ", "), finding, places.for_shell(own, language));
  };
  const std::set<std::string> nested = folders_in(own);
  outcome.warning += line("warning", {nested.begin(), nested.end()}, "lie one folder too deep");
  outcome.warning += line("warning", folders_above(test.name, places.package()),
                          "lie outside the package of this test");

  const std::set<std::string> all = folders_in(places.corpus());
  if (all.empty()) return;
  const RunStamps stamps(test);
  const auto before = stamps.of(own);
  const bool keeps = all.contains(own);
  const Attempt<void> renewed = keeps || !before ? stamps.renew(own) : Attempt<void>();
  if (!renewed) outcome.message += "problem: " + renewed.error().text + '\n';
  std::vector<std::string> idle;
  for (const std::string& folder : all) {
    const auto ran = stamps.of(folder);
    const bool is_own = folder == own;
    if (!is_own && (!ran || (!keeps && before && *ran < *before))) idle.push_back(folder);
  }
  // In the first run of a suite, their test may be still to come. A test that has found its own
  // folder was not renamed, and may only be running alone.
  if (before && !keeps) {
    outcome.warning += line("warning", idle, "have not run since this test first ran here");
  } else if (before || !keeps) {
    outcome.message += line("note", idle, "have not run here yet");
  }
}

}  // namespace causalcheck
