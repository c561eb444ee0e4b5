#include "adapters/hosts/exec/exec_adapter.h"

#include <filesystem>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>

#include "adapters/hosts/exec/exec_backend.h"
#include "adapters/hosts/exec/s3_launch.h"
#include "adapters/hosts/exec/store_folder.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

// A file of the command that is not where it is looked for: what happens to a replay that is
// started in another folder than its campaign was.
std::string missing_file_hint(const std::string& command) {
  for (const std::string& file : relative_files_in(command)) {
    std::error_code error;
    if (fs::exists(file, error)) continue;
    return "; " + file + " is not in " + fs::current_path(error).string() +
           ", the folder that causalcheck was started in: go to the folder of the first run, or "
           "name the file by an absolute path";
  }
  return {};
}

}  // namespace

std::vector<std::string> relative_files_in(const std::string& command) {
  std::vector<std::string> files;
  std::istringstream words(command);
  std::string word;
  for (bool first = true; words >> word; first = false) {
    const bool names_file = word.contains('/') || (!first && word.contains('.'));
    const bool plain =
        word.front() != '-' && word.find_first_of("'\"$~*=<>|&;(") == std::string::npos;
    if (names_file && plain && fs::path(word).is_relative()) files.push_back(word);
  }
  return files;
}

const AdapterKind& exec_adapter() {
  static const AdapterKind kKind = {
      "exec",
      "a program in any language that speaks the protocol of docs/spec/exec-protocol.md",
      "exec:COMMAND",
      {},
      &make_exec_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_exec_backend(const BackendUrl& url) {
  SettingsReader settings(url, exec_adapter());
  if (const Result<void> known = settings.finish(); known.has_error()) return known.error();
  if (url.address.find_first_not_of(' ') == std::string::npos) {
    return Error(ErrorCode::kRejected,
                 "exec: it needs a command, as in 'exec:python3 my_backend.py'; "
                 "docs/spec/exec-protocol.md says what that has to do");
  }
  try {
    Result<std::unique_ptr<ExecBackend>> backend =
        start_adapter(to_string(url), url.address, setup_with_folder());
    if (backend.has_error()) {
      return Error(backend.error().code,
                   to_string(url) + ": " + backend.error().text + missing_file_hint(url.address));
    }
    return std::unique_ptr<Backend>(*std::move(backend));
  } catch (const AdapterMisuse& misuse) {
    return Error(ErrorCode::kUnavailable, misuse.what());
  }
}

}  // namespace causalcheck
