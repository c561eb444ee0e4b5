#include "harness/formats/foreign/export.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "checker/keys/judge.h"
#include "harness/formats/history/history_file.h"
#include "tests/foreign/told.h"

namespace causalcheck::foreign {
namespace {

using testing::HasSubstr;

constexpr std::string_view kChat =
    R"({"client":"B","op":"write","topic":"chat","msg":"B1","slot":0,"outcome":"ok","start":1,"end":3}
{"client":"C","op":"read","topic":"chat","msg":"B1","slot":0,"outcome":"ok","start":4,"end":5}
{"client":"C","op":"read","topic":"log","msg":null,"outcome":"ok","start":6,"end":7}
{"client":"C","op":"write","topic":"chat","msg":"C1","outcome":"info","start":8}
{"client":"B","op":"write","topic":"chat","msg":"B2","outcome":"fail","start":9,"end":10}
{"client":"B","op":"read","topic":"chat","msg":"C1","slot":4,"outcome":"ok","start":11,"end":12}
{"client":"_drain","op":"read","topic":"chat","msg":"B1","slot":0,"outcome":"ok","start":90,"end":91}
)";

Attempt<std::string> exported(std::string_view text, Format format) {
  const auto file = parse_history(std::string(text));
  return file ? export_history(file->history, format) : file.error();
}

TEST(Export, ReadsBackAsWhatHappened) {
  // B1 lies in slot 0 and C1 in slot 4; nobody saw one of B2.
  EXPECT_EQ(told(*exported(kChat, Format::kJepsen)),
            "jepsen\n0: [w chat=1] [w chat=3]! [r chat=2]\n"
            "1: [r chat=1] [r log=-] [w chat=2]?\n");
  const std::string settled =
      "0: [w 0=1] [w 0=3]! [r 0=2]\n"
      "1: [r 0=1] [r 1=-]\n"
      "2: [w 0=2]\n";
  EXPECT_EQ(told(*exported(kChat, Format::kPlume)), "plume\n" + settled);
  EXPECT_EQ(told(*exported(kChat, Format::kDbcop)), "dbcop\n" + settled);
}

TEST(Export, WritesConditionalWritesForJepsenAsCas) {
  const std::string text = *exported(
      R"({"format":"causalcheck-history","version":3,"backend":{"slots":"none","reads":"latest","level":"causal","keeps":"latest"}}
{"client":"A","op":"write","topic":"t","msg":"A1","outcome":"ok","start":1,"end":2,"if":null}
{"client":"B","op":"read","topic":"t","msg":"A1","outcome":"ok","start":3,"end":4}
{"client":"B","op":"write","topic":"t","msg":"B1","outcome":"ok","start":5,"end":6,"if":"A1"}
{"client":"A","op":"write","topic":"t","msg":"A2","outcome":"ok","start":7,"end":8,"if":"A1"}
)",
      Format::kJepsen);
  EXPECT_THAT(text, HasSubstr(R"(:type :ok, :process 0, :f :cas, :value ["t" [nil 1]]})"));
  EXPECT_THAT(text, HasSubstr(R"(:type :ok, :process 1, :f :read, :value ["t" 1]})"));
  EXPECT_EQ(told(text), "jepsen\n0: [r t=-, w t=1] [r t=1, w t=3]\n1: [r t=1] [r t=1, w t=2]\n");
  // Both replaced A1, and that is found in the file as well.
  const keys::Verdicts verdicts =
      keys::judge(parse_foreign(text, Format::kJepsen)->history, {keys::Guarantee::kNoLostUpdates});
  EXPECT_EQ(verdicts[keys::Guarantee::kNoLostUpdates].answer, keys::Answer::kBreaks);
}

TEST(Export, LeavesOutWhatMayShowADelete) {
  const std::string deleted =
      R"({"format":"causalcheck-history","version":3,"backend":{"slots":"none","reads":"latest","level":"causal","keeps":"latest","deletes":"nothing"}}
{"client":"A","op":"write","topic":"t","msg":"A1","outcome":"ok","start":1,"end":2}
{"client":"A","op":"write","topic":"t","msg":"A2","outcome":"ok","start":3,"end":4,"delete":true}
{"client":"A","op":"read","topic":"t","msg":null,"outcome":"ok","start":5,"end":6}
{"client":"A","op":"read","topic":"u","msg":null,"outcome":"ok","start":7,"end":8}
)";
  for (const Format format : {Format::kJepsen, Format::kPlume, Format::kDbcop}) {
    const std::string text = *exported(deleted, format);
    const keys::Verdicts verdicts = keys::judge(parse_foreign(text, format)->history);
    EXPECT_EQ(verdicts[keys::Guarantee::kReadYourWrites].answer, keys::Answer::kHolds) << text;
  }
  EXPECT_EQ(told(*exported(deleted, Format::kPlume)), "plume\n0: [w 0=1] [w 0=2] [r 1=-]\n");
}

TEST(Export, WritesAFeedForJepsenAndRefusesItForRegisters) {
  const std::string header =
      R"({"format":"causalcheck-history","version":1,"backend":{"slots":"contiguous","reads":"feed","level":"causal"}})"
      "\n";
  constexpr std::string_view feed =
      R"({"client":"B","op":"write","topic":"chat","msg":"B1","slot":0,"outcome":"ok","start":1,"end":3}
{"client":"C","op":"read","topic":"chat","msg":"B1","slot":0,"outcome":"ok","start":4,"end":5}
{"client":"C","op":"read","topic":"chat","msg":null,"outcome":"ok","start":6,"end":7}
{"client":"C","op":"write","topic":"chat","msg":"C1","outcome":"info","start":8}
)";
  const auto text = exported(header + std::string(feed), Format::kJepsen);
  ASSERT_TRUE(text) << text.error().text;
  EXPECT_EQ(*text,
            "{:index 0, :type :invoke, :process 0, :f :send, :value [[:send 0 1]]}\n"
            "{:index 1, :type :ok, :process 0, :f :send, :value [[:send 0 [0 1]]]}\n"
            "{:index 2, :type :invoke, :process 1, :f :poll, :value [[:poll]]}\n"
            "{:index 3, :type :ok, :process 1, :f :poll, :value [[:poll {0 [[0 1]]}]]}\n"
            "{:index 4, :type :invoke, :process 1, :f :poll, :value [[:poll]]}\n"
            "{:index 5, :type :ok, :process 1, :f :poll, :value [[:poll {}]]}\n"
            "{:index 6, :type :invoke, :process 1, :f :send, :value [[:send 0 2]]}\n");
  // It is no history of keys, and says who judges it.
  EXPECT_THAT(parse_foreign(*text, Format::kJepsen)->other_model, HasSubstr("jepsen.tests.kafka"));
  EXPECT_THAT(exported(header + std::string(feed), Format::kPlume).error().text,
              HasSubstr("the history of a feed"));
}

TEST(Export, PutsWhatAClientDidAtOnceInAnOrderThatAccusesNobody) {
  // The first read was called before B2 was acknowledged, and shows what B knew; the next shows B2.
  constexpr std::string_view overlapping =
      R"({"client":"B","op":"write","topic":"t","msg":"B1","outcome":"ok","start":1,"end":2}
{"client":"B","op":"write","topic":"t","msg":"B2","outcome":"ok","start":3,"end":9}
{"client":"B","op":"read","topic":"t","msg":"B1","outcome":"ok","start":4,"end":5}
{"client":"B","op":"read","topic":"t","msg":"B2","outcome":"ok","start":6,"end":7}
)";
  EXPECT_EQ(told(*exported(overlapping, Format::kPlume)),
            "plume\n0: [w 0=1] [r 0=1] [w 0=2] [r 0=2]\n");
  EXPECT_EQ(told(*exported(overlapping, Format::kJepsen)),
            "jepsen\n0: [w t=1] [w t=2]\n1: [r t=1] [r t=2]\n");
}

}  // namespace
}  // namespace causalcheck::foreign
