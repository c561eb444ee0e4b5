#include "adapters/protocols/sites/site_settings.h"

#include "adapters/protocols/network/link_settings.h"
#include "harness/backend.h"

namespace causalcheck {

SiteSettings read_site_settings(SettingsReader& reader) {
  SiteSettings settings;
  settings.sites = static_cast<std::uint32_t>(reader.number(kSitesSetting.name));
  settings.links = read_link_settings(reader);
  return settings;
}

Declaration causal_keys() {
  Declaration promises;
  promises.slots = Slots::kSparse;
  promises.reads = Reads::kLatest;
  promises.level = Level::kCausal;
  promises.scope = Scope::kAll;
  promises.retries = Retries::kNone;
  promises.keeps = Keeps::kLatest;
  promises.deletes = Deletes::kMarked;
  promises.claims = {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads,
                     Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads,
                     Guarantee::kCausalConvergence};
  promises.offers = all_judged(promises);
  return promises;
}

}  // namespace causalcheck
