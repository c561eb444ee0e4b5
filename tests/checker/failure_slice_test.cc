// What the report of a long run shows of it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "checker/consistency.h"
#include "checker/explain/model_counterexample.h"
#include "checker/judge/model_report.h"

namespace causalcheck {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

/// Calls and faults of a server, one after another.
class LongRun {
 public:
  explicit LongRun(Consistency level) {
    history_.declared = at_level({}, level);
    call('A', ApiVerb::kOpen, {}, Datum::of_object({{"connects", Datum::of_boolean(true)}}));
  }

  LongRun& call(char client, ApiVerb verb, std::vector<Datum> given, Datum result = {},
                ApiReply::Status status = ApiReply::Status::kOk) {
    history_.api_calls.push_back({{verb, {}, Datum::of_list(std::move(given))},
                                  {status, std::move(result)},
                                  static_cast<ClientId>(client - 'A'),
                                  next_,
                                  next_ + 1});
    next_ += 2;
    return *this;
  }
  /// Ten calls on another key fail during the fault, and ten work after it.
  LongRun& fault(const std::string& kind, const std::string& detail = {}) {
    const Position start = next_++;
    for (int i = 0; i < 10; ++i)
      call('A', ApiVerb::kGet, {"other"}, "refused", ApiReply::Status::kFailed);
    history_.faults.push_back({kind, "n1", start, next_++, 0, detail});
    for (int i = 0; i < 10; ++i) call('B', ApiVerb::kGet, {"other"});
    return *this;
  }
  LongRun& pauses(int count) {
    for (int i = 0; i < count; ++i) fault("pause");
    return *this;
  }

  [[nodiscard]] Violation violation() const {
    const Report report = judge_against_model(history_);
    return *first_broken(report);
  }
  [[nodiscard]] std::string text() const {
    return to_string(model_counterexample(violation(), history_));
  }

 private:
  History history_{};
  Position next_ = 1;
};

TEST(FailureSlice, HasTheWritesOfTheKeyAndTheFaultThatLostOne) {
  LongRun run(Consistency::kLinearizable);
  run.pauses(2).call('B', ApiVerb::kPut, {"x", "old"}).pauses(2).call('A', ApiVerb::kDelete, {"x"});
  run.pauses(5).fault("power-loss", "last 12 bytes of log dropped").pauses(5);
  const std::string text = run.call('A', ApiVerb::kGet, {"x"}, "old").text();
  EXPECT_THAT(text, ContainsRegex(R"(put\("x", "old"\).*delete\("x"\).*)"
                                  R"(power-loss of n1: last 12 bytes of log dropped.*get\("x"\))"));
  EXPECT_THAT(text, Not(HasSubstr("refused")));
  EXPECT_LT(std::ranges::count(text, '\n'), 35);
}

TEST(FailureSlice, HasTheLastAcknowledgedWriteBehindManyThatFailed) {
  LongRun run(Consistency::kLinearizable);
  run.call('A', ApiVerb::kPut, {"x", "owed"}).fault("crash").pauses(3);
  for (int i = 0; i < 9; ++i)
    run.call('B', ApiVerb::kPut, {"x", "open"}, "reset", ApiReply::Status::kFailed);
  EXPECT_THAT(run.call('A', ApiVerb::kGet, {"x"}).text(),
              ContainsRegex(R"(A: put\("x", "owed"\).*crash of n1)"));
}

TEST(FailureSlice, HasTheRejectedWriteWhoseValueWasRead) {
  LongRun run(Consistency::kLinearizable);
  for (const char* const value : {"shown", "hidden"})
    run.call('A', ApiVerb::kPut, {"x", value}, "not now", ApiReply::Status::kRejected).pauses(3);
  const std::string text = run.call('A', ApiVerb::kGet, {"x"}, "shown").text();
  EXPECT_THAT(text, ContainsRegex(R"(put\("x", "shown"\).*not now)"));
  EXPECT_THAT(text, Not(HasSubstr("hidden")));
}

TEST(FailureSlice, OfAMissedOwnWriteNamesTheGuaranteeAndKeepsItsFingerprint) {
  LongRun run(Consistency::kCausal);
  run.call('A', ApiVerb::kPut, {"x", "new"}).call('A', ApiVerb::kGet, {"x"});
  EXPECT_THAT(run.text(), StartsWith("read-your-writes breaks: "));
  EXPECT_THAT(run.text(), HasSubstr("P1 client order"));
  EXPECT_THAT(run.text(), HasSubstr("fingerprint " + fingerprint(run.violation())));
}

}  // namespace
}  // namespace causalcheck
