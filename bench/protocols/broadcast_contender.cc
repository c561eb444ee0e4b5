// Causal broadcast: each participant is a process, and applies what it delivers.
#include <chrono>
#include <string>
#include <vector>

#include "adapters/protocols/broadcast/group.h"
#include "bench/protocols/contender.h"

namespace causalcheck {
namespace {

class BroadcastContender final : public Contender {
 public:
  BroadcastContender(const Field& field, const BroadcastSettings& settings, Runtime& runtime)
      : clocks_(settings.clocks == ClockKind::kMatrix ? field.participants : 1),
        protocol_(make_protocol(settings.order)),
        group_(settings, *protocol_),
        has_(field.participants),
        seen_(field.participants, 0) {
    for (ProcessId id = 0; id < field.participants; ++id) {
      static_cast<void>(group_.join("P" + std::to_string(id), runtime));
    }
  }

  void read(std::uint32_t, std::uint32_t, Runtime&) override {}  // it depends on all it delivered
  void write(std::uint32_t participant, std::uint32_t key, Runtime& runtime) override {
    const std::string topic = std::to_string(key);
    const std::string value(kValueBytes, 'v');
    static_cast<void>(group_.broadcast(participant, {topic, value, false}, runtime));
    ++writes_;
  }
  void advance(Runtime& runtime) override {
    group_.advance(runtime);
    for (ProcessId id = 0; id < sites(); ++id) {
      group_.receive(id, runtime);
      const std::vector<BroadcastId>& delivered = group_.delivered(id);
      has_[id].resize(writes_, false);
      for (; seen_[id] < delivered.size(); ++seen_[id]) has_[id][delivered[seen_[id]]] = true;
    }
  }
  [[nodiscard]] std::uint32_t sites() const override {
    return static_cast<std::uint32_t>(has_.size());
  }
  [[nodiscard]] bool shows(std::uint32_t site, std::uint32_t write) const override {
    return write < has_[site].size() && has_[site][write];
  }
  [[nodiscard]] Costs costs(Time now) const override {
    // The sender, and clocks with a number for each process.
    const std::uint64_t metadata = (std::uint64_t{1} + clocks_ * sites()) * kNumberBytes;
    Costs costs;
    costs.messages =
        writes_ * (sites() - 1) + group_.metrics_of_all(now).retransmitted + group_.reports_sent();
    costs.metadata_bytes = costs.messages * metadata;
    // Every outbox keeps what it has sent, for those who join later, unless it may forget.
    std::uint64_t kept = writes_ + group_.stalled(now).size();
    for (ProcessId id = 0; id < sites(); ++id) kept -= group_.forgotten(id);
    costs.kept_bytes = kept * (metadata + kNumberBytes + kValueBytes) + sites() * metadata;
    return costs;
  }

 private:
  const std::uint64_t clocks_;  // in a message
  const std::unique_ptr<Protocol> protocol_;
  Group group_;
  std::vector<std::vector<bool>> has_;  // by process, then write
  std::vector<std::size_t> seen_;
  std::uint64_t writes_ = 0;
};

}  // namespace

std::vector<Entrant> broadcast_entrants() {
  const auto with = [](ClockKind clocks) {
    return [clocks](const Field& field, Runtime& runtime) {
      BroadcastSettings settings;
      settings.clocks = clocks;
      settings.links = field.links;
      settings.queue_max = 0;
      return std::make_unique<BroadcastContender>(field, settings, runtime);
    };
  };
  return {{"broadcast", with(ClockKind::kVector)}, {"matrix clocks", with(ClockKind::kMatrix)}};
}

}  // namespace causalcheck
