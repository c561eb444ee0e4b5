// Correct stores for scripts/correct-stores.
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "adapters/folder/store_test.h"

namespace {

class LockedMap {
 public:
  void put(const std::string& key, const std::string& value) {
    const std::lock_guard lock(mutex_);
    rows_[key] = value;
  }
  std::optional<std::string> get(const std::string& key) {
    const std::lock_guard lock(mutex_);
    const auto found = rows_.find(key);
    return found == rows_.end() ? std::nullopt : std::optional(found->second);
  }
  bool put_if_absent(const std::string& key, const std::string& value) {
    const std::lock_guard lock(mutex_);
    return rows_.emplace(key, value).second;
  }

 private:
  std::mutex mutex_{};
  std::map<std::string, std::string> rows_{};
};

causalcheck::ApiTable locked_map() {
  return causalcheck::verbs(std::make_shared<LockedMap>())
      .put(&LockedMap::put)
      .get(&LockedMap::get)
      .put_if_absent(&LockedMap::put_if_absent)
      .thread_safe();
}

CAUSALCHECK_STORE(Map, InMemory, {.disposable = true, .strict = true}) { return locked_map(); }

CAUSALCHECK_STORE(Map, Simulated, {.disposable = true, .simulate = true, .strict = true}) {
  return locked_map();
}

}  // namespace
