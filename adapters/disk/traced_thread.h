#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "adapters/disk/file_call.h"

namespace causalcheck {

/// What /proc shows of a thread that waits in a file call. Each answer is empty if the thread is
/// gone, or may not be inspected.
class TracedThread {
 public:
  explicit TracedThread(pid_t thread) : thread_(thread), proc_("/proc/" + std::to_string(thread)) {}

  struct OpenFile {
    std::uint64_t position = 0;
    int flags = 0;
  };
  struct MappedRange {
    std::string path{};  // as this process can open it
    std::string name{};  // as the thread knows it
    std::uint64_t offset = 0;
    std::uint64_t length = 0;
  };

  /// A path by which this process reaches the thread's descriptor `file`, or its `path`.
  [[nodiscard]] std::string path_of(int file) const;
  [[nodiscard]] std::optional<std::string> path_of(const FileCall::Path& path) const;

  [[nodiscard]] std::optional<pid_t> process() const;
  [[nodiscard]] std::optional<OpenFile> open_file(int file) const;
  /// The bytes in the `count` buffers that the iovec array at `address` lists.
  [[nodiscard]] std::optional<std::uint64_t> bytes_in_buffers(std::uint64_t address,
                                                              std::uint64_t count) const;
  /// The parts of files that are mapped, shared, in this range of memory.
  [[nodiscard]] std::optional<std::vector<MappedRange>> mapped(std::uint64_t address,
                                                               std::uint64_t length) const;

 private:
  [[nodiscard]] std::size_t read_memory(std::uint64_t address, void* into, std::size_t bytes) const;

  pid_t thread_;
  std::string proc_;
};

}  // namespace causalcheck
