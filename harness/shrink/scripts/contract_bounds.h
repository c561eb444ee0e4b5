#pragma once

#include "checker/history.h"
#include "checker/model/table_offer.h"
#include "harness/workload/plan/call_script.h"

namespace causalcheck {

/// Keeps the smaller forms of a failure inside the store's contract.
///
/// The contract may depend on the drawn options. Without an option, the same calls can have
/// arguments that the store never promised to take, and then fail on a correct store too.
class ContractBounds {
 public:
  explicit ContractBounds(const History& original);

  /// Whether the calls of `candidate` are legal for the store that it opened.
  [[nodiscard]] bool contain(const History& candidate) const;
  /// False if `script` makes a call that could wait for an open transaction, and must not be run.
  [[nodiscard]] bool allow(const CallScript& script) const;

 private:
  TableOffer offer_{};              // of the original
  bool has_declared_types_ = true;  // its keys and values do
};

}  // namespace causalcheck
