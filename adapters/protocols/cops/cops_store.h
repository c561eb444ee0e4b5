#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "adapters/protocols/cops/cops_settings.h"
#include "adapters/protocols/sites/site_store.h"

namespace causalcheck {

/// The three rules that make a COPS store causal. Planted bugs break one of them. Each is asked
/// only where it makes a difference.
class CopsRules {
 public:
  CopsRules() = default;
  CopsRules(const CopsRules&) = delete;
  CopsRules& operator=(const CopsRules&) = delete;
  virtual ~CopsRules() = default;
  /// Whether a write from elsewhere, of which something is still missing, waits at `node` for it.
  [[nodiscard]] virtual bool waits(std::uint32_t /*node*/, Runtime&) { return true; }
  /// Whether a read of several keys asks again for what the first answers show to be too old.
  [[nodiscard]] virtual bool asks_again(Runtime&) { return true; }
  /// Whether a write is sent with what its client depends on.
  [[nodiscard]] virtual bool remembers(Runtime&) { return true; }
};

/// A causal+ key-value store after Lloyd, Freedman, Kaminsky and Andersen, "Don't Settle for
/// Eventual" (2011): COPS-GT, with reads of several keys.
///
/// A write shows at once in its own datacentre, and elsewhere as soon as the nodes there have the
/// writes that it depends on, each of them itself and not just a newer one.
class CopsStore final : public SiteStore {
 public:
  /// `rules` must outlive this object; null: those of the protocol.
  explicit CopsStore(const CopsSettings& settings, CopsRules* rules = nullptr);

  [[nodiscard]] Result<WriteId> put(SiteClient& client, KeyId key, const Message& message,
                                    Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<FoundWrites> get(SiteClient& client, std::span<const KeyId> keys,
                                        Runtime& runtime, Time deadline) override;
  [[nodiscard]] std::optional<WriteId> shown(SiteId site, KeyId key) const override;
  [[nodiscard]] KeptAtSites kept(Time now) const override;

 protected:
  void arrive(SiteId site, WriteId write, Time at, Runtime& runtime) override;

 private:
  /// A write that a node has shown. Once replaced it is kept for readers that still need it.
  struct Version {
    WriteId write = 0;
    Time replaced_at = Time::max();
  };
  struct Datacentre {
    std::vector<std::uint32_t> clocks{};           // by node
    std::vector<std::vector<Version>> versions{};  // by key, the newest first
    std::vector<bool> has{};                       // by write: whether it was shown here
    std::unordered_map<WriteId, std::vector<WriteId>> waiting{};  // by the write that is missing
  };
  /// How far a write has come.
  struct Spread {
    std::uint32_t sites = 0;  // that have shown it
    Time last_at{};           // when the last of them did
  };

  [[nodiscard]] std::uint32_t node_of(KeyId key) const { return key % settings_.nodes; }
  void travel(Runtime& runtime);
  [[nodiscard]] Time draw_way(Runtime& runtime) const;
  void show(SiteId site, WriteId write, Time at);
  [[nodiscard]] std::optional<WriteId> missing(SiteId site, WriteId write) const;
  [[nodiscard]] bool is_settled(WriteId write, Time now) const;
  [[nodiscard]] bool has(SiteId site, WriteId write) const;
  [[nodiscard]] bool keeps(SiteId site, WriteId write) const;
  [[nodiscard]] Result<FoundWrites> first_round(SiteClient& client, std::span<const KeyId> keys,
                                                Runtime& runtime, Time deadline);
  [[nodiscard]] Result<bool> second_round(SiteClient& client, std::span<const KeyId> keys,
                                          FoundWrites& found, Runtime& runtime, Time deadline);

  const CopsSettings settings_;
  const Time longest_read_;
  CopsRules own_rules_{};
  CopsRules& rules_;
  std::vector<Datacentre> datacentres_;
  std::vector<Spread> spread_{};  // by write
};

}  // namespace causalcheck
