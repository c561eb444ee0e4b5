#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "adapters/protocols/sites/site_store.h"

namespace causalcheck {

/// Real servers in place of the simulated store.
struct BoltOnRedis {
  std::uint32_t replicas = 0;
  Time lag_low{};  // that a write takes longer to a replica
  Time lag_high{};
};

/// How a store with a causal shim behaves.
struct BoltOnSettings {
  SiteSettings sites{};
  Time look{};  // between two looks of a shim at its copy of the store; 0: at each arrival
  std::optional<BoltOnRedis> redis{};
};

/// The rules that make the shim causal. Planted bugs break one of them. Each is asked only where it
/// makes a difference.
class BoltOnRules {
 public:
  BoltOnRules() = default;
  BoltOnRules(const BoltOnRules&) = delete;
  BoltOnRules& operator=(const BoltOnRules&) = delete;
  virtual ~BoltOnRules() = default;
  /// Whether a value stays out of the cut while something that it depends on is missing.
  [[nodiscard]] virtual bool closes_cut(Runtime&) { return true; }
  /// Whether a write depends on all that its client has seen, and not on the last of it alone.
  [[nodiscard]] virtual bool depends_on_all(Runtime&) { return true; }
};

/// A causal shim over an eventually consistent store, after Bailis, Ghodsi, Hellerstein and Stoica,
/// "Bolt-on Causal Consistency" (2013).
///
/// The store keeps the newest value of each key at every site, and gets it there in any order. The
/// shim of a site shows its clients a *cut*: values of which all that they depend on is in the cut,
/// too, or something newer. It is kept in memory: after a crash it is made anew from the store, and
/// a client waits until it contains what the client has seen.
class BoltOnStore final : public SiteStore {
 public:
  /// `rules` must outlive this object; null: those of the protocol.
  explicit BoltOnStore(const BoltOnSettings& settings, BoltOnRules* rules = nullptr);

  [[nodiscard]] Result<WriteId> put(SiteClient& client, KeyId key, const Message& message,
                                    Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<FoundWrites> get(SiteClient& client, std::span<const KeyId> keys,
                                        Runtime& runtime, Time deadline) override;
  [[nodiscard]] std::optional<WriteId> shown(SiteId site, KeyId key) const override;
  [[nodiscard]] KeptAtSites kept(Time now) const override;

 protected:
  void arrive(SiteId site, WriteId write, Time at, Runtime& runtime) override;
  void pass_time(SiteId site, Time now, Runtime& runtime) override;
  [[nodiscard]] Time next_work(SiteId site) const override { return places_[site].looks_at; }
  void forget_memory(SiteId site) override;

 private:
  struct Key {
    std::optional<WriteId> stored{};  // the newest that has come to this site
    std::optional<WriteId> shown{};   // what is in the cut
  };
  struct Place {
    std::uint32_t clock = 0;
    WriteId last = 0;  // that came from elsewhere
    std::vector<Key> keys{};
    std::vector<KeyId> behind{};  // of which the store has something newer than the cut
    Time looks_at = Time::max();  // the next look; max when nothing has come since the last one
  };

  [[nodiscard]] Key& key_of(SiteId site, KeyId key);
  [[nodiscard]] bool is_at_least(const std::optional<WriteId>& there, WriteId wanted) const;
  [[nodiscard]] Result<void> meet(SiteClient& client, Runtime& runtime, Time deadline,
                                  ErrorCode late);
  void look_soon(SiteId site, Time now);
  [[nodiscard]] bool enter(SiteId site, KeyId key, Time at, Runtime& runtime);

  const BoltOnSettings settings_;
  BoltOnRules own_rules_{};
  BoltOnRules& rules_;
  std::vector<Place> places_;
  std::vector<WriteId> entering_{};  // scratch
  std::vector<bool> is_entering_{};  // by key
};

}  // namespace causalcheck
