#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/etcd/etcd_client.h"
#include "adapters/stores/etcd/etcd_node.h"
#include "adapters/stores/etcd/etcd_settings.h"
#include "harness/backend.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/store/optional_methods.h"

namespace causalcheck {

/// What the sessions of one run share.
struct EtcdRun {
  std::string id{};
  std::string folder{};  // "causalcheck/<owner's mark>/"
  std::string prefix{};  // "<folder><run>/"
  std::vector<std::string> topics{};
  std::vector<std::string> folders{};  // "<prefix><topic>/", by index of the topic
  KeyValueKeys values{};  // below `folder`, where only the newest message of a topic is kept
  std::int64_t base = 0;  // the run's revisions come after this one
  std::atomic<std::uint64_t> messages{0};
  std::atomic<std::uint32_t> leader{0};  // the index of the node that led when it was last asked
  mutable std::atomic<std::uint64_t> receipts{0};

  /// A new key for EtcdChange::receipt. It is outside of `prefix`, which reads list.
  [[nodiscard]] std::string receipt() const { return folder + "%r/" + std::to_string(receipts++); }
  /// The slot of what was created at `revision`, which counts from where the run began.
  [[nodiscard]] Slot slot_of(std::int64_t revision) const { return revision - base - 1; }
};

/// The message that `value` holds, at its slot. Unreadable when it holds none.
[[nodiscard]] Entry entry_of(const EtcdRun& run, EtcdValue value);

/// One client of a log in etcd. In a cluster that the harness started, it compacts the history, and
/// takes some messages of a feed from a watch.
class EtcdSession final : public Session, public OptionalMethods {
 public:
  /// All but `client` outlive the session.
  EtcdSession(const EtcdSettings& settings, EtcdRun& run, EtcdClient client, Runtime& runtime)
      : settings_(settings),
        run_(run),
        client_(std::move(client)),
        runtime_(runtime),
        position_(run.base) {}

  /// Goes on where `token` says. Errors: kRejected when close() gave no such token.
  [[nodiscard]] Result<void> resume(const ResumeToken& token);

  [[nodiscard]] Result<Ack> commit(const Message& message, Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic, Time deadline) override;
  [[nodiscard]] Result<std::vector<Delivered>> receive(Time deadline) override;
  [[nodiscard]] Result<ResumeToken> close() override;
  [[nodiscard]] MethodSet methods() const override {
    return client_.owns_cluster() ? MethodSet{Method::kMaintain} : MethodSet{};
  }
  [[nodiscard]] Result<void> maintain(Time deadline) override {
    return client_.writer().compact(deadline - runtime_.now());
  }

 private:
  [[nodiscard]] const std::string* folder_of(std::string_view topic) const;
  [[nodiscard]] Result<std::vector<Delivered>> next_values(Time deadline);

  const EtcdSettings& settings_;
  EtcdRun& run_;
  EtcdClient client_;
  Runtime& runtime_;
  std::int64_t position_;  // of a feed: the revision of the last message handed over
};

}  // namespace causalcheck
