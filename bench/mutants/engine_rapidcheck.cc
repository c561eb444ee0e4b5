// A RapidCheck state test of the example engine: put, erase, get and reopen against a std::map.
#include <rapidcheck.h>
#include <rapidcheck/state.h>
#include <unistd.h>

#include <filesystem>
#include <map>
#include <memory>
#include <string>

#include "examples/engine/engine.h"

namespace {

using Rows = std::map<std::string, std::string>;

struct Store {
  void reopen() {
    engine.reset();
    engine = std::make_unique<example::Engine>(folder, options);
  }

  std::string folder{};
  example::Engine::Options options{};
  std::unique_ptr<example::Engine> engine{};
};

struct OnKey : rc::state::Command<Rows, Store> {
  std::string key = 'k' + std::to_string(*rc::gen::inRange(0, 16));
};

struct Put : OnKey {
  void apply(Rows& rows) const override { rows[key] = value; }
  void run(const Rows&, Store& store) const override { store.engine->put(key, value); }

  std::string value = *rc::gen::arbitrary<std::string>();
};

struct Erase : OnKey {
  void apply(Rows& rows) const override { rows.erase(key); }
  void run(const Rows&, Store& store) const override { store.engine->erase(key); }
};

struct Get : OnKey {
  void run(const Rows& rows, Store& store) const override {
    const auto found = store.engine->get(key);
    const bool is_right = rows.contains(key) ? found == rows.at(key) : !found;
    RC_ASSERT(is_right);
  }
};

struct Reopen : rc::state::Command<Rows, Store> {
  void run(const Rows&, Store& store) const override { store.reopen(); }
};

void check_one_store(const std::filesystem::path& folder) {
  std::filesystem::remove_all(folder);
  std::filesystem::create_directory(folder);
  Store store{folder, {*rc::gen::element(256U, 4096U)}};
  store.reopen();
  rc::state::check(
      Rows(), store,
      rc::state::gen::execOneOfWithArgs<Put, Put, Put, Put, Erase, Get, Get, Get, Get, Reopen>());
}

}  // namespace

int main() {
  const auto folder =
      std::filesystem::temp_directory_path() / ("engine-" + std::to_string(::getpid()));
  const bool holds = rc::check([&folder] { check_one_store(folder); });
  std::filesystem::remove_all(folder);
  return holds ? 0 : 1;
}
