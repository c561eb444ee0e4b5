#include "adapters/stores/s3/s3_probe.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <vector>

#include "adapters/support/servers/retry.h"
#include "harness/run/schedule/steady_runtime.h"

namespace causalcheck {
namespace {

constexpr int kRacers = 8;
constexpr int kRaces = 3;
constexpr Time kLimit = std::chrono::seconds(10);  // for all of it

class Probe {
 public:
  // Another process, or this one at another time, has another prefix.
  explicit Probe(ObjectStore& store)
      : store_(store),
        prefix_(fmt::format("causalcheck-probe-{}-{}/", ::getpid(),
                            std::chrono::steady_clock::now().time_since_epoch().count())) {}

  Result<std::string> run() {
    const Result<std::optional<std::string>> one = alone();
    if (one.has_error()) return one.error();
    if (*one) return **one;
    for (int race = 0; race < kRaces; ++race) {
      if (const std::optional<std::string> found = racing(prefix_ + std::to_string(race))) {
        return *found;
      }
    }
    return std::string();
  }

  [[nodiscard]] Result<void> clean() { return store_.forget(prefix_); }

 private:
  Result<Created> create(const std::string& key, std::string_view content) {
    return store_.create_if_absent(key, content, clock_, kLimit);
  }

  // What one client finds: nullopt when all is well.
  Result<std::optional<std::string>> alone() {
    using Finding = std::optional<std::string>;
    const std::string key = prefix_ + "alone";
    const Result<Created> first = with_retries([&] { return create(key, "first"); });
    if (first.has_error()) return first.error();
    if (*first != Created::kCreated) {
      return Finding("a create of a key that nobody has is answered with 'taken'");
    }
    const Result<std::optional<std::string>> read =
        with_retries([&] { return store_.get(key, clock_, kLimit); });
    if (read.has_error()) return read.error();
    if (*read != "first") return Finding("what was created is not what is read back");
    const Result<Created> second = with_retries([&] { return create(key, "second"); });
    if (second.has_error()) return second.error();
    if (*second == Created::kCreated) {
      return Finding(
          "the store ignores 'If-None-Match: *': a second create of a key overwrote the first");
    }
    return Finding();
  }

  std::optional<std::string> racing(const std::string& key) {
    std::vector<std::optional<Result<Created>>> answers(kRacers);
    {
      std::vector<std::jthread> racers;
      for (int i = 0; i < kRacers; ++i) {
        racers.emplace_back([&, i] {
          answers[static_cast<std::size_t>(i)] = create(key, "racer " + std::to_string(i));
        });
      }
    }
    const auto winners = std::count_if(answers.begin(), answers.end(), [](const auto& answer) {
      return answer->has_value() && **answer == Created::kCreated;
    });
    const bool all_clear = std::all_of(answers.begin(), answers.end(),
                                       [](const auto& answer) { return answer->has_value(); });
    if (winners == 1 || (winners == 0 && !all_clear)) return std::nullopt;
    return fmt::format("of {} creates of one key at once {} won, not one", kRacers, winners);
  }

  ObjectStore& store_;
  const std::string prefix_;
  SteadyRuntime clock_{};
};

}  // namespace

Result<std::string> probe_conditional_creates(ObjectStore& store) {
  Probe probe(store);
  Result<std::string> found = probe.run();
  // Nothing was made, and there may be nobody to ask.
  if (found.has_error() && outcome_of(found.error().code) == Outcome::kFail) return found;
  const Result<void> cleaned = probe.clean();
  if (found.has_value() && cleaned.has_error()) return cleaned.error();
  return found;
}

}  // namespace causalcheck
