#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "harness/run/schedule/picking/id_set.h"
#include "harness/workload/plan/choices.h"

namespace causalcheck {

/// The strategy `rare-paths`: it sends calls down the paths that they rarely take, and lets them
/// nap on the way. A part of the scheduler.
///
/// All that it sees of a backend is the order in which each call draws and yields. It tries the
/// values at the ends of a wide draw. Where the call then does something else than usual, the value
/// has opened a rare path, and is answered often from then on. Nothing is kept from run to run, so
/// a seed means one run.
class RarePaths {
 public:
  /// Forgets the last run, and draws the habits of this one. `choices` outlives the run.
  void begin(Choices& choices);

  /// What `fiber` does.
  void call_begins(std::uint32_t fiber);
  void call_ends(std::uint32_t fiber);
  void step(std::uint32_t fiber);
  /// The answer to its `choose(n)`; n is 2 or more.
  [[nodiscard]] std::uint32_t draw(std::uint32_t fiber, std::uint32_t n);

  /// Who of `ready` goes on. `current` is the running fiber, if it is among them.
  [[nodiscard]] std::uint32_t pick(const IdSet& ready, std::optional<std::uint32_t> current);

 private:
  /// What a fiber does next: one of these two, or a draw from so many values.
  using Action = std::uint32_t;
  static constexpr Action kStep = 0;
  static constexpr Action kEdgeOfCall = 1;

  /// All but the last are chances in 100.
  struct Habits {
    std::uint32_t rare_value = 0;     // that a draw gets one
    std::uint32_t same_value = 0;     // that a narrow draw is answered as the last time
    std::uint32_t stay = 0;           // that the running fiber goes on
    std::uint32_t nap = 0;            // that a step in a call begins one
    std::uint32_t sleepy_places = 0;  // that a place in a call has many more
    std::uint32_t nap_steps = 0;      // on average
  };
  /// What is known of the draws from `n` values.
  struct Range {
    std::uint32_t n = 0;
    std::uint32_t last = 0;
    std::optional<Action> usual{};      // what follows an ordinary value
    std::vector<std::uint32_t> rare{};  // values that lead elsewhere, or are untried
    /// Learns from what followed the answer `last`.
    void led_to(Action action);
  };
  struct alignas(32) Walker {  // so that counting them takes no division
    std::uint64_t place = 0;   // a hash of what its call has done so far; 0 outside of calls
    std::uint64_t wakes = 0;   // at this step
    Range* drew = nullptr;     // where that was the last thing it did
  };

  void add_walkers(std::uint32_t up_to);
  Walker& walker(std::uint32_t fiber);
  /// Notes that `fiber` does `action`, and learns where its last draw has led.
  Walker& does(std::uint32_t fiber, Action action);
  Range& range_of(std::uint32_t n);
  std::uint32_t below(std::uint32_t n) { return Choices::bounded(choices_->unrecorded_bits(), n); }
  bool percent(std::uint32_t chance) { return below(100) < chance; }

  Choices* choices_ = nullptr;
  Habits habits_{};
  std::uint64_t first_place_ = 0;  // another one in each run, so that other places are sleepy
  std::uint64_t steps_ = 0;
  std::uint32_t rare_answers_ = 0;
  bool a_call_ended_ = false;
  std::vector<Walker> walkers_{};   // by fiber
  std::array<Range, 61> ranges_{};  // by the remainder of n; a newcomer takes the place
};

}  // namespace causalcheck
