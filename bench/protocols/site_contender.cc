// COPS and Bolt-on: with a site for each participant, and with three that they share.
#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "adapters/protocols/bolt_on/bolt_on_store.h"
#include "adapters/protocols/cops/cops_store.h"
#include "bench/protocols/contender.h"

namespace causalcheck {
namespace {

constexpr std::uint32_t kSharedSites = 3;

/// Whether messages name the nearest dependencies, for which the receiver asks its nodes.
enum class SendsNear : std::uint8_t { kNo, kYes };

template <class Store, SendsNear kSendsNear>
class SiteContender final : public Contender {
 public:
  template <class Settings>
  SiteContender(const Field& field, const Settings& settings)
      : store_(settings), clients_(field.participants) {
    for (std::uint32_t i = 0; i < field.participants; ++i) clients_[i].site = i % store_.sites();
  }

  void read(std::uint32_t participant, std::uint32_t key, Runtime& runtime) override {
    const std::array<KeyId, 1> keys{key};
    static_cast<void>(store_.get(clients_[participant], keys, runtime, Time::max()).value());
  }
  void write(std::uint32_t participant, std::uint32_t key, Runtime& runtime) override {
    const std::string value(kValueBytes, 'v');
    const Message message{{}, value, false};
    const WriteId id =
        store_.put(clients_[participant], key, message, runtime, Time::max()).value();
    const SiteWrite& sent = store_.writes()[id];
    const std::uint64_t near = kSendsNear == SendsNear::kYes ? sent.near.size() : 0;
    const std::uint64_t others = store_.sites() - 1;
    metadata_ += others * kNumberBytes *
                 (kNumbersOfStamp + kNumbersOfDependency * (sent.past.size() + near));
    checks_ += others * 2 * near;  // a question and an answer each
  }
  void advance(Runtime& runtime) override { store_.advance(runtime); }
  [[nodiscard]] std::uint32_t sites() const override { return store_.sites(); }
  [[nodiscard]] bool shows(std::uint32_t site, std::uint32_t write) const override {
    const std::optional<WriteId> there = store_.shown(site, store_.writes()[write].key);
    return there && !store_.writes().is_newer(write, *there);
  }
  [[nodiscard]] Costs costs(Time now) const override {
    const KeptAtSites kept = store_.kept(now);
    std::uint64_t numbers = kept.numbers;
    for (const SiteClient& client : clients_) {
      numbers += kNumbersOfDependency * client.context.past().size();
      if (kSendsNear == SendsNear::kYes) {
        numbers += kNumbersOfDependency * client.context.near().size();
      }
    }
    return {store_.messages(), checks_, metadata_,
            numbers * kNumberBytes + kept.old_values * kValueBytes};
  }

 private:
  Store store_;
  std::vector<SiteClient> clients_;
  std::uint64_t metadata_ = 0;
  std::uint64_t checks_ = 0;
};

SiteSettings sites_of(const Field& field, bool has_own_sites) {
  return {has_own_sites ? field.participants : std::min(kSharedSites, field.participants),
          field.links};
}

std::unique_ptr<Contender> make_cops(const Field& field, bool has_own_sites) {
  CopsSettings settings;
  settings.sites = sites_of(field, has_own_sites);
  return std::make_unique<SiteContender<CopsStore, SendsNear::kYes>>(field, settings);
}

std::unique_ptr<Contender> make_bolt_on(const Field& field, bool has_own_sites) {
  const BoltOnSettings settings{sites_of(field, has_own_sites), {}};
  return std::make_unique<SiteContender<BoltOnStore, SendsNear::kNo>>(field, settings);
}

}  // namespace

std::vector<Entrant> site_entrants() {
  return {
      {"cops", [](const Field& field, Runtime&) { return make_cops(field, true); }},
      {"cops, 3 sites", [](const Field& field, Runtime&) { return make_cops(field, false); }},
      {"bolt-on", [](const Field& field, Runtime&) { return make_bolt_on(field, true); }},
      {"bolt-on, 3 sites", [](const Field& field, Runtime&) { return make_bolt_on(field, false); }},
  };
}

}  // namespace causalcheck
