// The fast judge of keys and the literal one give random histories the same answers.
//
// CAUSALCHECK_AGREEMENT_RUNS=1000000 judges a million histories instead of some thousand.
// CAUSALCHECK_AGREEMENT_SEED=N takes other histories.

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "checker/keys/judge.h"
#include "tests/keys/draft_history.h"
#include "tests/keys/literal_judge.h"
#include "tests/keys/random_keys.h"

namespace causalcheck::keys {
namespace {

constexpr std::uint64_t kRunsDefault = 10'000;
constexpr std::uint64_t kSeedDefault = 20'260'101;

constexpr std::array<std::string_view, 4> kAnswers{"holds", "breaks", "unknown", "n/a"};

std::string_view words(Answer answer) { return kAnswers.at(static_cast<std::size_t>(answer)); }

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

/// A guarantee on which the judges differ, and what each says.
struct Difference {
  std::size_t id = 0;
  Answer literal = Answer::kHolds;
  Answer fast = Answer::kHolds;
  auto operator<=>(const Difference&) const = default;
};

std::vector<Difference> differences(const DraftHistory& draft, const Answers& expected) {
  const Verdicts got = judge(build(draft), everything());
  std::vector<Difference> found;
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    if (got.judgements[i].answer != expected[i]) {
      found.push_back({i, expected[i], got.judgements[i].answer});
    }
  }
  return found;
}

TEST(KeysAgreement, FastAndLiteralJudgeEveryRandomHistoryAlike) {
  const std::uint64_t runs = from_environment("CAUSALCHECK_AGREEMENT_RUNS", kRunsDefault);
  const std::uint64_t seed = from_environment("CAUSALCHECK_AGREEMENT_SEED", kSeedDefault);
  std::map<Difference, std::vector<std::uint64_t>> found;
  std::array<std::array<std::uint64_t, 4>, kGuaranteeCount> shares{};
  for (std::uint64_t run = 0; run < runs; ++run) {
    const DraftHistory draft = random_keys(seed + run);
    const Answers answers = literal_judge(build(draft), everything());
    for (const Difference& difference : differences(draft, answers)) {
      found[difference].push_back(seed + run);
    }
    for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
      ++shares[i].at(static_cast<std::size_t>(answers[i]));
    }
  }
  for (const auto& [difference, seeds] : found) {
    const auto same = [&wanted = difference](const DraftHistory& draft) {
      const Answers answers = literal_judge(build(draft), everything());
      return std::ranges::count(differences(draft, answers), wanted) > 0;
    };
    ADD_FAILURE() << fmt::format("{}: literal {}, fast {}; {} times, first seed {}\n  {}",
                                 to_string(static_cast<Guarantee>(difference.id)),
                                 words(difference.literal), words(difference.fast), seeds.size(),
                                 seeds.front(),
                                 to_text(smallest_where(random_keys(seeds.front()), same)));
  }
  fmt::print("{:<22}{:>8}{:>8}{:>8}{:>8}\n", "% of all histories", "holds", "breaks", "unknown",
             "n/a");
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    if (!everything().contains(static_cast<Guarantee>(i))) continue;
    fmt::print("{:<22}", to_string(static_cast<Guarantee>(i)));
    for (const std::uint64_t count : shares[i]) {
      fmt::print("{:>8.1f}", 100.0 * static_cast<double>(count) / static_cast<double>(runs));
    }
    fmt::print("\n");
  }
}

}  // namespace
}  // namespace causalcheck::keys
