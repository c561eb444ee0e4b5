#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/protocols/sites/site_writes.h"
#include "harness/backend.h"

namespace causalcheck {

/// What a shim keeps under a key of a real store.
struct ShimValue {
  Entry entry{};             // its slot is its version
  std::vector<Slot> past{};  // by key, the version that its author had; 0: none
};

/// "VERSION DELETE PAST... PAYLOAD", with a blank behind each number.
[[nodiscard]] std::string encode_shim_value(const ShimValue& value);
/// Errors: kUndecodable, when `bytes` are no value of a store with so many keys.
[[nodiscard]] Result<ShimValue> decode_shim_value(std::string_view bytes, std::size_t keys);

/// One client's causal cut of a store that may answer with any older value. From any thread.
class Shim {
 public:
  /// A version is a Lamport clock times this, plus the number of its writer.
  static constexpr Slot kWritersMax = 10'000;
  /// Asks the store for a key.
  using Fetch = std::function<Result<std::optional<ShimValue>>(KeyId)>;

  /// REQUIRES: `writer` is below kWritersMax, and no other shim of the store has it.
  Shim(std::size_t keys, Slot writer) : writer_(writer), cut_(keys) {}

  /// A new write, which depends on the whole cut.
  [[nodiscard]] ShimValue stamp(const Message& message);
  /// The store has acknowledged it.
  void wrote(KeyId key, const ShimValue& value);
  /// Takes a newer value of `key` into the cut, with what the cut lacks of its past: all at once,
  /// or nothing when the store does not show it all. Errors: those of `fetch`.
  [[nodiscard]] Result<void> look(KeyId key, const Fetch& fetch);
  /// What the cut has at one moment.
  [[nodiscard]] std::vector<std::optional<Entry>> read(std::span<const KeyId> keys);

 private:
  // Under the lock:
  [[nodiscard]] std::vector<Slot> versions() const;
  void enter(KeyId key, const Entry& entry);

  const Slot writer_;
  std::mutex mutex_{};
  std::vector<std::optional<Entry>> cut_;
  Slot clock_ = 0;
};

}  // namespace causalcheck
