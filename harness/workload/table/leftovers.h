#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "harness/workload/table/foreign_data.h"

namespace causalcheck {

/// Whether some method reaches beyond the keys that have a run's prefix.
[[nodiscard]] bool reaches_other_runs(const TableOffer& offer);
/// Whether a write may reach some client of the store only later.
[[nodiscard]] bool may_show_writes_late(const TableOffer& offer);

/// What runs have written to a store that outlives them, and its removal through the store's verbs.
class Leftovers {
 public:
  /// `call` is as the store gets it. Only keys with `prefix` are the run's.
  void note_call(const ApiCall& call, const TableOffer& offer, const std::string& prefix);
  /// A write has no answer, so it may take effect after the removal.
  void note_unanswered_write() { has_open_write_ = true; }
  /// A library has written keys of its own, and has removed them if it could.
  void note_unknown_keys() { spaces_.emplace(); }

  [[nodiscard]] bool is_empty() const { return spaces_.empty(); }
  /// Whether something may be left after `remove` that would change the results of a later run.
  [[nodiscard]] bool may_outlast_removal(const StoreAccess& store) const;

  /// Deletes the noted keys, and forgets all notes. In an owned store it also drains the queue, and
  /// calls `clear` if nothing else deletes. Errors: as of `send_all`.
  [[nodiscard]] Result<void> remove(const StoreAccess& store, const SendCalls& send);

 private:
  /// By the client that removes them, and each behind its namespace.
  std::map<std::uint32_t, std::set<std::pair<Datum, Datum>>> keys_{};
  std::set<Datum> spaces_{};    // that were written to
  std::set<Datum> messages_{};  // the handles of those that may await an ack
  Datum transaction_{};         // the handle of the open one
  bool has_queue_ = false;
  bool has_open_write_ = false;
  bool has_hidden_state_ = false;  // that no verb removes: a moved clock, or that of an operation
};

}  // namespace causalcheck
