// Counts of calls and structural events. They live in the file that ENGINE_COUNTERS names, so all
// processes of a tool add to them, and a kill loses nothing.
#pragma once

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <system_error>

namespace engines {

/// scripts/engine-benchmark reads the members in this order.
struct Counters {
  std::atomic<std::uint64_t> compactions_from_level_1;  // or deeper
  std::atomic<std::uint64_t> compactions_from_level_4;
  std::atomic<std::uint64_t> removed_leaves;
  std::atomic<std::uint64_t> calls;
  std::atomic<std::uint64_t> rows;  // that those wrote or read
};

inline Counters* map_counters() {
  static Counters unshared;
  const char* path = std::getenv("ENGINE_COUNTERS");
  if (path == nullptr) return &unshared;
  const int file = ::open(path, O_RDWR | O_CLOEXEC);
  if (file < 0) throw std::system_error(errno, std::generic_category(), path);
  void* memory = ::mmap(nullptr, sizeof(Counters), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ::close(file);
  if (memory == MAP_FAILED) throw std::system_error(errno, std::generic_category(), path);
  return static_cast<Counters*>(memory);
}

inline Counters& counters() {
  static Counters* const mapped = map_counters();
  return *mapped;
}

inline void count_compaction_from(std::size_t level) {
  if (level >= 1) ++counters().compactions_from_level_1;
  if (level >= 4) ++counters().compactions_from_level_4;
}

}  // namespace engines
