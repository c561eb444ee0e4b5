#include "adapters/hosts/virtual_time/kept_inputs.h"

#include <fnmatch.h>
#include <unistd.h>

#include <algorithm>

namespace causalcheck::virtual_time {

std::map<std::string, std::string> kept_variables() {
  constexpr std::array kDropped{
      "_",        "PWD",           "OLDPWD",        "SHLVL",    "SHELL",    "USER",      "LOGNAME",
      "HOSTNAME", "MAIL",          "TMPDIR",        "TERM",     "TERM_*",   "COLORTERM", "COLUMNS",
      "LINES",    "LS_COLORS",     "PS1",           "DISPLAY",  "TMUX*",    "SSH_*",     "XDG_*",
      "DBUS_*",   "SUDO_*",        "VSCODE_*",      "GITHUB_*", "RUNNER_*", "ACTIONS_*", "CI_*",
      "GITLAB_*", "INVOCATION_ID", "JOURNAL_STREAM"};
  std::map<std::string, std::string> kept;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text = *variable;
    const std::size_t sign = text.find('=');
    const std::string name(text.substr(0, sign));
    const auto matches = [&name](const char* pattern) {
      return ::fnmatch(pattern, name.c_str(), 0) == 0;
    };
    if (sign != std::string_view::npos && std::ranges::none_of(kDropped, matches))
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
