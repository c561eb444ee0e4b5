#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "harness/workload/plan/fault_kind.h"
#include "harness/workload/plan/shape_draws.h"

namespace causalcheck {

/// The sites of a store's file calls that a campaign has seen, and the faults that it has aimed at
/// each. It decides which site is next, for stores in folders and for servers. Thread-safe.
///
/// A survey is a run that lists sites. Its seed *owes* runs until each of them has had a fault at
/// its last and its first call, and one more try if none of those has hit. Further sites that
/// differ from it only in their stack are owed one fault each.
class SiteLedger {
 public:
  struct Site {
    FaultKind fault = FaultKind::kIoError;
    std::string name{};       // "maintain: fsync of *.log"
    std::uint32_t stack = 0;  // as in SeenFileCall
    auto operator<=>(const Site&) const = default;
  };
  /// How many calls of each site a fault can be aimed at.
  using Survey = std::map<Site, std::size_t>;
  struct Turn {
    Site site{};
    std::uint32_t tries = 0;  // before this one
    std::size_t call = 0;     // which one of the site, from 0
    /// An I/O error then fails one call whole, and a sync drops its data. A store that overlooks an
    /// error would be saved by a second one, or by its retry of a short write.
    bool is_plain = true;
  };

  void add_survey(std::uint64_t seed, const Survey& survey);
  /// Up to `count` different sites of `survey`. Those that are owed come first, then those with
  /// the fewest tries, and then the earlier stacks of a name, whose runs are shorter.
  [[nodiscard]] std::vector<Turn> take_turns(const Survey& survey, std::size_t count,
                                             ShapeDraws& draws);
  void note_hit(const Site& site);

  /// How many sites of `survey` are owed a try.
  [[nodiscard]] std::size_t owed_in(const Survey& survey) const;
  [[nodiscard]] std::set<std::uint64_t> seeds_that_owe() const;
  /// The fewest tries that any site has had; 0 before the first survey.
  [[nodiscard]] std::uint32_t fewest_tries() const;

 private:
  struct Account {
    std::uint32_t tries = 0;
    bool was_hit = false;
    std::uint32_t rank = 0;  // so many sites of its name were listed before it
  };

  // These need `mutex_`.
  [[nodiscard]] bool is_owed(const Survey::value_type& site) const;
  [[nodiscard]] bool owes(const Survey& survey) const;

  mutable std::mutex mutex_{};
  std::map<Site, Account> accounts_{};
  std::map<std::uint64_t, Survey> surveys_{};  // by seed; those that owe nothing may be gone
};

}  // namespace causalcheck
