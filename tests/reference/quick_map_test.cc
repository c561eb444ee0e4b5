// The quick check passes only what the general models pass, and with the same evidence.
#include <gtest/gtest.h>

#include <optional>

#include "checker/model/models.h"
#include "checker/model/table_offer.h"
#include "tests/reference/random_table.h"

namespace causalcheck::reference {
namespace {

/// Most random runs have a verb that the quick check leaves to the general one.
void keep_usual_verbs(TableCase& table) {
  using enum ApiVerb;
  std::erase_if(table.calls, [](const ApiCall& call) {
    return !is_among(call.invocation.verb,
                     {kPut, kGet, kDelete, kHas, kPutMany, kDeleteMany, kBatch, kScan, kReopen});
  });
}

model::Result check_in_general(const History& history, const model::Contract& contract) {
  model::Result result = model::check_map(history, contract);
  for (const auto check : {&model::check_eviction, &model::check_queue, &model::check_watches})
    result.add(check(history, contract));
  result.decided.resize(history.api_calls.size());
  return result;
}

TEST(QuickMap, AgreesWithTheGeneralModels) {
  const std::uint64_t runs = 20 * table_runs();
  std::uint64_t passed = 0;
  std::uint64_t failed = 0;
  for (std::uint64_t seed = first_table_seed(); seed < first_table_seed() + runs; ++seed) {
    using enum TableKind;
    Chance chance{rc::Random(seed)};
    TableShape shape{chance.pick(std::vector{kMap, kMap, kMap, kLinearizable, kExpiry, kCache})};
    shape.is_faulty = chance.percent(50);
    shape.overlaps = chance.percent(10);
    shape.loses_answers = chance.percent(10);
    TableCase table = random_table(shape, chance);
    if (chance.percent(80)) keep_usual_verbs(table);
    const History history = table.history();
    const model::Contract contract = model::contract_of(offer_in(history), history.declared);
    const model::Result general = check_in_general(history, contract);
    const std::optional<model::Result> quick = model::pass_map_quickly(history, contract);
    failed += general.failure ? 1U : 0U;
    if (!quick) continue;
    ++passed;
    ASSERT_FALSE(general.failure || general.is_undecided || quick->failure)
        << "seed " << seed << ": " << table.text();
    ASSERT_EQ(quick->checked, general.checked) << "seed " << seed << ": " << table.text();
    ASSERT_EQ(quick->ordered, general.ordered) << "seed " << seed << ": " << table.text();
    ASSERT_EQ(quick->decided, general.decided) << "seed " << seed << ": " << table.text();
  }
  EXPECT_GT(passed, runs / 5);
  EXPECT_GT(failed, runs / 10);
}

}  // namespace
}  // namespace causalcheck::reference
