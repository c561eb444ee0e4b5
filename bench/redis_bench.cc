// Calls a second of whole runs on `redis`, beside the requests a second of redis-benchmark with as
// many clients, on a server that was started in the same way. The two take turns.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <stdexcept>
#include <string>
#include <vector>

#include "adapters/stores/redis/redis_adapter.h"
#include "adapters/stores/redis/redis_servers.h"
#include "adapters/stores/redis/redis_session.h"
#include "harness/run/run.h"

namespace causalcheck {
namespace {

constexpr std::uint32_t kClients = 3;
constexpr std::size_t kRounds = 7;

/// What `work` counts, by the second.
template <class Work>
double rate_of(Work work) {
  const auto began = std::chrono::steady_clock::now();
  const auto count = static_cast<double>(work());
  return count / std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
}

std::uint64_t make_runs(Runner& runner, std::uint64_t first_seed, std::uint64_t runs) {
  std::uint64_t calls = 0;
  for (std::uint64_t seed = first_seed; seed < first_seed + runs; ++seed) {
    const RunResult run = runner.run(draw_plan({.backend = "redis", .clients = kClients}, seed));
    if (run.failure) throw std::runtime_error(run.failure->text);
    if (run.report.verdict == Verdict::kBreaks) throw std::runtime_error("redis does not hold");
    calls += run.report.counts.operations;
  }
  return calls;
}

std::uint64_t make_requests(std::uint16_t port, std::uint64_t count, const std::string& what) {
  const std::string command = fmt::format("redis-benchmark -p {} -c {} -n {} -q {} >/dev/null",
                                          port, kClients, count, what);
  if (std::system(command.c_str()) != 0) throw std::runtime_error("failed: " + command);
  return count;
}

// In a run, too, about one call in three writes.
std::uint64_t write_and_read(std::uint16_t port, const std::string& write,
                             const std::string& read) {
  constexpr std::uint64_t kWrites = 15'000;
  const std::uint64_t written = make_requests(port, kWrites, write);
  return written + make_requests(port, 2 * kWrites, read);
}

double median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

}  // namespace
}  // namespace causalcheck

int main() {
  using namespace causalcheck;
  constexpr std::uint64_t kRuns = 320;
  const auto servers = RedisServers::start({}).value();
  Runner runner(make_redis_backend(parse_backend_url("redis").value()).value());
  make_runs(runner, 0, 1);  // starts its server
  std::vector<double> ours;
  std::vector<double> same;
  std::vector<double> simplest;
  const std::uint16_t port = servers->nodes().at(0).at.port;
  const std::string payload(64, 'p');
  const std::string append = fmt::format("EVAL \"{}\" 2 keys log {}", kRedisAppend, payload);
  for (std::size_t round = 0; round < kRounds; ++round) {
    ours.push_back(rate_of([&] { return make_runs(runner, round * kRuns, kRuns); }));
    same.push_back(rate_of([&] { return write_and_read(port, append, "LRANGE log -1 -1"); }));
    simplest.push_back(
        rate_of([&] { return write_and_read(port, "SET key " + payload, "GET key"); }));
  }
  fmt::print("| {} clients | calls a second | of which whole runs reach |\n| --- | --- | --- |\n",
             kClients);
  fmt::print("| whole runs on `redis`, run and checked | {:.0f} | |\n", median(ours));
  for (const auto& [what, rate] :
       {std::pair{"the same commands", median(same)}, {"SET and GET", median(simplest)}}) {
    fmt::print("| `redis-benchmark`, {} | {:.0f} | {:.0f} % |\n", what, rate,
               100 * median(ours) / rate);
  }
}
