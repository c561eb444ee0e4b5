#include "harness/shrink/scripts/guesses.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace causalcheck {
namespace {

TEST(RacingGuesses, IncludeTheRaceOnTheMisreadKeyAlone) {
  CallScript script;
  const auto add = [&](const std::string& client, Verb verb, const std::string& key, Position start,
                       Position end) {
    ScriptEntry entry{.verb = verb, .client = client, .steps = {{.key = key}}};
    if (verb == Verb::kPut) entry.steps[0].action = StepAction::kPut;
    entry.start = start;
    entry.end = end;
    entry.is_involved = client == "A";
    script.push_back(entry);
  };
  // The get of B spans both puts of k, and the calls on other keys that order them.
  add("B", Verb::kGet, "k", 1, 10);
  add("A", Verb::kPut, "k", 2, 3);
  add("A", Verb::kGet, "x", 4, 5);
  add("A", Verb::kPut, "y", 6, 7);
  add("A", Verb::kPut, "k", 8, 9);
  add("A", Verb::kGet, "k", 11, 12);

  const std::vector<CallScript> guesses = racing_guesses(script);
  ASSERT_FALSE(guesses.empty());
  std::string first;
  for (const ScriptEntry& e : guesses.front()) {
    first += fmt::format("{} {} {} {}-{}; ", e.client, row_of(e.verb).name, e.steps[0].key, e.start,
                         e.end);
  }
  EXPECT_EQ(first, "A put k 1-2; B get k 3-6; A put k 4-5; A get k 7-8; ");
}

}  // namespace
}  // namespace causalcheck
