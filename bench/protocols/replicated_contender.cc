// One log that a leader orders: each participant has a replica beside it, and writes to the leader.
#include <algorithm>
#include <string>
#include <vector>

#include "adapters/protocols/replicated/replica_group.h"
#include "bench/protocols/contender.h"

namespace causalcheck {
namespace {

class ReplicatedContender final : public Contender {
 public:
  ReplicatedContender(const Field& field, const ReplicatedSettings& settings)
      : group_(settings), way_(field.links), is_written_(field.keys, false) {}

  void read(std::uint32_t, std::uint32_t, Runtime&) override {}  // the log has one order for all
  void write(std::uint32_t participant, std::uint32_t key, Runtime& runtime) override {
    const auto number = static_cast<std::uint32_t>(positions_.size());
    const bool is_leaders = participant == group_.leader();
    const Time at = is_leaders ? runtime.now() : arrival_at_leader(runtime);
    positions_.push_back(kOnItsWay);
    const auto behind = std::upper_bound(requests_.begin(), requests_.end(), at,
                                         [](Time a, const Request& b) { return a < b.at; });
    requests_.insert(behind, {at, number, key});
    // The request and its answer, the record to all others, and their acknowledgements.
    messages_ += (is_leaders ? 0U : 2U) + 2 * (sites() - 1);
    if (!is_written_[key]) ++keys_written_;
    is_written_[key] = true;
  }
  void advance(Runtime& runtime) override {
    const std::string value(kValueBytes, 'v');
    while (!requests_.empty() && requests_.front().at <= runtime.now()) {
      const Request request = requests_.front();
      requests_.erase(requests_.begin());
      group_.advance(request.at);
      positions_[request.write] =
          group_.append(group_.leader(), request.key, value, false, runtime).position;
    }
    group_.advance(runtime.now());
  }
  [[nodiscard]] std::uint32_t sites() const override { return group_.size(); }
  [[nodiscard]] bool shows(std::uint32_t site, std::uint32_t write) const override {
    return positions_[write] != kOnItsWay && group_.visible(site) > positions_[write];
  }
  [[nodiscard]] Costs costs(Time) const override {
    // The view, the position in the log and the slot.
    const std::uint64_t metadata = 3 * kNumberBytes;
    Costs costs;
    costs.messages = messages_;
    costs.metadata_bytes = messages_ * metadata;
    // Every replica keeps the whole log.
    const std::uint64_t log = positions_.size() * (metadata + kNumberBytes + kValueBytes);
    costs.kept_bytes = sites() * (log - keys_written_ * kValueBytes);
    return costs;
  }

 private:
  struct Request {
    Time at{};
    std::uint32_t write = 0;
    std::uint32_t key = 0;
  };
  static constexpr std::size_t kOnItsWay = ~std::size_t{0};

  Time arrival_at_leader(Runtime& runtime) {
    Time sent = runtime.now();
    while (true) {
      const Transit transit = way_.transmit(sent, runtime);
      if (transit.copies > 0) return transit.times[0];
      sent += way_.round_trip();
    }
  }

  ReplicaGroup group_;
  Link way_;  // of a request to the leader
  std::vector<Request> requests_{};
  std::vector<std::size_t> positions_{};  // by write
  std::vector<bool> is_written_;          // by key
  std::uint64_t keys_written_ = 0;
  std::uint64_t messages_ = 0;
};

}  // namespace

std::vector<Entrant> replicated_entrants() {
  return {{"replicated", [](const Field& field, Runtime&) {
             ReplicatedSettings settings;
             settings.replicas = field.participants;
             settings.read_from = ReadFrom::kFollower;
             settings.lag_low = field.links.delay_low;
             settings.lag_high = field.links.delay_high;
             settings.loss_permille = field.links.loss_permille;
             return std::make_unique<ReplicatedContender>(field, settings);
           }}};
}

}  // namespace causalcheck
