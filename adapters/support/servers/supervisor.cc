#include "adapters/support/servers/supervisor.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "adapters/support/servers/child_process.h"
#include "adapters/support/servers/programs.h"
#include "harness/support/files/own_program.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {
namespace {

using Clock = std::chrono::steady_clock;

// Killing and unmounting are the longest; the supervisor bounds them itself.
constexpr std::chrono::seconds kAnswerLimit{30};

std::string reason(int error) { return std::generic_category().message(error); }

std::optional<std::filesystem::path> find_supervisor() {
  if (const char* told = std::getenv("CAUSALCHECK_SUPERVISOR"); told != nullptr) return told;
  return find_own_helper("causalcheck-supervisor", CAUSALCHECK_SUPERVISOR_BUILT);
}

int milliseconds_until(Clock::time_point when) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(when - Clock::now()).count();
  return left > 0 ? static_cast<int>(left) : 0;
}

}  // namespace

Result<std::unique_ptr<Supervisor>> Supervisor::start(const std::vector<std::string>& words) {
  const auto failed = [](const std::string& why) {
    return Error(ErrorCode::kUnavailable, "no server can be started: " + why);
  };
  const std::optional<std::filesystem::path> program = find_supervisor();
  if (!program) {
    return failed(
        fmt::format("the program causalcheck-supervisor is missing. Copy it, too, into {}; "
                    "where causalcheck is installed, it is {}",
                    own_program().parent_path().string(),
                    CAUSALCHECK_HELPERS_FROM_PREFIX "/causalcheck-supervisor"));
  }
  std::array<int, 2> sockets = {-1, -1};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets.data()) != 0) {
    return failed(reason(errno));
  }
  std::vector<std::string> arguments{program->string()};
  arguments.insert(arguments.end(), words.begin(), words.end());
  auto process = ChildProcess::start(
      std::move(arguments), {.input = sockets[1], .errors = kSameAsOurs, .own_session = true});
  ::close(sockets[1]);
  if (process.has_error()) {
    ::close(sockets[0]);
    return failed(fmt::format("{}: {}", program->string(), process.error().text));
  }
  return std::unique_ptr<Supervisor>(new Supervisor(sockets[0], *std::move(process)));
}

Supervisor::Supervisor(int socket, std::unique_ptr<ChildProcess> process)
    : socket_(socket), process_(std::move(process)) {}

Supervisor::~Supervisor() {
  ::shutdown(socket_, SHUT_WR);
  // It ends, and its end of the socket with it, when it has cleaned up. Should it hang in that, it
  // is left alone: killing it would leave behind what it looks after.
  std::string rest;
  const Clock::time_point until = Clock::now() + kAnswerLimit;
  while (receive(rest, until)) rest.clear();
  ::close(socket_);
  process_->wait_until(until);
}

bool Supervisor::receive(std::string& bytes, Clock::time_point until, int* passed) const {
  while (true) {
    pollfd waiting{socket_, POLLIN, 0};
    const int ready = ::poll(&waiting, 1, milliseconds_until(until));
    if (ready == 0 && Clock::now() >= until) return false;
    if (ready <= 0) continue;
    std::array<char, 512> some{};
    iovec room{some.data(), some.size()};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
    msghdr message{};
    message.msg_iov = &room;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = passed == nullptr ? 0 : control.size();
    const ssize_t got = ::recvmsg(socket_, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (got < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (got <= 0) return false;
    if (const cmsghdr* const header = CMSG_FIRSTHDR(&message);
        header != nullptr && passed != nullptr)
      std::memcpy(passed, CMSG_DATA(header), sizeof *passed);
    bytes.append(some.data(), static_cast<std::size_t>(got));
    return true;
  }
}

Result<std::string> Supervisor::ask(std::string_view command) { return exchange(command, nullptr); }

Result<int> Supervisor::make_socket() {
  int passed = -1;
  if (const Result<std::string> answer = exchange("socket", &passed); !answer)
    return answer.error();
  if (passed < 0) return Error(ErrorCode::kUnavailable, reason(EMFILE));
  return passed;
}

Result<std::string> Supervisor::exchange(std::string_view command, int* passed) {
  const auto failed = [](std::string why) {
    return Error(ErrorCode::kUnavailable, std::move(why));
  };
  if (command.contains('\n')) return failed("a name holds a line end");
  const std::lock_guard lock(mutex_);
  const std::string line = fmt::format("{}\n", command);
  const ssize_t sent = ::send(socket_, line.data(), line.size(), MSG_NOSIGNAL);
  if (sent != static_cast<ssize_t>(line.size())) return failed("the supervisor has ended");
  std::string answer;
  const Clock::time_point until = Clock::now() + kAnswerLimit;
  while (!answer.ends_with('\n')) {
    if (receive(answer, until, passed)) continue;
    return failed(fmt::format("the supervisor did not answer to '{}'", command));
  }
  answer.pop_back();
  if (answer.starts_with("ok")) return answer.substr(std::min<std::size_t>(3, answer.size()));
  return failed(answer.substr(std::min<std::size_t>(6, answer.size())));
}

Result<void> Supervisor::guard_mount(const std::filesystem::path& path) {
  const Result<std::string> answer = ask("mount " + path.string());
  if (answer.has_error()) return answer.error();
  return {};
}

Result<void> Supervisor::forget_mount(const std::filesystem::path& path) {
  const Result<std::string> answer = ask("forget " + path.string());
  if (answer.has_error()) return answer.error();
  return {};
}

Result<std::string> Supervisor::make_folder(std::string_view purpose) {
  return make_folder(purpose, {});
}

Result<std::string> Supervisor::make_folder(std::string_view purpose,
                                            const std::filesystem::path& place) {
  std::error_code error;
  std::filesystem::path pattern =
      std::filesystem::absolute(temporary_folder_pattern(purpose), error);
  if (!place.empty()) pattern = place / pattern.filename();
  Result<std::string> made = ask("folder " + pattern.string());
  if (made.has_value()) return made;
  return Error(ErrorCode::kUnavailable, fmt::format("cannot make the temporary folder {}: {}",
                                                    pattern.string(), made.error().text));
}

}  // namespace causalcheck
