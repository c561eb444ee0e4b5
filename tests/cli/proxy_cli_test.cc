// `causalcheck proxy` from outside: it carries what it should, says what took effect and ends
// cleanly on a signal; what cannot be is refused with what to do.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/cli/program_test.h"
#include "tests/tcp_peer.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;

/// The program as a child whose output is read while it runs.
class RunningProxy {
 public:
  explicit RunningProxy(std::vector<std::string> arguments) {
    int ends[2] = {-1, -1};
    if (::pipe(ends) != 0) return;
    arguments.insert(arguments.begin(), {CAUSALCHECK_PROGRAM, "proxy", "--listen", "0"});
    std::vector<char*> argv;
    for (std::string& argument : arguments) argv.push_back(argument.data());
    argv.push_back(nullptr);
    pid_ = ::fork();
    if (pid_ == 0) {
      ::dup2(ends[1], STDOUT_FILENO);
      ::execv(argv[0], argv.data());
      ::_exit(127);
    }
    ::close(ends[1]);
    output_ = ends[0];
    const std::string first = until("(Ctrl-C ends it)\n");
    const std::size_t at = first.find("listening on ") + 13;
    const Attempt<Endpoint> endpoint = parse_endpoint(first.substr(at, first.find(' ', at) - at));
    if (endpoint) endpoint_ = *endpoint;
  }
  ~RunningProxy() {
    if (pid_ > 0) static_cast<void>(end());
    ::close(output_);
  }
  RunningProxy(const RunningProxy&) = delete;
  RunningProxy& operator=(const RunningProxy&) = delete;

  [[nodiscard]] const Endpoint& endpoint() const { return endpoint_; }
  /// What it prints, until `text` comes or it ends.
  std::string until(std::string_view text) {
    std::string came;
    char next = 0;
    while (came.find(text) == std::string::npos && ::read(output_, &next, 1) == 1) came += next;
    return came;
  }
  /// Sends SIGINT; its exit code.
  int end() {
    ::kill(pid_, SIGINT);
    int status = 0;
    ::waitpid(std::exchange(pid_, -1), &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }

 private:
  pid_t pid_ = -1;
  int output_ = -1;
  Endpoint endpoint_{};
};

class ProxyProgram : public ProgramTest {
 protected:
  [[nodiscard]] std::string server() const { return to_string(server_.endpoint()); }
  EchoServer server_{};
};

TEST_F(ProxyProgram, PassesEverythingOnAndEndsOnASignal) {
  RunningProxy proxy({"--to", server()});
  {
    TcpPeer peer = TcpPeer::to(proxy.endpoint());
    ASSERT_TRUE(peer.send("hello"));
    EXPECT_EQ(peer.receive(5), "hello");
  }
  EXPECT_THAT(proxy.until("back\n"),
              HasSubstr("#1 ended: closed by the client; 5 bytes to the server, 5 bytes back"));
  EXPECT_EQ(proxy.end(), 0);
  EXPECT_THAT(proxy.until("back\n"),
              HasSubstr("1 connections, 0 to nobody, 0 half-open, 0 ended by the proxy"));
}

TEST_F(ProxyProgram, SaysWhatTookEffect) {
  RunningProxy proxy({"--to", server(), "--reset-after", "3", "--delay", "1ms", "--way", "requests",
                      "--flip", "2"});
  TcpPeer peer = TcpPeer::to(proxy.endpoint());
  ASSERT_TRUE(peer.send("hello, hello"));
  EXPECT_EQ(peer.receive(12).size(), 3U);
  EXPECT_EQ(peer.error(), ECONNRESET);
  const std::string said = proxy.until("back\n");
  EXPECT_THAT(said, HasSubstr("cut after 3 bytes of answers"));
  EXPECT_THAT(said, HasSubstr("12 bytes (1 delayed, "));
  EXPECT_THAT(said, HasSubstr(" bits flipped) to the server, 3 bytes (1 cut) back"));
}

TEST_F(ProxyProgram, ComesAndGoes) {
  RunningProxy proxy({"--to", server(), "--down", "--every", "100ms", "--for", "50ms"});
  static_cast<void>(proxy.until("faults on\n"));
  static_cast<void>(proxy.until("faults off\n"));
  static_cast<void>(proxy.until("faults on\n"));
  EXPECT_EQ(proxy.end(), 0);
}

TEST_F(ProxyProgram, TellsOfAServerThatIsNotThere) {
  std::string nobody;
  {
    const EchoServer gone;
    nobody = to_string(gone.endpoint());
  }
  RunningProxy proxy({"--to", nobody});
  TcpPeer peer = TcpPeer::to(proxy.endpoint());
  EXPECT_EQ(peer.receive(1), "");
  EXPECT_THAT(proxy.until("back\n"), HasSubstr("#1 ended: the server " + nobody +
                                               " could not be reached: Connection refused"));
}

TEST_F(ProxyProgram, RefusesWhatCannotBe) {
  const auto refused = [&](const std::string& arguments, int code) {
    const Ran ran = run("proxy " + arguments);
    EXPECT_EQ(ran.exit_code, code) << arguments;
    return ran.output;
  };
  EXPECT_THAT(refused("--listen 1 --to 1", 3), HasSubstr("the proxy's own address"));
  EXPECT_THAT(refused("--listen 0 --to 1 --delay 5", 3), HasSubstr("5 needs a unit"));
  EXPECT_THAT(refused("--listen " + server() + " --to 1", 4),
              HasSubstr("cannot listen on " + server() + ": Address already in use"));
  EXPECT_THAT(refused("--listen 0 --to nowhere", 3), HasSubstr("\"nowhere\" is not an address"));
  EXPECT_THAT(refused("--listen 0 --to no.such.host.invalid:1", 3), HasSubstr("is not found"));
  EXPECT_THAT(refused("--listen 0 --to 0", 3), HasSubstr("port 0"));
  EXPECT_THAT(refused("--listen 0", 3), HasSubstr("--to is required"));
  const std::string good = "--listen 0 --to " + server() + " ";
  EXPECT_THAT(refused(good + "--delay soon", 3), HasSubstr("--delay: a time is a number"));
  EXPECT_THAT(refused(good + "--bandwidth 0", 3), HasSubstr("--bandwidth"));
  EXPECT_THAT(refused(good + "--bandwidth 9999999M", 3), HasSubstr("bytes per second"));
  EXPECT_THAT(refused(good + "--flip x", 3), HasSubstr("--flip takes a whole number"));
  EXPECT_THAT(refused(good + "--way up", 3), HasSubstr("--way"));
  EXPECT_THAT(refused(good + "--for 1s", 3), HasSubstr("--for needs --every"));
  EXPECT_THAT(refused(good + "--every 1s", 3), HasSubstr("--every needs --for"));
  EXPECT_THAT(refused(good + "--every 1s --for 1s", 3), HasSubstr("shorter than --every"));
  EXPECT_THAT(refused(good + "--reset", 3), HasSubstr("--reset needs --every"));
  EXPECT_THAT(refused(good + "--down --half-open", 3), HasSubstr("exclude each other"));
  EXPECT_THAT(refused(good + "--cut-after 1 --reset-after 1", 3), HasSubstr("exclude each other"));
}

}  // namespace
}  // namespace causalcheck
