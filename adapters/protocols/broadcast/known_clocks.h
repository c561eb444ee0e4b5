#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "checker/holdback/delivery_queue.h"

namespace causalcheck {

/// What one process knows of what the others have delivered: a matrix clock.
///
/// Row q is the latest clock of process q that it has heard of. Clocks of broadcasts delivered have
/// no gaps and only grow, so that of two rows of q the one that counts more is the later one. Rows
/// are passed on and not copied: a copy of the whole costs one pointer a process.
class KnownClocks {
 public:
  /// `process` has delivered what `clock` counts.
  void learn(ProcessId process, std::span<const std::uint32_t> clock);
  /// All that `other` knows.
  void learn(const KnownClocks& other);

  /// How many of `sender`'s broadcasts `process` is known to have delivered.
  [[nodiscard]] std::uint32_t delivered(ProcessId process, ProcessId sender) const;
  /// The row of `process` alone.
  [[nodiscard]] KnownClocks only(ProcessId process) const;

 private:
  struct Row {
    std::uint64_t deliveries = 0;
    std::vector<std::uint32_t> clock{};
  };

  void keep_later(std::size_t process, const std::shared_ptr<const Row>& row);

  std::vector<std::shared_ptr<const Row>> rows_{};  // null: nothing was heard of it
};

}  // namespace causalcheck
