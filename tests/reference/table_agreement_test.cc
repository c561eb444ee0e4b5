// checker/model and the brute-force reference judge the same random histories.
//
// The checker never accuses a history that the reference explains. It finds every other one, except
// where the manual states a limit. Each function `may_miss_...` names those limits, and the misses
// have to stay rare even there.
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>

#include "checker/checker.h"
#include "tests/reference/random_table.h"
#include "tests/reference/table_judge.h"

namespace causalcheck::reference {
namespace {

// docs/spec/tables.md, "Limits".
bool may_miss_in_map(const TableCase& table) {
  using enum ApiVerb;
  const bool expires =
      table.has(kPutExpiring) || table.has(kExpire) || table.contract["ttl_ms"].is_number();
  const bool is_bounded = table.contract["capacity"].is_number();
  return std::ranges::any_of(table.calls, [&](const ApiCall& call) {
    const ApiVerb verb = call.invocation.verb;
    if (call.reply.is_unknown() &&
        (expires || is_bounded || !is_among(verb, {kPut, kDelete, kTake, kRemove})))
      return true;
    if (table.overlaps_any(call) && (is_bounded || !table.is_atomic(verb))) return true;
    return (expires && verb == kRemove) ||
           (table.has(kIncrement) && is_among(verb, {kKeysWith, kPutIf}));
  });
}

// The same section.
bool may_miss_eviction(const TableCase& table) {
  using enum ApiVerb;
  TableCase followed = table;
  followed.calls.erase(std::ranges::find_if(followed.calls,
                                            [&](const ApiCall& call) {
                                              return !call.reply.is_ok() ||
                                                     is_among(call.invocation.verb,
                                                              {kPutIf, kIncrement, kAppend}) ||
                                                     (call.invocation.verb == kEntries &&
                                                      table.contract["eviction"] == "lru");
                                            }),
                       followed.calls.end());
  return is_legal_eviction(followed);
}

// "Queues".
bool may_miss_in_queue(const TableCase& table) {
  TableCase checked = table;
  if (table.has_unanswered() || table.contract["redelivery_ms"].is_number())
    checked = table.with("duplicates", Datum::of_boolean(true));
  checked.calls.clear();
  std::map<Datum, int> holders;
  std::map<double, Datum> messages;
  for (const ApiCall& call : table.calls) {
    const ApiVerb verb = call.invocation.verb;
    const Datum& result = call.reply.result;
    if (call.reply.is_unknown() &&
        (verb != ApiVerb::kEnqueue || table.has_acks || table.contract["queue"] != "any"))
      return true;
    if (verb == ApiVerb::kNack && call.reply.is_ok())
      --holders[messages[call.invocation.on.number()]];
    if (call.invocation.handle != 0 && !result.is_null()) {
      messages[call.invocation.handle] = result;
      if (++holders[result] > 1 && checked.contract["duplicates"].is_true()) return true;
    }
    const bool counts = verb == ApiVerb::kLength;
    if (counts && table.has_unanswered()) continue;
    if ((counts || (verb == ApiVerb::kDequeue && result.is_null())) && table.overlaps_any(call))
      continue;
    checked.calls.push_back(call);
  }
  return is_legal_queue(checked);
}

// "Limits of watches". Only deletes repeat a value here.
bool may_miss_in_watch(const TableCase& table) {
  return table.has_overlaps() || table.has_unanswered() ||
         std::ranges::any_of(table.calls, [](const ApiCall& call) {
           return std::ranges::any_of(call.reply.result["events"].items(),
                                      [](const Datum& event) { return event["value"].is_null(); });
         });
}

struct TableFamily {
  TableShape shape{};
  bool (*is_legal)(const TableCase&) = is_legal_map;
  bool (*may_miss)(const TableCase&) = may_miss_in_map;
  std::uint64_t percent_missed_max = 6;  // of the illegal histories
};

void expect_agreement(TableFamily family) {
  std::uint64_t illegal = 0;
  std::uint64_t missed = 0;
  for (std::uint64_t seed = first_table_seed(); seed < first_table_seed() + table_runs(); ++seed) {
    Chance chance{rc::Random(seed)};
    TableShape& shape = family.shape;
    shape.is_faulty = chance.percent(80);
    shape.overlaps = shape.kind != TableKind::kEviction && chance.percent(45);
    shape.loses_answers = shape.kind != TableKind::kEviction && chance.percent(35);
    const TableCase table = random_table(shape, chance);
    const bool breaks = check(table.history()).verdict == Verdict::kBreaks;
    if (family.is_legal(table)) {
      ASSERT_FALSE(breaks) << "The checker accuses seed " << seed << ": " << table.text();
      continue;
    }
    ASSERT_TRUE(shape.is_faulty) << "The reference accuses seed " << seed << ": " << table.text();
    ASSERT_TRUE(breaks || family.may_miss(table))
        << "The checker misses seed " << seed << ": " << table.text();
    ++illegal;
    missed += breaks ? 0 : 1;
  }
  std::cout << table_runs() << " histories, " << illegal << " illegal, " << missed << " missed\n";
  EXPECT_GT(illegal, table_runs() / 10);
  EXPECT_LT(illegal, table_runs() * 7 / 10);
  EXPECT_LE(100 * missed, family.percent_missed_max * illegal);
}

// docs/spec/tables.md, "Stale reads", has the limit for reads that fit several writes.
void expect_agreement_at(const char* level) {
  expect_agreement(
      {{TableKind::kReplicas, level}, is_legal_on_replicas, is_legal_without_ambiguous_links});
}

TEST(TableAgreement, Maps) { expect_agreement({{TableKind::kMap}}); }
TEST(TableAgreement, Expiry) {
  expect_agreement({.shape = {TableKind::kExpiry}, .percent_missed_max = 15});
}
TEST(TableAgreement, Caches) { expect_agreement({{TableKind::kCache}}); }
TEST(TableAgreement, Eviction) {
  expect_agreement({{TableKind::kEviction}, is_legal_eviction, may_miss_eviction, 20});
}
TEST(TableAgreement, Queues) {
  expect_agreement({{TableKind::kQueue}, is_legal_queue, may_miss_in_queue, 20});
}
TEST(TableAgreement, Watches) {
  expect_agreement({{TableKind::kWatch}, is_legal_watch, may_miss_in_watch});
}
TEST(TableAgreement, Eventual) { expect_agreement_at("eventual"); }
TEST(TableAgreement, Session) { expect_agreement_at("session"); }
TEST(TableAgreement, Causal) { expect_agreement_at("causal"); }
TEST(TableAgreement, NoLevel) { expect_agreement_at(nullptr); }
TEST(TableAgreement, Linearizable) { expect_agreement({{TableKind::kLinearizable}}); }

}  // namespace
}  // namespace causalcheck::reference
