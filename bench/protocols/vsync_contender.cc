// Virtual synchrony: each participant is a member of one view, which lasts.
#include <string>
#include <vector>

#include "adapters/protocols/vsync/view_group.h"
#include "bench/protocols/contender.h"

namespace causalcheck {
namespace {

class VsyncContender final : public Contender {
 public:
  // No packet is lost so often that anybody is suspected.
  VsyncContender(const Field& field, Runtime& runtime) : group_({field.links, kAssuredTry}) {
    std::vector<std::string> labels;
    for (ProcessId id = 0; id < field.participants; ++id) labels.push_back(client_label(id));
    group_.found(labels, runtime);
  }

  void read(std::uint32_t, std::uint32_t, Runtime&) override {}  // it depends on all it delivered
  void write(std::uint32_t participant, std::uint32_t key, Runtime& runtime) override {
    group_.multicast(participant, {std::to_string(key), std::string(kValueBytes, 'v')}, runtime);
    delivered_.emplace_back(sites(), false);
  }
  void advance(Runtime& runtime) override {
    group_.advance(runtime);
    static_cast<void>(group_.take_hold_events());
    for (const ViewGroup::Deed& deed : group_.take_deeds()) {
      if (deed.kind == ViewGroup::Deed::Kind::kDelivers) delivered_[deed.subject][deed.by] = true;
    }
  }
  [[nodiscard]] std::uint32_t sites() const override { return group_.connections().size(); }
  [[nodiscard]] bool shows(std::uint32_t site, std::uint32_t write) const override {
    return delivered_[write][site];
  }
  [[nodiscard]] Costs costs(Time) const override {
    // The sender, the view, and a clock with a number for each member.
    const std::uint64_t metadata = (std::uint64_t{2} + sites()) * kNumberBytes;
    Costs costs;
    costs.messages = delivered_.size() * (sites() - 1) + group_.connections().retransmitted();
    costs.metadata_bytes = costs.messages * metadata;
    for (ProcessId id = 0; id < sites(); ++id) {
      costs.kept_bytes += metadata + group_.kept(id) * (metadata + kNumberBytes + kValueBytes);
    }
    return costs;
  }

 private:
  ViewGroup group_;
  std::vector<std::vector<bool>> delivered_{};  // by write, then member
};

}  // namespace

std::vector<Entrant> vsync_entrants() {
  return {{"vsync", [](const Field& field, Runtime& runtime) {
             return std::make_unique<VsyncContender>(field, runtime);
           }}};
}

}  // namespace causalcheck
