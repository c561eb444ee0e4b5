#include "adapters/hosts/cluster/simulation_inputs.h"

#include <fmt/format.h>
#include <sys/utsname.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "adapters/hosts/virtual_time/kept_inputs.h"
#include "checker/visible.h"
#include "harness/support/files/files.h"
#include "harness/support/secrets.h"
#include "harness/support/text/hex_hash.h"

namespace causalcheck {
namespace {

constexpr std::size_t kHashDigits = 16;

// A hash would let a password be guessed, so a small private file counts by its size alone.
std::string hash_of_file(const std::string& path) {
  namespace fs = std::filesystem;
  constexpr std::uintmax_t kSecretBytesMax = 4096;
  constexpr std::uintmax_t kHashedBytesMax = 1U << 30U;
  std::error_code error;
  const std::uintmax_t size = fs::file_size(path, error);
  if (error) return {};
  const bool is_public =
      (fs::status(path, error).permissions() & fs::perms::others_read) != fs::perms::none;
  if (size > kHashedBytesMax || (size <= kSecretBytesMax && !is_public))
    return hex_hash(std::to_string(size));
  const Attempt<std::string> content = read_file(path);
  return content ? hex_hash(size <= kSecretBytesMax ? scrub_secrets(*content) : *content) : "";
}

std::string processor_model() {
  std::ifstream processors("/proc/cpuinfo");
  std::string line;
  while (std::getline(processors, line) && !line.starts_with("model name")) {
  }
  return line;
}

}  // namespace

SimulationInputs simulation_inputs(const ClusterFile& cluster, const std::set<std::string>& files) {
  utsname system{};
  ::uname(&system);
  SimulationInputs inputs{{"the cluster file", hex_hash(cluster.text)},
                          {"the kernel", hex_hash(system.release)},
                          {"the processor", hex_hash(processor_model())}};
  for (const auto& [name, value] : virtual_time::kept_variables())
    inputs["variable " + visible(name)] = hex_hash(scrub_secrets(value));
  for (const std::string& path : files) {
    if (std::string hash = hash_of_file(path); !hash.empty())
      inputs["file " + visible(std::filesystem::path(path).lexically_normal().string())] =
          std::move(hash);
  }
  return inputs;
}

std::string inputs_to_text(const SimulationInputs& inputs) {
  std::string text;
  for (const auto& [name, hash] : inputs) text += fmt::format("{} {}\n", hash, name);
  return text;
}

SimulationInputs inputs_in(const std::string& text) {
  SimulationInputs inputs;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.find_first_not_of("0123456789abcdef") == kHashDigits && line[kHashDigits] == ' ')
      inputs[line.substr(kHashDigits + 1)] = line.substr(0, kHashDigits);
  }
  return inputs;
}

// What has changed comes first, since that may be why other files were read.
std::vector<std::string> changes_between(const SimulationInputs& then,
                                         const SimulationInputs& now) {
  constexpr std::size_t kChangesShown = 8;
  std::vector<std::string> changes;
  std::vector<std::string> others;
  for (const auto& [name, hash] : now) {
    if (!then.contains(name)) others.push_back(name + " is new");
    if (then.contains(name) && then.at(name) != hash) changes.push_back(name + " has changed");
  }
  for (const auto& [name, hash] : then) {
    if (!now.contains(name)) others.push_back(name + " is not used any more");
  }
  std::stable_partition(others.begin(), others.end(),
                        [](const std::string& one) { return one.starts_with("variable"); });
  changes.insert(changes.end(), others.begin(), others.end());
  if (const std::size_t count = changes.size(); count > kChangesShown) {
    changes.resize(kChangesShown);
    changes.back() = fmt::format("{} more files and variables differ", count - kChangesShown + 1);
  }
  return changes;
}

}  // namespace causalcheck
