#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "adapters/protocols/network/network.h"
#include "checker/history.h"

namespace causalcheck {

/// A place with a copy of every key, a datacentre for instance. Counted from 0.
using SiteId = NodeId;
/// A key: its topic's place in the run, from 0.
using KeyId = std::uint32_t;
/// A write of any key, counted from 0 in the order in which the sites took them.
using WriteId = std::uint32_t;

/// Says which of two writes of one key is newer: the larger one. A Lamport clock, which whoever
/// writes has from all it knew; where two are equal, the site decides.
struct WriteStamp {
  std::uint32_t clock = 0;
  SiteId site = 0;
  auto operator<=>(const WriteStamp&) const = default;
};

inline constexpr std::uint64_t kNumbersOfStamp = 2;

/// The newest write of `key` that something depends on. Elsewhere a write is named by its key and
/// its stamp.
struct Dependency {
  KeyId key = 0;
  WriteId write = 0;
  bool operator==(const Dependency&) const = default;
};

inline constexpr std::uint64_t kNumbersOfDependency = 1 + kNumbersOfStamp;

/// One write, as it travels between sites.
struct SiteWrite {
  KeyId key = 0;
  WriteStamp stamp{};
  bool is_delete = false;
  std::string payload{};
  std::vector<Dependency> past{};  // all it depends on, by key
  std::vector<WriteId> near{};     // of that, what nothing else in it depends on
};

/// All writes of a run. They stay put.
class SiteWrites {
 public:
  WriteId add(SiteWrite write) {
    writes_.push_back(std::move(write));
    return static_cast<WriteId>(writes_.size() - 1);
  }
  [[nodiscard]] const SiteWrite& operator[](WriteId id) const { return writes_[id]; }
  /// Of two writes of one key.
  [[nodiscard]] bool is_newer(WriteId a, WriteId b) const {
    return writes_[a].stamp > writes_[b].stamp;
  }
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(writes_.size()); }

 private:
  std::deque<SiteWrite> writes_{};
};

}  // namespace causalcheck
