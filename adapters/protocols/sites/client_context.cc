#include "adapters/protocols/sites/client_context.h"

#include <algorithm>
#include <utility>

namespace causalcheck {

const Dependency* find_key(const std::vector<Dependency>& past, KeyId key) {
  const auto found =
      std::lower_bound(past.begin(), past.end(), key,
                       [](const Dependency& one, KeyId wanted) { return one.key < wanted; });
  return found != past.end() && found->key == key ? &*found : nullptr;
}

void ClientContext::merge(const SiteWrites& writes, const std::vector<Dependency>& other) {
  std::vector<Dependency> merged;
  merged.reserve(past_.size() + other.size());
  auto mine = past_.begin();
  for (const Dependency& theirs : other) {
    while (mine != past_.end() && mine->key < theirs.key) merged.push_back(*mine++);
    if (mine == past_.end() || mine->key != theirs.key) {
      merged.push_back(theirs);
    } else {
      merged.push_back(writes.is_newer(theirs.write, mine->write) ? theirs : *mine);
      ++mine;
    }
  }
  merged.insert(merged.end(), mine, past_.end());
  past_ = std::move(merged);
}

bool ClientContext::knows(const SiteWrites& writes, WriteId id) const {
  const Dependency* const known = find_key(past_, writes[id].key);
  return known != nullptr && known->write == id;
}

void ClientContext::add_read(const SiteWrites& writes, WriteId id) {
  const SiteWrite& write = writes[id];
  hear(write.stamp.clock);
  if (knows(writes, id)) return;
  merge(writes, write.past);
  merge(writes, {{write.key, id}});
  std::erase_if(near_, [&](WriteId one) {
    const Dependency* const covered = find_key(write.past, writes[one].key);
    return one == id || (covered != nullptr && covered->write == one);
  });
  near_.push_back(id);
}

void ClientContext::add_own(const SiteWrites& writes, WriteId id) {
  const SiteWrite& write = writes[id];
  hear(write.stamp.clock);
  merge(writes, {{write.key, id}});
  std::erase_if(near_,
                [&](WriteId one) { return one == id || std::ranges::contains(write.near, one); });
  near_.push_back(id);
}

}  // namespace causalcheck
