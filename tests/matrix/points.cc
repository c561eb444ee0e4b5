// The store of points.js, with the macros and with the environment. See points_test.py.

#define CAUSALCHECK_POINTS
#include "harness/points.h"

#include <cstdlib>
#include <fstream>
#include <functional>
#include <iomanip>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "adapters/folder/store_test.h"

namespace {

class Rows {
 public:
  /// Without a `file` it is in memory.
  Rows(std::function<bool()> fails, const std::string& file)
      : fails_(std::move(fails)), log_(file, std::ios::app) {
    std::ifstream in(file);
    for (std::string key; in >> std::quoted(key);) in >> std::quoted(rows_[key]);
  }

  void put(const std::string& key, const std::string& value) {
    const std::lock_guard lock(mutex_);
    CAUSALCHECK_SOMETIMES("overwrites", rows_.contains(key));
    const bool fails = fails_();
    if (!fails || std::getenv("BUG") != nullptr) rows_[key] = value;
    if (fails) throw causalcheck::ApiRejected("the disk is full");
    log_ << std::quoted(key) << std::quoted(value) << std::flush;
  }
  std::optional<std::string> get(const std::string& key) {
    const std::lock_guard lock(mutex_);
    return rows_.contains(key) ? std::optional(rows_[key]) : std::nullopt;
  }
  void compact() { CAUSALCHECK_SOMETIMES("compacts", !rows_.empty()); }  // no table calls it

 private:
  const std::function<bool()> fails_;
  std::ofstream log_;
  std::mutex mutex_{};
  std::map<std::string, std::string> rows_{};
};

causalcheck::Verbs<Rows> verbs_of(std::function<bool()> fails, const std::string& file = "") {
  return causalcheck::verbs(std::make_shared<Rows>(std::move(fails), file))
      .put(&Rows::put)
      .get(&Rows::get)
      .contract("keys", {"plain"})
      .contract("evicts", false);
}

bool fails_on_another_thread() {
  bool fails = false;
  std::thread([&fails] { fails = CAUSALCHECK_BUGGIFY("write fails"); }).join();
  return fails;
}

}  // namespace

CAUSALCHECK_STORE(Points, table, {.disposable = true}) {
  return verbs_of([&env] { return env.buggify("write fails"); });
}

CAUSALCHECK_STORE(Points, threads, {.disposable = true}) {
  return verbs_of(&fails_on_another_thread).thread_safe();
}

CAUSALCHECK_STORE(Points, folder, {.folder = true}) {
  return verbs_of(&fails_on_another_thread, env.folder() + "/log").dictionary("sizes", {512});
}
