#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/key_value_store.h"
#include "harness/store/backend_powers.h"
#include "harness/store/call.h"
#include "harness/store/key_value/transaction_steps.h"
#include "harness/store/overlap_counter.h"

namespace causalcheck {

/// Who calls a KeyValueBackend, and what can be relied on.
struct KeyValueOptions {
  Execution execution = Execution::kDeterministic;
  /// What the store's settings are documented to give; none: everything that is claimed.
  std::optional<GuaranteeSet> offers{};
  TransactionSteps steps = TransactionSteps::kWhole;
};

/// What a user expects of plain keys that are numbered like this: KeyValueBackend says why.
[[nodiscard]] Declaration linearizable_values(Revisions revisions);

/// The keys of one run: a topic is the key `<run>/<topic>`, both escaped.
class KeyValueKeys {
 public:
  KeyValueKeys() = default;
  explicit KeyValueKeys(const RunInfo& run);

  [[nodiscard]] const std::string& run() const { return run_; }
  /// What all keys of the run begin with.
  [[nodiscard]] std::string prefix() const;
  /// The key of a topic; null when the run has none of that name.
  [[nodiscard]] const std::string* find(std::string_view topic) const;

 private:
  std::string run_{};
  std::vector<std::string> topics_{};
  std::vector<std::string> keys_{};
};

/// A plain key-value store: turns any KeyValueStore into a Backend.
///
/// A topic is a key, a commit a put, and a delete a remove, which leaves nothing. So a read finds
/// the newest value or nothing, and never what was overwritten. The value is the payload as it is.
/// Every call of the store has a yield before it, and a write one behind it: others may see it
/// before its client hears of it. Sessions offer ConditionalWrites where the store ComparesAndSets,
/// ReadsMany where it GetsMany, and Transactions where it TransactsKeys.
///
/// Why it claims what it declares: in a store whose single keys are linearizable all operations
/// have one order, each between its call and its answer (Herlihy and Wing 1990). Revisions show
/// that order, and are the slots. Without them only answers that contradict each other show it, so
/// that neither `real-time` nor the order of writes can be put to the test, and they are not
/// claimed.
class KeyValueBackend : public Backend, public LendsFaultPowers, public PrefixesKeys {
 public:
  explicit KeyValueBackend(std::unique_ptr<KeyValueStore> store, KeyValueOptions options = {});
  ~KeyValueBackend() override;

  [[nodiscard]] BackendDeclaration declare() const override;
  /// The same run again goes on with what is there of it.
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  /// What is under the topic's key: one entry or none.
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  [[nodiscard]] std::string key_prefix() const override { return keys_.prefix(); }
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override {
    own.overlaps = &inside_;
    return with_powers_of(*store_, own);
  }
  /// The keys of the last run stay in the store when this object ends.
  void keep_keys() { keys_ = {}; }

 protected:
  [[nodiscard]] KeyValueStore& store() { return *store_; }

 private:
  [[nodiscard]] Result<void> forget_run();

  const std::unique_ptr<KeyValueStore> store_;
  const KeyValueOptions options_;
  KeyValueKeys keys_{};
  OverlapCounter inside_{};
};

}  // namespace causalcheck
