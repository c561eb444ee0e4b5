#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "checker/keys/keyed_history.h"

namespace causalcheck::keys {

/// All writes and deletes of a history, aborted ones included, by key and value.
class WritesByValue {
 public:
  struct Write {
    Value value = 0;
    OperationIndex at = 0;
  };

  explicit WritesByValue(const KeyedHistory& history);

  [[nodiscard]] std::span<const Write> of(KeyIndex key) const {
    return {writes_.data() + begin_[key], writes_.data() + begin_[key + 1]};
  }
  [[nodiscard]] std::span<const Write> of(KeyIndex key, Value value) const;

 private:
  std::vector<std::uint32_t> begin_;
  std::vector<Write> writes_{};
};

}  // namespace causalcheck::keys
