#pragma once

#include <array>
#include <map>
#include <set>
#include <string>
#include <string_view>

// What a simulation keeps of the machine. Any of it can change the execution, but a program that
// misses it may go to other data than in real time. So in doubt it is kept.
namespace causalcheck::virtual_time {

/// They start empty, since programs find there what earlier ones have left.
inline constexpr std::array<const char*, 2> kReplacedFolders{"/tmp", "/dev/shm"};

/// Whether the variable `name` is kept only if it is named. Those are TMPDIR, which is replaced by
/// an empty folder, and the ones that describe a terminal.
[[nodiscard]] bool is_kept_only_if_named(const std::string& name);

/// The variables of this process that programs get, if the user has named those in `named`.
[[nodiscard]] std::map<std::string, std::string> kept_variables(const std::set<std::string>& named);

/// Adds the paths below kReplacedFolders that `text` names.
void add_paths_in(std::string_view text, std::set<std::string>& paths);

}  // namespace causalcheck::virtual_time
