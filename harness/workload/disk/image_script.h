#pragma once

#include <cstddef>
#include <optional>

#include "harness/faults/disk_faults.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Each is a request, and the images are judged with all of them.
inline constexpr std::size_t kAgingCallsMax = 800;

/// The script of a run whose crash images are opened.
struct ImageScript {
  CallScript calls{};  // one after another
  CallScript reads{};  // what is asked of each image
  /// A write of a new value that `reads` would show, for after a recovery.
  std::optional<ScriptEntry> later_write{};
  /// So many of `calls` only make the store old. No images are taken of those.
  std::size_t aging_calls = 0;

  [[nodiscard]] CallScript whole() const;
  /// The calls up to `fault`, that fault, and the reads.
  [[nodiscard]] CallScript up_to(const ImageCase& fault) const;
  /// The same, with `later_write` and a power loss before the reads. A recovery that
  /// leaves a torn record in place, or a file unsynced, reads well and loses only later writes.
  [[nodiscard]] CallScript continued_after(const ImageCase& fault) const;
  /// The calls up to `fault`, that fault, reads, a power loss before any write, and reads.
  [[nodiscard]] CallScript reread_after(const ImageCase& fault) const;
  /// How many of `reads`, the last ones, check expiry or call `invariant`. A store need not be
  /// sound after its files were damaged, so they do not follow a corruption.
  [[nodiscard]] std::size_t strict_reads() const;
  /// Whether the reads leave the store as it is, so that they can meet a damaged file.
  [[nodiscard]] bool only_reads() const;
};

/// A script of `plain_menu` that has reads, as plain calls.
[[nodiscard]] ImageScript lowered(const ImageScript& script);

/// Mostly makes the plain values of `script` long enough to span sectors.
void lengthen_values(const Pools& pools, ShapeDraws& draws, CallScript& script);

/// Takes up to `length` calls that may change files from a table's script, which has one client and
/// no faults. Some values are made long enough to span sectors.
[[nodiscard]] ImageScript image_script_of(const CallScript& drawn, const ApiMenu& menu,
                                          std::size_t length, ShapeDraws& draws);

/// Makes `script` begin with keys that it writes only once, and read them. So most files and pages
/// of the store hold something whose loss shows. It does nothing unless `script` is of a map.
void add_witnesses(const ApiMenu& menu, ImageScript& script);

/// Makes `script` begin with `kAgingCallsMax` writes of long values, and read their keys. False if
/// it is of neither a map with room for those nor a log.
[[nodiscard]] bool add_aging(const ApiMenu& menu, ShapeDraws& draws, ImageScript& script);

/// `image_script_of` for a long life: its calls up to some point after the fill, of which only the
/// last `length` get images. It has no calls if the life has too few.
[[nodiscard]] ImageScript image_script_of_life(const CallScript& life, const ApiMenu& menu,
                                               std::size_t length, ShapeDraws& draws);

}  // namespace causalcheck
