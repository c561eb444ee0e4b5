#include "harness/campaign/saved_run.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <boost/algorithm/string/replace.hpp>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "checker/explain/network_story.h"
#include "harness/campaign/campaign_shrink.h"
#include "harness/support/files/files.h"
#include "harness/support/files/out_folder.h"
#include "harness/support/files/removal.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

FileDescriptor open_folder(const std::string& folder) {
  return FileDescriptor(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

/// Nobody else gets it while it is open; none when somebody has it. Where the file system knows no
/// locks, everybody does.
std::optional<FileDescriptor> lock_of(const std::string& folder) {
  FileDescriptor opened = open_folder(folder);
  const bool taken =
      opened.is_open() && ::flock(opened.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  if (taken) return std::nullopt;
  return opened;
}

bool has_bytes(const std::string& path, const std::string& bytes) {
  const Attempt<std::string> there = read_file(path);
  return there && *there == bytes;
}

/// Writes everything into `folder`. Errors: plan or history cannot be written.
Attempt<std::vector<std::string>> fill(
    const std::string& folder, const Artifact& artifact,
    const std::function<std::vector<std::string>(const std::string& folder)>& add) {
  for (const auto& [file, bytes] :
       {std::pair(kPlanFile, &artifact.plan), std::pair(kHistoryFile, &artifact.history)}) {
    const auto written = write_file_atomically(folder + '/' + file, *bytes);
    if (!written) return written.error();
  }
  std::vector<std::string> problems = add(folder);
  for (const auto& [file, bytes] :
       {std::pair(kReportFile, &artifact.report), std::pair(kPageFile, &artifact.page),
        std::pair(kMessagesFile, &artifact.messages)}) {
    if (bytes == &artifact.messages && bytes->empty()) continue;
    const auto written = write_file_atomically(folder + '/' + file, *bytes);
    if (!written) problems.push_back(written.error().text);
  }
  return problems;
}

/// A new folder beside `folder`.
Attempt<std::string> folder_beside(const std::string& folder) {
  const fs::path path(folder);
  for (int i = 0;; ++i) {
    const std::string name = fmt::format(".{}.{}-{}", path.filename().string(), ::getpid(), i);
    const std::string made = (path.parent_path() / name).string();
    std::error_code error;
    if (fs::create_directory(made, error)) return made;
    // "File exists" comes when another thread has just renamed or removed its folder of that name.
    if (error && error != std::errc::file_exists) {
      return Refusal::because(
          fmt::format("the folder {} could not be made: {}", folder, error.message()));
    }
  }
}

/// The run in the new folder `folder`; none when somebody else made that one first.
Attempt<std::optional<SavedRun>> save_new(
    const std::string& folder, const Artifact& artifact,
    const std::function<std::vector<std::string>(const std::string& folder)>& add) {
  const Attempt<std::string> beside = folder_beside(folder);
  if (!beside) return beside.error();
  std::optional<FileDescriptor> lock = lock_of(*beside);
  Attempt<std::vector<std::string>> problems = fill(*beside, artifact, add);
  if (!problems) {
    static_cast<void>(remove_tree(*beside));
    return Refusal::because(boost::replace_all_copy(problems.error().text, *beside, folder));
  }
  if (::rename(beside->c_str(), folder.c_str()) != 0) {
    const int error = errno;
    static_cast<void>(remove_tree(*beside));
    if (error == EEXIST || error == ENOTEMPTY || error == ENOTDIR) return std::optional<SavedRun>();
    return Refusal::because(fmt::format("the folder {} could not be made: {}", folder,
                                        std::generic_category().message(error)));
  }
  const FileDescriptor parent = open_folder(fs::path(folder).parent_path().string());
  if (parent.is_open()) ::fsync(parent.get());
  for (std::string& problem : *problems) boost::replace_all(problem, *beside, folder);
  return std::optional(
      SavedRun{folder, *std::move(problems), lock ? *std::move(lock) : FileDescriptor()});
}

}  // namespace

Attempt<SavedRun> save_run(
    const std::string& out, const std::string& name,
    const std::function<Artifact(const std::string& folder)>& make,
    const std::function<std::vector<std::string>(const std::string& folder)>& add) {
  if (const auto made = make_out_folder(out); !made) return made.error();
  const std::string plain = (fs::path(out) / name).string();
  std::string folder = plain;
  Artifact artifact = make(folder);
  for (int i = 2;; ++i) {
    std::error_code error;
    if (!fs::exists(fs::symlink_status(folder, error))) {
      if (folder != plain) artifact = make(folder);
      Attempt<std::optional<SavedRun>> saved = save_new(folder, artifact, add);
      if (!saved) return saved.error();
      if (*saved) return **std::move(saved);
    } else if (has_bytes(folder + '/' + kPlanFile, artifact.plan) &&
               has_bytes(folder + '/' + kHistoryFile, artifact.history)) {
      if (std::optional<FileDescriptor> lock = lock_of(folder)) {
        if (folder != plain) artifact = make(folder);
        remove_artifact(shrunk_folder_of(folder));  // of an earlier campaign
        Attempt<std::vector<std::string>> problems = fill(folder, artifact, add);
        if (!problems) return problems.error();
        return SavedRun{folder, *std::move(problems), *std::move(lock)};
      }
    }
    folder = fmt::format("{}-{}", plain, i);
  }
}

}  // namespace causalcheck
