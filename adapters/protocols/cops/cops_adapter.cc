#include "adapters/protocols/cops/cops_adapter.h"

#include "adapters/protocols/cops/cops_settings.h"
#include "adapters/protocols/cops/cops_store.h"
#include "adapters/protocols/network/link_settings.h"
#include "adapters/protocols/sites/site_backend.h"

namespace causalcheck {

const AdapterKind& cops_adapter() {
  static const AdapterKind kKind = {
      "cops",
      "a simulated causal+ key-value store in several datacentres, after COPS",
      "cops",
      {kSitesSetting,
       {"nodes", "1..16", "nodes in each datacentre, which share its keys", "2"},
       {"local", "LOW..HIGH", "latency within a datacentre in microseconds", "0..20", "0..1000000"},
       {"stagger", "0..1000000", "microseconds by which a multi-key read delays its last key", "0"},
       kSiteDelaySetting,
       kLossSetting,
       kDuplicateSetting,
       kPartitionSetting,
       kCutSetting,
       kLinksSetting},
      &make_cops_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_cops_backend(const BackendUrl& url) {
  return make_site_backend<CopsStore>(read_cops_settings(url));
}

}  // namespace causalcheck
