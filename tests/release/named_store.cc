// A test as users of ff7145bf wrote it. Its kept failure is in fixtures/release/ff7145bf/project.
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "adapters/folder/store_test.h"

using Rows = std::map<std::string, std::string>;

CAUSALCHECK_STORE(Rows, Hold, {.disposable = true}) {
  const bool is_wrong = env.draw_number("page", {4096, 64}) == 64 && std::getenv("BUG") != nullptr;
  return causalcheck::verbs(std::make_shared<Rows>())
      .put([](Rows& rows, const std::string& key, const std::string& value) { rows[key] = value; })
      .get([](Rows& rows, const std::string& key) {
        return rows.contains(key) ? std::optional(rows[key]) : std::nullopt;
      })
      .size([is_wrong](Rows& rows) { return is_wrong ? 0 : rows.size(); });
}
