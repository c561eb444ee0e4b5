// Whether the optional powers that a backend offers do anything, and leave it alive.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <vector>

#include "harness/doctor/answered.h"
#include "harness/doctor/checks.h"
#include "harness/doctor/examined_backend.h"
#include "harness/faults/fails_over.h"
#include "harness/run/record/checked_session.h"
#include "harness/store/backend_powers.h"

namespace causalcheck {
namespace {

using Client = ExaminedBackend::Client;

constexpr std::uint64_t kCrashesMax = 20;
constexpr int kCommits = 6;

/// A client that opened after all is over must find a backend that works.
void expect_alive(ExaminedBackend& examined, Runtime& runtime, std::string_view after) {
  const ClientInfo info{7, client_label(7), 1};
  for (int tries = 0; tries < 3; ++tries) {
    Client late = examined.open(info, runtime);
    const std::string payload = fmt::format("late {}", tries);
    const Result<Ack> ack = late.session().commit({"x", payload, false}, late.soon());
    if (ack.has_error()) continue;
    const std::vector<Entry> entries = examined.drain(runtime, "x", {payload});
    expect(std::any_of(entries.begin(), entries.end(),
                       [&](const Entry& e) { return e.payload == payload; }),
           fmt::format("what was acknowledged after {} is missing from the final read", after));
    return;
  }
  throw CheckFailed{fmt::format("after {} three sessions could not write", after)};
}

/// The one stop of a check may strike the opening of a session, too.
void open_despite_stop(Client& client) {
  bool was_struck = false;
  try {
    client.open();
  } catch (const CheckFailed&) {
    was_struck = true;
  }
  if (was_struck) client.open();
}

using Stop = std::function<Result<void>(Runtime&)>;

/// `stop` strikes while others commit; that has to be felt by somebody.
void strikes(ExaminedBackend& examined, std::string_view name, const Stop& stop) {
  bool was_in_flight = false;
  bool felt = false;
  const std::uint64_t tries = examined.on_threads() ? ExaminedBackend::kSeeds : kCrashesMax;
  for (std::uint64_t seed = 0; seed < tries && !felt; ++seed) {
    examined.reset(fmt::format("{}-{}", name, seed));
    std::atomic<std::uint32_t> in_flight = 0;
    std::atomic<bool> is_over = false;
    std::array<std::vector<Answered>, 2> answers{};
    examined.together(3, seed, [&](std::uint32_t id, Client& client) {
      if (id == 2) {
        for (std::uint64_t i = 0; i < 2 + seed; ++i) client.runtime().yield();
        was_in_flight = was_in_flight || in_flight > 0;
        // Also when it throws: the others wait for it.
        const struct Ending {
          std::atomic<bool>& over;
          ~Ending() { over = true; }
        } ending{is_over};
        const Result<void> done = stop(client.runtime());
        expect(done.has_value(),
               fmt::format("the {} failed: {}", name, examined.said(done.error())));
        return;
      }
      open_despite_stop(client);
      // On threads a stop takes longer than a few commits, which would all be answered before it
      // strikes: they go on until one of them fails, or the stop is over.
      bool struck = !examined.on_threads();
      for (int i = 1; i <= kCommits || (!struck && !is_over); ++i) {
        ++in_flight;
        answers[id].push_back(
            try_commit(client, client.label() + std::to_string(i), ExaminedBackend::kLimit));
        --in_flight;
        if (!answers[id].back().error) continue;
        struck = true;
        open_despite_stop(client);
      }
    });
    examined.alone([&](Runtime& runtime) {
      for (const std::vector<Answered>& of_one : answers) {
        expect_no_denial(examined, runtime, of_one);
        felt = felt || std::any_of(of_one.begin(), of_one.end(),
                                   [](const Answered& one) { return one.error.has_value(); });
      }
      expect_alive(examined, runtime, fmt::format("the {}", name));
    });
  }
  if (felt) return;
  if (!was_in_flight) {
    throw CheckSkipped{
        fmt::format("no write was in flight at any {}, so it had no visible effect", name)};
  }
  // KeyValueBackend and ObjectLog switch clients between two calls of their store.
  Backend& backend = examined.inner();
  const bool strikes_itself = dynamic_cast<Crashable*>(&backend) != nullptr ||
                              dynamic_cast<PowerLosable*>(&backend) != nullptr;
  if (!strikes_itself || powers_of(backend).folder != nullptr) {
    throw CheckSkipped{fmt::format("no call of the store was interrupted by any {}", name)};
  }
  throw CheckFailed{fmt::format(
      "{} times a {} hit writes in flight, but every one of them was acknowledged", tries, name)};
}

/// Only the harness can stop all nodes at once, and then no fault is the adapter's work.
void skip_for_cluster_file(ExaminedBackend& examined) {
  const auto* nodes = dynamic_cast<const FailsOver*>(&examined.inner());
  if (nodes == nullptr || !nodes->failover_traits().stops_all) return;
  throw CheckSkipped{"the harness does this to the nodes itself; test it with --faults"};
}

void crash(ExaminedBackend& examined) {
  skip_for_cluster_file(examined);
  auto* power = powers_of(examined.inner()).crash;
  if (power == nullptr) throw CheckSkipped{"it offers no crash"};
  strikes(examined, "crash", [&](Runtime& runtime) {
    return power->crash_and_restart(examined.backend().nodes().front(), runtime);
  });
}

void power_loss(ExaminedBackend& examined) {
  skip_for_cluster_file(examined);
  auto* power = powers_of(examined.inner()).power;
  if (power == nullptr) throw CheckSkipped{"it offers no power loss"};
  if (powers_of(examined.inner()).folder != nullptr) {
    throw CheckSkipped{"the harness cuts the power itself; test it with --faults power-loss"};
  }
  strikes(examined, "loss of power", [&](Runtime& runtime) {
    return power->lose_power(examined.backend().nodes().front(), runtime);
  });
}

/// Calls `power` for every node.
void for_all(ExaminedBackend& examined, std::string_view name,
             const std::function<Result<void>(std::string_view)>& power) {
  for (const std::string& node : examined.backend().nodes()) {
    const Result<void> done = power(node);
    expect(done.has_value(),
           fmt::format("{} of node '{}' failed: {}", name, node, examined.said(done.error())));
  }
}

void pause(ExaminedBackend& examined) {
  skip_for_cluster_file(examined);
  auto* power = powers_of(examined.inner()).pause;
  if (power == nullptr) throw CheckSkipped{"it offers no pause"};
  examined.reset("pause");
  examined.alone([&](Runtime& runtime) {
    std::vector<Answered> answered;
    {
      Client a = examined.open(0, runtime);
      a.commit("A1");
      for_all(examined, "the pause", [&](std::string_view node) { return power->pause(node); });
      answered.push_back(try_commit(a, "A2", std::chrono::milliseconds(200)));
      for_all(examined, "the resume", [&](std::string_view node) { return power->resume(node); });
      expect(answered.back().error.has_value(),
             "a write was acknowledged while every node was paused");
    }
    // What landed late after all has done so when this commit is acknowledged.
    expect_alive(examined, runtime, "the pause");
    expect_no_denial(examined, runtime, answered);
  });
}

void partition(ExaminedBackend& examined) {
  skip_for_cluster_file(examined);
  auto* power = powers_of(examined.inner()).partition;
  if (power == nullptr) throw CheckSkipped{"it offers no partition"};
  const std::vector<std::string> nodes = examined.backend().nodes();
  if (nodes.size() < 2) throw CheckSkipped{"it has one node, and nothing to cut it off from"};
  for (const std::string& cut : nodes) {
    examined.reset("partition-" + cut);
    examined.alone([&](Runtime& runtime) {
      bool acknowledged = false;
      bool lacking = false;
      {
        Client a = examined.open(0, runtime);
        const auto must = [&](const Result<void>& done, std::string_view what) {
          expect(done.has_value(), fmt::format("the {} of node '{}' failed: {}", what, cut,
                                               examined.said(done.error())));
        };
        must(power->cut(cut), "cut");
        const Time until = runtime.now() + std::chrono::milliseconds(500);
        acknowledged = a.session().commit({"x", "A1", false}, until).has_value();
        runtime.sleep_until(runtime.now() + std::chrono::milliseconds(100));
        for (const std::string& node : nodes) {
          const auto entries = examined.backend().drain("x", node, runtime);
          lacking = lacking || entries.has_error() ||
                    std::none_of(entries->begin(), entries->end(),
                                 [](const Entry& e) { return e.payload == "A1"; });
        }
        must(power->heal(cut), "healing");
      }
      expect(!acknowledged || lacking,
             fmt::format("with node '{}' cut off a write was acknowledged and reached every node",
                         cut));
      expect_alive(examined, runtime, fmt::format("node '{}' was cut off and healed", cut));
    });
  }
}

template <auto Power>
bool has(const Backend& backend) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): asking changes nothing
  return powers_of(const_cast<Backend&>(backend)).*Power != nullptr;
}

}  // namespace

std::vector<DoctorCheck> power_checks() {
  return {
      {"crash-kills",
       "a crash interrupts writes in flight, those reported as failed have no effect, and the "
       "backend recovers",
       "crash_and_restart does nothing, a wrapper retries what was lost, or a lost connection is "
       "reported as kRejected or kUnavailable",
       &crash,
       &has<&FaultPowers::crash>,
       false,
       {{},
        "`crash` does nothing, a wrapper retries what was lost, or a lost connection is reported "
        "as "
        "fail"}},
      {"power-loss-kills",
       "a power loss interrupts writes in flight, those reported as failed have no effect, and the "
       "backend recovers",
       "lose_power does nothing, or a wrapper retries what was lost", &power_loss,
       &has<&FaultPowers::power>},
      {"pause-pauses",
       "nothing is acknowledged while every node is paused, and the store resumes afterwards",
       "the wrong process is stopped (a shell and not its child), or a proxy answers", &pause,
       &has<&FaultPowers::pause>},
      {"partition-cuts",
       "a write made while a node is cut off does not reach every node, and the store resumes "
       "afterwards",
       "one direction only is cut, or connections that were open stay", &partition,
       &has<&FaultPowers::partition>},
  };
}

}  // namespace causalcheck
