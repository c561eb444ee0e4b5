#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "checker/model/table_offer.h"

namespace causalcheck {

/// What a set of Maelstrom's node programs serves: the field `workload` of an offer's `network`.
struct MaelstromWorkload {
  enum class Kind : std::uint8_t {
    kLinKv,
    kGSet,
    kBroadcast,
    kEcho,
    kUniqueIds,
    kGCounter,
    kPnCounter,
    kRwRegister,
    kListAppend,
    kKafka
  };
  static constexpr std::array<std::string_view, 10> kNames{
      "lin-kv",     "g-set",           "broadcast",       "echo", "unique-ids", "g-counter",
      "pn-counter", "txn-rw-register", "txn-list-append", "kafka"};
  /// How long Maelstrom's clients wait for a response.
  static constexpr std::uint32_t kTimeoutMs = 5000;

  Kind kind = Kind::kLinKv;
  std::string isolation{};  // the id of a guarantee, or "read-uncommitted"
  std::uint32_t rate = 0;   // calls per second; 0 if each run draws its own
  bool is_totally_available = false;

  [[nodiscard]] bool is_set() const { return kind == Kind::kGSet || kind == Kind::kBroadcast; }
  [[nodiscard]] bool is_counter() const {
    return kind == Kind::kGCounter || kind == Kind::kPnCounter;
  }
  [[nodiscard]] bool transacts() const {
    return kind == Kind::kRwRegister || kind == Kind::kListAppend;
  }
  /// Whether its calls are operations with the names of its requests. Otherwise it is a map.
  [[nodiscard]] bool has_requests() const { return kind != Kind::kLinKv && !is_set(); }
  [[nodiscard]] Datum json() const;
};

/// None for any other store.
[[nodiscard]] std::optional<MaelstromWorkload> maelstrom_workload(const TableOffer& offer);

/// Whether `history` is of a workload that `has_requests`.
[[nodiscard]] bool has_maelstrom_requests(const History& history);

}  // namespace causalcheck
