#include "harness/run/schedule/picking/picker.h"

#include <algorithm>
#include <array>
#include <cassert>

namespace causalcheck {

namespace {

constexpr std::uint32_t kClientsMax = 1U << 20;
// Ranks: what the order lists, then the others by number, then those that dropped.
constexpr std::uint64_t kUnlistedRank = std::uint64_t{1} << 32;
constexpr std::uint64_t kDroppedRank = std::uint64_t{1} << 33;
// A step begins a nap so often. That lasts 4 steps of the others, or up to so many doublings of it.
constexpr std::uint32_t kNapOneIn = 6;
constexpr std::uint32_t kNapDoublings = 4;
// What a swarm run draws from. Its own way is that of naps.
constexpr std::array kSwarmWays{StrategyKind::kUniform, StrategyKind::kStay, StrategyKind::kSwarm};
constexpr std::array kStormBegins{0U, 0U, 16U, 64U};
constexpr std::uint32_t kStormAnswers = 32;
constexpr std::uint32_t kValuesAtAnEnd = 4;

}  // namespace

void Picker::begin(const Strategy& strategy, Choices& choices) {
  way_ = strategy.kind;
  storm_ = {};
  if (strategy.kind == StrategyKind::kSwarm) {
    way_ = kSwarmWays[choices.unrecorded_bits() % kSwarmWays.size()];
    storm_.after = kStormBegins[choices.unrecorded_bits() % kStormBegins.size()];
    storm_.answers = kStormAnswers;
    storm_.quarters = 1 + Choices::bounded(choices.unrecorded_bits(), 3);
  }
  if (way_ == StrategyKind::kRarePaths) rare_paths_.begin(choices);
  strategy_ = &strategy;
  ready_.clear();
  ready_clients_.clear();
  held_.clear();
  known_ = 0;
  change_points_.clear();
  next_change_ = 0;
  steps_ = 0;
  stall_ = Stall::kOver;
  own_steps_ = 0;
  others_steps_ = 0;
  detours_ = 0;
  lots_.clear();
  if (strategy.kind == StrategyKind::kPriorities || strategy.kind == StrategyKind::kDetours) {
    change_points_ = strategy.change_points;
    std::sort(change_points_.begin(), change_points_.end());
  }
  if (strategy.kind == StrategyKind::kStall && strategy.stall_length != 0) {
    stall_ = Stall::kAhead;
    if (strategy.stall_at == 0) begin_stall(Time::zero());
  }
}

void Picker::know(std::uint32_t client) {
  assert(client < kClientsMax);
  if (client >= clients_.size()) clients_.resize(client + std::size_t{1});
  for (; known_ <= client; ++known_) {
    clients_[known_].ready.clear();
    const auto listed = std::find(strategy_->order.begin(), strategy_->order.end(), known_);
    clients_[known_].rank = listed == strategy_->order.end()
                                ? kUnlistedRank + known_
                                : static_cast<std::uint64_t>(listed - strategy_->order.begin());
  }
}

void Picker::add(std::uint32_t fiber, std::uint32_t client) {
  if (stalls(client)) {
    held_.insert(fiber);
  } else {
    add_candidate(fiber, client);
  }
}

void Picker::add_candidate(std::uint32_t fiber, std::uint32_t client) {
  ready_.insert(fiber);
  IdSet& of_client = clients_[client].ready;
  ready_clients_.insert_if(of_client.empty(), client);
  of_client.insert(fiber);
}

void Picker::remove(std::uint32_t fiber, std::uint32_t client) {
  if (stalls(client)) {
    held_.erase(fiber);
    return;
  }
  ready_.erase(fiber);
  clients_[client].ready.erase(fiber);
  ready_clients_.erase_if(clients_[client].ready.empty(), client);
}

void Picker::strategy_step(std::uint32_t client, Time now) {
  while (next_change_ < change_points_.size() && change_points_[next_change_] <= steps_) {
    clients_[client].rank = kDroppedRank + next_change_;
    ++next_change_;
  }
  if (stall_ == Stall::kOn && client != strategy_->stalled_client) {
    if (++others_steps_ == strategy_->stall_length) end_stall();
  } else if (stall_ == Stall::kAhead && client == strategy_->stalled_client) {
    if (++own_steps_ == strategy_->stall_at) begin_stall(now);
  }
}

void Picker::begin_stall(Time now) {
  stall_ = Stall::kOn;
  stall_began_ = now;
  const std::uint32_t client = strategy_->stalled_client;
  if (client >= known_ || clients_[client].ready.empty()) return;
  for (const std::uint32_t fiber : clients_[client].ready) {
    ready_.erase(fiber);
    held_.insert(fiber);
  }
  clients_[client].ready.clear();
  ready_clients_.erase(client);
}

void Picker::end_stall() {
  assert(stalling());
  stall_ = Stall::kOver;
  for (const std::uint32_t fiber : held_) add_candidate(fiber, strategy_->stalled_client);
  held_.clear();
}

[[gnu::flatten]] std::uint32_t Picker::pick(Choices& choices, std::uint32_t current) {
  const std::uint32_t n = ready_.size();
  if (n == 0) return kNobody;
  if (n == 1) return ready_.nth(0);
  // Between places in the order of ids and candidates, the first of which is the current fiber.
  const std::uint32_t own = current == kNobody ? 0 : ready_.rank(current);
  std::uint32_t decided = kNobody;
  const std::uint32_t index = choices.next_by(n, [&] {
    decided = decide(choices, current);
    const std::uint32_t place = ready_.rank(decided);
    return std::uint32_t{place != own} * (place + std::uint32_t{place < own});
  });
  if (decided != kNobody) return decided;
  return ready_.nth(index == 0 ? own : index - (index <= own ? 1 : 0));
}

std::uint32_t Picker::decide(Choices& choices, std::uint32_t current) {
  switch (way_) {
    case StrategyKind::kPartialOrder:
      return highest_lot(choices);
    case StrategyKind::kSwarm:
      return one_awake(choices, current);
    case StrategyKind::kRarePaths:
      return rare_paths_.pick(ready_, current == kNobody ? std::nullopt : std::optional(current));
    case StrategyKind::kStay:
      if (current != kNobody && Choices::bounded(choices.unrecorded_bits(), 2) == 0) return current;
      break;
    case StrategyKind::kDetours:
      // One draw that is thrown away gives all later ones another meaning.
      for (; detours_ < next_change_; ++detours_) choices.unrecorded_bits();
      break;
    default:
      break;
  }
  std::uint64_t bits = choices.unrecorded_bits();
  std::uint32_t client = 0;
  if (strategy_->kind == StrategyKind::kPriorities) {
    client = first_by_rank();
  } else {
    client = ready_clients_.nth(Choices::bounded(bits, ready_clients_.size()));
    bits <<= 32;
  }
  const IdSet& of_client = clients_[client].ready;
  return of_client.nth(Choices::bounded(bits, of_client.size()));
}

std::uint32_t Picker::draw(Choices& choices, std::uint32_t n) {
  if (storm_.answers == 0 || n <= 2 * kValuesAtAnEnd) return choices.next(n);
  if (storm_.after > 0) {
    --storm_.after;
    return choices.next(n);
  }
  return choices.next_by(n, [&] {
    const std::uint64_t bits = choices.unrecorded_bits();
    if (bits % 4 >= storm_.quarters) return Choices::bounded(bits, n);
    --storm_.answers;
    return (Choices::bounded(bits, 2 * kValuesAtAnEnd) + n - kValuesAtAnEnd) % n;
  });
}

std::uint32_t Picker::highest_lot(Choices& choices) {
  std::uint32_t best = ready_.nth(0);
  for (const std::uint32_t fiber : ready_) {
    if (fiber >= lots_.size()) lots_.resize(fiber + std::size_t{1});
    if (lots_[fiber] == 0) lots_[fiber] = choices.unrecorded_bits();
    if (lots_[fiber] > lots_[best]) best = fiber;
  }
  lots_[best] = 0;
  return best;
}

// Any that does not nap; when all do, the one that wakes first.
std::uint32_t Picker::one_awake(Choices& choices, std::uint32_t current) {
  std::uint32_t best = kNobody;
  std::uint64_t least = 0;
  for (const std::uint32_t fiber : ready_) {
    if (fiber >= lots_.size()) lots_.resize(fiber + std::size_t{1});
    const std::uint64_t bits = choices.unrecorded_bits();
    if (fiber == current && lots_[fiber] <= steps_) {
      const std::uint32_t nap = Choices::bounded(bits, kNapOneIn * kNapDoublings);
      if (nap < kNapDoublings) lots_[fiber] = steps_ + (4U << nap);
    }
    const std::uint64_t turn =
        std::max<std::uint64_t>(lots_[fiber], steps_) << 16U | (bits & 0xFFFFU);
    if (best != kNobody && turn >= least) continue;
    best = fiber;
    least = turn;
  }
  return best;
}

std::uint32_t Picker::first_by_rank() const {
  return *std::min_element(
      ready_clients_.begin(), ready_clients_.end(),
      [&](std::uint32_t a, std::uint32_t b) { return clients_[a].rank < clients_[b].rank; });
}

}  // namespace causalcheck
