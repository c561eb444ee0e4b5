// Whether an adapter says what is true when something went wrong: "it did not happen" only when it
// did not, "it happened" only when it did, and else that nobody knows.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "harness/doctor/answered.h"
#include "harness/doctor/checks.h"
#include "harness/doctor/examined_backend.h"
#include "harness/object_store.h"
#include "harness/run/record/checked_session.h"
#include "harness/store/backend_powers.h"

namespace causalcheck {
namespace {

using Client = ExaminedBackend::Client;

void expect_truth(ExaminedBackend& examined, Runtime& runtime, const std::vector<Answered>& all) {
  expect_kept(examined, runtime, all);
  expect_no_denial(examined, runtime, all);
}

void no_time(ExaminedBackend& examined) {
  examined.reset("no-time");
  examined.alone([&](Runtime& runtime) {
    std::vector<Answered> all;
    {
      Client a = examined.open(0, runtime);
      all.push_back(try_commit(a, "A1", Time::zero()));
    }
    expect_truth(examined, runtime, all);
  });
}

/// A reader that has no time must not say that there is nothing: it does not know.
void no_time_to_read(ExaminedBackend& examined) {
  if (!examined.declared().promises.claims.contains(Guarantee::kReadYourWrites)) {
    throw CheckSkipped{"it does not claim that a client reads its own writes: it may read nothing"};
  }
  if (examined.is_feed()) throw CheckSkipped{"it is a feed: it may return nothing at any time"};
  examined.reset("no-time-to-read");
  examined.alone([&](Runtime& runtime) {
    Client a = examined.open(0, runtime);
    a.commit("A1");
    const auto answer = a.session().poll("x", runtime.now());
    expect(answer.has_error() || (*answer && (*answer)->payload == "A1"),
           fmt::format("A1 was acknowledged, and then the same client's read with an expired "
                       "deadline returned {}",
                       answer.has_error() || !*answer ? "nothing" : describe(**answer)));
    const std::optional<Entry> entry = a.open().read_until("A1");
    expect(entry && entry->payload == "A1", fmt::format("after that the next session read {}",
                                                        entry ? describe(*entry) : "nothing"));
  });
}

void short_deadlines(ExaminedBackend& examined) {
  for (std::uint64_t seed = 0; seed < ExaminedBackend::kSeeds; ++seed) {
    examined.reset("deadlines-" + std::to_string(seed));
    std::vector<std::vector<Answered>> all(ExaminedBackend::kRacers);
    examined.together(ExaminedBackend::kRacers, seed, [&](std::uint32_t id, Client& client) {
      client.open();
      int number = 0;
      for (const int patience_us : {0, 1, 2, 3, 5, 8, 20, 100}) {
        all[id].push_back(try_commit(client, client.label() + std::to_string(++number),
                                     std::chrono::microseconds(patience_us)));
        // After a commit of unknown outcome the harness opens a new session.
        if (all[id].back().error) client.open();
      }
    });
    examined.alone([&](Runtime& runtime) {
      for (const std::vector<Answered>& of_one : all) expect_truth(examined, runtime, of_one);
    });
  }
}

/// Forwards, but for one call that fails as told.
class FailingStore final : public ObjectStore {
 public:
  enum class Call : std::uint8_t { kCreate, kGet };

  explicit FailingStore(ObjectStore& inner) : inner_(inner) {}

  /// The next such call fails with `code`; when `applied`, after it took effect.
  void fail_next(Call call, ErrorCode code, bool applied) {
    call_ = call;
    error_ = Error(code, "injected by the conformance kit");
    applied_ = applied;
  }

  Result<Created> create_if_absent(std::string_view key, std::string_view content, Runtime& runtime,
                                   Time deadline) override {
    const std::optional<Error> error = take(Call::kCreate);
    if (error && !applied_) return *error;
    Result<Created> answer = inner_.create_if_absent(key, content, runtime, deadline);
    if (error) return *error;
    return answer;
  }
  Result<std::optional<std::string>> get(std::string_view key, Runtime& runtime,
                                         Time deadline) override {
    if (const std::optional<Error> error = take(Call::kGet)) return *error;
    return inner_.get(key, runtime, deadline);
  }
  Result<std::vector<std::string>> list(std::string_view prefix, Runtime& runtime,
                                        Time deadline) override {
    return inner_.list(prefix, runtime, deadline);
  }
  Result<void> forget(std::string_view prefix) override { return inner_.forget(prefix); }

 private:
  std::optional<Error> take(Call call) {
    if (call != call_) return std::nullopt;
    return std::exchange(error_, std::nullopt);
  }

  ObjectStore& inner_;
  Call call_ = Call::kCreate;
  std::optional<Error> error_{};
  bool applied_ = false;
};

std::string_view name_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::kOk:
      return "ok";
    case Outcome::kFail:
      return "fail";
    case Outcome::kInfo:
      return "info";
  }
  return "info";
}

void injected_errors(ExaminedBackend& examined) {
  auto* backed = powers_of(examined.inner()).store;
  if (backed == nullptr) {
    throw CheckSkipped{"it is not built on an object store, so no storage error can be injected"};
  }
  FailingStore failing(backed->store());
  backed->use_store(&failing);
  constexpr std::array<ErrorCode, 5> kCodes = {ErrorCode::kRejected, ErrorCode::kUnavailable,
                                               ErrorCode::kDeadline, ErrorCode::kConnectionLost,
                                               ErrorCode::kUndecodable};
  for (const ErrorCode code : kCodes) {
    for (const bool applied : {false, true}) {
      if (applied && outcome_of(code) == Outcome::kFail) continue;  // a store may not say so
      const std::string what =
          fmt::format("{} from the store, {}", to_string(code),
                      applied ? "after the object was created" : "before anything was created");
      examined.reset("injected");
      examined.alone([&](Runtime& runtime) {
        std::vector<Answered> all;
        {
          Client a = examined.open(0, runtime);
          failing.fail_next(FailingStore::Call::kCreate, code, applied);
          all.push_back(try_commit(a, "A1", std::chrono::seconds(20)));
          const Outcome said = all.back().error ? outcome_of(all.back().error->code) : Outcome::kOk;
          expect(said == outcome_of(code), fmt::format("{}: the write ended {}, and not {}", what,
                                                       name_of(said), name_of(outcome_of(code))));
          a.open();
          all.push_back(try_commit(a, "A2", std::chrono::seconds(20)));
          expect(!all.back().error, what + ": the next session's write failed as well");
          if (!examined.is_feed()) {
            failing.fail_next(FailingStore::Call::kGet, code, false);
            // What cannot be decoded may be passed when something newer can.
            const auto answer = a.session().poll("x", a.soon());
            expect(answer.has_error() || (*answer && (*answer)->payload == "A2"),
                   fmt::format("{} from the store: the read returned {}", to_string(code),
                               answer.has_error() || !*answer ? "nothing" : describe(**answer)));
            const std::optional<Entry> entry = a.open().read_until("A2");
            expect(entry && entry->payload == "A2",
                   fmt::format("after a failed read the next one read {}",
                               entry ? describe(*entry) : "nothing"));
          }
        }
        expect_truth(examined, runtime, all);
      });
    }
  }
  backed->use_store(nullptr);
}

}  // namespace

std::vector<DoctorCheck> error_checks() {
  return {
      {"no-time-no-lie",
       "a write past its deadline reports its true outcome: ok if it took effect, fail (kRejected, "
       "kUnavailable) if it did not, or info if that is unknown",
       "the deadline is checked after the request was sent, and reported as kRejected or "
       "kUnavailable",
       &no_time,
       nullptr,
       false,
       {"a write past its deadline reports its true outcome: ok if it took effect, fail if it did "
        "not, or info if that is unknown",
        "the deadline is checked after the request was sent, and reported as fail"}},
      {"no-time-to-read",
       "a read past its deadline returns the value or an error, never an empty result",
       "a timeout is reported as an empty result", &no_time_to_read},
      {"short-deadlines",
       "concurrent writes with very short deadlines report outcomes that agree with the final read",
       "a timeout is reported as kRejected or kUnavailable, or as an acknowledgement",
       &short_deadlines,
       nullptr,
       false,
       {{}, "a timeout is reported as fail, or as ok"}},
      {"injected-errors",
       "every storage error maps to the right outcome: fail for kRejected and kUnavailable, info "
       "for all others",
       "a catch-all that turns every error into one; a silent retry", &injected_errors},
  };
}

}  // namespace causalcheck
