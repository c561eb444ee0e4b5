#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "checker/model/map_state.h"

// Stores whose writes are durable only after `sync`.
//
// A sync covers the writes that its session has made since the store was opened or reported an I/O
// error. A crash may undo any of the others, in any order, but an atomic call only as a whole. The
// history alone tells which writes those are. The model of a map keeps the versions that they
// replace, and makes them readable again at each crash.

namespace causalcheck::model {

/// A span in which the store may lose its unsynced writes.
struct LossWindow {
  Position start = 0;
  Position end = 0;
  bool follows_call = false;  // if it began during a call that succeeded, the call came first
  bool is_final = false;      // what survives it is durable
  bool is_kill = false;       // it takes nothing that the store has written to its files
};

struct UnsyncedCalls {
  std::vector<LossWindow> losses{};  // by start; empty if every write is durable by itself
  std::vector<bool> undoable{};

  /// `call` is an index into History::api_calls.
  [[nodiscard]] bool may_undo(std::size_t call) const {
    return call < undoable.size() && undoable[call];
  }
};

[[nodiscard]] UnsyncedCalls unsynced_calls(const History& history, const Contract& contract);

/// A span in which the store may undo `calls`, which ascend.
struct PossibleLoss {
  Position start = 0;
  Position end = 0;
  std::vector<std::size_t> calls{};
};

/// By start. Beside the unsynced writes they have those without a response, which a recovery may
/// show before they are durable.
[[nodiscard]] std::vector<PossibleLoss> possible_losses(const History& history,
                                                        const Contract& contract);

/// The calls before a successful write may have been undone, for the models that cannot undo one.
/// None if that never happens.
[[nodiscard]] std::optional<History> before_first_loss(const History& history,
                                                       const Contract& contract);

/// Adds those of `versions` that `to` lacks, before its own.
void add_missing_versions(const std::vector<Version>& versions, std::vector<Version>& to);

/// Lets reads show what unsynced writes have replaced, and forgets all handles.
void undo_unsynced(MapState& state);

/// A read has narrowed the versions of one key from `before` to `after`. If that tells whether an
/// atomic call has survived, the same goes for its other keys in `space`.
void narrow_atomic_calls(const std::vector<Version>& before, const std::vector<Version>& after,
                         Space& space);

}  // namespace causalcheck::model
