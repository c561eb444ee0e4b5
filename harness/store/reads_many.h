#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "harness/backend.h"

namespace causalcheck {

/// Optional power of a Session with latest reads: one request that reads several topics, as a list
/// of keys, a prefix, a range or an index does.
class ReadsMany {
 public:
  virtual ~ReadsMany() = default;
  /// The freshest message of each of `topics`, in their order; nullopt where there is none. It is
  /// judged like as many single reads: they need not belong to one moment.
  /// Errors: as of Session::poll.
  [[nodiscard]] virtual Result<std::vector<std::optional<Entry>>> poll_all(
      const std::vector<std::string_view>& topics, Time deadline) = 0;
};

}  // namespace causalcheck
