#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "harness/store/runtime.h"
#include "harness/support/result.h"
#include "harness/transactions.h"

namespace causalcheck {

/// One read or write of a transaction of keys.
struct KeyStep {
  enum class Does : std::uint8_t { kGet, kPut, kRemove };
  Does does = Does::kGet;
  std::string_view key{};
  std::string_view value{};  // of a put
};

[[nodiscard]] inline bool only_reads(const std::vector<KeyStep>& steps) {
  return std::all_of(steps.begin(), steps.end(),
                     [](const KeyStep& step) { return step.does == KeyStep::Does::kGet; });
}

/// Optional power of KeyValues (harness/key_value_store.h): several reads and writes of several
/// keys as one transaction.
class TransactsKeys {
 public:
  virtual ~TransactsKeys() = default;
  /// Which it can run. Constant.
  [[nodiscard]] virtual TransactionKinds kinds() const { return {}; }
  /// Runs `steps` in their order and answers each, as KeyValues::get, put and remove do. A key is
  /// in at most one of them, or with `read_then_write` in a get and a later put. Errors hold for
  /// all steps together: kRejected, kUnavailable (nothing happened); all others (all of it may
  /// have).
  [[nodiscard]] virtual Result<std::vector<StepAnswer>> transact(const std::vector<KeyStep>& steps,
                                                                 Runtime& runtime,
                                                                 Time deadline) = 0;
};

}  // namespace causalcheck
