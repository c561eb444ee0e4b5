#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "checker/invocation.h"
#include "harness/store/quiet_mutex.h"

namespace causalcheck {

/// The results of a store whose contract has `stable_results`. Thread-safe.
class KeptResults {
 public:
  /// Runs `call`, and keeps what its verb hands to `keep_current_result`.
  void during(const std::string& method, const std::function<void()>& call);
  /// After each call. Returns a failed assertion if an earlier result has changed.
  [[nodiscard]] std::optional<ApiReply> check();

 private:
  struct Kept {
    std::string method{};
    std::function<Datum()> read{};
    Datum was{};
    std::size_t age = 0;  // in calls
  };

  QuietMutex mutex_{};
  std::deque<Kept> kept_{};
};

}  // namespace causalcheck
