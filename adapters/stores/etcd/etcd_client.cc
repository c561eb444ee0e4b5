#include "adapters/stores/etcd/etcd_client.h"

namespace causalcheck {

EtcdNode& EtcdClient::asked(std::uint32_t index) {
  if (names_ != nullptr && index < names_->size()) runtime_.note_node((*names_)[index]);
  return *nodes()[index];
}

EtcdNode& EtcdClient::writer() {
  // Reads from a follower alone are what shows how far it lags: a node answers to a write when it
  // has applied it itself.
  return settings_.node == EtcdNodeChoice::kFollower ? asked(leader_) : reader();
}

EtcdNode& EtcdClient::reader() {
  const auto count = static_cast<std::uint32_t>(nodes().size());
  switch (settings_.node) {
    case EtcdNodeChoice::kAny:
      return asked(runtime_.choose(count));
    case EtcdNodeChoice::kOwn:
      return asked(client_ % count);
    case EtcdNodeChoice::kLeader:
      return asked(leader_);
    case EtcdNodeChoice::kFollower: {
      // Not the same one for all, where there are several.
      const std::uint32_t step = count == 1 ? 0 : 1 + client_ % (count - 1);
      return asked((leader_ + step) % count);
    }
  }
  return asked(0);
}

}  // namespace causalcheck
