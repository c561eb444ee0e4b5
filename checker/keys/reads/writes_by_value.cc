#include "checker/keys/reads/writes_by_value.h"

#include <algorithm>
#include <numeric>
#include <tuple>

namespace causalcheck::keys {

WritesByValue::WritesByValue(const KeyedHistory& history) : begin_(history.key_count() + 1, 0) {
  for (const KeyedOperation& operation : history.operations) {
    if (!operation.is_read()) ++begin_[operation.key + 1];
  }
  std::partial_sum(begin_.begin(), begin_.end(), begin_.begin());
  writes_.resize(begin_.back());
  std::vector<std::uint32_t> next = begin_;
  for (OperationIndex at = 0; at < history.operations.size(); ++at) {
    const KeyedOperation& operation = history.operations[at];
    if (!operation.is_read()) writes_[next[operation.key]++] = {operation.value, at};
  }
  for (KeyIndex key = 0; key < history.key_count(); ++key) {
    std::sort(writes_.begin() + begin_[key], writes_.begin() + begin_[key + 1],
              [](const Write& a, const Write& b) {
                return std::tie(a.value, a.at) < std::tie(b.value, b.at);
              });
  }
}

std::span<const WritesByValue::Write> WritesByValue::of(KeyIndex key, Value value) const {
  const std::span<const Write> all = of(key);
  const auto first = std::partition_point(all.begin(), all.end(),
                                          [&](const Write& write) { return write.value < value; });
  return {first,
          std::find_if(first, all.end(), [&](const Write& write) { return write.value != value; })};
}

}  // namespace causalcheck::keys
