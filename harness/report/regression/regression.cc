#include "harness/report/regression/regression.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <optional>
#include <sstream>
#include <system_error>

#include "checker/model/table_offer.h"
#include "harness/report/regression/test_source.h"
#include "harness/support/files/files.h"
#include "harness/support/given_variables.h"
#include "harness/workload/table/store_access.h"

namespace causalcheck {
namespace {

// A test overlaps its calls in another way than the replay whose rate is known.
constexpr std::uint32_t kRoundsForEachTry = 10;
constexpr std::uint32_t kRoundsOfARaceLeast = 200;
constexpr std::uint32_t kRoundsMost = 3000;

constexpr const char* kConftest =
    R"("""pytest runs the test in this folder only if the command line names it."""
import os
import sys


def pytest_ignore_collect():
    # Other tests may import a conftest of their own.
    if getattr(sys.modules.get("conftest"), "__file__", None) == __file__:
        del sys.modules["conftest"]
    sys.path[:] = [path for path in sys.path if path != os.path.dirname(__file__)]
    return True
)";

struct TestWriter {
  std::string_view language;
  const char* file;
  std::string (*source_of)(const TestOutline&);
};
constexpr std::array<TestWriter, 3> kTestWriters{{{"node", kNodeTestFile, &node_test},
                                                  {"python", kPythonTestFile, &python_test},
                                                  {"c++", kCppTestFile, &cpp_test}}};

/// That of the interpreter which an `exec:` command names. Empty if it names none.
std::string language_of_command(const std::string& backend) {
  if (!backend.starts_with("exec:")) return {};
  std::istringstream words(backend.substr(backend.find(':') + 1));
  for (std::string word; words >> word;) {
    const std::string name = word.substr(word.rfind('/') + 1);
    if (word.contains('=')) continue;
    if (name == "node") return "node";
    if (name.starts_with("python")) return "python";
  }
  return {};
}

/// The words between `node` and the adapter's `file` in an `exec:` command, each behind a space.
/// None if they would need quotes.
std::optional<std::string> loaders_in(const std::string& backend, const std::string& file) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view(" -_=./@:,").contains(static_cast<char>(c));
  };
  std::istringstream words(backend.substr(backend.find(':') + 1));
  std::string word;
  while (words >> word && std::filesystem::path(word).filename() != "node") {
  }
  std::string flags;
  while (words >> word &&
         std::filesystem::path(word).stem() != std::filesystem::path(file).stem()) {
    if (flags.empty() && !word.starts_with('-')) return flags;
    flags += ' ' + word;
  }
  // Without such flags, TypeScript is run by a program such as tsx.
  if (!words && (!flags.empty() || file.ends_with("ts"))) return std::nullopt;
  return std::ranges::all_of(flags, is_plain) ? std::optional(flags) : std::nullopt;
}

/// Gives `outline` the calls of a direct test. Errors: as of `direct_test_of`.
Attempt<void> add_direct_calls(const ShrinkResult& shrunk, const Replays& replays,
                               bool is_scheduled, TestOutline& outline) {
  Attempt<ApiTest> test = direct_test_of(shrunk, outline.store);
  if (!test) return test.error();
  outline.api = *std::move(test);
  // One store serves all rounds of a test, as it served all but the first of the replays.
  if (outline.store.given == "object" && replays.fails == 1 && replays.tries > 1) {
    return Refusal::because("a new store for each try; pass `serve` a function that makes one");
  }
  const auto overlaps = [](const auto& stage) { return stage.size() > 1; };
  const bool is_race = std::ranges::any_of(outline.api.stages, overlaps);
  const auto choices = shrunk.plan.choices.value_or(std::vector<std::uint32_t>());
  if (is_scheduled && (is_race || std::ranges::count(choices, 0U) < std::ssize(choices))) {
    return Refusal::because("its schedule");
  }
  if (outline.store.language == "node") {
    const std::optional<std::string> loaders = loaders_in(shrunk.plan.backend, outline.store.file);
    if (!loaders) return Refusal::because("the command that loads the adapter");
    outline.loaders = *loaders;
  }
  if (is_race || replays.fails != replays.tries) {
    outline.rounds =
        std::clamp(kRoundsForEachTry * replays.enough_tries(), kRoundsOfARaceLeast, kRoundsMost);
  }
  return {};
}

}  // namespace

Attempt<std::string> write_regression_test(const TestOrigin& origin, const ShrinkResult& shrunk,
                                           const ServedStore& store) {
  // The test that found it replays it.
  if (origin.backend.starts_with("test:")) return std::string();
  // A plain test would have no endpoint, and the user's own credentials.
  if (offer_in(shrunk.history.history).json["s3"].is_true()) return std::string();
  const std::string language =
      store.language.empty() ? language_of_command(origin.backend) : store.language;
  const auto* const writer = std::ranges::find(kTestWriters, language, &TestWriter::language);
  if (writer == kTestWriters.end()) return std::string();
  TestOutline outline{.name = "Seed" + std::to_string(origin.seed),
                      .failure = origin.headline,
                      .backend = origin.backend,
                      .store = store,
                      .options = shrunk.plan.options};
  for (const auto& [name, value] : origin.environment) {
    if (!value.empty()) outline.backend += " and " + variable_flag(name, value);
  }
  if (is_disposable_by_flag()) outline.backend += " and CAUSALCHECK_DISPOSABLE=1";
  std::error_code error;
  const auto near =
      std::filesystem::path(store.file).lexically_proximate(std::filesystem::current_path(error));
  if (!store.file.empty() && !error) outline.store.file = near.string();
  if (const auto added = add_direct_calls(shrunk, origin.replays, origin.is_scheduled, outline);
      !added) {
    outline.needs = added.error().text;
    outline.replay = origin.replay_arguments;
  }
  const std::string name = writer->file;
  const Attempt<void> written =
      write_file_atomically(origin.folder + '/' + name, writer->source_of(outline));
  if (!written) return written.error();
  if (language != "python") return name;
  const Attempt<void> hidden = write_file_atomically(origin.folder + "/conftest.py", kConftest);
  if (!hidden) return hidden.error();
  return name;
}

}  // namespace causalcheck
