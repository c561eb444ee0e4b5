#include "checker/model/error_class.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "checker/model/call_errors.h"

namespace causalcheck::model {
namespace {

TEST(ErrorClass, FollowsFromTheType) {
  const std::vector<std::pair<ErrorClass, std::vector<std::string>>> all{
      {ErrorClass::kEnvironment,
       {"TimeoutError", "redis.exceptions.ConnectionError", "*net.OpError", "MongoNetworkError",
        "context.deadlineExceededError", "pymongo.errors.ConnectionFailure", "httpx.TransportError",
        "psycopg2.OperationalError", "std::bad_alloc"}},
      {ErrorClass::kContention, {"redis.exceptions.WatchError", "WriteConflictException"}},
      {ErrorClass::kMistake,
       {"TypeError", "struct.error", "*json.SyntaxError", "std::out_of_range"}},
      {ErrorClass::kOwn,
       {"Error", "ValueError", "*errors.errorString", "lmdb.BadValsizeError", "InvalidKeyError",
        "ConnectionTableCorrupt", "std::length_error"}}};
  for (const auto& [expected, types] : all) {
    for (const std::string& type : types)
      EXPECT_EQ(class_of_error({.types = {type}}), expected) << type;
  }
}

TEST(ErrorClass, WeighsCodesBasesAndCauses) {
  using enum ErrorClass;
  const std::vector<std::pair<ErrorFacts, ErrorClass>> all{
      {{.types = {"TypeError"}, .codes = {"ECONNREFUSED"}}, kEnvironment},  // as fetch throws it
      {{.codes = {Datum::of_number(EHOSTUNREACH)}}, kEnvironment},
      {{.codes = {"ErrorKind::TimedOut"}}, kEnvironment},
      {{.kind = ErrorFacts::Kind::kAssertion, .codes = {"ECONNRESET"}}, kMistake},
      {{.kind = ErrorFacts::Kind::kPanic}, kMistake},
      {{.codes = {"SQLITE_ERROR"}}, kMistake},
      {{.codes = {"SQLITE_BUSY_SNAPSHOT"}}, kContention},
      {{.codes = {Datum::of_number(ENAMETOOLONG)}}, kOwn},
      {{.types = {"KeyTooLong", "KeyError"}}, kOwn},
      {{.types = {"psycopg.errors.ProgramLimitExceeded", "psycopg.OperationalError"}}, kOwn}};
  for (const auto& [facts, expected] : all)
    EXPECT_EQ(class_of_error(facts), expected) << facts.json().json();
}

/// One call from 10 to 13 that raises an error.
History history_with_error(const ErrorFacts& facts, ApiVerb verb = ApiVerb::kPut) {
  History history;
  history.api_calls.push_back(
      {{verb},
       {.status = ApiReply::Status::kThrew, .facts = std::make_shared<ErrorFacts>(facts)},
       0,
       10,
       13});
  return history;
}

TEST(CallErrors, OnlyARelatedFaultExcusesAPanic) {
  const std::vector<std::pair<FaultWindow, bool>> all{
      {{"drop-answer", "", 3, 4}, true}, {{"skew", "", 3, 20}, true},
      {{"crash", "n1", 14, 15}, true},   {{"reset", "", 11, 12}, false},
      {{"crash", "n1", 3, 4}, false},    {{"io-error", "", 3, 4}, false}};
  for (const auto& [fault, breaks] : all) {
    History history = history_with_error({.kind = ErrorFacts::Kind::kPanic});
    history.faults = {fault};
    EXPECT_EQ(first_broken_call(history, {}).has_value(), breaks) << fault.kind;
    EXPECT_EQ(first_unexplained(history) == nullptr, fault.kind == "io-error") << fault.kind;
  }
}

TEST(CallErrors, AnInvariantMayFailOnlyUntilAnIoErrorHasEnded) {
  const std::vector<std::pair<FaultWindow, bool>> all{{{"io-error", "n1", 3, 20}, false},
                                                      {{"io-error", "n1", 3, 4}, true},
                                                      {{"io-error", "n1", 14, 20}, true},
                                                      {{"slow-disk", "n1", 3, 20}, true}};
  for (const auto& [fault, breaks] : all) {
    History history;
    history.api_calls.push_back(
        {{ApiVerb::kInvariant}, {ApiReply::Status::kOk, "unable to get the page"}, 0, 10, 13});
    history.faults = {fault};
    EXPECT_EQ(first_broken_call(history, {}).has_value(), breaks) << fault.start << fault.kind;
  }
}

TEST(CallErrors, ARaceExcusesOnlyAConflict) {
  const auto breaks = [](const ErrorFacts& facts, ApiVerb verb) {
    History history = history_with_error(facts, verb);
    history.api_calls.push_back({{verb}, {ApiReply::Status::kOk}, 1, 11, 12});
    return first_broken_call(history, {}).has_value();
  };
  EXPECT_TRUE(breaks({.types = {"Error"}}, ApiVerb::kPut));
  EXPECT_TRUE(breaks({.types = {"TypeError"}}, ApiVerb::kTransact));
  EXPECT_TRUE(breaks({.kind = ErrorFacts::Kind::kPanic}, ApiVerb::kTransact));
  EXPECT_FALSE(breaks({.types = {"Error"}}, ApiVerb::kTransact));
  EXPECT_FALSE(breaks({.codes = {"SQLITE_BUSY"}}, ApiVerb::kPut));
}

}  // namespace
}  // namespace causalcheck::model
