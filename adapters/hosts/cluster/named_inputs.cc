#include "adapters/hosts/cluster/named_inputs.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "adapters/hosts/virtual_time/kept_inputs.h"
#include "harness/support/files/files.h"
#include "harness/support/given_variables.h"

namespace causalcheck {
namespace {

bool is_in_variable(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

bool is_in_path(char c) { return !std::string_view(" \t\r\n\"'`\\$=:,;&|<>(){}[]").contains(c); }

std::set<std::string> words_in(std::string_view text, bool (*is_in_word)(char)) {
  std::set<std::string> words;
  for (auto at = text.begin(); (at = std::find_if(at, text.end(), is_in_word)) != text.end();) {
    const auto end = std::find_if_not(at, text.end(), is_in_word);
    words.emplace(at, end);
    at = end;
  }
  return words;
}

/// `text` without double quotes, and with the values of $NAME, ${NAME} and ${NAME:-default}.
std::string with_values(std::string_view text) {
  constexpr std::size_t kReferenceBytesMax = 256;
  std::string result;
  while (!text.empty()) {
    if (text.front() != '$') {
      if (text.front() != '"') result += text.front();
      text.remove_prefix(1);
      continue;
    }
    const std::size_t brace =
        text.starts_with("${") ? text.substr(0, kReferenceBytesMax).find('}') : text.npos;
    const std::string_view inner = brace == text.npos ? text.substr(1) : text.substr(2, brace - 2);
    const std::string name(inner.begin(), std::ranges::find_if_not(inner, is_in_variable));
    if (const char* const value = std::getenv(name.c_str())) {
      result += value;
    } else {
      const bool has_default = brace != text.npos && inner.substr(name.size()).starts_with(":-");
      result += has_default ? inner.substr(name.size() + 2) : "$";
    }
    text.remove_prefix(brace == text.npos ? name.size() + 1 : brace + 1);
  }
  return result;
}

/// The commands of `file`, with the placeholders of each node replaced.
std::set<std::string> commands_of(const ClusterFile& file) {
  std::set<std::string> templates{file.adapter, file.setup, file.init,
                                  file.version, file.leave, file.join};
  templates.insert(file.start.begin(), file.start.end());
  templates.insert(file.upgrade.begin(), file.upgrade.end());
  for (const ClusterRole& role : file.roles) templates.insert({role.start, role.setup});
  std::vector<NodePlace> places = places_of(file);
  for (NodePlace& place : places) place.data = "{data}";
  std::set<std::string> commands;
  for (const std::string& command : templates) {
    for (std::size_t node = 0; node < places.size(); ++node) {
      const Attempt<std::string> expanded = expand_placeholders(command, places, node);
      commands.insert(expanded ? *expanded : command);
    }
  }
  return commands;
}

class NameSearch {
 public:
  explicit NameSearch(std::filesystem::path folder) : folder_(std::move(folder)) {}

  /// `text` is a command, or the content of the file `script`.
  void search(std::string_view text, const std::filesystem::path& script = {}) {
    for (const std::string& word : words_in(text, is_in_variable)) {
      if (virtual_time::is_kept_only_if_named(word)) named.variables.insert(word);
    }
    const std::string expanded = with_values(text);
    virtual_time::add_paths_in(text, named.paths);
    virtual_time::add_paths_in(expanded, named.paths);
    for (const std::string& word : words_in(expanded, is_in_path)) {
      // Most words of a program are no names of files.
      if (!script.empty() && word.find_first_of("./") == std::string::npos) continue;
      follow(folder_ / word);
      // A script finds its neighbours by a path that it computes.
      if (!script.empty()) follow(script.parent_path() / std::filesystem::path(word).filename());
    }
  }

  NamedInputs named{given_variables()};

 private:
  void follow(const std::filesystem::path& path) {
    constexpr std::size_t kScriptsMax = 200;
    constexpr std::uintmax_t kScriptBytesMax = 1U << 20U;
    std::error_code error;
    const std::filesystem::path real = std::filesystem::canonical(path, error);
    if (error) return;
    virtual_time::add_paths_in(real.string(), named.paths);  // a link may lead there
    const std::uintmax_t size = std::filesystem::file_size(real, error);
    if (error || size == 0 || size > kScriptBytesMax) return;
    if (scripts_.size() == kScriptsMax || !scripts_.insert(real).second) return;
    const Attempt<std::string> text = read_file(real);
    if (text && !text->contains('\0')) search(*text, real);
  }

  const std::filesystem::path folder_;
  std::set<std::filesystem::path> scripts_{};
};

}  // namespace

NamedInputs inputs_named_by(const ClusterFile& file) {
  NameSearch names(file.folder);
  for (const std::string& command : commands_of(file)) names.search(command);
  std::set<std::string>& paths = names.named.paths;
  std::error_code missing;
  for (const auto& [name, value] : virtual_time::kept_variables(names.named.variables)) {
    virtual_time::add_paths_in(value, paths);
    if (value.starts_with('/'))
      virtual_time::add_paths_in(std::filesystem::canonical(value, missing).string(), paths);
  }
  std::erase_if(paths, [&missing](const std::string& path) {
    return !std::filesystem::exists(std::filesystem::symlink_status(path, missing));
  });
  return names.named;
}

}  // namespace causalcheck
