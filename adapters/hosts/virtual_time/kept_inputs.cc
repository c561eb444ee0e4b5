#include "adapters/hosts/virtual_time/kept_inputs.h"

#include <fnmatch.h>
#include <unistd.h>

#include <algorithm>

namespace causalcheck::virtual_time {

// A run has to replay in another terminal, and the size of its environment can change the schedule.
// The variables of a CI job or of a login are not among these, since paths are made from them.
bool is_kept_only_if_named(const std::string& name) {
  constexpr std::array kPatterns{"TMPDIR",        "SHLVL",          "SHELL",
                                 "PS1",           "TERM",           "TERM_*",
                                 "COLORTERM",     "COLUMNS",        "LINES",
                                 "LS_COLORS",     "DISPLAY",        "TMUX",
                                 "TMUX_PANE",     "VSCODE_*",       "SSH_TTY",
                                 "SSH_CLIENT",    "SSH_CONNECTION", "SSH_AUTH_SOCK",
                                 "SSH_AGENT_PID", "SUDO_COMMAND",   "DBUS_SESSION_BUS_*",
                                 "JOURNAL_STREAM"};
  return std::ranges::any_of(
      kPatterns, [&name](const char* pattern) { return ::fnmatch(pattern, name.c_str(), 0) == 0; });
}

std::map<std::string, std::string> kept_variables(const std::set<std::string>& named) {
  std::map<std::string, std::string> kept;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text = *variable;
    const std::size_t sign = text.find('=');
    const std::string name(text.substr(0, sign));
    const bool is_set_by_shell = name == "_" || name == "PWD" || name == "OLDPWD";
    if (sign == std::string_view::npos || is_set_by_shell) continue;
    if (named.contains(name) || !is_kept_only_if_named(name))
      kept.emplace(name, text.substr(sign + 1));
  }
  return kept;
}

void add_paths_in(std::string_view text, std::set<std::string>& paths) {
  for (const std::string folder : kReplacedFolders) {
    for (std::size_t at = text.find(folder + '/'); at != std::string_view::npos;
         at = text.find(folder + '/', at + 1)) {
      const std::string_view rest = text.substr(at);
      // Whether a blank belongs to the name depends on quotes.
      for (const char* const ends : {"/:\"'\\", "/:\"'\\ \n;,&|)<>"})
        paths.emplace(rest.substr(0, rest.find_first_of(ends, folder.size() + 1)));
    }
  }
}

}  // namespace causalcheck::virtual_time
