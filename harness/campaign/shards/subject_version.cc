#include "harness/campaign/shards/subject_version.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>
#include <filesystem>
#include <set>

#include "harness/support/files/files.h"
#include "harness/support/secrets.h"
#include "harness/support/text/hex_hash.h"
#include "harness/support/version.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

// A script in a larger tree, a home folder for instance, counts alone.
constexpr std::size_t kTreeEntriesMax = 5000;

/// Equal for files of one language; empty for a file that is no script.
std::string language_of(const fs::path& file) {
  const std::string extension = file.extension().string();
  for (const char* node : {".js", ".mjs", ".cjs", ".ts", ".mts", ".cts"}) {
    if (extension == node) return ".js";
  }
  for (const char* other : {".py", ".rb", ".sh", ".pl", ".php", ".lua", ".go", ".java", ".exs"}) {
    if (extension == other) return extension;
  }
  return {};
}

std::set<fs::path> sources_around(const fs::path& script) {
  std::set<fs::path> sources{script};
  std::size_t entries = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator
           at(script.parent_path(), fs::directory_options::skip_permission_denied, error),
       end;
       !error && at != end; at.increment(error)) {
    if (++entries > kTreeEntriesMax) return {script};
    const std::string name = at->path().filename().string();
    std::error_code absent;
    // Saved runs come and go while a campaign works.
    if (name.starts_with('.') || name == "node_modules" || name == "site-packages" ||
        fs::exists(at->path() / kPlanFile, absent)) {
      at.disable_recursion_pending();
    } else if (language_of(name) == language_of(script) && at->is_regular_file(absent)) {
      sources.insert(at->path());
    }
  }
  return sources;
}

std::string hash_of_file(const fs::path& file) {
  const Attempt<std::string> bytes = read_file(file.string());
  return bytes ? hex_hash(*bytes) : "unreadable";
}

}  // namespace

SubjectVersion subject_version(const std::string& backend) {
  std::error_code error;
  const auto linked = fs::last_write_time("/proc/self/exe", error).time_since_epoch().count();
  SubjectVersion version{fmt::format("{} ({})", program_version(), program_commit()),
                         fmt::format("{}-{}", fs::file_size("/proc/self/exe", error), linked)};
  if (!takes_command(backend.substr(0, backend.find(':')))) return version;
  std::vector<std::string> words;
  boost::split(words, backend.substr(backend.find(':') + 1), boost::is_any_of(" \t\n'\";&|()?"));
  std::string sources;
  for (const std::string& word : words) {
    if (!fs::is_regular_file(word, error)) continue;
    if (!language_of(word).empty()) {
      for (const fs::path& file : sources_around(fs::absolute(word, error).lexically_normal())) {
        sources += hash_of_file(file);
      }
    } else if (::access(word.c_str(), X_OK) == 0) {
      version.executables += hash_of_file(word);
    }
  }
  version.sources = hex_hash(sources);
  return version;
}

bool tested_other_code(const SubjectVersion& a, const SubjectVersion& b) {
  if (a.sources.empty() || b.sources.empty()) return false;  // built in, or of version 1
  return a.sources != b.sources || (a.build == b.build && a.executables != b.executables);
}

}  // namespace causalcheck
