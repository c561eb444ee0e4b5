#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "harness/workload/table/network/network_entries.h"

namespace causalcheck {

/// The styles of run for nodes that may lag, and so serve calls without each other.
class LagDraws : protected NetworkEntries {
 public:
  using NetworkEntries::NetworkEntries;

 protected:
  [[nodiscard]] bool can_overtake() const;
  /// Each write that is passed on reaches only the second node, so that its effect gets to the
  /// third before it.
  void add_overtakings();
  std::uint32_t time_to_catch_up();

 private:
  /// Places in `calls_`. A second node reads the `write` and writes too. Then a third reads, up to
  /// the `end`.
  struct Relay {
    std::size_t write = 0;
    std::size_t end = 0;
  };

  [[nodiscard]] std::optional<Relay> next_relay() const;
};

}  // namespace causalcheck
