#include "adapters/hosts/cluster/simulation_inputs.h"

#include <fmt/format.h>
#include <sys/utsname.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>

#include "adapters/hosts/cluster/private_hash.h"
#include "checker/visible.h"
#include "harness/support/files/files.h"
#include "harness/support/text/hex_hash.h"

namespace causalcheck {
namespace {

constexpr std::size_t kHashDigits = 16;
constexpr const char* kNoHash = "0000000000000000";
// Its hash is that of an empty text, so it shows whether two runs had the same key.
constexpr const char* kKeyInput = "the key of private hashes";

InputHash private_input(std::string_view content) {
  return {private_hash(content).value_or(kNoHash), true};
}

// Even a large file can be guessed, if it is a known one with a password in it. So only programs
// and libraries get a plain hash.
std::optional<InputHash> input_of_file(const std::string& path) {
  constexpr std::uintmax_t kHashedBytesMax = 1U << 30U;
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(path, error);
  if (error) return std::nullopt;
  if (size > kHashedBytesMax) return InputHash{hex_hash(std::to_string(size))};
  const Attempt<std::string> content = read_file(path);
  if (!content) return std::nullopt;
  return content->starts_with("\177ELF") ? InputHash{hex_hash(*content)} : private_input(*content);
}

std::string processor_model() {
  std::ifstream processors("/proc/cpuinfo");
  std::string line;
  while (std::getline(processors, line) && !line.starts_with("model name")) {
  }
  return line;
}

/// Other lines than those of `inputs_to_text` are passed over.
std::map<std::string, std::string> saved_hashes_in(const std::string& text) {
  std::map<std::string, std::string> hashes;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.find_first_not_of("0123456789abcdef") == kHashDigits && line[kHashDigits] == ' ')
      hashes[line.substr(kHashDigits + 1)] = line.substr(0, kHashDigits);
  }
  return hashes;
}

// A CI job has dozens of variables of its own, which seldom matter.
int rank_of_difference(const std::string& difference) {
  if (!difference.starts_with("variable ")) return 1;
  for (const char* const prefix : {"GITHUB_", "RUNNER_", "ACTIONS_", "CI_", "GITLAB_"}) {
    if (difference.starts_with(std::string("variable ") + prefix)) return 2;
  }
  return 0;
}

}  // namespace

SimulationInputs simulation_inputs(const ClusterFile& cluster,
                                   const std::map<std::string, std::string>& variables,
                                   const std::set<std::string>& files) {
  utsname system{};
  ::uname(&system);
  SimulationInputs inputs{{"the cluster file", {hex_hash(cluster.text)}},
                          {"the kernel", {hex_hash(system.release)}},
                          {"the processor", {hex_hash(processor_model())}},
                          {kKeyInput, private_input("")}};
  if (changes_user(cluster)) inputs["root's change to \"user\""] = {hex_hash(cluster.user)};
  for (const auto& [name, value] : variables)
    inputs["variable " + visible(name)] = private_input(name + '=' + value);
  for (const std::string& path : files) {
    if (const std::optional<InputHash> hash = input_of_file(path))
      inputs["file " + visible(std::filesystem::path(path).lexically_normal().string())] = *hash;
  }
  return inputs;
}

std::string inputs_to_text(const SimulationInputs& inputs) {
  std::string text;
  for (const auto& [name, hash] : inputs) text += fmt::format("{} {}\n", hash.digits, name);
  return text;
}

// What has changed comes first, since that may be why other files were read.
std::vector<std::string> input_changes(const std::string& saved, const SimulationInputs& now) {
  constexpr std::size_t kChangesShown = 8;
  std::map<std::string, std::string> then = saved_hashes_in(saved);
  const std::string key = then[kKeyInput];
  const bool has_same_key = key != kNoHash && key == now.at(kKeyInput).digits;
  std::vector<std::string> changes;
  std::vector<std::string> others;
  for (const auto& [name, hash] : now) {
    if (!then.contains(name)) {
      others.push_back(name + " is new");
    } else if (then.at(name) != hash.digits && (has_same_key || !hash.is_private)) {
      changes.push_back(name + " has changed");
    }
  }
  for (const auto& [name, digits] : then) {
    if (!now.contains(name)) others.push_back(name + " is not used any more");
  }
  std::ranges::stable_sort(others, {}, rank_of_difference);
  changes.insert(changes.end(), others.begin(), others.end());
  if (const std::size_t count = changes.size(); count > kChangesShown) {
    changes.resize(kChangesShown);
    changes.back() = fmt::format("{} more files and variables differ", count - kChangesShown + 1);
  }
  if (!has_same_key) {
    changes.emplace_back(
        "scripts, other files that may hold a secret and the values of variables may have changed "
        "too; only the user and machine that saved the run can tell");
  }
  return changes;
}

}  // namespace causalcheck
