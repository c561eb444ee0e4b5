// What every object store must do, where there is one below a backend.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "harness/doctor/checks.h"
#include "harness/doctor/examined_backend.h"
#include "harness/object_store.h"
#include "harness/run/record/checked_session.h"
#include "harness/run/schedule/backoff.h"
#include "harness/store/backend_powers.h"

namespace causalcheck {
namespace {

using Client = ExaminedBackend::Client;

/// The store below the backend, for one client. Keys lie in the folder of the examined's run, and
/// are spoken of without it. What does not show at once is waited for: whether it may is not for
/// here.
class Store {
 public:
  Store(ExaminedBackend& examined, Runtime& runtime)
      : runtime_(runtime),
        folder_(examined.run() + "/"),
        patience_(examined.declared().lag_max + ExaminedBackend::kLate) {
    auto* backed = powers_of(examined.inner()).store;
    if (backed == nullptr) throw CheckSkipped{"it is not built on an object store"};
    store_ = &backed->store();
  }
  Created create(std::string_view key, std::string_view content) {
    const auto answer = store_->create_if_absent(full(key), content, runtime_, soon());
    expect(answer.has_value(),
           fmt::format("creating '{}' failed: {}", key, describe(answer.error())));
    return *answer;
  }
  void must_create(std::string_view key, std::string_view content) {
    expect(create(key, content) == Created::kCreated,
           fmt::format("creating the fresh key '{}' said that it is taken", key));
  }
  void expect_content(std::string_view key, std::string_view content, std::string_view when) {
    std::optional<std::string> got;
    await([&] { return (got = get(key)).has_value(); });
    expect(got.has_value(), fmt::format("'{}' is not there {}", key, when));
    expect(*got == content, fmt::format("'{}' holds {} {}, and {} was created", key,
                                        shown_payload(*got), when, shown_payload(content)));
  }
  void expect_nothing(std::string_view key, const std::string& came) {
    expect(await([&] { return !get(key).has_value(); }), came);
  }
  void expect_list(std::string_view prefix, const std::vector<std::string>& keys) {
    std::vector<std::string> listed;
    const bool as_expected = await([&] { return (listed = list(prefix)) == keys; });
    expect(as_expected, fmt::format("listing '{}' gave [{}], not [{}]", prefix,
                                    fmt::join(listed, ", "), fmt::join(keys, ", ")));
  }
  void forget(std::string_view prefix) {
    const auto done = store_->forget(full(prefix));
    expect(done.has_value(),
           fmt::format("forgetting '{}' failed: {}", prefix, describe(done.error())));
  }

 private:
  [[nodiscard]] std::string full(std::string_view key) const { return folder_ + std::string(key); }
  Time soon() { return runtime_.now() + ExaminedBackend::kLimit; }
  std::optional<std::string> get(std::string_view key) {
    const auto answer = store_->get(full(key), runtime_, soon());
    expect(answer.has_value(),
           fmt::format("getting '{}' failed: {}", key, describe(answer.error())));
    return *answer;
  }
  std::vector<std::string> list(std::string_view prefix) {
    auto answer = store_->list(full(prefix), runtime_, soon());
    expect(answer.has_value(),
           fmt::format("listing '{}' failed: {}", prefix, describe(answer.error())));
    for (std::string& key : *answer) {
      if (key.starts_with(folder_)) key.erase(0, folder_.size());
    }
    return *std::move(answer);
  }
  /// False when `holds` has not come true within patience.
  template <class Holds>
  bool await(Holds holds) {
    Backoff backoff;
    const Time until = runtime_.now() + patience_;
    while (!holds()) {
      if (!backoff.sleep(runtime_, until)) return false;
    }
    return true;
  }

  Runtime& runtime_;
  const std::string folder_;
  const Time patience_;
  ObjectStore* store_ = nullptr;
};

void with_store(ExaminedBackend& examined, const std::function<void(Store&)>& body) {
  examined.reset("store");
  examined.alone([&](Runtime& runtime) {
    Store store(examined, runtime);
    body(store);
  });
}

void create_once(ExaminedBackend& examined) {
  with_store(examined, [](Store& store) {
    store.expect_nothing("store/x/0", "a key that nobody created has content");
    store.must_create("store/x/0", "first");
    for (const char* content : {"second", "first"}) {
      expect(store.create("store/x/0", content) == Created::kTaken,
             fmt::format("a second create, of '{}', was acknowledged as created", content));
    }
    store.expect_content("store/x/0", "first", "after a second create");
  });
}

void keeps_bytes(ExaminedBackend& examined) {
  with_store(examined, [](Store& store) {
    int number = 0;
    for (const std::string& payload : awkward_payloads()) {
      const std::string key = "store/bytes/" + std::to_string(number++);
      store.must_create(key, payload);
      store.expect_content(key, payload, "after its create");
    }
  });
}

void lists(ExaminedBackend& examined) {
  with_store(examined, [](Store& store) {
    // Slots of a log, what would be a slot of none, and other names; in byte order.
    const std::vector<std::string> keys = {"store/a/log/00000000000000000000",
                                           "store/a/log/00000000000000000001",
                                           "store/a/log/00000000000000000009",
                                           "store/a/log/99999999999999999999",
                                           "store/a/log/x",
                                           "store/a0",
                                           "store/b/log/00000000000000000000"};
    const auto first = [&](std::ptrdiff_t n) {
      return std::vector<std::string>(keys.begin(), keys.begin() + n);
    };
    for (const std::string& key : keys) store.must_create(key, key);
    store.expect_list("store/", keys);
    store.expect_list("store/a/log/", first(5));
    store.expect_list("store/a", first(6));
    store.expect_list("store/a/log/0000000000000000000", first(3));
    store.expect_list("nowhere/", {});
    for (const std::string& key : keys) {
      store.expect_content(key, key, "beside its neighbours");
      expect(store.create(key, "again") == Created::kTaken,
             fmt::format("a second create of '{}' was acknowledged as created", key));
    }
  });
}

void forgets(ExaminedBackend& examined) {
  with_store(examined, [](Store& store) {
    const std::string slot = "one/x/00000000000000000000";
    for (const std::string& key : {slot, std::string("one/y"), std::string("two/x")}) {
      store.must_create(key, key);
    }
    store.forget("one/");
    store.expect_list("one", {});
    store.expect_list("two", {"two/x"});
    store.expect_nothing("one/y", "'one/y' is still there after forgetting 'one/'");
    store.expect_nothing(slot, "a slot object is still there after forgetting 'one/'");
    store.must_create(slot, "again");
    store.expect_content(slot, "again", "after it was forgotten and created again");
  });
}

void one_winner(ExaminedBackend& examined) {
  for (const bool one_session : {false, true}) {
    if (one_session && examined.on_threads()) continue;  // there all share one runtime anyway
    for (std::uint64_t seed = 0; seed < ExaminedBackend::kSeeds; ++seed) {
      examined.reset("race-" + std::to_string(seed));
      const std::string key = fmt::format("store/race-{}/{}", one_session ? 1 : 2, seed);
      std::vector<Created> answers(ExaminedBackend::kRacers, Created::kTaken);
      Runtime* shared = nullptr;
      examined.together(ExaminedBackend::kRacers, seed, [&](std::uint32_t racer, Client& client) {
        // A session is known to a store by its runtime.
        if (one_session && shared == nullptr) shared = &client.runtime();
        Store store(examined, one_session ? *shared : client.runtime());
        client.runtime().yield();
        answers[racer] = store.create(key, client.label());
      });
      const auto winners = std::count(answers.begin(), answers.end(), Created::kCreated);
      expect(winners == 1,
             fmt::format("{} of {} racing creates of a fresh key were acknowledged as "
                         "created, {}",
                         winners, ExaminedBackend::kRacers,
                         one_session ? "over one session" : "over several sessions"));
      const auto winner = std::find(answers.begin(), answers.end(), Created::kCreated);
      examined.alone([&](Runtime& runtime) {
        Store(examined, runtime)
            .expect_content(key, client_label(static_cast<ClientId>(winner - answers.begin())),
                            "after a race that its creator won");
      });
    }
  }
}

}  // namespace

std::vector<DoctorCheck> store_checks() {
  std::vector<DoctorCheck> checks = {
      {"store-creates-once", "a second create of a key is refused and changes nothing",
       "put without a condition, or a condition that the server ignores (If-None-Match: *)",
       &create_once},
      {"store-keeps-bytes", "an object holds what it was created with, byte for byte",
       "content goes through a text type, or an empty object counts as a missing one",
       &keeps_bytes},
      {"store-lists", "a listing gives the keys with the prefix, all of them, in byte order",
       "a page limit, an order of its own, or a folder where a prefix is meant", &lists},
      {"store-forgets", "forget removes what has the prefix and nothing else",
       "the prefix is matched without its '/', or the wildcards in it are not escaped", &forgets},
      {"store-has-one-winner",
       "of K concurrent creates of a new key exactly one succeeds, and its content stays; over "
       "several sessions and over one",
       "checking and creating are two steps (no O_EXCL, no unique key, no compare-and-set)",
       &one_winner},
  };
  for (DoctorCheck& check : checks) check.is_below = true;
  return checks;
}

}  // namespace causalcheck
