// The child's side of the exec protocol, line by line. The other side is tested by whatever runs in
// a child.
#include "adapters/hosts/exec/exec_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>
#include <string>

#include "adapters/adapters.h"
#include "tests/toy_registers.h"

namespace causalcheck {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::string ask(int id, int session, const std::string& rest) {
  return R"({"id":)" + std::to_string(id) + R"(,"session":)" + std::to_string(session) +
         R"(,"deadline_ms":1000,"op":)" + rest + "}\n";
}

std::vector<std::string> answers(const std::string& spec, const std::string& requests) {
  const auto backend = make_backend(spec).value();
  std::istringstream in(requests);
  std::ostringstream out;
  EXPECT_TRUE(serve_exec(*backend, in, out).has_value());
  std::vector<std::string> lines;
  std::istringstream printed(out.str());
  for (std::string line; std::getline(printed, line);) lines.push_back(line);
  return lines;
}

const std::string kReset = ask(1, 0, R"("reset","run":"r","topics":["x","y"])");
const std::string kOpen = ask(2, 7, R"("open","client":"A","incarnation":1,"resume":null)");

TEST(ExecServer, SaysWhatTheBackendDeclares) {
  const auto said = answers("memory", ask(1, 0, R"("hello","protocol":1)"));
  ASSERT_EQ(said.size(), 1U);
  EXPECT_THAT(said[0], HasSubstr(R"("id":1,"outcome":"ok","protocol":1,"slots":"contiguous")"));
  EXPECT_THAT(said[0], HasSubstr(R"("in_turn":true)"));
  EXPECT_THAT(answers("memory?execution=threads", ask(1, 0, R"("hello","protocol":1)"))[0],
              testing::Not(HasSubstr("in_turn")));
}

TEST(ExecServer, CommitsPollsAndDrains) {
  const std::string requests =
      kReset + kOpen + ask(3, 7, R"("poll","topic":"x")") +
      ask(4, 7, R"("commit","topic":"x","payload":"a \"b\"","delete":false)") +
      ask(5, 7, R"("commit","topic":"x","payload":{"base64":"/w=="},"delete":true)") +
      ask(6, 7, R"("poll","topic":"x")") + ask(7, 0, R"("drain","topic":"x","node":"")") +
      ask(8, 7, R"("close")") + ask(9, 0, R"("shutdown")") + ask(10, 0, R"("hello")");
  const std::string entry = R"({"payload":{"base64":"/w=="},"slot":1,"delete":true})";
  EXPECT_THAT(
      answers("memory", requests),
      ElementsAre(
          R"({"id":1,"outcome":"ok"})", R"({"id":2,"outcome":"ok"})",
          R"({"id":3,"outcome":"ok","entry":null})", R"({"id":4,"outcome":"ok","slot":0})",
          R"({"id":5,"outcome":"ok","slot":1})", R"({"id":6,"outcome":"ok","entry":)" + entry + "}",
          R"({"id":7,"outcome":"ok","entries":[{"payload":"a \"b\"","slot":0},)" + entry + "]}",
          R"({"id":8,"outcome":"ok","resume":"x=2&y=0"})", R"({"id":9,"outcome":"ok"})"));
}

TEST(ExecServer, RunsTransactions) {
  const std::string steps = R"("transact","steps":[{"topic":"y","payload":"b","delete":false},)"
                            R"({"topic":"x"}])";
  const auto said =
      answers("memory?keeps=latest", kReset + kOpen + ask(3, 7, steps) +
                                         ask(4, 7, R"("transact","steps":[{"topic":"y"}])"));
  ASSERT_EQ(said.size(), 4U);
  EXPECT_THAT(said[1], HasSubstr("\"transact\""));
  EXPECT_EQ(said[2], R"({"id":3,"outcome":"ok","entries":[null],"slots":[0]})");
  EXPECT_EQ(said[3], R"({"id":4,"outcome":"ok","entries":[{"payload":"b","slot":0}],"slots":[]})");
}

TEST(ExecServer, HandsOverAFeed) {
  const auto said =
      answers("memory?reads=feed",
              kReset + kOpen + ask(3, 7, R"("commit","topic":"y","payload":"a","delete":false)") +
                  ask(4, 7, R"("receive")") + ask(5, 7, R"("receive")"));
  ASSERT_EQ(said.size(), 5U);
  EXPECT_EQ(said[3], R"({"id":4,"outcome":"ok","entries":[{"topic":"y","payload":"a","slot":0}]})");
}

TEST(ExecServer, TellsCertainFailureFromDoubt) {
  const auto said = answers(
      "memory", kReset + kOpen + ask(3, 7, R"("commit","topic":"z","payload":"a","delete":false)") +
                    ask(4, 8, R"("poll","topic":"x")") + ask(5, 7, R"("fly")"));
  ASSERT_EQ(said.size(), 5U);
  EXPECT_THAT(said[2], HasSubstr(R"("outcome":"fail")"));
  EXPECT_THAT(said[3], HasSubstr(R"("outcome":"info","text":"session 8 is not open here")"));
  EXPECT_THAT(said[4], HasSubstr(R"("outcome":"fail","text":"there is no 'fly' here")"));
}

TEST(ExecServer, AnswersEachSessionOnThreads) {
  const auto said =
      answers("memory?execution=threads",
              kReset + kOpen + ask(3, 7, R"("commit","topic":"x","payload":"a","delete":false)") +
                  ask(4, 9, R"("open","client":"B","incarnation":1,"resume":null)") +
                  ask(5, 9, R"("commit","topic":"y","payload":"b","delete":false)") +
                  ask(6, 0, R"("shutdown")"));
  EXPECT_THAT(said, testing::UnorderedElementsAre(
                        R"({"id":1,"outcome":"ok"})", R"({"id":2,"outcome":"ok"})",
                        R"({"id":3,"outcome":"ok","slot":0})", R"({"id":4,"outcome":"ok"})",
                        R"({"id":5,"outcome":"ok","slot":0})", R"({"id":6,"outcome":"ok"})"));
}

TEST(ExecServer, ServesThePowersThatASessionHas) {
  ToyRegisters backend;
  const std::string entry = R"({"payload":"a","slot":1})";
  std::istringstream in(
      kReset + kOpen +
      ask(3, 7, R"("commit_if","topic":"x","payload":"a","delete":false,"if":null)") +
      ask(4, 7, R"("commit_if","topic":"x","payload":"b","delete":false,"if":null)") +
      ask(5, 7, R"("poll_all","topics":["y","x"])") +
      ask(6, 7, R"("commit_if","topic":"x","payload":"b","delete":false,"if":)" + entry));
  std::ostringstream out;
  EXPECT_TRUE(serve_exec(backend, in, out).has_value());
  EXPECT_EQ(out.str(), R"({"id":1,"outcome":"ok"}
{"id":2,"outcome":"ok","powers":["commit_if","poll_all"]}
{"id":3,"outcome":"ok","slot":1}
{"id":4,"outcome":"fail","text":"something else is there"}
{"id":5,"outcome":"ok","entries":[null,)" +
                           entry +
                           R"(]}
{"id":6,"outcome":"ok","slot":2}
)");
  EXPECT_THAT(answers("memory", kReset + kOpen + ask(3, 7, R"("poll_all","topics":["x"])"))[2],
              HasSubstr(R"("outcome":"fail","text":"there is no 'poll_all' here")"));
}

TEST(ExecServer, RefusesALineThatDoesNotFit) {
  const auto backend = make_backend("memory").value();
  for (const std::string bad : {"hello\n", "{\"id\":1}\n", "[]\n"}) {
    std::istringstream in(kReset + bad);
    std::ostringstream out;
    const Attempt<void> served = serve_exec(*backend, in, out);
    ASSERT_FALSE(served) << bad;
    EXPECT_THAT(served.error().text, HasSubstr("line 2"));
  }
}

}  // namespace
}  // namespace causalcheck
