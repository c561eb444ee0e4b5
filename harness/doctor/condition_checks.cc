// The optional powers of sessions: conditional writes, reads of several topics at once,
// transactions.
#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "harness/doctor/checks.h"
#include "harness/doctor/examined_backend.h"
#include "harness/run/record/checked_session.h"
#include "harness/run/record/session_powers.h"

namespace causalcheck {
namespace {

using Client = ExaminedBackend::Client;

ConditionalWrites& conditional_writes_of(ExaminedBackend& examined, Client& client) {
  ConditionalWrites* const power = powers_of(client.session()).conditional_writes;
  if (power == nullptr || examined.is_feed()) {
    throw CheckSkipped{"its sessions have no conditional writes"};
  }
  return *power;
}

/// What the client itself knows of a commit of its own.
Entry entry_of(const Committed& done) { return {done.payload, done.slot, false, false}; }

std::string condition_text(const Entry* expected) {
  return expected == nullptr ? "that there is nothing"
                             : fmt::format("that {} is there", shown_payload(expected->payload));
}

Result<Ack> commit_if(ExaminedBackend& examined, Client& client, const std::string& payload,
                      const Entry* expected, std::string_view topic = "x") {
  return conditional_writes_of(examined, client)
      .commit_if({topic, payload, false}, expected, client.soon());
}

/// The same where the condition is met.
Committed replace(ExaminedBackend& examined, Client& client, std::string payload,
                  const Entry* expected) {
  const Result<Ack> ack = commit_if(examined, client, payload, expected);
  expect(ack.has_value(),
         fmt::format("{}'s write of {} on condition {}, which was true, failed: {}", client.label(),
                     shown_payload(payload), condition_text(expected), examined.said(ack.error())));
  return {std::move(payload), ack->slot};
}

void met(ExaminedBackend& examined) {
  examined.reset("condition-met");
  examined.alone([&](Runtime& runtime) {
    Client a = examined.open(0, runtime);
    Client b = examined.open(1, runtime);
    std::vector<Committed> commits{replace(examined, a, "A1", nullptr)};
    const Entry own = entry_of(commits.back());
    commits.push_back(replace(examined, a, "A2", &own));
    const std::optional<Entry> read = b.read_until("A2");
    expect(read && read->payload == "A2",
           "B read " + or_nothing(read) + " after 'A2' was acknowledged");
    commits.push_back(replace(examined, b, "B1", &*read));
    examined.expect_drained(runtime, commits);
  });
}

/// Calls `look` with each commit whose condition is not met, and what it came to.
template <class Look>
void for_each_refused(ExaminedBackend& examined, Client& client, const Entry& replaced, Look look) {
  for (const Entry* const expected : {static_cast<const Entry*>(nullptr), &replaced}) {
    const std::string payload = expected == nullptr ? "B1" : "B2";
    look(fmt::format("B's write of {} on condition {}, where 'A2' was there,",
                     shown_payload(payload), condition_text(expected)),
         commit_if(examined, client, payload, expected));
  }
}

void refused(ExaminedBackend& examined) {
  examined.reset("condition-refused");
  examined.alone([&](Runtime& runtime) {
    Client b = examined.open(1, runtime);
    static_cast<void>(conditional_writes_of(examined, b));
    const Entry replaced = entry_of(b.commit("A1"));
    b.commit("A2");
    for_each_refused(examined, b, replaced, [&](const std::string& what, const Result<Ack>& ack) {
      expect(ack.has_error(), what + " was acknowledged");
      expect(ack.error().code == ErrorCode::kRejected,
             fmt::format("{} ended with {}", what, examined.said(ack.error())));
    });
  });
}

void changes_nothing(ExaminedBackend& examined) {
  examined.reset("refusal-changes-nothing");
  examined.alone([&](Runtime& runtime) {
    Client b = examined.open(1, runtime);
    static_cast<void>(conditional_writes_of(examined, b));
    std::vector<Committed> commits{b.commit("A1")};
    const Entry replaced = entry_of(commits.back());
    commits.push_back(b.commit("A2"));
    for_each_refused(examined, b, replaced, [](const std::string&, const Result<Ack>&) {});
    const std::optional<Entry> entry = b.read_until("A2");
    expect(entry && entry->payload == "A2",
           "after two writes whose conditions were not met B read " + or_nothing(entry) +
               " where 'A2' was there");
    examined.expect_drained(runtime, commits);
  });
}

/// Of clients that all want to replace the same, at most one may be told that it did.
void conditional_race(ExaminedBackend& examined) {
  for (std::uint64_t seed = 0; seed < ExaminedBackend::kSeeds; ++seed) {
    examined.reset("condition-race-" + std::to_string(seed));
    examined.alone([&](Runtime& runtime) {
      Client first = examined.open(ExaminedBackend::kRacers, runtime);
      static_cast<void>(conditional_writes_of(examined, first));
      first.commit("first");
    });
    std::atomic<std::uint32_t> ready = 0;
    std::atomic<Time::rep> begins = 0;
    std::vector<std::string> winners_x(ExaminedBackend::kRacers);
    std::vector<std::string> winners_y(ExaminedBackend::kRacers);
    examined.together(ExaminedBackend::kRacers, seed, [&](std::uint32_t id, Client& client) {
      client.open();
      const std::optional<Entry> read = client.read_until("first");
      expect(read && read->payload == "first",
             client.label() + " read " + or_nothing(read) + " after 'first' was acknowledged");
      // All begin at one time, when the last of them has read it.
      Runtime& runtime = client.runtime();
      const Time until = client.soon();
      if (++ready == ExaminedBackend::kRacers) {
        begins = (runtime.now() + std::chrono::milliseconds(1)).count();
      }
      while (begins == 0) {
        expect(runtime.now() < until, "the other clients never read 'first'");
        runtime.sleep_until(runtime.now() + std::chrono::microseconds(100));
      }
      runtime.sleep_until(Time(begins));
      const std::string payload = client.label() + "1";
      if (commit_if(examined, client, payload, &*read)) winners_x[id] = payload;
      if (commit_if(examined, client, payload, nullptr, "y")) winners_y[id] = payload;
    });
    for (std::vector<std::string>* const winners : {&winners_x, &winners_y}) {
      std::erase(*winners, std::string());
      expect(winners->size() < 2,
             fmt::format("{} and {} were both acknowledged on condition that {}",
                         winners->size() < 2 ? "" : (*winners)[0],
                         winners->size() < 2 ? "" : (*winners)[1],
                         winners == &winners_x ? "'first' is there" : "there is nothing"));
    }
  }
}

void several(ExaminedBackend& examined) {
  examined.reset("reads-several", {"x", "y", "z"});
  examined.alone([&](Runtime& runtime) {
    Client client = examined.open(0, runtime);
    ReadsMany* const power = powers_of(client.session()).reads_many;
    if (power == nullptr || examined.is_feed()) {
      throw CheckSkipped{"its sessions do not read several topics at once"};
    }
    const Committed x = client.commit("in x", "x");
    const Committed y = client.commit("in y", "y");
    const std::vector<std::string_view> topics{"y", "z", "x"};
    const std::vector<std::string> right{"in y", "nothing", "in x"};
    const Time until = runtime.now() + examined.declared().lag_max + ExaminedBackend::kLate;
    std::vector<std::string> came;
    do {
      const auto answer = power->poll_all(topics, client.soon());
      expect(answer.has_value(),
             "a read of several topics failed: " + examined.said(answer.error()));
      came.clear();
      for (const std::optional<Entry>& entry : *answer) {
        came.push_back(entry ? entry->payload : "nothing");
      }
      if (came == right) {
        expect(answer->front()->slot == y.slot && answer->back()->slot == x.slot,
               "a read of several topics shows different offsets from those acknowledged");
        return;
      }
      runtime.sleep_until(runtime.now() + std::chrono::milliseconds(2));
    } while (runtime.now() < until);
    std::string text;
    for (const std::string& one : came) text += (text.empty() ? "" : ", ") + shown_payload(one);
    throw CheckFailed{"a read of 'y', 'z' and 'x' found " + text +
                      ", where 'in y', nothing and 'in x' were there"};
  });
}

Transactions& transactions_of(ExaminedBackend& examined, Client& client) {
  Transactions* const power = powers_of(client.session()).transactions;
  if (power == nullptr || examined.is_feed()) {
    throw CheckSkipped{"its sessions have no transactions"};
  }
  return *power;
}

/// Runs `steps`; another transaction may be faster than this one a few times.
std::vector<StepAnswer> transact(ExaminedBackend& examined, Client& client,
                                 const std::vector<TransactionStep>& steps) {
  constexpr int kTries = 20;
  for (int tries = 1;; ++tries) {
    Result<std::vector<StepAnswer>> answer =
        transactions_of(examined, client).transact(steps, client.soon());
    if (answer.has_value()) return *std::move(answer);
    expect(
        answer.error().code == ErrorCode::kRejected && tries < kTries,
        fmt::format("{}'s transaction failed: {}", client.label(), examined.said(answer.error())));
    client.runtime().sleep_until(client.runtime().now() + std::chrono::milliseconds(1));
  }
}

std::string found_by(const StepAnswer& step) {
  return step.entry ? step.entry->payload : "nothing";
}

void steps_in_order(ExaminedBackend& examined) {
  examined.reset("transaction-steps", {"x", "y", "z"});
  examined.alone([&](Runtime& runtime) {
    Client client = examined.open(0, runtime);
    const TransactionKinds kinds = transactions_of(examined, client).kinds();
    const Message to_y{"y", "in y", false};
    const Message to_x{"x", "in x", false};
    std::vector<Committed> written;
    if (kinds.writes) {
      const auto acks = transact(examined, client, {{"y", to_y}, {"x", to_x}});
      written = {{"in y", acks[0].ack.slot}, {"in x", acks[1].ack.slot}};
    } else {
      written = {client.commit("in y", "y"), client.commit("in x", "x")};
    }
    const auto y = client.read_until("in y", "y");
    const auto x = client.read_until("in x", "x");
    expect(y && y->payload == "in y" && x && x->payload == "in x",
           fmt::format("a transaction wrote 'in y' to 'y' and 'in x' to 'x', and reads found "
                       "{} and {}",
                       or_nothing(y), or_nothing(x)));
    expect(y->slot == written[0].slot && x->slot == written[1].slot,
           "a transaction returned different offsets from those that reads show");
    if (!kinds.reads) return;
    const Time until = runtime.now() + examined.declared().lag_max + ExaminedBackend::kLate;
    std::string came;
    do {
      const auto found = transact(examined, client, {{"y"}, {"z"}, {"x"}});
      came =
          fmt::format("{}, {} and {}", found_by(found[0]), found_by(found[1]), found_by(found[2]));
      if (came == "in y, nothing and in x") return;
      runtime.sleep_until(runtime.now() + std::chrono::milliseconds(2));
    } while (runtime.now() < until);
    throw CheckFailed{"a transaction read 'y', 'z' and 'x' and found " + came +
                      ", where in y, nothing and in x were there"};
  });
}

/// One client writes two topics together, again and again, and others read both together.
void is_whole(ExaminedBackend& examined) {
  const GuaranteeSet& offers = examined.declared().promises.offers;
  if (!offers.empty() && !offers.contains(Guarantee::kReadAtomic)) {
    throw CheckSkipped{"with these settings it does not offer read-atomic"};
  }
  constexpr int kWrites = 8;
  std::atomic<bool> met = false;
  for (std::uint64_t seed = 0; seed < ExaminedBackend::kSeeds; ++seed) {
    examined.reset("transaction-whole-" + std::to_string(seed));
    std::atomic<bool> is_over = false;
    examined.together(3, seed, [&](std::uint32_t id, Client& client) {
      client.open();
      const struct Ending {
        std::atomic<bool>& over;
        bool ends;
        ~Ending() { over = over || ends; }
      } ending{is_over, id == 0};
      const TransactionKinds kinds = transactions_of(examined, client).kinds();
      if (!kinds.reads || !kinds.writes) {
        throw CheckSkipped{"its transactions only read, or only write"};
      }
      for (int i = 1; id == 0 && i <= kWrites; ++i) {
        const std::string payload = "A" + std::to_string(i);
        const Message x{"x", payload, false};
        const Message y{"y", payload, false};
        static_cast<void>(transact(examined, client, {{"x", x}, {"y", y}}));
      }
      while (id != 0 && !is_over) {
        const auto found = transact(examined, client, {{"x"}, {"y"}});
        expect(found_by(found[0]) == found_by(found[1]),
               fmt::format("one transaction wrote the same to 'x' and 'y' each time, and "
                           "another one found {} in 'x' and {} in 'y'",
                           found_by(found[0]), found_by(found[1])));
        met = met || (found[0].entry && !is_over);
        client.runtime().yield();
      }
    });
  }
  if (!met) examined.remark("no transaction read while another one wrote");
}

}  // namespace

std::vector<DoctorCheck> condition_checks() {
  return {
      {"condition-met",
       "a conditional write succeeds when the expected value is there: one that the client read, "
       "one that it wrote, or none",
       "the condition is not compared with what reads and writes returned, or a missing value is "
       "confused with an empty one",
       &met},
      {"condition-refused",
       "a conditional write is refused, with the outcome fail, when another value is there",
       "the condition is not passed on, or a failed condition is treated as success",
       &refused,
       nullptr,
       false,
       {{}, "the request's `if` is ignored, or a refusal is reported as `info`"}},
      {"refusal-changes-nothing", "a refused write leaves the value unchanged",
       "the value is written before it is compared", &changes_nothing},
      {"condition-has-one-winner",
       "of concurrent conditional writes that expect the same value, at most one succeeds",
       "comparing and writing are two steps (no transaction, no lock, no WHERE)",
       &conditional_race},
      {"reads-several",
       "a batch read returns what single reads would, in the requested order, including missing "
       "values",
       "the response is in the store's own order, or omits missing values", &several},
      {"transaction-steps",
       "a transaction writes each of its topics and finds in each what is there; the results are "
       "in the order of its steps",
       "the results are in the store's own order, or a step is left out", &steps_in_order},
      {"transaction-is-whole", "a transaction sees all of another transaction's writes, or none",
       "the steps are separate requests, or the isolation level is too low", &is_whole},
  };
}

}  // namespace causalcheck
