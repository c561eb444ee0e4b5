#include "harness/campaign/test_places.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <fstream>
#include <system_error>

#include "harness/support/files/file_name.h"
#include "harness/support/files/files.h"
#include "harness/support/text/hex_hash.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

bool path_is_there(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error);
}

bool lies_within(const fs::path& path, const fs::path& folder) {
  const fs::path relative = path.lexically_relative(folder);
  return !relative.empty() && *relative.begin() != "..";
}

bool is_workspace(const fs::path& folder) {
  const auto says = [&folder](const char* file, const char* word) {
    const Attempt<std::string> text = read_file(folder / file);
    return text && text->contains(word);
  };
  return path_is_there(folder / "go.work") || path_is_there(folder / "pnpm-workspace.yaml") ||
         says("Cargo.toml", "[workspace") || says("package.json", "\"workspaces\"");
}

/// The workspace or Go module around `package` within its repository, or else `package`.
fs::path top_of_package(const fs::path& package) {
  fs::path go_module;
  for (fs::path folder = package; folder.has_relative_path(); folder = folder.parent_path()) {
    if (is_workspace(folder)) return folder;
    if (go_module.empty() && path_is_there(folder / "go.mod")) go_module = folder;
    if (path_is_there(folder / ".git")) break;
  }
  return go_module.empty() ? package : go_module;
}

/// Where the user typed the runner's command. `go test` overwrites PWD, but is our grandparent.
fs::path shell_folder(const std::string& language) {
  std::string folder;
  if (language == "go") {
    std::ifstream status(fmt::format("/proc/{}/status", ::getppid()));
    for (std::string word; folder.empty() && status >> word;) {
      if (word == "PPid:" && status >> word) folder = "/proc/" + word + "/cwd";
    }
  } else if (const char* const of_npm = std::getenv("INIT_CWD");
             of_npm != nullptr && language == "node") {
    folder = of_npm;
  } else if (const char* const of_shell = std::getenv("PWD")) {
    folder = of_shell;
  }
  std::error_code error;
  return fs::canonical(folder, error);
}

}  // namespace

std::string test_folder_name(const std::string& test_name) {
  constexpr std::size_t kNameBytesMax = 80;
  constexpr std::size_t kHashDigits = 6;
  std::string name = test_name.substr(0, kNameBytesMax);
  const auto is_special = [](unsigned char c) {
    return std::isalnum(c) == 0 && c != '.' && c != '-';
  };
  std::ranges::replace_if(name, is_special, '_');
  if (name.empty() || name.front() == '.') name.insert(0, "_");
  if (name != test_name) name += '-' + hex_hash(test_name).substr(0, kHashDigits);
  return name;
}

TestPlaces::TestPlaces(const NamedTest& test) : name_(test.name) {
  std::error_code error;
  top_ = package_ = current_ = fs::current_path(error);
  const fs::path root = fs::canonical(test.root, error);
  if (error) return;
  package_ = root;
  const fs::path top = top_of_package(root);
  if (lies_within(current_, top) && ::access(top.c_str(), W_OK) == 0) top_ = top;
}

std::string TestPlaces::package() const { return package_.lexically_proximate(current_); }

std::string TestPlaces::corpus() const {
  return (package_ / kKeptFailures).lexically_proximate(current_);
}

std::string TestPlaces::kept_folder() const { return corpus() + '/' + test_folder_name(name_); }

std::string TestPlaces::top_out() const {
  return (top_ / kDefaultTestOut).lexically_proximate(current_);
}

std::string TestPlaces::out() const {
  if (package_ == top_ || !lies_within(package_, top_)) return top_out();
  const fs::path below = package_.lexically_relative(top_);
  if (path_is_there(top_out() / below)) return top_out() / below;  // it may hold saved failures
  fs::path out = top_out();
  for (const fs::path& part : below) out /= uploadable_name(part.string());
  return out;
}

std::string TestPlaces::portable(const std::string& path) const {
  const fs::path whole = (current_ / path).lexically_normal();
  return lies_within(whole, top_) && fs::path(path).is_relative()
             ? whole.lexically_relative(top_).string()
             : path;
}

std::string TestPlaces::resolved(const std::string& path) const {
  if (fs::path(path).is_absolute()) return path;
  for (const fs::path& folder : {current_, top_, package_}) {
    if (path_is_there(folder / path)) return (folder / path).lexically_proximate(current_);
  }
  return path;
}

std::string TestPlaces::for_shell(const std::string& path, const std::string& language) const {
  const fs::path shell = shell_folder(language);
  if (fs::path(path).is_absolute() || !lies_within(shell, top_)) return path;
  return (current_ / path).lexically_normal().lexically_proximate(shell);
}

}  // namespace causalcheck
