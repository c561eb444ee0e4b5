#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/key_value_store.h"
#include "harness/key_value_transactions.h"
#include "harness/run/schedule/threads_lock.h"

namespace causalcheck {

/// A key-value store in the memory of this process: the reference. Never fails, ends with its
/// object. One number counts all changes, and each version has the number of the change that made
/// it.
class MemoryValues final : public KeyValueStore,
                           public ComparesAndSets,
                           public GetsMany,
                           public TransactsKeys {
 public:
  /// For the fibers of one thread, or for threads.
  explicit MemoryValues(Execution execution) : lock_(execution) {}

  /// From now on its calls say what they touch. Not for one that is a part of another store, whose
  /// steps may touch more.
  void tell_touches() { tells_ = true; }

  [[nodiscard]] Result<Ack> put(std::string_view key, std::string_view value, Runtime& runtime,
                                Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime,
                                                 Time deadline) override;
  [[nodiscard]] Result<Ack> remove(std::string_view key, Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<void> forget(std::string_view prefix) override;
  [[nodiscard]] Revisions revisions() const override { return Revisions::kForEver; }
  [[nodiscard]] Result<Ack> compare_and_set(std::string_view key, const Entry* expected,
                                            const std::string_view* value, Runtime& runtime,
                                            Time deadline) override;
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> get_all(
      const std::vector<std::string_view>& keys, Runtime& runtime, Time deadline) override;
  [[nodiscard]] TransactionKinds kinds() const override { return {.read_then_write = true}; }
  [[nodiscard]] Result<std::vector<StepAnswer>> transact(const std::vector<KeyStep>& steps,
                                                         Runtime& runtime, Time deadline) override;

 private:
  void tell_change(std::string_view key, Runtime& runtime) const;
  // These are called with the lock.
  Ack change(std::string_view key, const std::string_view* value);
  [[nodiscard]] std::optional<Entry> find(std::string_view key) const;

  ThreadsLock lock_;
  bool tells_ = false;
  std::map<std::string, Entry, std::less<>> entries_{};
  Slot changes_ = 0;
};

}  // namespace causalcheck
