#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/store/runtime.h"

// The file calls of a store, and how a script aims an I/O error at one of them. A site is a method
// or a phase, a kind of file call and a kind of file: "maintain: fsync of *.log".
namespace causalcheck {

/// kNames are opens, creations and renames.
enum class FileCallClass : std::uint8_t { kWrites, kSyncs, kNames, kReads };
inline constexpr std::uint32_t kFileCallClasses = 4;

/// An error that is aimed at any phase but kCall restarts the store.
enum class FilePhase : std::uint8_t {
  kCall,       // of a client, and the background work until the next one
  kFirstOpen,  // in an empty folder; after the first call it means kRecovery
  kRecovery,   // the open after a kill
  kClose,
  kOpen,  // after a close
};

struct ErrorAim {
  /// So many calls that none fails, and only the restart is left.
  static constexpr std::uint32_t kNoCall = 1'000'000;

  FilePhase phase = FilePhase::kCall;
  FileCallClass calls = FileCallClass::kWrites;
  std::uint32_t skipped = kNoCall;  // so many of those still succeed in the phase
};

/// A file call of a run with I/O errors.
struct SeenFileCall {
  ErrorAim aim{};                // that would make it fail
  std::size_t client_calls = 0;  // how many had begun
  std::string name{};            // "fsync of", "rename to"
  std::string file{};
  bool has_failed = false;
  /// Mostly differs between calls with different call stacks. 0 unless stacks are traced.
  std::uint32_t stack = 0;
};

/// The first draws of a script's I/O error that has this aim. The usual draws for the kind of error
/// follow, and those for what comes after it.
[[nodiscard]] std::vector<std::uint32_t> draws_to_aim(const ErrorAim& aim);
/// Takes those from `runtime`, if `planned`, which it repeats, begins with them.
[[nodiscard]] std::optional<ErrorAim> take_error_aim(const std::vector<std::uint32_t>& planned,
                                                     Runtime& runtime);

/// "*.log", "MANIFEST": what stays of a file's name from run to run.
[[nodiscard]] std::string kind_of_file(const std::string& name);

/// `call` is as "fsync of *.log".
[[nodiscard]] std::string site_name(std::string_view phase, std::string_view call);
/// `call` is as "fsync of", and `path` is that of its file.
[[nodiscard]] std::string site_name(std::string_view phase, std::string_view call,
                                    std::string_view path);
/// The phase and the call.
[[nodiscard]] std::pair<std::string, std::string> parts_of_site(const std::string& site);

}  // namespace causalcheck
