#pragma once

#include <optional>
#include <set>
#include <vector>

#include "checker/explain/counterexample.h"
#include "checker/model/failure_keys.h"

namespace causalcheck {

/// The lines of a table's run that its failure shows. A short run shows all. A long one shows the
/// involved calls, the faults between them, the latest writes to their keys, and a few lines before
/// the failure. The rest is folded.
[[nodiscard]] std::vector<ShownCall> failure_slice(std::vector<ShownCall> calls);

/// What `fault` may have to do with a failure. `hits_involved_call` is of a fault of one call.
[[nodiscard]] ShownCall::Bearing bearing_of(const FaultWindow& fault, bool hits_involved_call);

/// Tells what each call and fault of a run has to do with its failure.
class Bearings {
 public:
  Bearings(const std::optional<model::Failure>& failure, const History& history);

  [[nodiscard]] ShownCall::Bearing of(const ApiCall& call) const;
  [[nodiscard]] ShownCall::Bearing of(const FaultWindow& fault) const {
    return bearing_of(fault, starts_.contains(fault.call));
  }

 private:
  // Of the involved calls.
  model::FailureKeys keys_{};
  std::set<ClientId> clients_{};
  std::set<Position> starts_{};
  std::optional<Position> owed_{};
  std::optional<Position> shown_rejected_{};
};

}  // namespace causalcheck
