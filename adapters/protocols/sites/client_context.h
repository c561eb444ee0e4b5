#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "adapters/protocols/sites/site_writes.h"

namespace causalcheck {

/// What a client has seen of a store, and so what its next write depends on.
class ClientContext {
 public:
  /// The client was shown `id`: that and all it depends on join the context.
  void add_read(const SiteWrites& writes, WriteId id);
  /// The client's own write was acknowledged. It covers what the context held when it was sent, and
  /// not what came in since.
  void add_own(const SiteWrites& writes, WriteId id);
  /// Whether `id` is the newest write of its key that the client knows.
  [[nodiscard]] bool knows(const SiteWrites& writes, WriteId id) const;
  /// The largest clock in any message to or from the client.
  void hear(std::uint32_t clock) { clock_ = std::max(clock_, clock); }
  /// Forgets each write of which `is_settled` says that every site has it for good.
  template <class IsSettled>
  void forget(IsSettled is_settled) {
    std::erase_if(past_, [&](const Dependency& one) { return is_settled(one.write); });
    std::erase_if(near_, is_settled);
  }

  [[nodiscard]] std::uint32_t clock() const { return clock_; }
  /// The newest write of each key that it knows, by key.
  [[nodiscard]] const std::vector<Dependency>& past() const { return past_; }
  /// Those writes that no other one covers; two of one key when neither knew of the other.
  [[nodiscard]] const std::vector<WriteId>& near() const { return near_; }

 private:
  void merge(const SiteWrites& writes, const std::vector<Dependency>& other);

  std::uint32_t clock_ = 0;
  std::vector<Dependency> past_{};
  std::vector<WriteId> near_{};
};

/// The entry of `key` in a past; null when there is none.
[[nodiscard]] const Dependency* find_key(const std::vector<Dependency>& past, KeyId key);

}  // namespace causalcheck
