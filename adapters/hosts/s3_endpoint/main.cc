// causalcheck-s3 -- COMMAND    the harness starts it so; endpoint.h says what it does
// causalcheck-s3 --serve       prints a URL, and serves S3 there without faults until its input
// ends

#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <exception>
#include <iostream>
#include <span>
#include <string>
#include <vector>

#include "adapters/hosts/s3_endpoint/endpoint.h"

namespace causalcheck::s3 {
namespace {

constexpr int kExitUsage = 3;

void serve_plainly() {
  HttpPort port;
  Buckets buckets;
  std::cout << "http://127.0.0.1:" << port.number() << '\n' << std::flush;
  while (true) {
    std::vector<pollfd> all{{STDIN_FILENO, POLLIN, 0}};
    port.add_descriptors(all);
    if (::poll(all.data(), all.size(), port.has_requests() ? 0 : -1) < 0) continue;
    if (char byte = 0; all[0].revents != 0 && ::read(STDIN_FILENO, &byte, 1) <= 0) return;
    port.work(std::span(all).subspan(1));
    const std::int64_t now = std::time(nullptr);
    for (const Incoming& one : port.take_requests())
      port.respond(one, buckets.answer(one.request, now), now);
  }
}

/// Returns a status of waitpid(2): that of a client which has ended, or failed at its end.
int serve_in_lock_step(const std::string& command) {
  Endpoint endpoint(command, std::cout);
  try {
    for (std::string text; std::getline(std::cin, text); std::cout.flush()) {
      const Json line = Json::parse(text);
      if (member(line, "op") == "shutdown") break;
      endpoint.take(line);
    }
    return endpoint.shut_down();
  } catch (const ClientEnded& ended) {
    return ended.status;
  }
}

/// The harness is to see a client's crash as that of this program.
int end_like(int status) {
  std::cout.flush();
  if (!WIFSIGNALED(status)) return WEXITSTATUS(status);
  const rlimit no_core{};
  ::setrlimit(RLIMIT_CORE, &no_core);
  std::signal(WTERMSIG(status), SIG_DFL);
  std::raise(WTERMSIG(status));
  return 1;
}

}  // namespace
}  // namespace causalcheck::s3

int main(int argc, char** argv) try {
  using namespace causalcheck::s3;
  std::ios::sync_with_stdio(false);
  // Unlike SIG_IGN, a handler is not inherited by the clients.
  std::signal(SIGPIPE, [](int) {});
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() == 2 && words[0] == "--") return end_like(serve_in_lock_step(words[1]));
  if (words.size() == 1 && words[0] == "--serve") {
    serve_plainly();
    return 0;
  }
  std::cerr << "usage: causalcheck-s3 --serve, or causalcheck fuzz ADAPTER --s3\n";
  return kExitUsage;
} catch (const std::exception& error) {
  // The harness blames the store for an exit, but not for this report.
  std::cout << causalcheck::s3::line_of(
                   {{"gates", causalcheck::s3::Json::array()},
                    {"lost", std::string("the S3 endpoint failed: ") + error.what()}})
            << '\n'
            << std::flush;
  std::cerr << "causalcheck-s3: " << error.what() << '\n';
  return 1;
}
