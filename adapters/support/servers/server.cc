#include "adapters/support/servers/server.h"

#include <fmt/format.h>
#include <poll.h>
#include <pwd.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstdint>
#include <fstream>
#include <iterator>
#include <optional>
#include <sstream>
#include <system_error>
#include <utility>

#include "adapters/support/servers/outside_end.h"
#include "harness/formats/json/json_text.h"
#include "harness/support/secret_pieces.h"
#include "harness/support/secrets.h"
#include "harness/support/text/shell_word.h"

namespace causalcheck {
namespace {

constexpr std::size_t kLastWordsBytes = 2000;
constexpr int kLookMs = 5;

Error unavailable(std::string text) { return Error(ErrorCode::kUnavailable, std::move(text)); }

Result<void> nothing_of(const Result<std::string>& answer) {
  if (answer.has_error()) return answer.error();
  return {};
}

std::optional<uid_t> user_number(const std::string& user) {
  if (!user.starts_with('#')) {
    const passwd* entry = ::getpwnam(user.c_str());
    if (entry == nullptr) return std::nullopt;
    return entry->pw_uid;
  }
  uid_t number = 0;
  const auto [end, error] = std::from_chars(user.data() + 1, user.data() + user.size(), number);
  if (error != std::errc() || end != user.data() + user.size()) return std::nullopt;
  return number;
}

}  // namespace

Result<std::unique_ptr<Server>> Server::start(ServerCommand command, const Ready& ready,
                                              std::chrono::milliseconds limit) {
  if (command.argv.empty()) return unavailable(command.name + ": there is no program to start");
  const std::filesystem::path log = command.folder / (command.name + ".log");
  std::vector<std::string> words = {command.folder.string(), log.string(),
                                    can_change_user() ? command.user : ""};
  // User 0 of a namespace cannot become another user, but can look like one in a nested namespace.
  if (!command.user.empty() && ::geteuid() == 0 && !can_change_user()) {
    words.insert(words.end(), {"unshare", "--map-user=65534", "--map-group=65534", "--"});
  }
  words.insert(words.end(), command.argv.begin(), command.argv.end());
  Result<std::unique_ptr<Supervisor>> supervisor = Supervisor::start(words);
  if (supervisor.has_error()) return supervisor.error();
  std::unique_ptr<Server> server(new Server(std::move(command), *std::move(supervisor)));
  if (const Result<void> up = server->start_again(ready, limit); up.has_error()) return up.error();
  return server;
}

Result<void> Server::start_again(const Ready& ready, std::chrono::milliseconds limit) {
  using Clock = std::chrono::steady_clock;
  const Clock::time_point until = Clock::now() + limit;
  const Result<std::string> begun = supervisor_->ask("start");
  taken_down_ = false;
  if (begun.has_error()) {
    return unavailable(
        fmt::format("{} could not be started: {}", command_.name, begun.error().text));
  }
  const auto failed = [this](const std::string& how) {
    const std::string words = last_words();
    return unavailable(
        fmt::format("{} {}; {}", command_.name, how,
                    words.empty() ? "it said nothing" : "the end of its log:\n" + words));
  };
  while (!ready()) {
    if (const std::string now = state(); now != "alive") {
      return failed(now + " before it was ready");
    }
    if (Clock::now() >= until) {
      kill();
      return failed(fmt::format("was not ready within {} ms", limit.count()));
    }
    ::poll(nullptr, 0, kLookMs);
  }
  return {};
}

// A supervisor that does not answer any more has ended, and its server with it.
void Server::kill() { static_cast<void>(supervisor_->ask("kill")); }

void Server::take_down() {
  taken_down_ = true;
  kill();
}

void Server::ask_to_exit() {
  taken_down_ = true;
  static_cast<void>(supervisor_->ask("terminate"));
}

std::vector<pid_t> Server::processes() const {
  const Result<std::string> answer = supervisor_->ask("processes");
  std::istringstream ids(answer.has_value() ? *answer : "");
  return {std::istream_iterator<pid_t>(ids), {}};
}

Result<void> Server::pause() { return nothing_of(supervisor_->ask("pause")); }

Result<void> Server::resume() { return nothing_of(supervisor_->ask("resume")); }

bool Server::alive() const { return state() == "alive"; }

bool Server::has_ended_from_outside() const {
  if (taken_down_) return false;
  const Result<std::string> answer = supervisor_->ask("alive");
  if (answer.has_error()) return true;  // the supervisor itself was ended
  if (!answer->starts_with("ended ")) return false;
  const int number = std::stoi(answer->substr(answer->rfind(' ')));
  return is_temporary_disk_full() ||
         (answer->starts_with("ended by signal") ? is_end_from_outside(number, std::nullopt)
                                                 : is_end_from_outside(0, number));
}

std::string Server::state() const {
  const Result<std::string> answer = supervisor_->ask("alive");
  return answer.has_error() ? answer.error().text : *answer;
}

std::filesystem::path Server::log() const { return command_.folder / (command_.name + ".log"); }

std::string Server::last_words() const {
  std::ifstream file(log(), std::ios::binary | std::ios::ate);
  if (!file) return {};
  const auto size = static_cast<std::size_t>(std::max<std::streamoff>(0, file.tellg()));
  const std::size_t begin = size > kLastWordsBytes ? size - kLastWordsBytes : 0;
  file.seekg(static_cast<std::streamoff>(begin));
  std::string words{std::istreambuf_iterator<char>(file), {}};
  // Whole lines, if there is more than one.
  if (begin > 0 && words.contains('\n')) words.erase(0, words.find('\n') + 1);
  if (begin > 0) words.erase(0, rest_of_cut_secret(words));
  std::string text;
  std::istringstream lines(scrub_secrets(words));
  for (std::string line; std::getline(lines, line);) {
    text += shown(line, line.size()) + '\n';
  }
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text;
}

ServerLog Server::server_log() const {
  std::string start = fmt::format("cd {} &&", shell_word(command_.folder.string()));
  if (!command_.user.empty() && can_change_user()) {
    const std::string user = command_.user.substr(command_.user.starts_with('#') ? 1 : 0);
    start += fmt::format(" setpriv --reuid={0} --regid={0} --clear-groups", user);
  }
  for (const std::string& word : command_.argv) start += " " + shell_word(scrub_script(word));
  return {command_.name, std::move(start), log()};
}

bool can_change_user() {
  if (::geteuid() != 0) return false;
  std::ifstream map("/proc/self/uid_map");
  std::uint64_t users = 0;
  for (std::uint64_t inside = 0, outside = 0, count = 0; map >> inside >> outside >> count;) {
    users += count;
  }
  return users != 1;
}

Result<void> give_to(const std::filesystem::path& path, const std::string& user) {
  if (user.empty() || !can_change_user()) return {};
  const std::optional<uid_t> number = user_number(user);
  if (!number) return unavailable(fmt::format("there is no user '{}'", user));
  gid_t group = *number;
  if (const passwd* entry = ::getpwuid(*number); entry != nullptr) group = entry->pw_gid;
  const auto give = [&](const std::filesystem::path& one) {
    return ::lchown(one.c_str(), *number, group) == 0;
  };
  std::error_code error;
  bool given = give(path);
  for (auto entry = std::filesystem::recursive_directory_iterator(path, error);
       given && !error && entry != std::filesystem::recursive_directory_iterator();
       entry.increment(error)) {
    given = give(entry->path());
  }
  if (given && !error) return {};
  return unavailable(fmt::format("{} cannot be given to the user '{}': {}", path.string(), user,
                                 error ? error.message() : std::generic_category().message(errno)));
}

}  // namespace causalcheck
