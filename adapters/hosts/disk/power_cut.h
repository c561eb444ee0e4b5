#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/disk/file_image.h"
#include "harness/backend.h"
#include "harness/store/file_system.h"
#include "harness/store/runtime.h"

namespace causalcheck {

/// What becomes of everything unsynced in one power loss.
///
/// The choices name a policy and not a file, so that they mean the same in a replay in which a
/// background thread has left other files. The defaults lose everything that may be lost.
struct PowerCut {
  enum class Names : std::uint8_t { kUndone, kKept, kRenamesUndone, kSomeUndone };
  enum class Data : std::uint8_t { kDropped, kCutShort, kTorn, kMixed, kKept };

  FileSystem model = FileSystem::kJournal;
  Names names = Names::kUndone;
  Data data = Data::kDropped;
  std::uint32_t seed = 0;  // of what the policies leave open
  /// The size of a file runs ahead of its data, to the end of its last block at most. ext4 journals
  /// an append to an allocated block at once, and writes the block later.
  bool zeroes_tails = false;
  /// Overwrites meet their usual fate even if an extension before them is undone.
  bool keeps_overwrites = false;

  /// A number in [0, n) that depends on `seed`, `about` and `index` alone.
  [[nodiscard]] std::uint64_t pick(std::uint64_t n, std::string_view about,
                                   std::uint64_t index = 0) const;
};

/// Answers with a number below its argument.
using Choose = std::function<std::uint32_t(std::uint32_t)>;

/// The cut that loses everything that may be lost in `run`.
[[nodiscard]] PowerCut total_loss_in(const RunInfo& run);
/// Another cut under the same rules as `total_loss`.
[[nodiscard]] PowerCut draw_power_cut(const Choose& choose, const PowerCut& total_loss);
[[nodiscard]] inline Choose choices_of(Runtime& runtime) {
  return [&runtime](std::uint32_t n) { return runtime.choose(n); };
}

/// A few answers to draw_power_cut that keep some of the unsynced data of a file.
[[nodiscard]] std::vector<std::vector<std::uint32_t>> choices_of_partial_losses();

/// The first few of `losses` on one line.
[[nodiscard]] std::string losses_text(std::vector<std::string> losses);

/// What `cut` leaves of the file `name`, which held `synced` at its last sync and now holds
/// `written`. It cannot have grown beyond `size_max`, and the writes that made it grow began at the
/// ascending `write_starts`. Adds what was lost to `losses`, in words.
[[nodiscard]] FileImage surviving_content(const PowerCut& cut, const std::string& name,
                                          FileImage synced, const FileImage& written,
                                          std::uint64_t size_max,
                                          const std::vector<std::uint64_t>& write_starts,
                                          std::vector<std::string>& losses);

}  // namespace causalcheck
