#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "harness/workload/plan/choices.h"
#include "harness/workload/plan/guide.h"

namespace causalcheck {

/// A schedule in which some calls run alone, some are interrupted once or twice, and some are
/// interleaved at every step. A uniform one hardly ever lets a long call finish first.
class RandomSchedule final : public Guide {
 public:
  explicit RandomSchedule(Choices& draws)
      : draws_(draws),
        fault_one_in_(4U << draws.next(3)),
        faults_left_(1 + draws.next(2)),
        begins_alone_(draws.next(2) == 0) {}

  /// Injects one fault only, at the place with this number among those where one can strike. A
  /// client that it pauses goes on just before the last of the script's `calls`.
  void aim_at(std::uint32_t site, std::uint32_t calls) {
    aim_ = site;
    aimed_calls_ = calls;
  }
  /// How many such places the run has had.
  [[nodiscard]] std::uint32_t sites() const { return sites_; }
  [[nodiscard]] std::uint32_t calls() const { return calls_; }

  void run_begins(std::string_view) override {}
  void program_begins() override { is_guided_ = true; }
  void program_ends() override { is_guided_ = false; }
  void touched(const Touches&) override {}
  void falls_asleep() override {}
  void call_begins() override {
    switch_permille_ = std::exchange(begins_alone_, false) ? 0 : kSwitchPermilles[draws_.next(4)];
  }
  void call_ends() override { switch_permille_ = kAlways; }
  void pause_may_follow() override {
    next_ = Draw::kPause;
    ++calls_;
  }
  void fault_may_strike(FaultSet kinds) override {
    next_ = Draw::kFault;
    kinds_ = kinds;
  }

  std::uint32_t pick(std::span<const std::uint32_t> fibers) override {
    if (!is_guided_) return 0;
    auto index = static_cast<std::uint32_t>(std::ranges::find(fibers, fiber_) - fibers.begin());
    if (index == fibers.size() && begins_alone_) {
      index = static_cast<std::uint32_t>(std::ranges::min_element(fibers) - fibers.begin());
    } else if (index == fibers.size() || draws_.chance(switch_permille_)) {
      index = draws_.next(static_cast<std::uint32_t>(fibers.size()));
    }
    fiber_ = fibers[index];
    return index;
  }

  std::uint32_t draw(std::uint32_t n) override {
    const Draw kind = std::exchange(next_, Draw::kOther);
    if (kind == Draw::kParameter) return draws_.next(n) | (aim_ ? kLongPause : 0);
    if (!is_guided_) return 0;
    if (aim_ && sites_ > *aim_ && kind == Draw::kOther) return calls_ + 2 == aimed_calls_ ? 1 : 0;
    if (kind != Draw::kFault)
      return draws_.next(kind == Draw::kPause ? 16 : 3) == 0 ? draws_.next(n) : 0;
    const std::uint32_t site = sites_++;
    if (aim_ ? site != *aim_ : faults_left_ == 0 || draws_.next(fault_one_in_) != 0) return 0;
    --faults_left_;
    next_ = Draw::kParameter;
    return 1 + static_cast<std::uint32_t>(kinds_.nth(draws_.next(kinds_.size())));
  }

 private:
  enum class Draw : std::uint8_t { kOther, kPause, kFault, kParameter };
  static constexpr std::uint32_t kLongPause = 4;  // a bit of a storage fault's parameter
  static constexpr std::uint32_t kAlways = 1000;
  static constexpr std::array<std::uint32_t, 4> kSwitchPermilles{0, 150, 500, kAlways};

  Choices& draws_;
  const std::uint32_t fault_one_in_;
  std::optional<std::uint32_t> aim_{};
  std::uint32_t aimed_calls_ = 0;
  std::uint32_t sites_ = 0;
  std::uint32_t calls_ = 0;  // that have ended
  std::uint32_t faults_left_;
  bool begins_alone_;  // the first call of the first client, which often sets up the rest
  bool is_guided_ = false;
  std::uint32_t fiber_ = UINT32_MAX;
  std::uint32_t switch_permille_ = kAlways;
  Draw next_ = Draw::kOther;
  FaultSet kinds_{};
};

}  // namespace causalcheck
