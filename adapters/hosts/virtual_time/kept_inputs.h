#pragma once

#include <array>
#include <map>
#include <set>
#include <string>
#include <string_view>

// What a simulation keeps of the machine. Any of it can change the execution.
namespace causalcheck::virtual_time {

/// They start empty, since programs find there what earlier ones have left.
inline constexpr std::array<const char*, 2> kReplacedFolders{"/tmp", "/dev/shm"};

/// The variables of this process, without those that only describe its shell, terminal or CI job.
[[nodiscard]] std::map<std::string, std::string> kept_variables();

/// Adds the paths below kReplacedFolders that `text` names.
void add_paths_in(std::string_view text, std::set<std::string>& paths);

}  // namespace causalcheck::virtual_time
