#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/store/runtime.h"
#include "harness/workload/table/kind_table.h"

namespace causalcheck {

/// Keeps account of the work that each kind of a deck has had, and says which one is due.
///
/// A kind is due in the middle of its next run, so a costly kind waits until the others have had
/// enough. Until its first run, its cost is guessed from its card and from the runs of the others.
class KindShares {
 public:
  /// `earlier` is the work of the kinds before a checkpoint, by their names. The runs without
  /// faults get `head_start` before any other kind, and on top of their share.
  KindShares(const KindDeck& deck, const std::map<std::string, Time>& earlier, Time head_start);

  /// The kind that is furthest behind its share. With `only_short`, that of the short scripts and
  /// cascades.
  [[nodiscard]] KindOfRun next(bool only_short) const;
  /// The same among the kinds that have had no run yet, or less than their share of `budget`.
  [[nodiscard]] std::optional<KindOfRun> next_owed(Time budget) const;
  /// What `kind` still lacks of its share of `work`.
  [[nodiscard]] Time lack_of(KindOfRun kind, Time work) const;

  void begin_seed(KindOfRun kind);
  /// A seed that was left out has `runs` false.
  void end_seed(KindOfRun kind, Time took, bool runs);

 private:
  struct Account {
    KindDeck::Card card{};
    Time earlier{};
    Time spent{};
    std::uint64_t seeds = 0;  // that have run
    std::uint64_t seeds_left_out = 0;
    std::uint32_t running = 0;
  };

  [[nodiscard]] std::size_t place_of(KindOfRun kind) const;
  /// The work of the whole campaign at which the next run of `account` is due.
  [[nodiscard]] Time due_at(const Account& account) const;
  template <class Fits>
  [[nodiscard]] std::optional<KindOfRun> first_due(Fits fits) const;

  std::vector<Account> accounts_{};
  double all_shares_ = 0;
  Time all_spent_{};
  std::uint64_t all_costs_ = 0;  // of the cards of the seeds that have run
};

}  // namespace causalcheck
