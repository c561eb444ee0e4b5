// What several sessions, runs and backends owe each other.
#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/doctor/checks.h"
#include "harness/doctor/examined_backend.h"
#include "harness/run/fresh_name.h"
#include "harness/run/record/checked_session.h"
#include "harness/support/current_exception.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

using Client = ExaminedBackend::Client;

// Enough for what runs leave behind to add up. Where runs are slow the first number has to do;
// where they are very slow the time ends it, and the result says so.
constexpr std::uint32_t kManyRuns = 400;
constexpr std::chrono::seconds kManyRunsTime{3};
constexpr std::uint32_t kManyQuickRuns = 2000;
constexpr std::chrono::seconds kManyQuickRunsTime{1};

/// Another backend, reset for a run of its own, while the first one is there.
std::unique_ptr<Backend> second_backend(ExaminedBackend& examined) {
  std::string problem;
  try {
    std::unique_ptr<Backend> other = examined.make();
    const Result<void> done = other->reset({fresh_name("other"), {"x", "y"}});
    if (done.has_value()) return other;
    problem = examined.said(done.error());
  } catch (const CheckFailed& failed) {
    problem = failed.came;
  } catch (...) {
    problem = text_of_current_exception();
  }
  // The first one did start and was reset, so the second one met what the first one holds.
  throw CheckSkipped{
      "a second copy did not start while the first ran. If the store locks its folder, make it "
      "from "
      "the folder that the harness gives it (docs/reference/disks.md), or keep to --jobs 1. The "
      "error: " +
      problem};
}

void two_backends(ExaminedBackend& examined) {
  examined.reset("one");
  const std::unique_ptr<Backend> other = second_backend(examined);
  const auto reset_other = [&](const std::string& run) {
    const Result<void> done = other->reset({fresh_name(run), {"x", "y"}});
    expect(done.has_value(),
           "the reset of a second backend failed: " + examined.said(done.error()));
  };
  examined.alone([&](Runtime& runtime) {
    Client here = examined.open(0, runtime);
    const Committed done = here.commit("A1");
    {
      const auto there = other->open({0, "A", 1}, runtime, nullptr);
      expect(there.has_value(), "opening a session of a second backend failed");
      const Result<Ack> ack = (*there)->commit({"x", "B1", false}, here.soon());
      expect(ack.has_value(), "a write to a second backend failed: " + examined.said(ack.error()));
    }
    examined.expect_drained(runtime, {done});
    reset_other("other-2");
    examined.expect_drained(runtime, {done});
  });
}

void reconnect(ExaminedBackend& examined) {
  examined.reset("reconnect");
  examined.alone([&](Runtime& runtime) {
    Client a = examined.open(0, runtime);
    Client b = examined.open(1, runtime);
    b.commit("B1");
    const std::optional<Entry> before = a.read_until("B1");
    expect(before && before->payload == "B1", "A read " + or_nothing(before) + ", not B1");
    const ResumeToken token = a.close();
    a.open(&token);
    if (examined.is_feed()) {
      const std::optional<Entry> after = a.read();
      expect(!after, "with its resume token A received again " + or_nothing(after));
    } else {
      const std::optional<Entry> after = a.read_until("B1");
      expect(after && after->payload == "B1",
             "with its resume token A read " + or_nothing(after) + ", and before it B1");
    }
    const Committed next = b.commit("B2");
    const std::optional<Entry> entry = a.read_until("B2");
    expect(entry && entry->payload == "B2" && entry->slot == next.slot,
           "after B2 was acknowledged A read " + or_nothing(entry));
  });
}

void restart(ExaminedBackend& examined) {
  examined.skip_if_group();
  examined.reset("restart");
  examined.alone([&](Runtime& runtime) {
    Client b = examined.open(1, runtime);
    b.commit("B1");
    for (const ClientInfo& info : {ClientInfo{0, "A", 1}, ClientInfo{2, "A~2", 2}}) {
      const std::optional<Entry> entry = examined.open(info, runtime).read_until("B1");
      expect(entry && entry->payload == "B1",
             fmt::format("{}, which opened without a resume token, read {} and not B1 from the "
                         "start",
                         info.label, or_nothing(entry)));
    }
  });
}

void no_blocking(ExaminedBackend& examined) {
  examined.reset("no-blocking");
  std::uint32_t commits = 0;
  examined.together(2, 1, [&](std::uint32_t id, Client& client) {
    client.open();
    // Neither ends its session while the other is at work, and A reads nothing of what B writes.
    for (int i = 1; i <= 3; ++i) {
      client.commit(client.label() + std::to_string(i));
      if (id == 1 && !examined.is_feed()) static_cast<void>(client.read());
    }
    if (examined.on_threads()) return;
    ++commits;
    std::uint32_t waits = 0;
    while (commits < 2) {
      expect(++waits < 100'000, fmt::format("{} was done, and the other client's writes did not "
                                            "finish while {}'s session was open",
                                            client.label(), client.label()));
      client.runtime().sleep_until(client.runtime().now() + std::chrono::microseconds(100));
    }
  });
}

void one_of_many_runs(ExaminedBackend& examined) {
  examined.reset("many-runs", {"x"});
  examined.alone([&](Runtime& runtime) {
    Client a = examined.open(0, runtime);
    Client b = examined.open(1, runtime);  // a feed need not hand back what is one's own
    std::vector<Committed> done;
    for (const std::string payload : {"A1", "A2", "A3", "A4"}) {
      done.push_back(a.commit(payload));
      const std::optional<Entry> entry = b.read_until(payload);
      expect(entry && entry->payload == payload,
             "after " + payload + " was acknowledged B read " + or_nothing(entry));
    }
    examined.expect_drained(runtime, std::move(done));
  });
}

void many_runs(ExaminedBackend& examined) {
  const auto began = std::chrono::steady_clock::now();
  for (std::uint32_t run = 1; run <= kManyQuickRuns; ++run) {
    const auto spent = std::chrono::steady_clock::now() - began;
    if (run > kManyRuns && spent >= kManyQuickRunsTime) return;
    if (run > 1 && spent >= kManyRunsTime) {
      examined.remark(fmt::format("{} in {} s, of the {} that would tell more",
                                  counted(run - 1, "run"), kManyRunsTime.count(), kManyRuns));
      return;
    }
    try {
      one_of_many_runs(examined);
    } catch (CheckFailed& problem) {
      if (run > 1) {
        problem.came = fmt::format("run {} in the same process: {}; the {} before it went well",
                                   run, problem.came, run == 2 ? "one" : "runs");
      }
      throw;
    }
  }
}

}  // namespace

std::vector<DoctorCheck> session_checks() {
  return {
      {"two-backends-do-not-meet",
       "two backends made alike, reset for different runs, never see each other's messages, and "
       "the reset of one removes nothing of the other",
       "reset empties the whole store and not just what this object created", &two_backends},
      {"reconnect-resumes",
       "a client that reconnects with its resume token continues where it was, without duplicates",
       "close returns an empty token, or open ignores it", &reconnect},
      {"restart-starts-over", "a client that connects without a token reads from the start",
       "positions are kept per label and not in the token", &restart},
      {"sessions-do-not-block",
       "a client makes progress while another one's session is open, whatever that one reads",
       "a transaction, cursor or lock is held open between the calls of a session", &no_blocking},
      {"many-runs-are-alike",
       "a run in a process that has served many others behaves like the first one",
       "reset leaves something behind that accumulates: rows, files, connections, a counter that "
       "overflows",
       &many_runs},
  };
}

}  // namespace causalcheck
