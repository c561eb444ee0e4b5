// The CausalCheck test of the engine that the variable ENGINE names, as ENGINE or ENGINE/BUG. It
// shrinks only if ENGINE_SHRINKS is set. ENGINE_KNOWN names a file of known failures.

#include <cstdlib>

#include "adapters/folder/store_test.h"
#include "bench/engines/engine.h"

namespace engines {
namespace {

using Bounds = causalcheck::ScanRange<>;

Range range_of(const Bounds& bounds) {
  Range range{bounds.gte.value_or(""), bounds.lt, bounds.reverse, bounds.limit};
  if (bounds.gt) range.from = std::max(range.from, successor(*bounds.gt));
  if (bounds.lte && range.ends_after(*bounds.lte)) range.to = successor(*bounds.lte);
  return range;
}

std::vector<Write> writes_of(const std::vector<causalcheck::BatchStep<>>& steps) {
  std::vector<Write> writes;
  for (const auto& step : steps) {
    writes.push_back({step.key, step.op == causalcheck::StepOp::kPut ? step.value : Value()});
  }
  return writes;
}

Setup draw_setup(const Subject& subject, causalcheck::ApiEnvironment& env) {
  Setup setup{.bug = subject.bug, .syncs = std::getenv("CAUSALCHECK_FAULTS") != nullptr};
  if (subject.kind.is_persistent) setup.folder = env.folder();
  for (const Option& option : subject.kind.options) {
    std::vector<causalcheck::Datum> choices;
    for (const std::size_t choice : option.choices) {
      choices.push_back(causalcheck::Datum::of_number(static_cast<double>(choice)));
    }
    setup.options[option.name] = static_cast<std::size_t>(env.draw(option.name, choices).number());
  }
  return setup;
}

template <class Store>
causalcheck::Verbs<Store> reads_of(std::shared_ptr<Store> store) {
  return causalcheck::verbs(std::move(store))
      .get(&Reader::get)
      .get_many(&Reader::get_many)
      .scan([](Reader& reader, const Bounds& bounds) { return reader.scan(range_of(bounds)); });
}

causalcheck::ApiTable table_of(const Kind& kind, const Setup& setup) {
  auto table = reads_of(kind.open(setup));
  table.put(&Engine::put)
      .erase(&Engine::erase)
      .batch([](Engine& engine, const std::vector<causalcheck::BatchStep<>>& steps) {
        engine.batch(writes_of(steps));
      })
      .contract("sorted", true)
      .contract("atomic", true)
      .contract("persistent", kind.is_persistent);
  if (kind.has_erase_range) {
    table.delete_range(
        [](Engine& engine, const Bounds& bounds) { engine.erase_range(range_of(bounds)); });
  }
  if (kind.has_snapshots) {
    table.snapshot([](Engine& engine) { return reads_of(engine.snapshot()); })
        .iterate([](Engine& engine, const Bounds& bounds) {
          return causalcheck::verbs(std::make_shared<Iterator>(engine.iterate(range_of(bounds))))
              .next([](Iterator& next) { return next(); });
        })
        .contract("cursors", "snapshot");
  }
  if (kind.has_maintain) table.maintain(&Engine::maintain);
  if (kind.has_updates) table.put_if(&Engine::put_if).increment(&Engine::increment);
  if (kind.is_thread_safe) table.thread_safe();
  return table;
}

TEST(Engine, Holds) {
  const char* name = std::getenv("ENGINE");
  const Subject subject = subject_named(name == nullptr ? "" : name);
  causalcheck::StoreOptions options{.folder = subject.kind.is_persistent, .disposable = true};
  if (std::getenv("ENGINE_SHRINKS") == nullptr) options.shrink_time = {};
  if (const char* const known = std::getenv("ENGINE_KNOWN")) options.known = known;
  if (subject.kind.is_thread_safe) options.claims = {causalcheck::Guarantee::kRealTime};
  causalcheck::expect_store_holds(
      [&](causalcheck::ApiEnvironment& env) {
        return table_of(subject.kind, draw_setup(subject, env));
      },
      options);
}

}  // namespace
}  // namespace engines
