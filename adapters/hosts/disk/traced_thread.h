#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "adapters/hosts/disk/file_call.h"
#include "adapters/hosts/disk/file_write.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck {

/// What /proc shows of a thread that waits in a file call. Each answer is empty if the thread is
/// gone, or may not be inspected.
class TracedThread {
 public:
  explicit TracedThread(pid_t thread) : thread_(thread), proc_("/proc/" + std::to_string(thread)) {}

  struct Process {
    pid_t id = 0;
    pid_t parent = 0;
    std::uint64_t caught_signals = 0;   // signal N is bit N - 1
    std::uint64_t pending_signals = 0;  // for the process or for this thread
  };
  struct OpenFile {
    std::uint64_t position = 0;
    int flags = 0;
  };
  struct MappedRange {
    std::string path{};  // as this process can open it, unless that name is gone
    std::string name{};  // as the thread knows it
    dev_t device = 0;
    ino_t inode = 0;
    std::uint64_t offset = 0;
    std::uint64_t length = 0;
  };
  /// What a call of msync does.
  struct MappingSync {
    std::vector<MappedRange> ranges{};  // the parts of files that it syncs
    bool is_whole = false;              // it succeeds, and all its memory is in `ranges`
  };

  /// A path by which this process reaches the thread's descriptor `file`, or its `path`.
  [[nodiscard]] std::string path_of(int file) const;
  [[nodiscard]] std::optional<std::string> path_of(const FileCall::Path& path) const;
  [[nodiscard]] std::vector<int> descriptors() const;
  /// A descriptor of the same open file description as the thread's `file`. Needs Linux 5.6.
  [[nodiscard]] FileDescriptor share(int file) const;

  /// The C string at `address`, if it is no longer than a path.
  [[nodiscard]] std::optional<std::string> text_at(std::uint64_t address) const;
  [[nodiscard]] std::size_t read_memory(std::uint64_t address, void* into, std::size_t bytes) const;
  [[nodiscard]] bool write_memory(std::uint64_t address, void* from, std::size_t bytes) const;

  [[nodiscard]] std::optional<Process> process() const;
  [[nodiscard]] std::string environment() const;
  /// The name of the program or library whose code has called the C library's function `syscall`.
  /// It is known on x86-64 only, and means nothing for a call that was made in another way.
  [[nodiscard]] std::string caller_of_syscall() const;
  /// The depth of the stack within a page, which is the same in every process for one call stack.
  [[nodiscard]] std::uint32_t stack_depth() const;
  [[nodiscard]] std::optional<OpenFile> open_file(int file) const;
  /// Linux refuses to sync a descriptor that was opened with O_PATH.
  [[nodiscard]] bool can_sync(int file) const;
  /// Whether the sigaction structure at `address` has a handler and lacks SA_RESTART.
  [[nodiscard]] bool is_interrupting_handler(std::uint64_t address) const;
  /// What `call` writes to its file, which has `size` bytes. None also if it writes nothing, or if
  /// Linux refuses it.
  [[nodiscard]] std::optional<FileWrite> write_of(const FileCall& call, std::uint64_t size) const;
  /// Makes only the first `bytes` of `write`, which is that of `call`. False if it did nothing.
  [[nodiscard]] bool write_part(const FileCall& call, FileWrite write, std::uint64_t bytes) const;
  /// Makes only the first `bytes` of the read `call`, which begins at `offset`. False if it failed.
  [[nodiscard]] bool read_part(const FileCall& call, std::uint64_t offset,
                               std::uint64_t bytes) const;
  [[nodiscard]] std::optional<MappingSync> mapping_sync_of(const FileCall& call) const;

 private:
  [[nodiscard]] std::uint64_t stack_pointer() const;
  [[nodiscard]] std::optional<std::uint64_t> read_offset(std::uint64_t address) const;
  void read_buffers(const FileCall& call, FileWrite& write) const;
  void read_source(const FileCall& call, FileWrite& write) const;

  pid_t thread_;
  std::string proc_;
};

}  // namespace causalcheck
