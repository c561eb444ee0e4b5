#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "adapters/hosts/disk/folder_image.h"
#include "adapters/hosts/exec/exec_api.h"
#include "adapters/hosts/exec/exec_channel.h"
#include "adapters/hosts/exec/session_gate.h"
#include "harness/faults/disk_faults.h"

namespace causalcheck {

/// A store that leaks at each open gets a new process before that matters.
inline constexpr std::uint32_t kMountsOfAProcess = 500;
inline constexpr std::chrono::seconds kMountWait{20};

/// Has `process` close its store, calls `fill`, and has it open the store in `folder`.
[[nodiscard]] Result<void> remount_store(ExecChannel& process, const std::string& folder,
                                         const std::function<Result<void>()>& fill);

/// What is asked of the store on each image of `run`.
struct ImageQuery {
  const RunInfo& run;
  std::string node{};
  std::span<const ApiCall> reads{};
};

/// Asks the store of `process`, if that has `opened`. `api` belongs to `process`.
[[nodiscard]] ImageReading read_store(ExecChannel& process, ExecApi& api,
                                      const Result<void>& opened, const ImageQuery& query);

/// A second process of a store, which opens crash images in a folder of its own. It is faster than
/// the first one, because it outlives the runs and its file calls are not watched.
class ImageReader {
 public:
  /// For the program of `original`. Null if no folder can be made.
  [[nodiscard]] static std::unique_ptr<ImageReader> beside(const ExecChannel& original,
                                                           const ExecApi& api);
  ~ImageReader();
  ImageReader(const ImageReader&) = delete;
  ImageReader& operator=(const ImageReader&) = delete;

  /// Errors: the process does not start on an empty folder.
  [[nodiscard]] Result<ImageReading> read(const FolderImage& image, const ImageQuery& query);

 private:
  ImageReader(const ExecChannel& original, ChildSetup setup, const ExecApi& api);
  [[nodiscard]] Result<void> start();
  [[nodiscard]] Result<void> stop();

  const std::string data_;    // the store's folder
  const std::string parent_;  // of that; it takes the image
  SessionGate gate_{};
  ExecChannel process_;
  ExecApi api_;
  std::uint32_t mounts_ = kMountsOfAProcess;  // of this process; at first there is none
};

}  // namespace causalcheck
