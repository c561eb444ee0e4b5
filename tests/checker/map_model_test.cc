// The model of a map on small written histories, and on long ones with many keys and clients.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "checker/checker.h"
#include "checker/consistency.h"

namespace causalcheck {
namespace {

class MapModel : public ::testing::Test {
 protected:
  using enum ApiVerb;

  static Datum list(std::vector<Datum> items) { return Datum::of_list(std::move(items)); }
  static Datum number(double value) { return Datum::of_number(value); }
  static Datum flag(bool value) { return Datum::of_boolean(value); }

  void open(Datum::Members contract = {}, Consistency level = Consistency::kLinearizable) {
    history_ = {};
    history_.declared = at_level({}, level);
    history_.faults.push_back({"drop-answer", {}, 1, 2});
    call(kOpen, {},
         Datum::of_object(
             {{"connects", flag(true)}, {"contract", Datum::of_object(std::move(contract))}}));
  }

  /// Clients take turns, so that the session guarantees do not do the model's work.
  ApiCall& call(ApiVerb verb, std::vector<Datum> arguments, Datum result = {}) {
    now_ += 100;
    const auto client = static_cast<std::uint32_t>(history_.api_calls.size() % 64);
    return history_.api_calls.emplace_back(ApiCall{{verb, {}, list(std::move(arguments))},
                                                   {ApiReply::Status::kOk, std::move(result)},
                                                   client,
                                                   now_,
                                                   now_ + 50});
  }
  /// A call that overlaps the last one.
  void beside(ApiVerb verb, std::vector<Datum> arguments, Datum result = {}) {
    now_ -= 99;
    call(verb, std::move(arguments), std::move(result));
  }
  void unanswered(ApiVerb verb, std::vector<Datum> arguments) {
    call(verb, std::move(arguments)).reply = {};
  }

  [[nodiscard]] Verdict verdict() const { return check(history_).verdict; }

  /// The history holds if this call returns `right`, and breaks with `wrong`.
  void expect_only(ApiVerb verb, std::vector<Datum> arguments, Datum right, Datum wrong) {
    ApiCall& last = call(verb, std::move(arguments), std::move(wrong));
    EXPECT_EQ(verdict(), Verdict::kBreaks) << row_of(verb).name << last.reply.result.json();
    last.reply.result = std::move(right);
    EXPECT_EQ(verdict(), Verdict::kHolds) << row_of(verb).name << last.reply.result.json();
  }

  /// Puts and gets of a correct store, by clients that are always busy.
  void add_busy_clients(std::size_t calls, unsigned keys, unsigned clients) {
    std::minstd_rand random(1);
    std::map<Datum, Datum> store;
    std::map<std::uint32_t, std::size_t> running;
    while (history_.api_calls.size() < calls || !running.empty()) {
      const auto client = static_cast<std::uint32_t>(random() % clients);
      if (const auto ended = running.extract(client)) {
        ApiCall& made = history_.api_calls[ended.mapped()];
        const Datum& given = made.invocation.arguments;
        if (made.invocation.verb == kPut) store[given.at(0)] = given.at(1);
        if (made.invocation.verb == kGet) made.reply.result = store[given.at(0)];
        made.end = ++now_;
      }
      if (history_.api_calls.size() >= calls) continue;
      running[client] = history_.api_calls.size();
      const Datum key = std::to_string(random() % keys);
      (random() % 2 == 0 ? call(kGet, {key}) : call(kPut, {key, std::to_string(now_)})).client =
          client;
    }
  }

  History history_{};
  Position now_ = 0;
};

TEST_F(MapModel, EveryReadFixesAnUnansweredWrite) {
  const Datum all = Datum::of_object({});
  const Datum row = list({"a", "v"});
  const std::vector<std::tuple<ApiVerb, std::vector<Datum>, Datum>> reads{
      {kGet, {"a"}, "v"},
      {kHas, {"a"}, flag(true)},
      {kGetMany, {list({"a"})}, list({"v"})},
      {kHasMany, {list({"a"})}, list({flag(true)})},
      {kPutIfAbsent, {"a", "w"}, flag(false)},
      {kGetOrPut, {"a", "w"}, "v"},
      {kList, {""}, list({"a"})},
      {kScan, {all}, list({row})},
      {kCount, {all}, number(1)},
      {kSize, {}, number(1)},
      {kKeys, {}, list({"a"})},
      {kValues, {}, list({"v"})},
      {kEntries, {}, list({row})},
      {kKeysWith, {"v"}, list({"a"})}};
  for (const auto& [verb, arguments, result] : reads) {
    SCOPED_TRACE(row_of(verb).name);
    open();
    unanswered(kPut, {"a", "v"});
    call(kGet, {"a"});
    call(verb, arguments, result);
    expect_only(kGet, {"a"}, "v", {});
  }
  for (const ApiVerb opens : {kSnapshot, kCursor}) {
    open();
    unanswered(kPut, {"a", "v"});
    call(opens, {}).invocation.handle = 1;
    (opens == kCursor ? call(kSeek, {"a"}, row) : call(kGet, {"a"}, "v")).invocation.on = number(1);
    expect_only(kGet, {"a"}, "v", {});
  }
}

TEST_F(MapModel, AnUnansweredWriteMayLandBetweenOverlappingReads) {
  open();
  unanswered(kPut, {"a", "v"});
  call(kGet, {"a"}, "v");
  beside(kGet, {"a"});
  expect_only(kGet, {"a"}, "v", {});
}

TEST_F(MapModel, ACountFixesOneOfSeveralUnansweredWrites) {
  open();
  unanswered(kPut, {"a", "v"});
  unanswered(kPut, {"b", "v"});
  call(kSize, {}, number(1));
  expect_only(kSize, {}, number(2), number(0));
}

TEST_F(MapModel, AnUnansweredAtomicWriteLandsAsAWhole) {
  open({{"atomic", flag(true)}});
  unanswered(kPutMany, {list({list({"a", "v"}), list({"b", "v"})})});
  call(kGet, {"a"}, "v");
  expect_only(kGet, {"b"}, "v", {});
}

TEST_F(MapModel, AnUnansweredUpdateOnlyAdds) {
  open();
  call(kIncrement, {"a", number(5)}, number(5));
  unanswered(kIncrement, {"a", number(2)});
  expect_only(kGet, {"a"}, "7", {});
  expect_only(kGet, {"a"}, "7", "5");
  expect_only(kIncrement, {"a", number(1)}, number(8), number(6));
  call(kPut, {"b", "v"});
  unanswered(kAppend, {"b", "w"});
  expect_only(kGet, {"b"}, "vw", "wv");
  expect_only(kGet, {"b"}, "vw", "v");
}

TEST_F(MapModel, RacesOnManyKeysAreDecided) {
  open({{"atomic", flag(true)}});
  for (int i = 0; i < 50; ++i) {
    const std::string key = std::to_string(i);
    call(kPut, {key, "v"});
    beside(kPut, {key, "w"});
    call(kPutMany, {list({list({key + "a", "v"}), list({key + "b", "v"})})});
    beside(kPutMany, {list({list({key + "a", "w"}), list({key + "b", "w"})})});
  }
  expect_only(kSize, {}, number(150), number(149));
  expect_only(kGet, {"0"}, "v", {});
  expect_only(kGet, {"0"}, "v", "w");
  call(kGet, {"7a"}, "w");
  expect_only(kGet, {"7b"}, "w", "v");
}

TEST_F(MapModel, AnOpenCursorDoesNotMultiplyTheOrders) {
  open();
  call(kPut, {"a", "v"});
  call(kCursor, {}).invocation.handle = 1;
  call(kPut, {"a", "w"});
  for (int i = 0; i < 7; ++i) beside(kPut, {"a", std::to_string(i)});
  call(kTake, {"a"}, "w");
  call(kSeek, {"a"}, list({"a", "3"})).invocation.on = number(1);
  EXPECT_EQ(verdict(), Verdict::kHolds);
  history_.api_calls.back().reply.result = list({"a", "7"});
  EXPECT_EQ(verdict(), Verdict::kBreaks);
}

TEST_F(MapModel, AnUndecidedKeyHidesNoOther) {
  open();
  call(kPut, {"z", "v"});
  for (int i = 0; i < 40; ++i) beside(kAppend, {"a", std::to_string(i)});
  call(kGet, {"z"}, "v");
  EXPECT_EQ(verdict(), Verdict::kUnknown);
  call(kGet, {"z"});
  EXPECT_EQ(verdict(), Verdict::kBreaks);
}

TEST_F(MapModel, CallsThatAreNotAtomicExcuseNoOthers) {
  open({{"capacity", number(2)}});
  call(kPutMany, {list({list({"z", "v"})})});
  beside(kPut, {"z", "w"});
  beside(kSize, {}, number(1));
  beside(kPutIfAbsent, {"a", "v"}, flag(true));
  now_ -= 99;
  expect_only(kPutIfAbsent, {"a", "w"}, flag(false), flag(true));
}

TEST_F(MapModel, LongHistoriesOfBusyClientsAreDecided) {
  for (const auto& [keys, clients] : {std::pair(80U, 3U), std::pair(2U, 64U)}) {
    open();
    add_busy_clients(600, keys, clients);
    EXPECT_EQ(verdict(), Verdict::kHolds) << clients;
    call(kPut, {"0", "v"});
    expect_only(kGet, {"0"}, "v", {});
  }
}

TEST_F(MapModel, AStaleReadMayShowAnyOfManyOldValues) {
  open({}, Consistency::kEventual);
  for (int i = 0; i < 300; ++i) call(kPut, {"a", std::to_string(i)}).client = 0;
  expect_only(kEntries, {}, list({list({"a", "17"})}), list({list({"a", "300"})}));
}

TEST_F(MapModel, ACacheMayMissButShowsNoOldValue) {
  for (const Datum::Members& contract :
       {Datum::Members{{"evicts", flag(true)}}, Datum::Members{{"capacity", number(1)}}}) {
    open(contract);
    call(kPut, {"a", "old"});
    call(kPut, {"a", "new"});
    call(kPut, {"b", "deleted"});
    call(kDelete, {"b"});
    expect_only(kValues, {}, list({"new"}), list({"old"}));
    expect_only(kValues, {}, list({}), list({"deleted"}));
    call(kExpire, {"a", number(1000)});
    call(kWait, {number(9000), flag(false)});
    ApiReply& read = call(kGet, {"a"}, "new").reply;
    read.called_ms = read.returned_ms = 9000;
    EXPECT_EQ(verdict(), Verdict::kBreaks) << "it has expired";
  }
}

TEST_F(MapModel, AKeyWithoutExpiryHasNoTimeToLive) {
  open();
  call(kPutExpiring, {"a", "v", number(60'000)});
  expect_only(kTimeToLive, {"a"}, number(60'000), {});
  call(kPut, {"a", "w"});
  for (const Datum& never : {Datum(), number(0), number(-1), number(INT32_MAX), number(1e18)}) {
    expect_only(kTimeToLive, {"a"}, never, number(60'000));
  }
  expect_only(kTimeToLive, {"b"}, number(-2), number(60'000));
}

TEST_F(MapModel, SerializabilityKeepsTheChecksOfSessions) {
  const auto step = [](const char* op) {
    return list({Datum::of_object({{"key", "a"}, {"op", op}, {"value", "v"}})});
  };
  for (const Guarantee id : {Guarantee::kSerializable, Guarantee::kStrictSerializable}) {
    for (const bool has_other_calls : {false, true}) {
      open({}, Consistency::kSession);
      history_.declared.claims.insert(id);
      if (has_other_calls) call(kGet, {"z"});
      call(kTransact, {step("put")}, list({Datum()}));
      call(kTransact, {step("get")}, list({"v"})).client = 0;
      EXPECT_EQ(verdict(), Verdict::kHolds);
      call(kTransact, {step("get")}, list({Datum()})).client = 0;
      EXPECT_EQ(verdict(), Verdict::kBreaks);
    }
  }
}

}  // namespace
}  // namespace causalcheck
