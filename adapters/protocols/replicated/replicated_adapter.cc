#include "adapters/protocols/replicated/replicated_adapter.h"

#include "adapters/protocols/replicated/replicated_backend.h"
#include "adapters/protocols/replicated/replicated_settings.h"

namespace causalcheck {

const AdapterKind& replicated_adapter() {
  static const AdapterKind kKind = {
      "replicated",
      "a simulated store with a leader and followers that lag; promises what its settings give",
      "replicated",
      {kReadsSetting,
       {"read", "leader|follower|any",
        "which node serves reads: the leader, one replica per client, or a different one each "
        "time"},
       {"ack", "majority|leader", "who must have a write before it is acknowledged"},
       {"token", "no|yes", "whether a read waits for the replica to catch up with the session"},
       {"promote", "yes|no", "whether a follower takes over from a leader that dies or hangs"},
       {"failover", "0..300", "spontaneous leader crashes per 1000 writes", "0"},
       {"replicas", "1..9", "number of replicas", "3"},
       // A microsecond is what a scheduling step takes: a client often reads again before a
       // follower has caught up.
       {"lag", "LOW..HIGH", "replication lag in microseconds", "0..60", "0..1000000"},
       {"loss", "0..300", "replication records per 1000 that are lost and sent again", "0"},
       {"claim", "offered|log", "claim the guarantees of its settings, or those of a single log"}},
      &make_replicated_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_replicated_backend(const BackendUrl& url) {
  const Result<ReplicatedSettings> settings = read_replicated_settings(url);
  if (settings.has_error()) return settings.error();
  return std::unique_ptr<Backend>(std::make_unique<ReplicatedBackend>(*settings));
}

}  // namespace causalcheck
