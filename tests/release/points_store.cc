// Points as users of 8a5bf9c6 wrote them. The kept failure is in fixtures/release/8a5bf9c6/project.
#define CAUSALCHECK_POINTS
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "adapters/folder/store_test.h"
#include "harness/points.h"

using Rows = std::map<std::string, std::string>;

CAUSALCHECK_STORE(Points, Hold, {.disposable = true, .jobs = causalcheck::kAutoJobs}) {
  return causalcheck::verbs(std::make_shared<Rows>())
      .put([](Rows& rows, const std::string& key, const std::string& value) {
        CAUSALCHECK_SOMETIMES("overwrites", rows.contains(key));
        const bool fails = CAUSALCHECK_BUGGIFY("write fails");
        if (!fails || std::getenv("BUG") != nullptr) rows[key] = value;
        if (fails) throw causalcheck::ApiRejected("not now");
      })
      .get([](Rows& rows, const std::string& key) {
        return rows.contains(key) ? std::optional(rows[key]) : std::nullopt;
      })
      .contract("points", {"overwrites"})
      .dictionary("sizes", {100});
}
