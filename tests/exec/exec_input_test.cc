// How requests reach a backend in another program: as a file that it can open, with what it needs
// to know.
#include <gtest/gtest.h>

#include <chrono>
#include <fstream>
#include <iterator>
#include <string>

#include "adapters/hosts/exec/exec_channel.h"
#include "adapters/hosts/exec/exec_protocol.h"
#include "harness/support/files/temporary_folder.h"
#include "tests/exec/fuzz_exec.h"

namespace causalcheck {
namespace {

// Nobody can open /dev/stdin when it is a socket.
TEST(ExecInput, CanBeOpenedAsAFile) {
  const TemporaryFolder folder = TemporaryFolder::make("exec").value();
  const auto changed = [&](const std::string& example, const std::string& from,
                           const std::string& to) {
    std::ifstream file(kExamples + example);
    std::string text{std::istreambuf_iterator<char>(file), {}};
    const std::size_t at = text.find(from);
    EXPECT_NE(at, std::string::npos) << example << " does not have " << from;
    if (at != std::string::npos) text.replace(at, from.size(), to);
    std::ofstream(folder.path() + "/" + example) << text;
    return folder.path() + "/" + example;
  };
  std::ofstream(folder.path() + "/store.sh") << R"(declare -A size last log
while IFS= read -r line; do
  id=${line#*\"id\":}; id=${id%%,*}
  op=${line#*\"op\":\"}; op=${op%%\"*}
  topic=${line#*\"topic\":}
  brings=
  case $op in
    hello) brings=',"protocol":1,"slots":"contiguous","level":"total","in_turn":true' ;;
    reset) size=(); last=(); log=() ;;
    commit)
      topic=${topic%%,\"payload\":*}
      payload=${line#*\"payload\":}; payload=${payload%,\"delete\":*}
      slot=${size[$topic]:-0}; size[$topic]=$((slot + 1))
      last[$topic]="{\"payload\":$payload,\"slot\":$slot,\"delete\":${line##*\"delete\":}"
      log[$topic]+=${log[$topic]:+,}${last[$topic]}
      brings=",\"slot\":$slot" ;;
    poll) brings=",\"entry\":${last[${topic%\}}]:-null}" ;;
    drain) brings=",\"entries\":[${log[${topic%%,\"node\":*}]}]" ;;
  esac
  printf '{"id":%s,"outcome":"ok"%s}\n' "$id" "$brings"
  if [ "$op" = shutdown ]; then exit; fi
done < /dev/stdin
)";
  const std::string commands[] = {
      "bash " + folder.path() + "/store.sh",
      "python3 " + changed("store.py", "in sys.stdin", "in open('/dev/stdin')"),
      "node " + changed("store.js", "input: process.stdin",
                        "input: require('fs').createReadStream('/dev/stdin')")};
  for (const std::string& command : commands) {
    if (!can_run(command.substr(0, command.find(' ')))) continue;
    const Ran ran = fuzz(command, "--seed 1 --runs 20");
    EXPECT_EQ(ran.exit_code, 0) << command << "\n" << ran.output;
  }
}

// What the program is told by its environment is part of the command, and so of every "Again".
TEST(ExecInput, SettingsMayStandInFrontOfTheCommand) {
  const TemporaryFolder folder = TemporaryFolder::make("exec").value();
  std::ofstream(folder.path() + "/asks.sh")
      << "[ \"$A$B\" = \"1x  y\" ] && exec " << CAUSALCHECK_EXAMPLE << "\n";
  const Ran ran = fuzz("A=1 B=\"x  y\" sh " + folder.path() + "/asks.sh", "--seed 1 --runs 20");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  // The program takes the place of the shell all the same: nobody else keeps its output open.
  std::ofstream(folder.path() + "/closes.sh") << "exec >&-\nsleep 1000\n";
  const Ran closed = fuzz("A=1 sh " + folder.path() + "/closes.sh", "--seed 1 --runs 1");
  EXPECT_EQ(closed.exit_code, 4) << closed.output;
  EXPECT_TRUE(has(closed.output, "the adapter closed its output")) << closed.output;
}

// Writing to a pipe that nobody reads would end us.
TEST(ExecInput, OneThatReadsNoMoreEndsNobodyElse) {
  ExecChannel channel(
      "exec:it", R"(read l; exec <&-; echo '{"id":1,"outcome":"ok","protocol":1}'; sleep 1000)");
  ASSERT_TRUE(channel.start().has_value());
  ASSERT_TRUE(channel.ask(0, std::chrono::minutes(1), &hello_line).has_value());
  const Result<ExecFrame> answer = channel.ask(0, std::chrono::minutes(1), &hello_line);
  ASSERT_TRUE(answer.has_error());
  EXPECT_TRUE(has(answer.error().text, "the adapter takes no more requests"))
      << answer.error().text;
}

TEST(ExecInput, OneThatExitedBeforeARequestIsToldWithItsExitCode) {
  ExecChannel channel("exec:it",
                      R"(read l; exec <&-; echo '{"id":1,"outcome":"ok","protocol":1}'; exit 3)");
  ASSERT_TRUE(channel.start().has_value());
  ASSERT_TRUE(channel.ask(0, std::chrono::minutes(1), &hello_line).has_value());
  const Result<ExecFrame> answer = channel.ask(0, std::chrono::minutes(1), &hello_line);
  ASSERT_TRUE(answer.has_error());
  EXPECT_TRUE(has(answer.error().text, "the adapter ended with exit code 3"))
      << answer.error().text;
}

}  // namespace
}  // namespace causalcheck
