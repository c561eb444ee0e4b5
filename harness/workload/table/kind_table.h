#pragma once

// The kinds of run: which stores get each one, and how much of a campaign it takes.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/model/table_offer.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

inline constexpr FaultSet kWithImages{FaultKind::kCrash, FaultKind::kPowerLoss,
                                      FaultKind::kCorruption};

/// kind_table.cc says what each one does.
enum class KindOfRun : std::uint8_t {
  // Short scripts of a table's verbs.
  kMap,
  kQueue,
  kLog,
  kOperations,
  kTransactions,
  kWatches,
  kChains,
  kEffects,
  kSet,
  // Other kinds that ordinary seeds get.
  kOverwrites,
  kBurst,
  kLife,
  kGenerations,
  kBlockEnds,
  kSizes,
  kCrashImages,
  kIoErrors,
  kSweep,
  kNoFaults,
  kCascade,
  // These come on top of the ordinary seeds; see targets.h.
  kSmallProgram,
  kEachFault,
  kRace,
  kTour,
  kCounterTour,
  kNamespaceTour,
  kQueueTour,
  kWatchTour,
  kOperationTour,
  kOptionTour,
  kRangeTour,
};

constexpr bool is_short_script(KindOfRun kind) { return kind <= KindOfRun::kSet; }
constexpr bool is_only_targeted(KindOfRun kind) { return kind >= KindOfRun::kSmallProgram; }
constexpr bool is_tour(KindOfRun kind) { return kind >= KindOfRun::kTour; }
/// Such a run tests nothing unless it gets to its end.
constexpr bool is_at_scale(KindOfRun kind) {
  using enum KindOfRun;
  return kind == kGenerations || kind == kBlockEnds || kind == kSizes;
}

[[nodiscard]] std::string_view to_string(KindOfRun kind);
[[nodiscard]] std::optional<KindOfRun> parse_kind_of_run(std::string_view name);
[[nodiscard]] std::vector<std::string> names_of_all_kinds();
/// None if `plan` names no kind, or one that this version does not know.
[[nodiscard]] inline std::optional<KindOfRun> kind_of(const Plan& plan) {
  return parse_kind_of_run(plan.kind);
}

/// The store, as far as it decides about kinds.
struct StoreTraits {
  const ApiMenu* table = nullptr;  // with default options; null for an older adapter
  bool is_in_folder = false;       // and its file calls are watched
  bool takes_strings = true;       // it has put and get of strings
};

/// The kinds that the ordinary seeds of one campaign get.
///
/// Each kind has a share of the work. Seeds are dealt out so that runs of the usual cost would
/// reach those shares, and so that any few seeds in a row have about that mix. A campaign with a
/// time budget leaves out seeds to correct for the real costs.
class KindDeck {
 public:
  struct Card {
    KindOfRun kind{};
    std::uint32_t share = 0;  // of the work, beside the shares of the other cards
    std::uint32_t cost = 0;   // of a usual run, in hundredths of a short script
  };

  KindDeck(const PlanOptions& options, const StoreTraits& store);

  /// Empty if the options name a kind that the store cannot have.
  [[nodiscard]] const std::vector<Card>& cards() const { return cards_; }
  /// REQUIRES: there are cards.
  [[nodiscard]] KindOfRun kind_of(std::uint64_t seed, bool has_long_fault = false) const;
  /// Whether the calls of two clients can overlap inside the store.
  [[nodiscard]] bool can_race() const { return can_race_; }
  /// Whether it is a cluster that gets runs of KindOfRun::kSweep, on top of its ordinary seeds.
  [[nodiscard]] bool sweeps_nodes() const { return sweeps_nodes_; }

 private:
  std::vector<Card> cards_{};
  std::vector<Card> with_long_fault_{};
  bool can_race_ = false;
  bool sweeps_nodes_ = false;
};

/// Draws one of the short scripts that `menu` and `plan` allow. None if they allow none.
[[nodiscard]] std::optional<KindOfRun> draw_short_script(const ApiMenu& menu, const Plan& plan,
                                                         bool is_calm, ShapeDraws& draws);

/// Whether `menu` and `plan` have what a short script of this kind needs.
[[nodiscard]] bool can_run(KindOfRun kind, const ApiMenu& menu, const Plan& plan);
/// The same for a kind at scale.
[[nodiscard]] bool can_scale(KindOfRun kind, const ApiMenu& menu);
/// Whether the store may lay its records out in blocks, and reads them again after a restart.
[[nodiscard]] bool has_blocks(const ApiMenu& menu);

/// Whether few of a table's calls can overlap in its store.
[[nodiscard]] bool is_synchronous(const TableOffer& offer);

}  // namespace causalcheck
