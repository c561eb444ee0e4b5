#include "adapters/hosts/cluster/cluster_nodes.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <system_error>

#include "adapters/hosts/cluster/namespace_network.h"
#include "adapters/hosts/cluster/run_to_exit.h"
#include "adapters/hosts/cluster/virtual_network.h"
#include "adapters/hosts/exec/crash_text.h"
#include "adapters/support/servers/process_tree.h"
#include "adapters/support/servers/programs.h"
#include "harness/formats/json/json_text.h"
#include "harness/run/interrupted.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/support/files/file_descriptor.h"
#include "harness/support/secrets.h"
#include "harness/support/text/shell_word.h"

namespace causalcheck {
namespace {

constexpr int kPortPollMs = 20;
constexpr int kPollsAfterAnErrorMax = 100;
constexpr int kInitRetryMs = 200;
constexpr const char* kUpgradedSuffix = ".upgraded";
constexpr std::chrono::seconds kVersionWait{10};
constexpr std::chrono::seconds kGentleStopWait{10};

// `PROGRAM --version` for the first word of `start`. Empty for a script, which may take that for
// the order to start.
std::string guess_version_command(const std::string& start, const std::string& folder) {
  std::istringstream words(start);
  std::string word;
  while (words >> word && (word == "exec" || word.contains('='))) {
  }
  const Result<std::filesystem::path> program =
      !word.contains('/') ? find_program(word, "") : folder / std::filesystem::path(word);
  if (program.has_error()) return {};
  std::string magic(4, '\0');
  std::ifstream(*program, std::ios::binary).read(magic.data(), 4);
  return magic.ends_with("ELF") ? shell_word(program->string()) + " --version" : "";
}

/// Only the start of a large file is searched: a new cluster has next to no data.
bool file_holds_text(const std::filesystem::path& file, std::string_view text) {
  constexpr std::uintmax_t kSearchedBytes = 64U << 20U;
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(file, error);
  if (error) return false;  // it is no regular file, or the server has just removed it
  std::string bytes(std::min(size, kSearchedBytes), '\0');
  std::ifstream(file, std::ios::binary)
      .read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  return bytes.contains(text);
}

constexpr const char* kAsyncIoAdvice =
    "\nthe server asked for io_uring or kernel AIO, and CausalCheck refused that, since faults of "
    "disks cannot see such I/O; use --faults crash, or the server's other kind of I/O";

using WaitsOfThreads = std::map<pid_t, std::chrono::nanoseconds>;

/// For how long each thread of `processes` has stood in a run queue.
WaitsOfThreads waits_for_processor(const std::vector<pid_t>& processes) {
  WaitsOfThreads waits;
  for (const pid_t process : processes) {
    const std::string folder = process_tree::threads_folder(process);
    for (const auto& [thread, status] : process_tree::statuses_in(folder)) {
      std::istringstream fields(
          process_tree::content_of(fmt::format("{}{}/schedstat", folder, thread)));
      if (std::int64_t ran = 0, waited = 0; fields >> ran >> waited)
        waits[thread] = std::chrono::nanoseconds(waited);
    }
  }
  return waits;
}

/// The last line of the log, or the panic of a Go program, which stands above its stack trace.
std::string reason_of_exit(const Server& server) {
  constexpr std::size_t kPanicBytesMax = 200;
  const std::string said = server.last_words();
  std::string last = said.substr(said.rfind('\n') + 1);
  if (!last.contains(".go:")) return last;
  std::ifstream log(server.log());
  for (std::string line; std::getline(log, line);) {
    if (line.starts_with("panic: ")) last = shown(scrub_secrets(line), kPanicBytesMax);
  }
  return last;
}

bool is_on_device_of_shared_memory(const std::filesystem::path& folder) {
  struct stat own {};
  struct stat shared {};
  return ::stat(folder.c_str(), &own) == 0 && ::stat("/dev/shm", &shared) == 0 &&
         own.st_dev == shared.st_dev;
}

}  // namespace

std::optional<std::filesystem::path> place_for_durable_data() {
  std::error_code missing;
  if (!is_on_device_of_shared_memory(std::filesystem::temp_directory_path(missing))) return "";
  for (const char* const place : {"/tmp", "/var/tmp"}) {
    if (::access(place, W_OK) == 0 && !is_on_device_of_shared_memory(place)) return place;
  }
  return std::nullopt;
}

Result<std::unique_ptr<ClusterNodes>> ClusterNodes::start(const ClusterFile& file, bool watched,
                                                          bool watches_reads, bool are_disposable) {
  Result<ServerFolder> folder =
      ServerFolder::make("cluster", watched ? place_for_durable_data().value_or("") : "");
  if (folder.has_error()) return folder.error();
  Result<PlainPath> plain = PlainPath::to(folder->path());
  if (plain.has_error()) return plain.error();
  std::unique_ptr<ClusterNodes> nodes(
      new ClusterNodes(file, watched, watches_reads, *std::move(folder), *std::move(plain)));
  nodes->declare_disposable(are_disposable);
  const std::string& path = nodes->set_.folder.path();
  std::vector<NodePlace>& places = nodes->places_ = places_of(file);
  Result<std::unique_ptr<ClusterNetwork>> network =
      file.simulate ? std::unique_ptr<ClusterNetwork>(std::make_unique<VirtualNetwork>())
                    : NamespaceNetwork::make(places.size(), path);
  if (network.has_error()) return network.error();
  nodes->network_ = *std::move(network);
  for (std::size_t i = 0; i < places.size(); ++i) {
    places[i].ip = nodes->network_->ip(i);
    places[i].data = nodes->plain_.path() + '/' + places[i].name;
  }
  if (changes_user(file)) {
    std::error_code ignored;  // a server that cannot enter it says so
    std::filesystem::permissions(path, std::filesystem::perms::others_exec,
                                 std::filesystem::perm_options::add, ignored);
  }
  Result<void> done{};
  for (std::size_t i = 0; i < places.size() && done.has_value(); ++i) done = nodes->launch(i);
  for (std::size_t i = 0; i < places.size() && done.has_value(); ++i) done = nodes->await_port(i);
  if (done.has_value() && !file.init.empty()) done = nodes->run_until_done("init", file.init, {});
  if (const auto objection = nodes->outside_->objection())
    return Error(ErrorCode::kUnavailable, *objection);
  if (done.has_error()) {
    const bool has_refused =
        std::ranges::any_of(nodes->data_, &WatchedFolder::has_refused_async_io);
    return Error(done.error().code, done.error().text + (has_refused ? kAsyncIoAdvice : ""));
  }
  // A real cluster was set up long before it loses its power.
  for (std::size_t i = 0; watched && !file.init.empty() && i < file.nodes; ++i)
    nodes->data(i).sync();
  // Without it, faults of clients act above the adapter, and the summary says so.
  if (auto proxy = ClientProxy::start(*nodes->network_, places)) nodes->proxy_ = *std::move(proxy);
  return nodes;
}

// The servers end before whatever watches their folders.
ClusterNodes::~ClusterNodes() {
  if (!are_disposable_) outside_->let_save_during([this] { stop_gently(); });
  set_.servers.clear();
}

// An interrupt does not shorten this wait, since the data may be the user's.
void ClusterNodes::stop_gently() {
  const auto until = std::chrono::steady_clock::now() + kGentleStopWait;
  for (std::size_t node = 0; node < set_.servers.size(); ++node) {
    static_cast<void>(resume(node));  // it fails for one that has exited
    data(node).send(OwnSignal::kTerminate, [&] { server(node).ask_to_exit(); });
  }
  for (const std::unique_ptr<Server>& one : set_.servers) {
    while (!one->processes().empty() && std::chrono::steady_clock::now() < until)
      ::poll(nullptr, 0, kPortPollMs);
  }
}

// The placeholders were checked when the file was read. A password may have one in it.
std::string ClusterNodes::expanded(const std::string& line, std::optional<std::size_t> node) const {
  std::string script = expand_placeholders(line, places_, node).value();
  learn_secrets(script);
  return script;
}

ServerCommand ClusterNodes::command(std::string name, const std::string& line,
                                    std::optional<std::size_t> node) const {
  const std::string as_user =
      node && changes_user(file_)
          ? fmt::format(
                "exec setpriv --reuid={0} --regid=$(id -g {0}) --clear-groups /bin/sh -c {1}",
                shell_word(file_.user), shell_word(line))
          : line;
  std::string script = fmt::format("cd {} || exit; ", shell_word(file_.folder));
  if (file_.temporary_folder) script += "TMPDIR=" + shell_word(*file_.temporary_folder) + "; ";
  return {std::move(name), network_->shell(node, script + as_user), set_.folder.path()};
}

Result<void> ClusterNodes::set_up(std::size_t node) {
  const NodePlace& place = places_[node];
  std::error_code ignored;  // a server that insists on it says so
  std::filesystem::permissions(place.data, std::filesystem::perms::owner_all, ignored);
  if (const Result<void> given = give_to(data(node).path(), file_.user); given.has_error()) {
    return Error(ErrorCode::kUnavailable, "\"user\": " + given.error().text);
  }
  const std::string& setup = place.role == nullptr ? file_.setup : place.role->setup;
  if (setup.empty()) return {};
  Result<std::string> ran;
  outside_->launch([&] {
    ran = run_to_exit(command("setup", expanded(setup, node), node), file_.start_timeout);
  });
  if (ran.has_value()) return {};
  return Error(ErrorCode::kUnavailable,
               fmt::format("\"setup\" of {} {}", place.name, ran.error().text));
}

// A supervisor starts the same command each time, so a file beside the data chooses the version.
std::string ClusterNodes::start_line(std::size_t node) const {
  const NodePlace& place = places_[node];
  if (place.role != nullptr) return expanded(place.role->start, node);
  if (file_.upgrade.empty()) return expanded(file_.start[node], node);
  return fmt::format("if [ -e {}{} ]; then\n{}\nelse\n{}\nfi", place.data, kUpgradedSuffix,
                     expanded(file_.upgrade[node], node), expanded(file_.start[node], node));
}

Result<void> ClusterNodes::use_new_version(std::size_t node) {
  const std::string mark = places_[node].data + kUpgradedSuffix;
  if (std::ofstream(mark)) return {};
  return Error(ErrorCode::kUnavailable, "cannot write " + mark);
}

Result<void> ClusterNodes::empty_disk(std::size_t node) {
  Result<void> done = data(node).keep_everything();
  if (done.has_value()) done = data(node).replace({}, true);
  return done.has_error() ? done : set_up(node);
}

Result<void> ClusterNodes::launch(std::size_t node) {
  const NodePlace& place = places_[node];
  Result<std::unique_ptr<WatchedFolder>> folder =
      WatchedFolder::make(set_.folder.path() + '/' + place.name, outside_);
  if (folder.has_error()) return folder.error();
  data_.push_back(*std::move(folder));
  if (Result<void> ready = set_up(node); ready.has_error()) return ready;
  Result<std::unique_ptr<Server>> server = Error(ErrorCode::kUnavailable, "it was not started");
  const auto run = [&] {
    server = Server::start(command(place.name, start_line(node), node), [] { return true; }, {});
  };
  if (watched_ && place.role == nullptr) {
    // What `setup` wrote counts as synced long ago.
    data(node).accept_changes();
    data(node).watch_reads(watches_reads_);
    data(node).launch(run);
  } else {
    data(node).launch_guarded(run);
  }
  if (server.has_error()) return server.error();
  set_.servers.push_back(*std::move(server));
  return {};
}

Result<void> ClusterNodes::await_port(std::size_t node) {
  using Listening = ClusterNetwork::Listening;
  const auto until = std::chrono::steady_clock::now() + file_.start_timeout;
  const Server& one = server(node);
  Listening listening = Listening::kNo;
  // After an I/O error a node may exit or never listen, and it may go on as if nothing had
  // happened.
  int polls_after_error = 0;
  while (one.alive() && std::chrono::steady_clock::now() < until &&
         polls_after_error < kPollsAfterAnErrorMax) {
    listening = network_->listening(node, places_[node].port);
    if (listening == Listening::kYes || std::ranges::any_of(data_, &WatchedFolder::is_frozen))
      return {};
    if (process_is_interrupted) return Error(ErrorCode::kUnavailable, "interrupted");
    if (data(node).has_failed_call()) ++polls_after_error;
    ::poll(nullptr, 0, kPortPollMs);
  }
  if (data(node).has_failed_call()) return {};
  std::string what = fmt::format("{} before it listened on {}", one.state(), address(node));
  if (one.has_succeeded()) what += "; \"start\" has to keep the server in the foreground";
  if (one.alive()) {
    what = fmt::format("did not listen on {} within \"start_timeout\"; {}", address(node),
                       listening == Listening::kElsewhere
                           ? "the port is open on another address, so make the server bind to {ip}"
                           : "check \"port\", and that the server binds to {ip}");
  }
  const std::string said = one.last_words();
  return Error(ErrorCode::kUnavailable,
               fmt::format("{} {}{}", places_[node].name, what,
                           said.empty() ? "" : "; the end of its log:\n" + said));
}

// It is repeated, since an open port does not mean that a server takes commands.
Result<void> ClusterNodes::run_until_done(const std::string& member, const std::string& line,
                                          std::optional<std::size_t> node) {
  const auto until = std::chrono::steady_clock::now() + file_.start_timeout;
  while (true) {
    const auto ran = run_to_exit(command(member, expanded(line, node), node), file_.start_timeout);
    if (ran.has_value()) return {};
    if (const auto dead = died()) return Error(ErrorCode::kUnavailable, *dead);
    if (process_is_interrupted || std::chrono::steady_clock::now() >= until) {
      return Error(ErrorCode::kUnavailable, fmt::format("\"{}\" {}", member, ran.error().text));
    }
    ::poll(nullptr, 0, kInitRetryMs);
  }
}

bool ClusterNodes::has_exited(std::size_t node) const {
  return !server(node).is_taken_down() && !server(node).alive() && !data_[node]->has_failed_call();
}

std::vector<NodeExit> ClusterNodes::exits() const {
  using enum NodeExit::Cause;
  const std::lock_guard lock(mutex_);
  std::vector<NodeExit> all;
  for (std::size_t node = 0; node < set_.servers.size(); ++node) {
    if (!has_exited(node)) continue;
    const Server& one = server(node);
    all.push_back({node,
                   one.has_ended_from_outside() ? kOutside
                   : one.has_succeeded()        ? kUnclear
                                                : kOwn,
                   fmt::format("{}: {}", one.state(), reason_of_exit(one))});
  }
  return all;
}

std::optional<std::string> ClusterNodes::died() const {
  const std::vector<NodeExit> all = exits();
  if (all.empty()) return std::nullopt;
  const Server& first = server(all.front().node);
  return fmt::format("{} {}; the end of its log:\n{}", first.command().name, first.state(),
                     first.last_words());
}

Result<void> ClusterNodes::pause(std::size_t node) {
  Result<void> done;
  data(node).send(OwnSignal::kStop, [&] { done = server(node).pause(); });
  return done;
}

Result<void> ClusterNodes::resume(std::size_t node) {
  Result<void> done;
  data(node).send(OwnSignal::kContinue, [&] { done = server(node).resume(); });
  return done;
}

void ClusterNodes::kill(std::size_t node) {
  const std::lock_guard lock(mutex_);
  if (!has_exited(node)) data(node).send(OwnSignal::kKill, [&] { server(node).take_down(); });
}

bool ClusterNodes::shut_down(std::size_t node, Time grace) {
  // Each look reads two files for each thread of the server.
  constexpr int kExitPollMsMax = 200;
  const auto until = std::chrono::steady_clock::now() + grace;
  std::unique_lock lock(mutex_);
  if (has_exited(node)) return true;
  data(node).send(OwnSignal::kTerminate, [&] { server(node).ask_to_exit(); });
  lock.unlock();
  for (int pause_ms = 5; !server(node).processes().empty() && !process_is_interrupted &&
                         !data(node).is_frozen() && std::chrono::steady_clock::now() < until;
       pause_ms = std::min(pause_ms + pause_ms / 4, kExitPollMsMax))
    ::poll(nullptr, 0, pause_ms);
  const bool has_ended = server(node).processes().empty();
  kill(node);
  return has_ended;
}

std::optional<std::string> ClusterNodes::starved_node() const {
  constexpr std::chrono::milliseconds kSample{500};
  if (file_.simulate) return std::nullopt;  // its time stands still meanwhile
  std::vector<WaitsOfThreads> before;
  for (const auto& one : set_.servers) before.push_back(waits_for_processor(one->processes()));
  SteadyRuntime().sleep_until(kSample);
  for (std::size_t node = 0; node < before.size(); ++node) {
    for (const auto& [thread, waited] : waits_for_processor(server(node).processes())) {
      const auto earlier = before[node].find(thread);
      if (earlier != before[node].end() && waited - earlier->second > kSample * 4 / 5)
        return places_[node].name;
    }
  }
  return std::nullopt;
}

void ClusterNodes::allow_exit(std::size_t node) {
  const std::lock_guard lock(mutex_);
  if (!has_exited(node)) server(node).allow_exit();
}

bool ClusterNodes::is_killed(std::size_t node) const {
  return server(node).is_taken_down() && !server(node).alive();
}

Result<void> ClusterNodes::restart(const std::vector<std::size_t>& nodes) {
  std::vector<std::size_t> killed = nodes;
  std::erase_if(killed, [this](std::size_t node) { return !is_killed(node); });
  for (const std::size_t node : killed) {
    const std::lock_guard lock(mutex_);
    if (Result<void> up = server(node).start_again([] { return true; }, {}); !up) return up;
  }
  for (const std::size_t node : killed) {
    if (Result<void> up = await_port(node); up.has_error()) return up;
  }
  return {};
}

std::vector<FolderImage> ClusterNodes::images() const {
  std::vector<FolderImage> all;
  while (all.size() < file_.nodes) all.push_back(data_[all.size()]->image());
  return all;
}

std::optional<std::string> ClusterNodes::find_beside_data(std::string_view text) const {
  namespace fs = std::filesystem;
  const fs::path folder = set_.folder.path();
  std::error_code error;
  fs::recursive_directory_iterator at(folder, fs::directory_options::skip_permission_denied, error);
  for (; !error && at != fs::recursive_directory_iterator(); at.increment(error)) {
    const std::string name = at->path().lexically_relative(folder).string();
    const auto is_of_node = [&name](const NodePlace& place) {
      return name == place.name || name == place.name + ".log";
    };
    std::error_code gone;
    if (std::ranges::any_of(places_, is_of_node) || at->is_symlink(gone)) {
      at.disable_recursion_pending();
    } else if (file_holds_text(at->path(), text)) {
      return name;
    }
  }
  return std::nullopt;
}

std::string ClusterNodes::address(std::size_t node) const {
  return fmt::format("{}:{}", places_[node].ip, places_[node].port);
}

std::string ClusterNodes::adapter_command() const {
  std::string line = "exec env";
  for (std::size_t i = 0; i < places_.size(); ++i) {
    std::string role = places_[i].role == nullptr ? "" : '_' + places_[i].role->name;
    for (char& letter : role) letter = static_cast<char>(std::toupper(letter));
    line += (places_[i].number == 1 ? " CAUSALCHECK_NODES" + role + '=' : ",") + address(i);
  }
  for (const std::string& word : command("", expanded(file_.adapter, {}), {}).argv)
    line += " " + shell_word(word);
  return line;
}

std::string ClusterNodes::version() const {
  const std::string line = file_.version.empty()
                               ? guess_version_command(file_.start.front(), file_.folder)
                               : expanded(file_.version, {});
  if (line.empty()) return "unknown; name a command as \"version\" in the cluster file";
  const Result<std::string> said = run_to_exit(command("version", line, {}), kVersionWait);
  return said.has_value() ? *said : scrub_script(line) + " " + said.error().text;
}

std::optional<std::string> ClusterNodes::sanitizer_report() {
  clean_bytes_.resize(set_.servers.size());
  for (std::size_t i = 0; i < clean_bytes_.size(); ++i) {
    const FileDescriptor log(::open(server(i).log().c_str(), O_RDONLY | O_CLOEXEC));
    if (const auto report = sanitizer_report_in(log.get(), clean_bytes_[i])) {
      return fmt::format("on {}, {}", places_[i].name, *report);
    }
  }
  return std::nullopt;
}

std::vector<ServerLog> ClusterNodes::logs() const {
  std::vector<ServerLog> all = set_.logs();
  all.push_back({"cluster", "version: " + version(), {}, file_.text});
  return all;
}

}  // namespace causalcheck
