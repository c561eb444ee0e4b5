#include "adapters/protocols/broadcast/broadcast_adapter.h"

#include "adapters/protocols/broadcast/broadcast_backend.h"
#include "adapters/protocols/broadcast/broadcast_settings.h"
#include "adapters/protocols/network/link_settings.h"

namespace causalcheck {

const AdapterKind& broadcast_adapter() {
  static const AdapterKind kKind = {
      "broadcast",
      "a causal-broadcast group over simulated links that delay, lose, repeat and reorder",
      "broadcast",
      {{"order", "causal|immediate|fifo|total", "the order in which each process delivers"},
       {"clocks", "vector|matrix",
        "vector clocks, or matrix clocks, which also let processes discard stable messages"},
       {"processes", "1..256", "maximum group size; unlimited by default"},
       // By default a few dozen scheduling steps, so that two answers to one message often overtake
       // each other. An hour is longer than any run.
       {"delay", "LOW..HIGH", "packet latency in microseconds", "5..150", "0..3600000000"},
       kLossSetting,
       kDuplicateSetting,
       kPartitionSetting,
       kCutSetting,
       kLinksSetting,
       {"retransmit", "on|off", "whether unacknowledged messages are sent again"},
       {"cap", "0..1000000", "capacity of a process's hold-back queue", "1024, 0 for no limit"},
       {"at_cap", "block|drop|deliver",
        "when that queue is full: refuse the message until it is sent again, drop it, or deliver "
        "the oldest"}},
      &make_broadcast_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_broadcast_backend(const BackendUrl& url) {
  const Result<BroadcastSettings> settings = read_broadcast_settings(url);
  if (settings.has_error()) return settings.error();
  return std::unique_ptr<Backend>(std::make_unique<BroadcastBackend>(*settings));
}

}  // namespace causalcheck
