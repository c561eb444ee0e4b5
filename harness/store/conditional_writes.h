#pragma once

#include "harness/backend.h"

namespace causalcheck {

/// Optional power of a Session with latest reads: compare-and-set.
class ConditionalWrites {
 public:
  virtual ~ConditionalWrites() = default;
  /// Like Session::commit, on condition that `message.topic` still holds `expected`, which is what
  /// a read or a commit of this client showed there; null: that it holds nothing.
  /// Errors: kRejected when it holds something else; all others as of Session::commit.
  [[nodiscard]] virtual Result<Ack> commit_if(const Message& message, const Entry* expected,
                                              Time deadline) = 0;
};

}  // namespace causalcheck
