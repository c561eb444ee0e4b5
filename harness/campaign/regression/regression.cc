#include "harness/campaign/regression/regression.h"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <system_error>

#include "harness/campaign/regression/test_source.h"
#include "harness/campaign/summary_text.h"
#include "harness/files/files.h"

namespace causalcheck {
namespace {

// A test overlaps its calls in another way than the replay whose rate is known.
constexpr std::uint32_t kRoundsForEachTry = 10;
constexpr std::uint32_t kRoundsOfARaceLeast = 200;
constexpr std::uint32_t kRoundsMost = 3000;

/// That of the interpreter which an `exec:` command names. Empty if it names none.
std::string language_of_command(const std::string& backend) {
  if (!backend.starts_with("exec:")) return {};
  std::istringstream words(backend.substr(backend.find(':') + 1));
  for (std::string word; words >> word;) {
    const std::string name = word.substr(word.rfind('/') + 1);
    if (word.find('=') != std::string::npos) continue;
    if (name == "node") return "node";
    if (name.starts_with("python")) return "python";
  }
  return {};
}

std::uint32_t test_rounds(const std::vector<CallStage>& stages, const Replays& replays) {
  const bool is_race = std::ranges::any_of(stages, [](const auto& one) { return one.size() > 1; });
  if (!is_race && replays.fails == replays.tries) return 1;
  return std::clamp(kRoundsForEachTry * replays.enough_tries(), kRoundsOfARaceLeast, kRoundsMost);
}

std::vector<std::string> replay_arguments(const CampaignOptions& options,
                                          const FoundViolation& found) {
  std::vector<std::string> arguments{"replay", found.shrunk_folder, "--json"};
  RunLimits timeouts = options.limits;
  timeouts.max_error_ppm.reset();
  std::istringstream flags(limit_flags(timeouts));
  for (std::string word; flags >> word;) arguments.push_back(word);
  const std::uint32_t tries = found.shrunk_replays.enough_tries();
  if (tries > std::max(kReplaysOnThreads, found.plan.tries)) {
    arguments.insert(arguments.end(), {"--times", std::to_string(tries)});
  }
  return arguments;
}

}  // namespace

Attempt<std::string> write_regression_test(const CampaignOptions& options,
                                           const FoundViolation& found, const ShrinkResult& shrunk,
                                           const ServedStore& store) {
  const std::string language =
      store.language.empty() ? language_of_command(options.plan.backend) : store.language;
  if (language != "node" && language != "python") return std::string();
  TestOutline outline{.failure = found.counterexample.substr(0, found.counterexample.find('\n')),
                      .backend = options.plan.backend,
                      .store = store};
  for (const auto& [name, value] : options.plan.environment) {
    outline.backend += " and " + name + '=' + value;
  }
  std::error_code error;
  const auto near =
      std::filesystem::path(store.file).lexically_proximate(std::filesystem::current_path(error));
  if (!store.file.empty() && !error) outline.store.file = near.string();
  Attempt<std::vector<CallStage>> stages = direct_calls(shrunk, store);
  // One store serves all rounds of a test, as it served all but the first of the replays.
  const Replays& replays = found.shrunk_replays;
  if (stages && store.given == "object" && replays.fails == 1 && replays.tries > 1) {
    stages = Refusal::because("a new store for each try; pass `serve` a function that makes one");
  }
  if (stages) {
    outline.stages = *std::move(stages);
    outline.rounds = test_rounds(outline.stages, found.shrunk_replays);
  } else {
    outline.needs = stages.error().text;
    outline.replay = replay_arguments(options, found);
  }
  const std::string name = language == "node" ? kNodeTestFile : kPythonTestFile;
  const Attempt<void> written =
      write_file_atomically(found.shrunk_folder + '/' + name,
                            language == "node" ? node_test(outline) : python_test(outline));
  if (!written) return written.error();
  return name;
}

}  // namespace causalcheck
