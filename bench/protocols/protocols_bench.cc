// Which protocol costs what: the same reads and writes on all of them, over the same links, in
// virtual time. Prints a Markdown table for each measure; scripts/protocols makes
// docs/results/protocols.md of them.
//
//     protocols_bench [WRITES]
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/protocols/contender.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/choices.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kWrites = 2000;
constexpr std::uint32_t kReadsBeforeWrite = 3;
constexpr Time kPace = 5ms;                  // from one write of anybody to the next
constexpr Time kTick = 1ms;                  // how exactly the delay is measured
constexpr std::uint32_t kTicksPerLook = 50;  // at what is kept
constexpr LinkSettings kLinks{.delay_low = 20ms, .delay_high = 80ms, .loss_permille = 10};
// While one of the two varies, the other one stays.
constexpr std::uint32_t kParticipants[] = {3, 10, 30, 100, 300};
constexpr std::uint32_t kKeys[] = {10, 100, 1000, 10'000};
constexpr std::uint32_t kUsualParticipants = 30;
constexpr std::uint32_t kUsualKeys = 1000;

/// A clock that the comparison moves, and chance from a seed.
class BenchRuntime final : public Runtime {
 public:
  Time now() override { return now_; }
  Time wall_now() override { return now_; }
  void sleep_until(Time time) override { now_ = std::max(now_, time); }
  void yield() override {}
  std::uint32_t choose(std::uint32_t n) override { return choices_.next(n); }

 private:
  Time now_{};
  Choices choices_{1};
};

/// What the participants do: drawn apart from the links, so that it is the same for all protocols.
class Workload {
 public:
  explicit Workload(const Field& field) : field_(field) {}
  std::uint32_t participant() { return choices_.next(field_.participants); }
  /// Some keys are more popular: half of all choices fall on a quarter of them.
  std::uint32_t key() {
    const std::uint64_t drawn = choices_.next(1U << 16U);
    return static_cast<std::uint32_t>(drawn * drawn * field_.keys >> 32U);
  }

 private:
  const Field field_;
  Choices choices_{2};
};

struct Measured {
  std::uint64_t writes = 0;
  Costs costs{};
  std::uint64_t kept_most = 0;
  std::vector<Time> delays{};  // ascending
};

/// A write, and the sites that do not show it yet.
struct Spreading {
  std::uint32_t write = 0;
  Time since{};
  std::vector<std::uint32_t> sites{};
};

Measured measure(const Entrant& entrant, const Field& field, std::uint32_t writes) {
  BenchRuntime runtime;
  Workload workload(field);
  const std::unique_ptr<Contender> contender = entrant.make(field, runtime);
  Measured measured;
  measured.writes = writes;
  std::vector<Spreading> spreading;
  std::uint32_t written = 0;
  for (std::uint64_t tick = 0; written < writes || !spreading.empty(); ++tick) {
    runtime.sleep_until(tick * kTick);
    contender->advance(runtime);
    for (Spreading& one : spreading) {
      std::erase_if(one.sites, [&](std::uint32_t site) {
        if (!contender->shows(site, one.write)) return false;
        measured.delays.push_back(runtime.now() - one.since);
        return true;
      });
    }
    std::erase_if(spreading, [](const Spreading& one) { return one.sites.empty(); });
    if (tick % kTicksPerLook == 0) {
      const Costs costs = contender->costs(runtime.now());
      measured.kept_most = std::max(measured.kept_most, costs.kept_bytes);
    }
    if (written == writes || runtime.now() < written * kPace) continue;
    const std::uint32_t participant = workload.participant();
    for (std::uint32_t i = 0; i < kReadsBeforeWrite; ++i) {
      contender->read(participant, workload.key(), runtime);
    }
    contender->write(participant, workload.key(), runtime);
    Spreading& one = spreading.emplace_back(Spreading{written++, runtime.now(), {}});
    for (std::uint32_t site = 0; site < contender->sites(); ++site) {
      if (site != participant % contender->sites()) one.sites.push_back(site);
    }
  }
  // A while later everything is quiet.
  runtime.sleep_until(runtime.now() + 1s);
  contender->advance(runtime);
  measured.costs = contender->costs(runtime.now());
  measured.kept_most = std::max(measured.kept_most, measured.costs.kept_bytes);
  std::sort(measured.delays.begin(), measured.delays.end());
  return measured;
}

// The whole part of `sum / count`, rounded, with commas.
std::string each(std::uint64_t sum, std::uint64_t count) {
  return grouped((sum + count / 2) / std::max<std::uint64_t>(count, 1));
}

/// What the cells of a table say.
struct Measure {
  std::string_view title{};
  std::string (*cell)(const Measured&) = nullptr;
};

const Measure kMeasures[] = {
    {"Metadata in a message, bytes",
     [](const Measured& m) { return each(m.costs.metadata_bytes, m.costs.messages); }},
    {"Visible at another site after, ms: half of all, and 99 %",
     [](const Measured& m) {
       const auto ms = [&](std::size_t permille) {
         return m.delays[m.delays.size() * permille / 1000] / 1ms;
       };
       return fmt::format("{} / {}", ms(500), ms(990));
     }},
    {"Messages a write: between sites, and inside them",
     [](const Measured& m) {
       std::string cell = each(m.costs.messages, m.writes);
       if (m.costs.inside > 0) cell += " + " + each(m.costs.inside, m.writes);
       return cell;
     }},
    {"Kept beside the newest values, KiB: at most, and when all is quiet",
     [](const Measured& m) {
       return fmt::format("{} / {}", each(m.kept_most, 1024), each(m.costs.kept_bytes, 1024));
     }},
};

// With more or fewer participants, then with more or fewer keys.
std::vector<Field> fields() {
  std::vector<Field> all;
  for (const std::uint32_t participants : kParticipants) {
    all.push_back({participants, kUsualKeys, kLinks});
  }
  for (const std::uint32_t keys : kKeys) all.push_back({kUsualParticipants, keys, kLinks});
  return all;
}

int compare(std::uint32_t writes) {
  std::vector<Entrant> entrants = broadcast_entrants();
  for (Entrant& one : vsync_entrants()) entrants.push_back(std::move(one));
  for (Entrant& one : replicated_entrants()) entrants.push_back(std::move(one));
  for (Entrant& one : site_entrants()) entrants.push_back(std::move(one));
  const std::vector<Field> columns = fields();
  std::vector<std::vector<Measured>> rows;
  for (const Entrant& entrant : entrants) {
    std::vector<Measured>& row = rows.emplace_back();
    for (const Field& field : columns) {
      fmt::print(stderr, "{}: {} participants, {} keys\n", entrant.name, field.participants,
                 field.keys);
      row.push_back(measure(entrant, field, writes));
    }
  }
  for (const Measure& measure : kMeasures) {
    fmt::print("### {}\n\n|", measure.title);
    for (const std::uint32_t participants : kParticipants) fmt::print(" | {}", participants);
    for (const std::uint32_t keys : kKeys) fmt::print(" | {} keys", grouped(keys));
    fmt::print(" |\n|");
    for (std::size_t i = 0; i <= columns.size(); ++i) fmt::print(" --- |");
    fmt::print("\n");
    for (std::size_t i = 0; i < entrants.size(); ++i) {
      fmt::print("| {}", entrants[i].name);
      for (const Measured& measured : rows[i]) fmt::print(" | {}", measure.cell(measured));
      fmt::print(" |\n");
    }
    fmt::print("\n");
  }
  return 0;
}

}  // namespace
}  // namespace causalcheck

int main(int argc, char** argv) {
  std::uint32_t writes = causalcheck::kWrites;
  if (argc > 1) {
    const char* const end = argv[1] + std::strlen(argv[1]);
    const auto [stop, error] = std::from_chars(argv[1], end, writes);
    if (argc > 2 || error != std::errc() || stop != end || writes == 0) {
      fmt::print(stderr, "usage: protocols_bench [WRITES], a number from 1\n");
      return 2;
    }
  }
  return causalcheck::compare(writes);
}
