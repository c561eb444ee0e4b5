// Slow, suspended and failing adapters, and the flags that set their limits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "harness/run/schedule/fiber.h"
#include "tests/cli/program_test.h"

namespace causalcheck {
namespace {

using testing::AllOf;
using testing::HasSubstr;

// A correct log. Its argument is Python, run before each request; it may set `error`.
constexpr const char* kHookedLog = R"py(
import json, os, signal, sys, time
counts, hook = {}, compile(open("hook.py").read(), "hook.py", "exec")
for line in sys.stdin:
    request, answer, error = json.loads(line), {}, None
    op = request["op"]
    n = counts[op] = counts.get(op, 0) + 1
    exec(hook)
    if error:
        answer = {"outcome": "fail", "text": error}
    elif op == "hello":
        answer = {"protocol": 1, "slots": "contiguous", "retries": "none", "deletes": "none"}
    elif op == "reset":
        log = []
    elif op == "commit":
        answer = {"slot": len(log)}
        log.append({"payload": request["payload"], "slot": len(log)})
    elif op == "poll":
        answer = {"entry": log[-1] if log else None}
    elif op == "drain":
        answer = {"entries": log}
    elif op == "close":
        answer = {"resume": ""}
    print(json.dumps({"id": request["id"], "outcome": "ok", **answer}), flush=True)
)py";

class Limits : public ProgramTest {
 protected:
  Ran fuzz(const std::string& hook, const std::string& flags, const std::string& streams = "2>&1") {
    write("log.py", kHookedLog);
    write("hook.py", hook);
    // The shell becomes the program, so that the file has the id of its process.
    return run_in_shell("cd '" + folder_.path() +
                        "' && sh -c 'echo $$ >pid; exec \"$0\" \"$@\"' '" CAUSALCHECK_PROGRAM
                        "' fuzz 'exec:python3 log.py' --seed 1 " +
                        flags + " " + streams);
  }
};

TEST_F(Limits, ASlowStoreGetsAVerdictAndAStalledOneDoesNot) {
  const Ran slow = fuzz("time.sleep(0.06)", "--runs 1 --events 50 --stall-timeout 2s");
  EXPECT_EQ(slow.exit_code, 0) << slow.output;
  EXPECT_THAT(slow.output, HasSubstr(" --stall-timeout 2s"));
  const Ran stalled =
      fuzz("if op == 'commit' and n == 5: time.sleep(2)", "--runs 1 --stall-timeout 500ms");
  EXPECT_EQ(stalled.exit_code, 2) << stalled.output;
  EXPECT_THAT(stalled.output,
              AllOf(HasSubstr("no call succeeded for"), HasSubstr("(--stall-timeout)")));
}

TEST_F(Limits, ASuspendedJobMakesItsRunAgain) {
  const Ran ran = fuzz(R"py(
if op == "commit" and n == 5:
    harness = int(open("pid").read())
    os.kill(harness, signal.SIGSTOP)
    time.sleep(4)
    os.kill(harness, signal.SIGCONT)
)py",
                       "--runs 2 --call-timeout 2s --max-error-rate 0");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
}

TEST_F(Limits, SetUpAndTheFinalReadAreTriedAgain) {
  const Ran passing = fuzz(
      "if op in ('reset', 'drain') and n % 3 or op == 'open' and 3 < n < 25: error = 'SlowDown'",
      "--runs 3");
  EXPECT_EQ(passing.exit_code, 0) << passing.output;
  const Ran lasting =
      fuzz("if op == 'reset' and n > 1: error = 'SlowDown'", "--runs 3 --call-timeout 1s");
  EXPECT_EQ(lasting.exit_code, 4) << lasting.output;
  EXPECT_THAT(lasting.output, HasSubstr("could not be reset: SlowDown"));
}

TEST_F(Limits, TheErrorRateIsSetByAFlagAndShownInJson) {
  const std::string hook = "if op == 'poll' and n % 10 == 0: error = 'busy'";
  const Ran strict = fuzz(hook, "--runs 3 --json", "2>/dev/null");
  EXPECT_EQ(strict.exit_code, 2) << strict.output;
  const auto json = nlohmann::json::parse(strict.output);
  EXPECT_THAT(json.at("why").get<std::string>(), HasSubstr("the first error: busy"));
  EXPECT_EQ(json.at("calls").at("read").at("unexplained").at("first"), "busy");
  EXPECT_TRUE(json.at("not_tested").is_array());
  const Ran lenient = fuzz(hook, "--runs 3 --max-error-rate 0.25");
  EXPECT_EQ(lenient.exit_code, 0) << lenient.output;
  EXPECT_THAT(lenient.output, HasSubstr(" --max-error-rate 25%"));
}

TEST_F(Limits, ValuesThatDoNotFitAreRefused) {
  for (const char* flags : {"--max-error-rate 5", "--max-error-rate nan", "--max-error-rate %",
                            "--stall-timeout 0", "--stall-timeout soon", "--call-timeout 20s"}) {
    const Ran ran = run(std::string("fuzz memory --seed 1 ") + flags);
    EXPECT_EQ(ran.exit_code, 3) << flags << ": " << ran.output;
    EXPECT_THAT(ran.output, HasSubstr(std::string(flags).substr(0, std::string(flags).find(' '))));
  }
}

TEST_F(Limits, TheProgramKeepsWithinALimitOnMemory) {
#if defined(CAUSALCHECK_ADDRESS_SANITIZER) || defined(CAUSALCHECK_THREAD_SANITIZER)
  GTEST_SKIP() << "a sanitizer needs more address space; use the preset release";
#endif
  const std::string limited =
      "cd '" + folder_.path() + "'; ulimit -s 8192; ulimit -v 1000000; '" CAUSALCHECK_PROGRAM "' ";
  const Ran crowded = run_in_shell(limited + "fuzz memory --jobs 200 --time 1h 2>&1");
  EXPECT_EQ(crowded.exit_code, 3) << crowded.output;
  EXPECT_THAT(crowded.output, HasSubstr("use fewer --jobs"));
  std::string history =
      R"({"client":"B","op":"write","topic":"chat","msg":"B1","outcome":"ok","start":1,"end":2}
{"client":"B","op":"write","topic":"chat","msg":"B2","outcome":"ok","start":3,"end":4}
{"client":"A","op":"read","topic":"chat","msg":"B2","outcome":"ok","start":5,"end":6}
{"client":"A","op":"read","topic":"chat","msg":"B1","outcome":"ok","start":7,"end":8}
)";
  for (int client = 0; client < 60'000; ++client) {
    history += R"({"client":"c)" + std::to_string(client) +
               R"(","op":"read","topic":"chat","msg":"B1","outcome":"ok","start":)" +
               std::to_string(2 * client + 11) + R"(,"end":)" + std::to_string(2 * client + 12) +
               "}\n";
  }
  write("many.jsonl", history);
  const Ran report = run_in_shell(limited + "report many.jsonl --reads feed 2>&1");
  EXPECT_EQ(report.exit_code, 1) << report.output;
  EXPECT_THAT(read("report.html"),
              testing::AllOf(HasSubstr("Breaks"), HasSubstr("too many clients")));
}

}  // namespace
}  // namespace causalcheck
