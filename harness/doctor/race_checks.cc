// What must come of clients that are at work together, under the scheduler or on threads.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "harness/doctor/checks.h"
#include "harness/doctor/examined_backend.h"
#include "harness/run/record/checked_session.h"

namespace causalcheck {
namespace {

using Client = ExaminedBackend::Client;

constexpr std::uint32_t kRacers = ExaminedBackend::kRacers;

void racing_commits(ExaminedBackend& examined) {
  for (std::uint64_t seed = 0; seed < ExaminedBackend::kSeeds; ++seed) {
    examined.reset("race-" + std::to_string(seed));
    std::vector<std::vector<Committed>> commits(kRacers);
    examined.together(kRacers, seed, [&](std::uint32_t id, Client& client) {
      client.open();
      for (int i = 1; i <= 3; ++i) {
        commits[id].push_back(client.commit(client.label() + std::to_string(i)));
      }
    });
    std::vector<Committed> all;
    for (const std::vector<Committed>& of_one : commits) {
      for (std::size_t i = 0; i < of_one.size(); ++i) {
        for (const Committed& other : all) {
          expect(!examined.has_slots() || other.slot != of_one[i].slot,
                 fmt::format("{} and {} were both acknowledged at offset {}: two winners",
                             other.payload, of_one[i].payload, of_one[i].slot.value_or(-1)));
        }
        all.push_back(of_one[i]);
        expect(!examined.has_slots() || i == 0 || of_one[i].slot > of_one[i - 1].slot,
               fmt::format("{} got offset {}, and its author's {} before it offset {}",
                           of_one[i].payload, of_one[i].slot.value_or(-1),
                           of_one[i == 0 ? 0 : i - 1].payload,
                           of_one[i == 0 ? 0 : i - 1].slot.value_or(-1)));
      }
    }
    examined.alone([&](Runtime& runtime) { examined.expect_drained(runtime, all); });
    if (examined.declared().promises.slots != Slots::kContiguous) continue;
    const auto [low, high] = std::minmax_element(
        all.begin(), all.end(), [](const auto& a, const auto& b) { return a.slot < b.slot; });
    expect(*high->slot - *low->slot + 1 == static_cast<Slot>(all.size()),
           fmt::format("{} writes span the offsets {} to {}: there are gaps", all.size(),
                       *low->slot, *high->slot));
  }
}

void interleaves(ExaminedBackend& examined) {
  if (!examined.declared().interleaves)
    throw CheckSkipped{"it does not declare that it interleaves"};
  if (examined.on_threads()) throw CheckSkipped{"what threads do inside a call is not seen"};
  DeterministicScheduler& scheduler = examined.scheduler();
  std::uint64_t switches = 0;
  for (std::uint64_t seed = 0; seed < ExaminedBackend::kSeeds; ++seed) {
    examined.reset("interleaves-" + std::to_string(seed));
    examined.together(2, seed, [&](std::uint32_t, Client& client) {
      client.open();
      const OperationScope inside(scheduler);
      client.commit(client.label());
      if (!examined.is_feed()) {
        static_cast<void>(client.read());
        return;
      }
      // Until it has to wait.
      while (!client.receive(std::chrono::milliseconds(5)).empty()) {
      }
    });
    switches += scheduler.switches_inside();
  }
  expect(switches > 0,
         fmt::format("no client ever ran inside another client's operation, in {} races of two",
                     ExaminedBackend::kSeeds));
}

void never_back(ExaminedBackend& examined) {
  const GuaranteeSet& claims = examined.declared().promises.claims;
  if (examined.is_feed() || !examined.has_slots() || !claims.contains(Guarantee::kReadYourWrites) ||
      !claims.contains(Guarantee::kMonotonicReads)) {
    throw CheckSkipped{"it is a feed, has no offsets, or does not claim so"};
  }
  for (std::uint64_t seed = 0; seed < ExaminedBackend::kSeeds; ++seed) {
    examined.reset("readers-" + std::to_string(seed));
    examined.together(kRacers, seed, [&](std::uint32_t, Client& client) {
      client.open();
      for (int i = 1; i <= 3; ++i) {
        Slot known = *client.commit(client.label() + std::to_string(i)).slot;
        for (int k = 0; k < 2; ++k) {
          const std::optional<Entry> entry = client.read();
          expect(entry && entry->slot >= known,
                 fmt::format("{}, which had written or read offset {}, read {}", client.label(),
                             known, entry ? describe(*entry) : "nothing"));
          known = *entry->slot;
        }
      }
    });
  }
}

void feed_is_complete(ExaminedBackend& examined) {
  if (!examined.is_feed()) throw CheckSkipped{"it is not a feed"};
  examined.skip_if_group();
  for (std::uint64_t seed = 0; seed < ExaminedBackend::kSeeds; ++seed) {
    examined.reset("feed-" + std::to_string(seed), {"x"});
    std::vector<std::vector<std::string>> handed(kRacers);
    examined.together(kRacers, seed, [&](std::uint32_t id, Client& client) {
      client.open();
      if (id < 2) {
        for (int i = 1; i <= 3; ++i) client.commit(client.label() + std::to_string(i));
        return;
      }
      while (handed[id].size() < 6) {
        const std::vector<Delivered> some = client.receive(std::chrono::seconds(20));
        expect(!some.empty(), fmt::format("{} received {} of 6 messages, and then nothing more",
                                          client.label(), handed[id].size()));
        for (const Delivered& one : some) handed[id].push_back(one.entry.payload);
      }
    });
    std::vector<std::string> durable;
    examined.alone([&](Runtime& runtime) {
      const std::vector<std::string> all = {"A1", "A2", "A3", "B1", "B2", "B3"};
      for (const Entry& entry : examined.drain(runtime, "x", all)) durable.push_back(entry.payload);
    });
    const bool in_order =
        examined.has_slots() && examined.declared().promises.level == Level::kTotal;
    if (!in_order) std::sort(durable.begin(), durable.end());
    for (std::uint32_t id = 2; id < kRacers; ++id) {
      if (!in_order) std::sort(handed[id].begin(), handed[id].end());
      expect(handed[id] == durable,
             fmt::format("{} did not receive what the final read shows{}: {} messages and {}, the "
                         "first {} and {}",
                         client_label(id), in_order ? ", in its order" : "", handed[id].size(),
                         durable.size(), handed[id].empty() ? "none" : handed[id].front(),
                         durable.empty() ? "none" : durable.front()));
    }
  }
}

void pipeline(ExaminedBackend& examined) {
  if (examined.declared().concurrency != Concurrency::kPipelined) {
    throw CheckSkipped{"it does not declare that its sessions take several writes at once"};
  }
  if (!examined.has_slots() || examined.on_threads()) {
    throw CheckSkipped{"it has no offsets, or the order of calls of threads is not known"};
  }
  for (std::uint64_t seed = 0; seed < ExaminedBackend::kSeeds; ++seed) {
    examined.reset("pipeline-" + std::to_string(seed));
    Client a = examined.open(0, examined.scheduler().runtime_of(0, Time::zero()));
    std::vector<Committed> called(3);
    std::size_t calls = 0;
    examined.together(3, seed, [&](std::uint32_t, Client& caller) {
      caller.runtime().yield();
      const std::size_t call = calls++;
      called[call] = a.commit("A" + std::to_string(call));
    });
    for (std::size_t i = 1; i < called.size(); ++i) {
      expect(called[i - 1].slot < called[i].slot,
             fmt::format(
                 "the write called as number {} got offset {}, and the one before it offset {}",
                 i + 1, *called[i].slot, *called[i - 1].slot));
    }
  }
}

std::string transcript(ExaminedBackend& examined, const std::string& run) {
  examined.reset(run);
  std::string lines;
  examined.together(3, 7, [&](std::uint32_t id, Client& client) {
    client.open();
    for (int i = 0; i < 2; ++i) {
      const Committed done = client.commit("m", id == 2 ? "y" : "x");
      lines += fmt::format("{} wrote offset {}\n", client.label(), done.slot.value_or(-1));
      std::string seen;
      if (examined.is_feed()) {
        for (const Delivered& one : client.receive(std::chrono::seconds(20))) {
          seen += fmt::format(" {} {}", one.topic, one.entry.slot.value_or(-1));
        }
      } else if (const std::optional<Entry> entry = client.read()) {
        seen = fmt::format(" x {}", entry->slot.value_or(-1));
      }
      lines += fmt::format("{} read{}\n", client.label(), seen);
    }
  });
  return lines + fmt::format("{} steps", examined.scheduler().steps());
}

void one_seed_one_run(ExaminedBackend& examined) {
  if (examined.on_threads()) throw CheckSkipped{"it runs on threads"};
  const std::string first = transcript(examined, "one-seed-1");
  const auto compare = [&](const std::string& again, std::string_view how) {
    std::size_t at = 0;
    while (at < first.size() && at < again.size() && first[at] == again[at]) ++at;
    const std::size_t line = at == 0 ? 0 : first.rfind('\n', at - 1) + 1;
    expect(again == first, fmt::format("one seed gave two different runs {}: '{}' and '{}'", how,
                                       first.substr(line, first.find('\n', line) - line),
                                       again.substr(line, again.find('\n', line) - line)));
  };
  compare(transcript(examined, "one-seed-2"), "after a reset");
  examined.replace();
  compare(transcript(examined, "another-id"), "on a new backend");
}

}  // namespace

std::vector<DoctorCheck> race_checks() {
  return {
      {"racing-commits",
       "concurrent writes from several sessions get distinct offsets, and the final read shows all "
       "that were acknowledged",
       "looking for a free offset and taking it are two steps; the condition of the create is "
       "ignored",
       &racing_commits},
      {"interleaves",
       "a backend that declares `interleaves` lets other clients run inside its operations",
       "no Runtime::yield between the steps of `commit` and `poll`", &interleaves},
      {"readers-never-go-back",
       "during concurrent writes, no client reads something older than it has read or written",
       "reads are served by a replica or a cache that lags", &never_back},
      {"feed-is-complete", "every write is delivered to every reader exactly once",
       "the cursor is moved past an offset that was taken and not written yet", &feed_is_complete},
      {"pipeline-keeps-order", "pipelined writes of a session take effect in the order of calls",
       "the writes are sent independently, and nothing keeps them in order", &pipeline},
      {"one-seed-one-run",
       "the same choices give the same run again, after a reset and on a new backend",
       "time, randomness or hash-table order that does not come from the Runtime",
       &one_seed_one_run},
  };
}

}  // namespace causalcheck
