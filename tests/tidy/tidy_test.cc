// Style as a test: what a reader would otherwise have to watch for. Reads the tree once.
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

struct Line {
  std::string file{};  // relative to the source folder
  std::size_t number = 0;
  std::string text{};
  std::string before{};  // the line before it

  [[nodiscard]] std::string place() const { return file + ":" + std::to_string(number) + ": "; }
  [[nodiscard]] bool has(std::string_view what) const {
    return text.find(what) != std::string::npos;
  }
  [[nodiscard]] bool in_header() const { return file.ends_with(".h"); }
};

/// Every line of our sources whose file name ends in one of `endings`.
std::vector<Line> lines_of(const std::vector<std::string>& endings) {
  std::vector<Line> lines;
  const fs::path root(CAUSALCHECK_SOURCE_DIR);
  for (const char* folder :
       {"checker", "harness", "adapters", "fixtures", "tests", "bench", "docs"}) {
    for (const auto& entry : fs::recursive_directory_iterator(root / folder)) {
      const std::string file = fs::relative(entry.path(), root).string();
      bool wanted = entry.is_regular_file();
      bool ends = false;
      for (const std::string& ending : endings) ends = ends || file.ends_with(ending);
      wanted = wanted && ends && file != "tests/tidy/tidy_test.cc" &&
               file.find("node_modules") == std::string::npos;
      if (!wanted) continue;
      std::ifstream in(entry.path());
      std::string text;
      std::string before;
      for (std::size_t number = 1; std::getline(in, text); ++number) {
        lines.push_back({file, number, text, before});
        before = text;
      }
    }
  }
  return lines;
}

TEST(Tidy, FindsTheSources) { EXPECT_GT(lines_of({".h", ".cc"}).size(), 5000U); }

TEST(Tidy, NothingThatASeedDoesNotFixDecidesARun) {
  struct Banned {
    std::string_view what;
    std::string_view allowed_in;  // the files, each with the reason beside it
  };
  for (const Line& line : lines_of({".h", ".cc"})) {
    for (const Banned& banned :
         {// A seed for who gave none, the date of a saved run, the last day of a failure that is
          // accepted, and names that no other run has. cpp_source.cc has the text of generated
          // tests, and no such call. store_clock.cc gives the real time to a store that asks for
          // it. It, queue_drain.cc and store_guard.cc wait for the lag of a real store, and
          // store_lock.cc waits for another process between runs. launcher.cc names buckets, and
          // has the real time for clients that ignore its clock. objects_test.cc is a client.
          // traced_thread.cc waits until Linux shows the registers of a thread that is held.
          Banned{"std::random_device",
                 "harness/run/fresh_name.cc, harness/report/regression/cpp_source.cc, "
                 "adapters/hosts/s3_endpoint/launcher.cc"},
          Banned{"_distribution<", ""}, Banned{"std::mt19937", ""}, Banned{"std::rand(", ""},
          Banned{"system_clock",
                 "harness/run/run.cc, harness/run/fresh_name.cc, harness/campaign/run_facts.cc, "
                 "harness/campaign/known/known_failures.cc, harness/store/table/store_clock.cc, "
                 "adapters/hosts/s3_endpoint/launcher.cc"},
          Banned{
              "std::this_thread::sleep",
              "harness/run/schedule/threads_scheduler.cc, harness/run/schedule/steady_runtime.h, "
              "harness/cli/commands/cmd_proxy.cc, harness/report/regression/cpp_source.cc, "
              "harness/report/regression/api_source.cc, harness/store/table/store_clock.cc, "
              "harness/workload/table/queue_drain.cc, harness/workload/table/store_guard.cc, "
              "harness/support/files/store_lock.cc, fixtures/s3/objects_test.cc, "
              "adapters/hosts/disk/traced_thread.cc"}}) {
      // Tests and benchmarks may sleep and measure; a run may not.
      const bool product = !line.file.starts_with("tests/") && !line.file.starts_with("bench/");
      EXPECT_FALSE(product && line.has(banned.what) &&
                   banned.allowed_in.find(line.file) == std::string_view::npos)
          << line.place() << banned.what << " has no place in a run";
    }
  }
}

TEST(Tidy, JsonLibraryStaysOutOfHeaders) {
  // But for json_fwd.hpp, which only declares its type.
  for (const Line& line : lines_of({".h"})) {
    // This program passes JSON through, and no other includes its headers.
    if (line.file == "adapters/hosts/s3_endpoint/json.h") continue;
    EXPECT_FALSE(line.has("nlohmann/json.hpp")) << line.place() << "include it in the .cc";
  }
}

TEST(Tidy, ResultsAreNotDiscarded) {
  for (const Line& line : lines_of({".h"})) {
    const std::size_t at = line.text.find_first_not_of(' ');
    if (at == std::string::npos) continue;
    std::string_view code = std::string_view(line.text).substr(at);
    if (code.starts_with("virtual ")) code.remove_prefix(8);
    const bool returns = code.starts_with("Result<") || code.starts_with("Attempt<");
    const std::size_t open = code.find('(');
    if (!returns || open == std::string_view::npos || code.find('=') < open) continue;
    if (code.find("(*") != std::string_view::npos) continue;  // a pointer to a function
    if (code[open - 1] == '>' || code[open - 1] == '*' || code[open - 1] == '(') continue;
    // A test's stub inherits the attribute of what it overrides.
    if (line.file.starts_with("tests/")) continue;
    EXPECT_NE(line.before.find("[[nodiscard]]"), std::string::npos)
        << line.place() << "a Result without [[nodiscard]]";
  }
}

TEST(Tidy, NothingIsLeftForLater) {
  for (const Line& line : lines_of({".h", ".cc", ".md"})) {
    for (const std::string_view mark : {"TO"
                                        "DO",
                                        "FIX"
                                        "ME"}) {
      EXPECT_FALSE(line.has(mark)) << line.place() << "an issue would be the place for that";
    }
    EXPECT_FALSE(line.has("DISABLED_") && line.file.starts_with("tests/"))
        << line.place() << "a test that does not run";
  }
}

TEST(Tidy, HeadersAreGuardedOnce) {
  std::string file;
  bool guarded = true;
  for (const Line& line : lines_of({".h"})) {
    if (line.file != file) {
      EXPECT_TRUE(guarded) << file << " lacks #pragma once";
      guarded = false;
      file = line.file;
    }
    guarded = guarded || line.text == "#pragma once";
  }
  EXPECT_TRUE(guarded) << file;
}

TEST(Tidy, PagesHaveOneTitle) {
  std::string file;
  int titles = 1;
  bool fenced = false;
  for (const Line& line : lines_of({".md"})) {
    if (line.file != file) {
      EXPECT_EQ(titles, 1) << file;
      file = line.file;
      titles = 0;
      fenced = false;
    }
    if (line.text.starts_with("```")) fenced = !fenced;
    if (!fenced && line.text.starts_with("# ")) ++titles;
  }
  EXPECT_EQ(titles, 1) << file;
}

/// Whether the code of `line` has `name` as a word of its own.
bool uses(const Line& line, const std::string& name) {
  const std::string code = line.text.substr(0, line.text.find("//"));
  const auto is_word = [&](std::size_t at) {
    return at < code.size() &&
           (std::isalnum(static_cast<unsigned char>(code[at])) != 0 || code[at] == '_');
  };
  for (std::size_t at = 0; (at = code.find(name, at)) != std::string::npos; at += name.size()) {
    if ((at == 0 || !is_word(at - 1)) && !is_word(at + name.size())) return true;
  }
  return false;
}

TEST(Tidy, OneThingHasOneNameHere) {
  // Headers keep old names for programs outside, below a comment that says so.
  const std::vector<Line> headers = lines_of({".h"});
  std::set<std::string> old_names;
  std::set<std::string> kept_in;
  bool outside = false;
  for (const Line& line : headers) {
    outside = !line.text.empty() && (outside || line.has("or programs outside"));
    if (!outside || !line.text.starts_with("using ")) continue;
    old_names.insert(line.text.substr(6, line.text.find(" =") - 6));
    kept_in.insert(line.file);
  }
  EXPECT_FALSE(old_names.empty());
  for (const Line& line : lines_of({".h", ".cc"})) {
    if (line.file.starts_with("tests/package/") || line.file.starts_with("tests/release/"))
      continue;
    if (kept_in.contains(line.file)) continue;
    for (const std::string& name : old_names) {
      EXPECT_FALSE(uses(line, name)) << line.place() << name << " is a name for programs outside";
    }
  }
}

/// The sources and pages that `text` names by their paths, as "checker/history.h".
std::vector<std::string> named_files(std::string_view text) {
  constexpr std::string_view kOfPaths =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./";
  std::vector<std::string> files;
  while (!text.empty()) {
    const std::size_t begin = std::min(text.find_first_of(kOfPaths), text.size());
    text.remove_prefix(begin);
    const std::size_t length = std::min(text.find_first_not_of(kOfPaths), text.size());
    std::string_view path = text.substr(0, length);
    text.remove_prefix(length);
    if (path.ends_with('.')) path.remove_suffix(1);  // of the sentence
    for (const std::string_view folder : {"checker/", "harness/", "adapters/", "fixtures/"}) {
      for (const std::string_view ending : {".h", ".cc"}) {
        if (path.starts_with(folder) && path.ends_with(ending)) files.emplace_back(path);
      }
    }
  }
  return files;
}

TEST(Tidy, FilesThatAreNamedAreThere) {
  const fs::path root(CAUSALCHECK_SOURCE_DIR);
  std::size_t named = 0;
  for (const Line& line : lines_of({".h", ".cc", ".md"})) {
    if (line.file.starts_with("tests/package/") || line.file.starts_with("tests/release/"))
      continue;
    for (const std::string& file : named_files(line.text)) {
      const bool placeholder =
          file.find("NAME") != std::string::npos || file.find("COMMAND") != std::string::npos;
      if (placeholder || file == "harness/cli/example_stores.h") continue;  // that one is generated
      ++named;
      EXPECT_TRUE(fs::exists(root / file)) << line.place() << "there is no " << file;
    }
  }
  EXPECT_GT(named, 1000U);
}

TEST(Tidy, FilesStaySmall) {
  std::string file;
  std::size_t lines = 0;
  for (const Line& line : lines_of({".h", ".cc"})) {
    if (line.file != file) {
      file = line.file;
      lines = 0;
    }
    EXPECT_NE(++lines, 601U) << file << " is longer than 600 lines: split it";
  }
}

}  // namespace
}  // namespace causalcheck
