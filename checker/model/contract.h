#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "checker/history.h"

namespace causalcheck::model {

/// What the store of one run promises beyond its verbs. docs/reference/tables.md describes the
/// fields.
struct Contract {
  enum class Cursors : std::uint8_t { kWeak, kSnapshot, kLive };
  enum class OrderScope : std::uint8_t { kKey, kNamespace, kAll };

  Datum declared{};
  bool is_sorted = false;  // listings that take no range are, too
  bool stores_null = false;
  bool evicts = false;
  std::optional<double> capacity{};
  double ttl_ms = 0;  // of a plain put
  Cursors cursors = Cursors::kWeak;
  std::optional<bool> updates_keep_ttl{};
  bool needs_sync = false;   // a crash may undo the writes since the last sync
  bool is_isolated = false;  // the store can be read while a transaction is open

  // What follows from the adapter and from its claims.
  bool is_owned = false;
  bool is_in_folder = false;
  bool is_one_session = false;  // all clients call one object
  bool reads_own_writes = false;
  bool is_linearizable = false;
  bool is_serializable = false;
  bool is_strictly_serializable = false;
  bool is_alone = false;                // the store is not owned, but has shown no keys of others
  OrderScope scope = OrderScope::kAll;  // of causal order
  bool has_tokens = false;              // `connect` takes what `close` returned
  bool has_revisions = false;           // they order the puts of a key
  bool notifications_are_reads = false;
  bool may_lose_updates = false;  // its level promises no atomicity between replicas

  /// Whether a read sees every write that has returned, so that a key has one current value.
  [[nodiscard]] bool sees_latest() const {
    return is_linearizable || is_strictly_serializable || (is_one_session && reads_own_writes);
  }
  /// Whether `verb` takes effect at one moment, whatever overlaps it, and whole or not at all.
  [[nodiscard]] bool is_atomic(ApiVerb verb) const;
  /// Whether the contract says so itself.
  [[nodiscard]] bool declares_atomic(ApiVerb verb) const;
  /// Whether the condition of `verb` is decided in one place, although reads may be stale.
  [[nodiscard]] bool is_atomic_across_replicas(ApiVerb verb) const {
    return !may_lose_updates &&
           (declares_atomic(verb) || (verb == ApiVerb::kPutIf && is_atomic(verb)));
  }
  /// Whether the user's own operations may miss earlier ones.
  [[nodiscard]] bool has_weak_operations() const {
    return !sees_latest() && (may_lose_updates || declared["atomic"].is_false());
  }
  /// Whether a read with this result found no value.
  [[nodiscard]] bool is_absent(const Datum& result) const {
    return result.is_null() ? !stores_null : result["$"] == "undefined";
  }
  /// Whether `verb` looks at the clock itself, and so never shows an expired key.
  [[nodiscard]] bool checks_expiry(ApiVerb verb) const;
  /// Whether it declares an eviction policy, and nothing else can remove a key.
  [[nodiscard]] bool follows_eviction() const;
};

/// `offer` is what the adapter says of its store: the result of ApiVerb::kOpen.
[[nodiscard]] Contract contract_of(const Datum& offer, const Declaration& declared);

}  // namespace causalcheck::model
