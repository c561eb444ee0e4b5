#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "checker/history.h"

namespace causalcheck::model {

/// What the store of one run promises beyond its verbs. docs/whole-api.md describes the fields.
struct Contract {
  enum class Cursors : std::uint8_t { kWeak, kSnapshot, kLive };

  Datum declared{};
  bool is_sorted = false;  // listings that take no range are, too
  bool stores_null = false;
  bool evicts = false;
  std::optional<double> capacity{};
  double ttl_ms = 0;  // of a plain put
  Cursors cursors = Cursors::kWeak;
  std::optional<bool> updates_keep_ttl{};

  // What follows from the adapter and from its claims.
  bool is_owned = false;
  bool is_in_folder = false;
  bool is_one_session = false;  // all clients call one object
  bool reads_own_writes = false;
  bool is_linearizable = false;
  bool is_serializable = false;
  bool is_strictly_serializable = false;
  bool is_alone = false;  // the store is not owned, but has shown no keys of others

  /// Whether a read sees every write that has returned, so that a key has one current value.
  [[nodiscard]] bool sees_latest() const {
    return is_linearizable || is_strictly_serializable || (is_one_session && reads_own_writes);
  }
  /// Whether `verb` takes effect at one moment, whatever overlaps it, and whole or not at all.
  [[nodiscard]] bool is_atomic(ApiVerb verb) const;
  /// Whether `verb` looks at the clock itself, and so never shows an expired key.
  [[nodiscard]] bool checks_expiry(ApiVerb verb) const;
  /// Whether it declares an eviction policy, and nothing else can remove a key.
  [[nodiscard]] bool follows_eviction() const;
};

/// `offer` is what the adapter says of its store: the result of ApiVerb::kOpen.
[[nodiscard]] Contract contract_of(const Datum& offer, const Declaration& declared);

}  // namespace causalcheck::model
