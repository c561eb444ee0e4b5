// Several threads call the engine in tight loops on a few keys. Each scenario has one invariant.

#include <atomic>
#include <chrono>
#include <future>
#include <latch>

#include "bench/engines/loops.h"

namespace engines {
namespace {

constexpr std::chrono::milliseconds kScenarioTime(20);

/// Repeats `step(thread, round)` on each thread for a while, and throws what any of them threw.
/// Rounds count from 1.
void hammer(std::size_t threads, const std::function<void(std::size_t, std::int64_t)>& step) {
  std::latch start(static_cast<std::ptrdiff_t>(threads));
  std::atomic<bool> is_over = false;
  std::vector<std::future<void>> workers;
  for (std::size_t thread = 0; thread < threads; ++thread) {
    workers.push_back(std::async(std::launch::async, [&, thread] {
      start.arrive_and_wait();
      for (std::int64_t round = 1; !is_over; ++round) step(thread, round);
    }));
  }
  start.wait();
  workers[0].wait_for(kScenarioTime);
  is_over = true;
  for (std::future<void>& worker : workers) worker.get();
}

void counter_totals(Engine& engine, std::size_t threads) {
  std::atomic<std::int64_t> increments = 0;
  hammer(threads, [&](std::size_t, std::int64_t) {
    engine.increment("counter", 1);
    ++increments;
  });
  require(number_in(engine.get("counter")) == increments, "an increment was lost");
}

void one_winner(Engine& engine, std::size_t threads) {
  std::atomic<std::int64_t> wins = 0;
  hammer(threads, [&](std::size_t, std::int64_t) {
    const Value old = engine.get("swapped");
    if (engine.put_if("swapped", std::to_string(number_in(old) + 1), old)) ++wins;
  });
  require(number_in(engine.get("swapped")) == wins, "two calls of put_if won the same value");
}

void rising_versions(Engine& engine, std::size_t threads) {
  engine.put("version", "0");
  std::atomic<std::int64_t> written = 0;
  std::vector<std::int64_t> seen(threads);
  hammer(threads, [&](std::size_t thread, std::int64_t round) {
    if (thread == 0) {
      engine.put("version", std::to_string(round));
      written = round;
      return;
    }
    const std::int64_t least = std::max(seen[thread], written.load());
    const Value value = engine.get("version");
    require(value.has_value(), "a key that is only overwritten was missing");
    seen[thread] = number_in(value);
    require(seen[thread] >= least, "a version went back");
  });
}

void whole_batches(Engine& engine, std::size_t threads) {
  hammer(threads, [&](std::size_t thread, std::int64_t round) {
    if (thread % 2 == 0) {
      const std::string value = std::to_string(thread) + '.' + std::to_string(round);
      return engine.batch({{"a", value}, {"b", value}, {"c", value}});
    }
    const std::vector<Value> values = engine.get_many({"a", "b", "c"});
    require(values[0] == values[1] && values[1] == values[2], "a part of a batch was visible");
  });
}

/// Half of the threads fill and drain keys of their own. The others read keys that never change.
void growing_and_shrinking(Engine& engine, std::size_t threads) {
  constexpr std::int64_t kFixed = 4, kOwn = 100;
  for (std::int64_t i = 0; i < kFixed; ++i) engine.put("fixed" + std::to_string(i), "here");
  hammer(threads, [&](std::size_t thread, std::int64_t round) {
    if (thread % 2 == 1) {
      return require(engine.get("fixed" + std::to_string(round % kFixed)) == "here",
                     "a key that never changes was missing");
    }
    const std::string key = std::to_string(thread) + '/' + std::to_string(round % kOwn);
    const bool is_filling = (round - 1) / kOwn % 2 == 0;
    require(engine.get(key).has_value() != is_filling, "a thread's own write was lost");
    is_filling ? engine.put(key, "own") : engine.erase(key);
  });
}

}  // namespace

void run_stress_loop(const Kind& kind, const Setup& setup, Random& random) {
  const std::shared_ptr<Engine> engine = kind.open(setup);
  const std::size_t threads = random.among({2, 4, 8});
  if (kind.has_updates) {
    counter_totals(*engine, threads);
    one_winner(*engine, threads);
  }
  rising_versions(*engine, threads);
  whole_batches(*engine, threads);
  growing_and_shrinking(*engine, threads);
}

}  // namespace engines
