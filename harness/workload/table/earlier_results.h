#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>

#include "checker/invocation.h"

namespace causalcheck {

/// The results that later calls of one run take as arguments. The harness keeps them, so they
/// outlive a crash of the store and reach every client.
class EarlierResults {
 public:
  /// Keeps the result of `call`, if it has a handle for that.
  void note(const ApiCall& call);
  /// `call` as the store gets it. None if a call that it names has failed or returned nothing.
  [[nodiscard]] std::optional<Invocation> resolved(Invocation call) const;

 private:
  std::map<std::uint32_t, Datum> by_handle_{};
};

/// The first of `calls` up to one that needs a result of theirs. They end where no call is open.
[[nodiscard]] std::span<ApiCall> calls_without_dependency(std::span<ApiCall> calls);

}  // namespace causalcheck
