// Backends in other programs: children that do what they should not.
#include <gtest/gtest.h>

#include <chrono>
#include <fstream>
#include <iterator>
#include <string>

#include "adapters/adapters.h"
#include "adapters/hosts/exec/exec_channel.h"
#include "adapters/hosts/exec/exec_protocol.h"
#include "harness/run/record/call_session.h"
#include "harness/run/run.h"
#include "harness/support/files/temporary_folder.h"
#include "tests/exec/fuzz_exec.h"

namespace causalcheck {
namespace {

/// A child in shell that answers hello and reset rightly, and to its third request does `then`.
class Misbehaving : public testing::Test {
 protected:
  std::string child(const std::string& then) {
    const std::string path = folder_.path() + "/child.sh";
    std::ofstream(path) << "read line\n"
                        << R"(echo '{"id":1,"outcome":"ok","protocol":1,"slots":"contiguous"}')"
                        << "\nread line\n"
                        << R"(echo '{"id":2,"outcome":"ok"}')"
                        << "\n"
                        << "read line\n"
                        << then << "\n";
    return "sh " + path;
  }
  TemporaryFolder folder_ = TemporaryFolder::make("exec").value();
};

TEST_F(Misbehaving, ALineThatDoesNotFitEndsTheRunAndIsShown) {
  const Ran ran = fuzz(child("echo going astray >&2; echo hello world; sleep 100"), "--runs 3");
  EXPECT_EQ(ran.exit_code, 4) << ran.output;
  EXPECT_TRUE(has(ran.output, "line 3 of the adapter's output")) << ran.output;
  EXPECT_TRUE(has(ran.output, "expected one JSON object on a line of its own")) << ran.output;
  EXPECT_TRUE(has(ran.output, "the line: hello world")) << ran.output;
  EXPECT_TRUE(has(ran.output, "going astray")) << ran.output;
}

TEST_F(Misbehaving, AFieldOfTheWrongTypeSaysWhatWasExpectedAndWhatCame) {
  const Ran ran = fuzz(child(R"(echo "{\"id\":3,\"outcome\":\"yes\"}"; sleep 100)"), "--runs 3");
  EXPECT_EQ(ran.exit_code, 4) << ran.output;
  EXPECT_TRUE(has(ran.output, R"("outcome" must be one of ok, fail, info, found "yes")"))
      << ran.output;
}

TEST_F(Misbehaving, AnAnswerToNothingIsRefused) {
  const Ran ran = fuzz(child(R"(echo "{\"id\":99,\"outcome\":\"ok\"}"; sleep 100)"), "--runs 3");
  EXPECT_EQ(ran.exit_code, 4) << ran.output;
  EXPECT_TRUE(has(ran.output, "expected the response to an open request, got one to 99"))
      << ran.output;
}

TEST_F(Misbehaving, OneThatDiesIsStartedAgainForTheNextRun) {
  const std::string log = folder_.path() + "/starts";
  // The first one dies in its first run.
  const std::string path = folder_.path() + "/dies.sh";
  std::ofstream(path) << "n=$(cat " << log << " 2>/dev/null | wc -l); echo start >> " << log << '\n'
                      << "if [ $n -eq 0 ]; then\n"
                      << "  sed -u 30q | " << CAUSALCHECK_EXAMPLE << '\n'
                      << "  echo out of luck >&2; exit 7\n"
                      << "fi\nexec " << CAUSALCHECK_EXAMPLE << '\n';
  const Ran ran = fuzz("sh " + path, "--seed 1 --runs 5 --shrink-time 0 --confirm-time 0");
  EXPECT_EQ(ran.exit_code, 2) << "what was open is unknown, and nothing is held against it\n"
                              << ran.output;
  EXPECT_TRUE(has(ran.output, "the backend went down without an injected fault")) << ran.output;
  EXPECT_TRUE(has(ran.output,
                  "the adapter ended with exit code 7; the end of its standard error:\n"
                  "  out of luck\n"))
      << ran.output;
  EXPECT_TRUE(has(ran.output, "the adapter was restarted for the next run")) << ran.output;
  EXPECT_TRUE(has(ran.output, "5 runs")) << ran.output;
  std::ifstream starts(log);
  std::string line;
  int count = 0;
  while (std::getline(starts, line)) ++count;
  EXPECT_EQ(count, 2);
}

// Nobody starts again what was in the last run.
TEST_F(Misbehaving, OneThatDiesInTheLastRunIsNotSaidToBeStartedAgain) {
  const std::string path = folder_.path() + "/dies.sh";
  std::ofstream(path) << "sed -u 30q | " << CAUSALCHECK_EXAMPLE << "\nexit 7\n";
  const Ran ran = fuzz("sh " + path, "--seed 1 --runs 1 --shrink-time 0 --confirm-time 0");
  EXPECT_EQ(ran.exit_code, 2) << ran.output;
  EXPECT_TRUE(has(ran.output, "the adapter ended with exit code 7")) << ran.output;
  EXPECT_FALSE(has(ran.output, "started again")) << ran.output;
}

TEST_F(Misbehaving, OneThatDiesWhileARunBeginsCostsThatRunOnly) {
  for (const std::string op : {"reset", "open"}) {
    const std::string log = folder_.path() + "/starts-" + op;
    const std::string path = folder_.path() + "/dies-" + op + ".sh";
    // Its first start dies at `op`.
    std::ofstream(path) << "echo start >> " << log << "; n=$(wc -l < " << log << ")\n"
                        << "if [ $n -eq 1 ]; then\n"
                        << "  sed -u '/\"op\":\"" << op << "\"/Q' | " << CAUSALCHECK_EXAMPLE
                        << "\n  exit 9\nfi\nexec " << CAUSALCHECK_EXAMPLE << '\n';
    const Ran ran = fuzz("sh " + path, "--seed 1 --runs 4");
    EXPECT_EQ(ran.exit_code, 2) << ran.output;
    EXPECT_TRUE(has(ran.output,
                    "1 of 4 runs could not be checked: the backend went down without an injected "
                    "fault: the adapter ended with exit code 9"))
        << ran.output;
    EXPECT_TRUE(has(ran.output, "no-lost-writes       holds  checked ")) << ran.output;
  }
}

TEST_F(Misbehaving, OneThatDiesAtEveryStartEndsTheCampaign) {
  const std::string path = folder_.path() + "/dies.sh";
  std::ofstream(path) << "sed -u '/\"op\":\"open\"/Q' | " << CAUSALCHECK_EXAMPLE << "\nexit 9\n";
  const Ran ran = fuzz("sh " + path, "--seed 1 --runs 100");
  EXPECT_EQ(ran.exit_code, 4) << ran.output;
  EXPECT_TRUE(has(ran.output, "seed 3: ")) << ran.output;
  EXPECT_TRUE(has(ran.output, "exit code 9, and said the same as before\n")) << ran.output;
}

// It ended the whole campaign, and nothing was left to look at.
TEST_F(Misbehaving, OneThatHangsCostsThatRunOnly) {
  const std::string log = folder_.path() + "/starts";
  const std::string path = folder_.path() + "/hangs.sh";
  std::ofstream(path) << "echo start >> " << log << "; n=$(wc -l < " << log << ")\n"
                      << "if [ $n -eq 1 ]; then\n  echo waiting for a lock >&2\n"
                      << "  (sed -u '/\"op\":\"drain\"/Q'; sleep 1000) | " << CAUSALCHECK_EXAMPLE
                      << "\nfi\nexec " << CAUSALCHECK_EXAMPLE << '\n';
  const Ran ran = fuzz("sh " + path, "--seed 1 --runs 4");
  EXPECT_EQ(ran.exit_code, 2) << ran.output;
  EXPECT_TRUE(has(ran.output,
                  "1 of 4 runs could not be checked: the backend went down without an injected "
                  "fault: the adapter hung and was killed"))
      << ran.output;
  EXPECT_TRUE(has(ran.output, R"("op":"drain")")) << "the request is shown: " << ran.output;
  EXPECT_TRUE(has(ran.output, "\n  waiting for a lock\n")) << ran.output;
}

// The shell around the command kept it open.
TEST_F(Misbehaving, OneThatClosesItsOutputIsNoticed) {
  const Ran ran = fuzz(child("exec >&-; sleep 1000"), "--seed 1 --runs 1");
  EXPECT_EQ(ran.exit_code, 2) << ran.output;
  EXPECT_TRUE(has(ran.output, "the adapter closed its output")) << ran.output;
}

// A second Ctrl-C left it running for good.
TEST_F(Misbehaving, OneThatHangsEndsWithAHarnessThatIsKilled) {
  const std::string path = folder_.path() + "/hangs.sh";
  const std::string number = folder_.path() + "/pid";
  std::ofstream(path) << "echo $$ > " << number << "\nexec sleep 1000\n";
  const Ran ran =
      run_in_shell(kProgram + " fuzz 'exec:sh " + path + "' --out '' >/dev/null 2>&1 &" +
                   "until [ -s " + number + " ]; do sleep 0.02; done; kill -9 $!\n" +
                   "for i in $(seq 500); do\n  grep -q '^State:.[^ZX]' /proc/$(cat " + number +
                   ")/status 2>/dev/null || exec echo gone\n" + "  sleep 0.02\ndone");
  EXPECT_EQ(ran.output, "gone\n");
}

TEST_F(Misbehaving, ALineThatIsNoTextIsShownAsItsBytes) {
  const Ran ran = fuzz(child("printf '\\377\\376\\n'; sleep 100"), "--runs 3");
  EXPECT_EQ(ran.exit_code, 4) << ran.output;
  EXPECT_TRUE(has(ran.output, "the line: \\xff\\xfe")) << ran.output;
}

TEST_F(Misbehaving, TheSameMisuseIsToldThreeTimesAndCounted) {
  const std::string path = folder_.path() + "/slotless.sh";
  std::ofstream(path) << CAUSALCHECK_EXAMPLE << " | sed -u 's/\"slot\":/\"slot\":-1/g'\n";
  const Ran ran = fuzz("sh " + path, "--seed 1 --runs 3");
  EXPECT_EQ(ran.exit_code, 4) << ran.output;
  std::size_t told = 0;
  for (std::size_t at = 0; (at = ran.output.find("\n  commit(", at)) != std::string::npos; ++at) {
    ++told;
  }
  EXPECT_LE(told, 3U) << ran.output;
  EXPECT_TRUE(has(ran.output, " more times in this run")) << ran.output;
}

// It was called a misuse of the C++ interface, without the line.
TEST_F(Misbehaving, ACommitWithoutItsSlotIsShownWithTheLine) {
  const std::string path = folder_.path() + "/slotless.sh";
  std::ofstream(path) << CAUSALCHECK_EXAMPLE << " | sed -u 's/,\"slot\":[0-9]*//g'\n";
  const Ran ran = fuzz("sh " + path, "--seed 1 --runs 3");
  EXPECT_EQ(ran.exit_code, 4) << ran.output;
  EXPECT_TRUE(has(ran.output, R"(expected a whole number as "slot")")) << ran.output;
  EXPECT_TRUE(has(ran.output, "; the line: {\"id\":")) << ran.output;
}

// "disk full" was nowhere, and nothing had "contended".
TEST_F(Misbehaving, OneThatRefusesEveryCommitIsQuoted) {
  const std::string path = folder_.path() + "/full.sh";
  std::ofstream(path) << CAUSALCHECK_EXAMPLE << " | sed -u -e "
                      << R"('s/"ok","slot":[0-9]*}$/"fail","text":"disk full"}/' )"
                      << R"(-e 's/"entry":{.*/"entry":null}/' -e 's/"entries":.*/"entries":[]}/')"
                      << "\n";
  const Ran ran = fuzz("sh " + path, "--seed 1 --runs 2");
  EXPECT_EQ(ran.exit_code, 2) << ran.output;
  EXPECT_TRUE(has(ran.output, " writes was acknowledged; the first of them: disk full\n"))
      << ran.output;
  EXPECT_TRUE(has(ran.output, "times, the first: disk full\n")) << ran.output;
  // Each of its checks failed for that, and blamed something else.
  const Ran doctor = run_in_shell(kProgram + " doctor 'exec:sh " + path + "' 2>&1");
  EXPECT_EQ(doctor.exit_code, 1) << doctor.output;
  EXPECT_TRUE(has(doctor.output, "disk full")) << doctor.output;
  EXPECT_TRUE(has(doctor.output, "3 passed, 1 failed, 0 skipped\nFix that first: "))
      << doctor.output;
}

// Nine checks failed for one line, each with a cause of its own that had nothing to do with it.
TEST_F(Misbehaving, DoctorNamesABrokenProtocolOnceAndStops) {
  const Ran ran =
      run_in_shell(kProgram + " doctor 'exec:" + child("echo hello; sleep 100") + "' 2>&1");
  EXPECT_EQ(ran.exit_code, 1) << ran.output;
  EXPECT_TRUE(has(ran.output, "the line: hello")) << ran.output;
  EXPECT_FALSE(has(ran.output, "    usually ")) << ran.output;
  EXPECT_TRUE(has(ran.output, "2 passed, 1 failed, 0 skipped\nFix that first: ")) << ran.output;
}

TEST_F(Misbehaving, DoctorNamesOneThatDiesOnceAndStops) {
  const Ran ran =
      run_in_shell(kProgram + " doctor 'exec:" + child("echo boom >&2; exit 3") + "' 2>&1");
  EXPECT_EQ(ran.exit_code, 1) << ran.output;
  EXPECT_TRUE(
      has(ran.output,
          "the backend went down without an injected fault: the adapter ended with exit code 3"))
      << ran.output;
  EXPECT_TRUE(has(ran.output, "2 passed, 1 failed, 0 skipped\nFix that first: ")) << ran.output;
}

// It was started for every check, also for those that did not apply.
TEST_F(Misbehaving, DoctorStartsOneThatBehavesTwice) {
  const std::string log = folder_.path() + "/starts";
  const std::string path = folder_.path() + "/counts.sh";
  std::ofstream(path) << "echo start >> " << log << "\nexec " << CAUSALCHECK_EXAMPLE << '\n';
  const Ran ran = run_in_shell(kProgram + " doctor 'exec:sh " + path + "' 2>&1");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_EQ(run_in_shell("cat " + log).output, "start\nstart\n") << "one check needs two at once";
}

/// A child in Python that is the example store but for what `changes` says.
class Changed : public testing::Test {
 protected:
  void SetUp() override {
    if (!can_run("python3")) GTEST_SKIP() << "no python3: install the package python3";
  }
  Ran fuzz_with(const std::string& changes, const std::string& flags) {
    const std::string path = folder_.path() + "/changed.py";
    std::ofstream(path) << "import json, sys, threading, time\nsys.path.insert(0, '" << kExamples
                        << "')\nimport store\nright = dict(hello=store.hello, reset=store.reset, "
                        << "commit=store.commit)\n"
                        << changes << "\nstore.main()\n";
    return fuzz("python3 " + path, flags);
  }
  TemporaryFolder folder_ = TemporaryFolder::make("exec").value();
};

constexpr const char* kFeed = R"(
sessions = {}
PUSH = False
def hello(request):
    return dict(right['hello'](request), reads='feed', scope='topic', push=PUSH, claims=[])
def reset(request):
    sessions.clear()
    return right['reset'](request)
def news(number):
    entries = []
    for topic, log in store.logs.items():
        at = sessions[number].get(topic, 0)
        entries += [dict(entry, topic=topic) for entry in log[at:]]
        sessions[number][topic] = len(log)
    return entries
def push():
    for number in sessions if PUSH else []:
        entries = news(number)
        if entries:
            print(json.dumps({'deliver': number, 'entries': entries}), flush=True)
def open_session(request):
    sessions[request['session']] = json.loads(request['resume']) if request['resume'] else {}
    push()
    return {}
def commit(request):
    answer = right['commit'](request)
    push()
    return answer
def close(request):
    return {'resume': json.dumps(sessions.pop(request['session']))}
store.hello, store.reset, store.open_session = hello, reset, open_session
store.commit, store.close = commit, close
store.poll = lambda request: {'entries': news(request['session'])}
)";

// The loop of the example looks its operations up by the name it gave them.
constexpr const char* kReceive = R"(
main = store.main
def loop():
    import io
    sys.stdin = io.TextIOWrapper(sys.stdin.buffer)
    real = sys.stdin
    class Lines:
        def __iter__(self):
            for line in iter(real.readline, ''):
                yield line.replace('"op":"receive"', '"op":"poll"')
    sys.stdin = Lines()
    main()
store.main = loop
)";

// Else a store would be accused of having lost what its adapter merely calls by another name.
TEST_F(Changed, AnAnswerThatLacksWhatItHasToBringIsNoEmptyAnswer) {
  const Ran poll = fuzz_with("store.poll = lambda request: {'value': 7}", "--seed 1 --runs 3");
  EXPECT_EQ(poll.exit_code, 4) << poll.output;
  EXPECT_TRUE(has(poll.output, R"(expected "entry" in the response to this request)"))
      << poll.output;
  EXPECT_TRUE(has(poll.output, R"("value": 7)")) << "the line is shown: " << poll.output;
  const Ran drain = fuzz_with("store.drain = lambda request: {}", "--seed 1 --runs 3");
  EXPECT_EQ(drain.exit_code, 4) << drain.output;
  EXPECT_TRUE(has(drain.output, R"(expected a list as "entries" in the response)")) << drain.output;
  const Ran right = fuzz_with("store.poll = lambda request: {'entry': None}",
                              "--seed 1 --runs 1 --shrink-time 0");
  EXPECT_EQ(right.exit_code, 1) << "that one says that it reads nothing: " << right.output;
}

TEST_F(Changed, AFeedIsAskedForNews) {
  const Ran ran =
      fuzz_with(std::string(kFeed) + kReceive, "--seed 1 --runs 6 --topics 2 --verbose");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_TRUE(has(ran.output, "delivery             holds  checked")) << ran.output;
}

TEST_F(Changed, AFeedMayPushItsNews) {
  const Ran ran =
      fuzz_with(std::string(kFeed) + "PUSH = True", "--seed 1 --runs 6 --topics 2 --verbose");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_TRUE(has(ran.output, "delivery             holds  checked")) << ran.output;
}

TEST_F(Changed, AFeedThatPushesTooLittleIsCaught) {
  const Ran ran = fuzz_with(std::string(kFeed) + R"(
PUSH = True
everything = news
def news(number):
    return everything(number)[1:]
)",
                            "--seed 1 --runs 6 --shrink-time 0");
  EXPECT_EQ(ran.exit_code, 1) << ran.output;
  EXPECT_TRUE(has(ran.output, "\ndelivery breaks: ")) << ran.output;
}

TEST_F(Changed, PowersThatAreOfferedAreUsed) {
  const std::string powers = R"(
def hello(request):
    return dict(right['hello'](request), powers=['crash', 'pause'])
store.hello = hello
)";
  // The example knows neither op, and says so: then the run says that a fault could not be done.
  const Ran lacks = fuzz_with(powers, "--seed 1 --runs 30 --faults crash");
  EXPECT_EQ(lacks.exit_code, 4) << lacks.output;
  EXPECT_TRUE(has(lacks.output, "there is no crash")) << lacks.output;
  const Ran none = fuzz_with("", "--seed 1 --runs 3 --faults crash");
  EXPECT_EQ(none.exit_code, 3) << "it does not offer that: " << none.output;
}

TEST_F(Changed, AnswersMayComeInAnyOrder) {
  const Ran ran = fuzz_with(R"(
lock = threading.Lock()
def late(operation):
    def begun(request):
        answer = operation(request)
        def say():
            time.sleep(0.001 * (request['id'] % 3))
            with lock:
                print(json.dumps(dict(answer, id=request['id'], outcome='ok')), flush=True)
        threading.Thread(target=say).start()
        return {'silent': True}
    return begun
real_print = print
def quiet(text, **rest):
    if '"silent": true' not in text:
        with lock:
            real_print(text, **rest)
store.print = quiet
store.commit, store.poll = late(store.commit), late(store.poll)
)",
                            "--seed 1 --runs 4");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
}

TEST(ExecStart, SaysWhyAChildDidNotStart) {
  const Ran ran = fuzz("sh -c \"echo no such store >&2; exit 3\"", "--runs 3");
  EXPECT_EQ(ran.exit_code, 4) << ran.output;
  EXPECT_TRUE(has(ran.output, "no hello from the adapter: the adapter ended with exit code 3"))
      << ran.output;
  EXPECT_TRUE(has(ran.output, "no such store")) << ran.output;
  EXPECT_EQ(fuzz("", "--runs 3").exit_code, 3);
}

TEST(ExecStart, GivesUpOnASilentRequestByItsDeadline) {
  // Says hello and nothing more: the reset has a limit.
  const Ran ran = fuzz(R"(read l; echo "{\"id\":1,\"outcome\":\"ok\",\"protocol\":1}"; sleep 1000)",
                       "--runs 3");
  EXPECT_EQ(ran.exit_code, 4) << ran.output;
  EXPECT_TRUE(has(ran.output, "no answer within 10500 ms")) << ran.output;
}

TEST(ExecStart, TakesWhatOnlyTheShellKnows) {
  const std::string example = CAUSALCHECK_EXAMPLE;
  for (const std::string& command :
       {"exec " + example, "COLOUR=green " + example, "cd / && " + example, " " + example}) {
    const Ran ran = fuzz(command, "--seed 1 --runs 1");
    EXPECT_EQ(ran.exit_code, 0) << ran.output;
  }
}

/// What a request comes to that the child does not answer.
Error unanswered(ExecChannel& channel) {
  const Result<ExecFrame> answer = channel.ask(0, std::chrono::milliseconds(1), &hello_line);
  return answer.has_error() ? answer.error() : Error(ErrorCode::kRejected, "it was answered");
}

/// The same, where the child has done all of `command` before it is asked.
std::string unanswered_after(const std::string& command) {
  const TemporaryFolder folder = TemporaryFolder::make("exec").value();
  const std::string done = folder.path() + "/done";
  ExecChannel channel("exec:it", command + "; echo > " + done + "; sleep 1000");
  EXPECT_TRUE(channel.start().has_value());
  run_in_shell("for i in $(seq 3000); do [ -e " + done + " ] && break; sleep 0.02; done");
  return unanswered(channel).text;
}

// It was said to have printed nothing at all.
TEST(ExecChannel, AnAnswerWithoutItsNewlineIsShownAsThat) {
  const std::string text = unanswered_after("printf half");
  EXPECT_TRUE(has(text, "each response must end with a newline; the line: half")) << text;
  EXPECT_FALSE(has(text, "nothing at all")) << text;
}

// What it was busy with was kept back, and it was told to flush.
TEST(ExecChannel, OneThatStartsSlowlyIsShownWithWhatItSays) {
  const std::string text = unanswered_after("echo loading >&2");
  EXPECT_TRUE(has(text, "it is still starting, or it buffers its output")) << text;
  EXPECT_TRUE(has(text, "the end of its standard error:\n  loading")) << text;
}

// Who gave up and asked for nothing more left it to be found by others, or by nobody.
TEST(ExecChannel, ARequestThatWaitedLongEnoughEndsOneThatHangs) {
  ExecChannel channel("exec:it",
                      R"(read l; echo '{"id":1,"outcome":"ok","protocol":1}'; sleep 1000)",
                      std::chrono::milliseconds(400));
  ASSERT_TRUE(channel.start().has_value());
  ASSERT_TRUE(channel.ask(0, std::chrono::minutes(1), &hello_line).has_value());
  EXPECT_EQ(unanswered(channel).code, ErrorCode::kConnectionLost);
  EXPECT_TRUE(channel.hung());
}

// Nobody said which request had had no answer.
TEST(ExecChannel, ARequestThatIsNotAnsweredIsShownWhereOthersAre) {
  ExecChannel channel("exec:it",
                      R"(read l; echo '{"id":1,"outcome":"ok","protocol":1}'; sleep 1000)");
  ASSERT_TRUE(channel.start().has_value());
  ASSERT_TRUE(channel.ask(0, std::chrono::minutes(1), &hello_line).has_value());
  EXPECT_TRUE(has(unanswered(channel).text, R"(; the request: {"id":2,)"));
}

// Each of them waited for its own deadline, one after another.
TEST(ExecChannel, NobodyWaitsLongForOneThatHangs) {
  ExecChannel channel("exec:it", "sleep 1000", std::chrono::milliseconds(600));
  ASSERT_TRUE(channel.start().has_value());
  EXPECT_EQ(unanswered(channel).code, ErrorCode::kDeadline);
  const Result<ExecFrame> later = channel.ask(0, std::chrono::hours(1), &hello_line);
  ASSERT_TRUE(later.has_error());
  EXPECT_EQ(later.error().code, ErrorCode::kConnectionLost);
  EXPECT_TRUE(channel.hung());
  EXPECT_TRUE(has(channel.ended().value_or(""), R"("op":"hello")"));
  EXPECT_EQ(unanswered(channel).code, ErrorCode::kUnavailable);
}

TEST(ExecStart, AFileThatIsNotThereIsNamedWithTheFolder) {
  const Ran ran = fuzz("sh ./no_such_store.sh 1.5 -x.y", "--runs 3");
  EXPECT_EQ(ran.exit_code, 4) << ran.output;
  EXPECT_TRUE(has(ran.output, "; ./no_such_store.sh is not in /")) << ran.output;
  EXPECT_FALSE(has(ran.output, "no_such_store.sh is there")) << ran.output;
  // What is there is not what is missing.
  const Ran fails = fuzz("sh -c \"exit 3\" /bin/sh", "--runs 3");
  EXPECT_FALSE(has(fails.output, " is not in ")) << fails.output;
}

TEST(ExecProtocol, KeepsAwkwardPayloads) {
  const ExecCall call{7, 3, 1000};
  EXPECT_EQ(call_line(call, write_call(Verb::kPut, {"t\"0", "a\nb", false})),
            "{\"id\":7,\"session\":3,\"deadline_ms\":1000,\"op\":\"commit\",\"topic\":\"t\\\"0\","
            "\"payload\":\"a\\nb\",\"delete\":false}\n");
  for (const std::string& bytes :
       {std::string("\xFF"), std::string("\xFF\x00x", 3), std::string("\x80\x81\x82\x83")}) {
    const std::string line = call_line(call, write_call(Verb::kPut, {"t0", bytes, true}));
    const std::size_t at = line.find("{\"base64\"");
    ASSERT_NE(at, std::string::npos) << line;
    const std::string payload = line.substr(at, line.find('}', at) + 1 - at);
    const auto frame =
        parse_frame(R"({"id":7,"outcome":"ok","entry":{"payload":)" + payload + "}}");
    ASSERT_TRUE(frame.has_value()) << frame.error().text;
    EXPECT_EQ(frame->entry->payload, bytes);
  }
}

TEST(ExecProtocol, ReadsHalfASurrogatePairAsTheReplacementCharacter) {
  const auto payload_of = [](const std::string& escaped) {
    const auto frame =
        parse_frame(R"({"id":1,"outcome":"ok","entry":{"payload":")" + escaped + "\"}}");
    return frame ? frame->entry->payload : frame.error().text;
  };
  EXPECT_EQ(payload_of(R"(x\ud83d)"), "x\uFFFD");
  EXPECT_EQ(payload_of(R"(\uDE00\ud83dx)"), "\uFFFD\uFFFDx");
  EXPECT_EQ(payload_of(R"(\ud83d\ud83d\ude00)"), "\uFFFD\U0001F600");
  EXPECT_EQ(payload_of(R"(\\ud83d\ude00)"), "\\ud83d\uFFFD");
  EXPECT_TRUE(payload_of(R"(\ud83)").starts_with("expected one JSON object"));
}

TEST(ExecProtocol, IgnoresWhatItDoesNotKnowAndRefusesWhatItCannotUse) {
  EXPECT_TRUE(parse_frame(R"({"id":1,"outcome":"ok","colour":"green"})").has_value());
  for (const char* line :
       {"", "[]", "{", "{}", R"({"id":-1,"outcome":"ok"})", R"({"id":1})",
        R"({"id":1,"outcome":"ok","slot":"1"})",
        R"({"id":1,"outcome":"ok","slot":18446744073709551615})",
        R"({"id":1,"outcome":"ok","entry":7})",
        R"({"id":1,"outcome":"ok","entry":{"payload":{"base64":"a"}}})",
        R"({"id":1,"outcome":"ok","protocol":3})",
        R"({"id":1,"outcome":"ok","protocol":1,"slots":"some"})",
        R"({"id":1,"outcome":"ok","protocol":1,"claims":["everything"]})",
        R"({"id":1,"outcome":"ok","protocol":1,"deletes":"some"})",
        R"({"id":1,"outcome":"ok","protocol":1,"powers":["fly"]})",
        R"({"deliver":1,"entries":[null]})", R"({"deliver":"A","entries":[]})"}) {
    EXPECT_FALSE(parse_frame(line).has_value()) << line;
  }
}

}  // namespace
}  // namespace causalcheck
