#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "harness/backend.h"

namespace causalcheck {

/// How the threads of a store with causalcheck::threads run (docs/reference/simulation.md). Plans
/// record it in their environment. Where it is not set, a campaign has runs in turns and plain
/// ones.
inline constexpr const char* kThreadsVariable = "CAUSALCHECK_THREADS";
inline constexpr const char* kPlainThreads = "plain";
inline constexpr const char* kThreadsInTurns = "turns";
inline constexpr const char* kThreadsInSearch = "search";  // in turns, at every lock and only there

/// Optional power: a backend on plain threads whose store can also run one thread at a time.
class TakesTurns {
 public:
  using Maker = std::function<Result<std::unique_ptr<Backend>>()>;
  virtual ~TakesTurns() = default;
  /// Makes the same store with kThreadsVariable set to `mode`. It may outlive this backend. Empty
  /// if the store cannot take turns after all.
  [[nodiscard]] virtual Maker maker_with_threads(std::string_view mode) const = 0;
};

/// The same, and empty for a backend without the power.
[[nodiscard]] inline TakesTurns::Maker maker_with_threads(const Backend& backend,
                                                          std::string_view mode) {
  const auto* const power = dynamic_cast<const TakesTurns*>(&backend);
  return power == nullptr ? nullptr : power->maker_with_threads(mode);
}

}  // namespace causalcheck
