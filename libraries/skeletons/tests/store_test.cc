// Checks a store against a model, with random scripts of its verbs. See docs/reference/cpp.md.
#include <causalcheck/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>

namespace {

// Replace this class by your store.
class Example {
 public:
  void put(const std::string& key, const std::string& value) { rows_[key] = value; }
  std::optional<std::string> get(const std::string& key) const {
    const auto found = rows_.find(key);
    return found == rows_.end() ? std::nullopt : std::optional(found->second);
  }
  void erase(const std::string& key) { rows_.erase(key); }
  std::size_t size() const { return rows_.size(); }

 private:
  std::map<std::string, std::string> rows_;
};

// The body makes the store of one run. Remove `disposable` if that store can reach data that you
// need. Open a store on disk in env.folder(), with {.folder = true, .faults = "power-loss"}.
CAUSALCHECK_STORE(@Name@, Holds, {.disposable = true}) {
  return causalcheck::verbs(std::make_shared<Example>())
      .put(&Example::put)
      .get(&Example::get)
      .erase(&Example::erase)
      .size(&Example::size);
}

}  // namespace
