#pragma once

#include <map>

#include "checker/model/map_state.h"

namespace causalcheck::model {

/// Keeps the check of a map linear where versions pile up: in stores with stale reads, and after
/// writes without an answer. No read can tell two versions apart if the rest of the history shows
/// neither value, so the first and the last of such versions stand for all of them.
class VersionPruner {
 public:
  VersionPruner(const History& history, const Contract& contract)
      : history_(history), contract_(contract) {}

  /// The calls on the key of `cell` that ended before `now` have been checked.
  void prune(Cell& cell, Position now);

 private:
  void read_history();
  void note_shown(const Datum& value, Position end, int depth);

  const History& history_;
  const Contract& contract_;
  std::map<Datum, Position> shown_until_{};  // empty until it is needed
  bool derives_values_ = false;              // so a value may show as a part of another
};

}  // namespace causalcheck::model
