#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "checker/model/contract.h"

// Write transactions that stay open across calls.
//
// Many engines have one writer, or one connection. A call beside an open transaction would block
// there, or become a part of it. So a run has one transaction at a time, and no other call
// meanwhile, except for reads of a store that declares isolation. The model can then take a commit
// as one atomic batch. A cursor of a handle is closed before that handle. Calls are named by their
// index in History::api_calls.

namespace causalcheck::model {

/// Checks that a sequence of calls keeps to that rule.
class TransactionRule {
 public:
  explicit TransactionRule(bool is_isolated) : is_isolated_(is_isolated) {}

  /// Takes the next call, and returns whether it is allowed.
  [[nodiscard]] bool admits(const Invocation& call);
  [[nodiscard]] bool is_open() const { return !open_.is_null(); }
  /// The store's process has been replaced.
  void restart() { *this = TransactionRule(is_isolated_); }

 private:
  bool is_isolated_;
  Datum open_{};
  std::map<Datum, Datum> parents_{};  // of the open snapshots and cursors
};

/// The first call that breaks the rule, or null. Such a history says nothing about its store.
[[nodiscard]] const ApiCall* call_beside_transaction(const History& history);

/// Whether the result of a write of one key says that its condition did not hold.
[[nodiscard]] bool has_declined(const ApiCall& write, const Contract& contract);

/// What a call on a handle writes to the store itself, as calls of the store at its own time.
struct StoreWrites {
  std::vector<ApiCall> with_call{};  // they take effect if the call does
  std::vector<ApiCall> uncertain{};  // each may take effect at any later time, or never
};
[[nodiscard]] StoreWrites store_writes_of(std::size_t call, const History& history,
                                          const Contract& contract);

/// Whether an earlier step of its transaction failed. The store may then refuse the rest.
[[nodiscard]] bool follows_failed_step(std::size_t call, const History& history);

}  // namespace causalcheck::model
