#pragma once

#include <cstdint>

#include "checker/model/table_offer.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

inline constexpr FaultSet kWithImages{FaultKind::kCrash, FaultKind::kPowerLoss,
                                      FaultKind::kCorruption};

/// Of a store in a folder.
inline constexpr std::uint64_t kSeedsPerLife = 8;

enum class KindOfRun : std::uint8_t {
  kCrashImages,   // a short script; then the store opens each folder that a fault could have left
  kIoErrors,      // a short script with an I/O error at every third write
  kLife,          // one store that is filled, drained and rewritten
  kBurst,         // clients repeat conflicting calls in tight loops
  kSmallProgram,  // one call of a simulation is held at a gate
  kGenerations,   // more than 100 reopenings or commits, one after another
  kBlockEnds,     // short records lie across the ends of blocks
  kSizes,         // values of about a block, and one of over 1 MiB
  kCascade,
  kScript,  // of a table's verbs: one of the kinds below
  kMap,
  kQueue,
  kOperations,
  kTransactions,
  kWatches,
  kChains,
  kEffects,  // writes that have to show although reads may be stale
  kAbsence,  // keys are overwritten and deleted while a node is away
  kSet,      // each key is put once
};

constexpr bool is_at_scale(KindOfRun kind) {
  using enum KindOfRun;
  return kind == kGenerations || kind == kBlockEnds || kind == kSizes;
}

/// What decides which kinds of run a store can have.
struct StoreTraits {
  bool is_in_folder = false;
  bool takes_strings = true;       // it has put and get of strings
  const ApiMenu* table = nullptr;  // with default options
  bool is_table = false;           // without `table`: it may have runs at scale
};

/// Chooses the kind of run for `plan`, as draw_plan made it.
[[nodiscard]] KindOfRun kind_of_run(const PlanOptions& options, const Plan& plan,
                                    const StoreTraits& store);

/// Whether this run of nodes probes each kind of write, and restarts all nodes right after it.
/// Seeds take turns, so that the shortest default campaign has one.
[[nodiscard]] bool restarts_after_writes(const ApiMenu& menu, std::uint64_t seed);

/// Draws the kind of a script, given the faults that meet its calls. KindOfRun::kScript if `menu`
/// allows none.
[[nodiscard]] KindOfRun kind_of_script(const ApiMenu& menu, const Plan& plan, bool is_calm,
                                       ShapeDraws& draws);

/// Whether `menu` and `plan` have what a script of this kind needs.
[[nodiscard]] bool can_run(KindOfRun kind, const ApiMenu& menu, const Plan& plan);

/// The same for a kind at scale.
[[nodiscard]] bool can_scale(KindOfRun kind, const ApiMenu& menu);
/// Whether the store may lay its records out in blocks, and reads them again after a restart.
[[nodiscard]] bool has_blocks(const ApiMenu& menu);

/// Whether few of a table's calls can overlap in its store.
[[nodiscard]] bool is_synchronous(const TableOffer& offer);

}  // namespace causalcheck
