#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "checker/model/contract.h"

// The calls of a table, projected onto reads and writes of single keys.
//
// Omitting a read is safe. Omitting a write or inventing an order is not, so the accesses of one
// call have no order among themselves, and a write that may not have happened is kept as uncertain.
// Calls are named by their index in History::api_calls.

namespace causalcheck::model {

struct KeyWrite {
  enum class Leaves : std::uint8_t { kNothing, kValue, kSomeValue };
  std::size_t call = 0;  // 0: the initial state
  std::size_t key = 0;
  Leaves leaves = Leaves::kNothing;
  Datum value{};
  /// Otherwise it may take effect at any time after its start, more than once, or never.
  bool is_certain = true;
  double adds = 0;  // the amount of an increment, or the bytes of an append
};

struct KeyRead {
  enum class Shows : std::uint8_t { kNothing, kValue, kSomeValue, kOtherThanValue };
  std::size_t key = 0;
  Shows shows = Shows::kNothing;
  Datum value{};

  [[nodiscard]] bool may_show(const KeyWrite& write) const;
};

/// A result that says how many of `keys` have a value.
struct KeyCount {
  std::vector<std::size_t> keys{};
  double count = 0;
};

struct CallAccesses {
  std::vector<KeyRead> reads{};
  std::vector<std::size_t> writes{};
  std::optional<KeyCount> count{};
  /// The reads must reflect what the client knew when this call started: the call itself, or the
  /// one that opened its snapshot or cursor. 0 for a notification, which may be of any age.
  std::size_t as_of = 0;
  /// Whether the client depends on what it read. A condition that failed shows it no version.
  bool observes = true;
  bool is_exchange = false;           // its one write replaced the version that its one read shows
  std::vector<std::size_t> misses{};  // the keys that it did not find in a cache
};

struct AccessedKey {
  Datum space{};
  Datum name{};
  std::vector<std::size_t> writes{};  // by start; the first one is the initial state
  bool may_expire = false;            // or lose an unsynced write, so its reads are omitted
};

struct Accesses {
  std::vector<AccessedKey> keys{};  // those that some call writes by name
  std::vector<KeyWrite> writes{};
  std::vector<CallAccesses> calls{};
  bool may_evict = false;  // so reads that find nothing are omitted
};

/// Queues, logs and the user's own operations have no accesses.
[[nodiscard]] Accesses project(const History& history, const Contract& contract);

}  // namespace causalcheck::model
