#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/kv/kv_store.h"
#include "harness/backend.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {

struct KvLogOptions {
  Reads reads = Reads::kLatest;
  Execution execution = Execution::kDeterministic;
  /// What the store's settings are documented to give under what can befall it; none: everything.
  std::optional<GuaranteeSet> offers{};
};

/// The keys of one run, and what stands under them.
///
/// All begin with the run's id, so that runs in one store do not meet:
///   causalcheck/RUN/head/TOPIC      the position of the topic's freshest message
///   causalcheck/RUN/log/POSITION    a message
///   causalcheck/RUN/next            the position that the next message takes
/// Numbers are eight bytes, the highest first, and so in order. A topic is its number in the run.
class KvKeys {
 public:
  KvKeys() = default;
  explicit KvKeys(RunInfo run);

  [[nodiscard]] const std::string& run() const { return run_.id; }
  /// The number of a topic; nullopt when the run has none of that name.
  [[nodiscard]] std::optional<Slot> topic(std::string_view name) const;
  [[nodiscard]] const std::string& topic_name(Slot number) const {
    return run_.topics[static_cast<std::size_t>(number)];
  }

  [[nodiscard]] std::string head(Slot topic) const;
  [[nodiscard]] std::string next() const { return prefix_ + "next"; }
  [[nodiscard]] std::string message(Slot position) const;
  /// All positions lie before it.
  [[nodiscard]] std::string end_of_log() const { return prefix_ + "log0"; }
  /// All keys of the run lie from `begin` on and before `end`.
  [[nodiscard]] const std::string& begin() const { return prefix_; }
  [[nodiscard]] std::string end() const;

  /// A stored message. Errors: kUndecodable when `pair` is none that we write.
  [[nodiscard]] Result<Delivered> decode(const KvPair& pair) const;

 private:
  RunInfo run_{};
  std::string prefix_{};
};

/// A log in an ordered key-value store, for stores whose own order of changes is what is tested.
///
/// A commit is one change: it reads the next position and writes the message, the head of its topic
/// and the next position, all or nothing. So positions are the order in which the store made the
/// changes, of all topics together, and a topic's slots are sparse. A read of the freshest message
/// looks up the head and then the message it names, with a yield in between; a message never
/// changes. A feed goes through the positions.
///
/// Why no read is stale: the store answers with what was changed last, and a commit returns after
/// its change. Keys of others in the store stay, and a run's own go with the next one.
class KvLog final : public Backend {
 public:
  /// `folder` goes when the store is closed.
  KvLog(std::optional<TemporaryFolder> folder, std::unique_ptr<KvStore> store,
        const KvLogOptions& options);
  ~KvLog() override;

  [[nodiscard]] BackendDeclaration declare() const override;
  /// The same run again goes on with what is there of it.
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;

 private:
  [[nodiscard]] Result<void> forget_run();

  std::optional<TemporaryFolder> folder_;  // goes after the store
  const std::unique_ptr<KvStore> store_;
  const KvLogOptions options_;
  KvKeys keys_{};
};

}  // namespace causalcheck
