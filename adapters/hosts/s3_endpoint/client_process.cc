#include "adapters/hosts/s3_endpoint/client_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <ranges>

#include "adapters/hosts/s3_endpoint/client_environment.h"
#include "adapters/hosts/s3_endpoint/system_call.h"
#include "adapters/support/servers/process_tree.h"

namespace causalcheck::s3 {
namespace {

using SteadyClock = std::chrono::steady_clock;

// How long a client that is still running is left alone. It doubles from the first to the last.
constexpr Time kFirstLook = std::chrono::microseconds(30);
constexpr Time kLongestLook = std::chrono::milliseconds(2);
// After this time, a client that has something to show need not be asleep.
constexpr Time kBusyPatience = std::chrono::seconds(1);
// One that has nothing may spin until another of its threads wakes, as V8 does. So its clock then
// runs, but so much slower than the real one that a busy machine hardly shortens its timeouts.
constexpr int kSlowdownWhileBusy = 10;

/// Returns the end that is read, and the one that is written.
std::pair<FileDescriptor, FileDescriptor> make_pipe() {
  std::array<int, 2> ends{};
  checked(::pipe2(ends.data(), O_CLOEXEC), "pipe");
  return {FileDescriptor(ends[0]), FileDescriptor(ends[1])};
}

pid_t spawn(std::string command, const std::map<std::string, std::string>& variables,
            FileDescriptor& to_it, FileDescriptor& from_it) {
  auto [its_input, our_output] = make_pipe();
  auto [our_input, its_output] = make_pipe();
  checked(::fcntl(our_output.get(), F_SETFL, O_NONBLOCK), "fcntl");
  std::vector<std::string> entries;
  std::vector<char*> environment;
  entries.reserve(variables.size());
  environment.reserve(variables.size() + 1);
  for (const auto& [name, value] : variables)
    environment.push_back(entries.emplace_back(name + '=' + value).data());
  environment.push_back(nullptr);
  std::string shell = "/bin/sh";
  std::string flag = "-c";
  const std::array<char*, 4> words{shell.data(), flag.data(), command.data(), nullptr};
  posix_spawn_file_actions_t actions{};
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, its_input.get(), STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, its_output.get(), STDOUT_FILENO);
  pid_t id = 0;
  const int error =
      ::posix_spawn(&id, words[0], &actions, nullptr, words.data(), environment.data());
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) throw std::system_error(error, std::generic_category(), "starting a client");
  to_it = std::move(our_output);
  from_it = std::move(our_input);
  return id;
}

}  // namespace

ClientProcess::ClientProcess(const std::string& command, const std::string& name,
                             bool has_virtual_clock, Time now)
    : clock_(now),
      id_(guard_.start([&] {
        std::map<std::string, std::string> variables = client_environment(port_.number(), name);
        if (has_virtual_clock) clock_.add_variables(variables);
        return spawn(command, variables, to_it_, from_it_);
      })),
      threads_(id_) {}

ClientProcess::~ClientProcess() {
  if (id_ == 0) return;
  process_tree::kill(id_);
  ::waitpid(id_, nullptr, 0);
}

void ClientProcess::read_output() {
  static std::array<char, 1U << 16U> bytes;
  const ssize_t got = checked(::read(from_it_.get(), bytes.data(), bytes.size()), "read");
  if (got == 0) from_it_ = {};
  std::size_t end = output_.size();
  output_.append(bytes.data(), static_cast<std::size_t>(got));
  for (; (end = output_.find('\n', end)) != std::string::npos; end = 0) {
    if (end > 0) lines_.push_back(output_.substr(0, end));
    output_.erase(0, end + 1);
  }
}

void ClientProcess::write_input() {
  const ssize_t sent = ::write(to_it_.get(), input_.data(), input_.size());
  if (sent >= 0 || errno != EAGAIN)
    input_.erase(0, static_cast<std::size_t>(sent));  // all, if it has ended
}

bool ClientProcess::transfer(Time limit) {
  if (ends_input_ && input_.empty()) to_it_ = {};
  std::vector<pollfd> all{{from_it_.get(), POLLIN, 0},
                          {input_.empty() ? -1 : to_it_.get(), POLLOUT, 0},
                          {guard_.descriptor(), POLLIN, 0}};
  port_.add_descriptors(all);
  const timespec time{limit / std::chrono::seconds(1), (limit % std::chrono::seconds(1)).count()};
  if (const int ready = ::ppoll(all.data(), all.size(), &time, nullptr); ready <= 0)
    return ready < 0;
  if (all[0].revents != 0) read_output();
  if (all[1].revents != 0) write_input();
  if (all[2].revents != 0) guard_.answer();
  port_.work(std::span(all).subspan(3));
  return true;
}

void ClientProcess::settle(Time limit) {
  const SteadyClock::time_point began = SteadyClock::now();
  const Time monotonic = clock_.monotonic();
  for (Time look = kFirstLook;;) {
    if (const std::string_view timer = clock_.kernel_timer(); !timer.empty() && !ends_input_) {
      throw LostControl(
          fmt::format("a client uses {}, which the virtual clock does not govern; add --env "
                      "CAUSALCHECK_S3_TIME=real",
                      timer));
    }
    if (transfer(look)) {
      look = kFirstLook;
      continue;
    }
    if (int status = 0;
        !from_it_.is_open() && lines_.empty() && ::waitpid(id_, &status, WNOHANG) == id_) {
      id_ = 0;
      throw ClientEnded{status};
    }
    // A client that has nothing to show may be waiting for a process that it has started.
    if (threads_.all_sleep() && !transfer(Time::zero()) &&
        (has_news() || !threads_.find_processes())) {
      if (!clock_.fire_timer()) return;
      look = kFirstLook;
    } else {
      look = std::min(2 * look, kLongestLook);
    }
    const Time passed = SteadyClock::now() - began;
    if (passed > kBusyPatience) {
      if (has_news()) return;
      clock_.advance(clock_.wall(), monotonic + (passed - kBusyPatience) / kSlowdownWhileBusy);
      clock_.fire_timer();
    }
    if (passed > limit)
      throw LostControl(
          "a client keeps running without a request or a result (--call-timeout gives it longer)");
  }
}

std::optional<Time> ClientProcess::await_news(Time time, Time limit) {
  const SteadyClock::time_point began = SteadyClock::now();
  while (!has_news()) {
    if (SteadyClock::now() - began > time) return std::nullopt;
    if (transfer(kLongestLook) || !from_it_.is_open()) settle(limit);
  }
  return SteadyClock::now() - began;
}

// A program that only starts the client need not follow the clock.
bool ClientProcess::has_child_in_real_time() const {
  const std::vector<pid_t>& all = threads_.processes();
  return all.size() > 1 &&
         std::ranges::any_of(all | std::views::drop_while(ClientClock::is_ignored_by),
                             ClientClock::is_ignored_by);
}

std::optional<Time> ClientProcess::await_children(Time horizon, Time limit) {
  while (true) {
    const Time from = std::max(awaited_until_, clock_.monotonic());
    const Time timer = clock_.next_timer().value_or(horizon);
    if (timer <= from || timer >= horizon) return std::nullopt;
    Time time = kShortestTimer;
    // A client that had something to show has settled without a look for new processes.
    if (!threads_.find_processes()) {
      if (!has_child_in_real_time()) return std::nullopt;
      time = std::clamp(timer - from, kShortestTimer, limit);
      if (const std::optional<Time> waited = await_news(time, limit)) return waited;
      awaited_until_ = timer;
    }
    settle(limit);
    if (has_news()) return time;
  }
}

}  // namespace causalcheck::s3
