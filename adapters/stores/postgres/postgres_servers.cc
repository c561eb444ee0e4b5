#include "adapters/stores/postgres/postgres_servers.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/ipc.h>
#include <sys/shm.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <string>
#include <system_error>
#include <utility>

#include "harness/support/files/removal.h"
#include "harness/support/text/shell_word.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;
using std::chrono::milliseconds;
using std::chrono::seconds;

// The server refuses to be run by root.
constexpr const char* kUser = "postgres";
constexpr const char* kPackage = "postgresql";
// initdb writes 40 MB; on a busy machine that takes its time.
constexpr seconds kFirstStartLimit{60};
// Recovery after a kill has next to nothing to replay.
constexpr seconds kStartLimit{30};
// Of postmaster.pid; see src/include/utils/pidfile.h of PostgreSQL.
constexpr int kMemoryLine = 7;
constexpr int kStatusLine = 8;
constexpr milliseconds kLook{2};

// Small, on loopback only, and nothing outside of the folder. A standby that lost its primary looks
// for it ten times a second, not every five seconds; transactions that wait for each other are told
// so before their clients give up; a server of which one process died by itself
// goes down, so that it is seen; and recovery syncs the folder at once, which one by one took its
// thousand files 2.6 seconds.
constexpr const char* kOptions =
    " -c listen_addresses=127.0.0.1 -c unix_socket_directories="
    " -c shared_buffers=32MB -c dynamic_shared_memory_type=mmap -c max_connections=200"
    " -c deadlock_timeout=50ms -c wal_keep_size=64MB -c wal_retrieve_retry_interval=100ms -c "
    "wal_sender_timeout=0"
    " -c restart_after_crash=off -c jit=off -c recovery_init_sync_method=syncfs";

std::string user() { return ::geteuid() == 0 ? kUser : ""; }

// What the server says of itself in the file by which pg_ctl waits for it. To try and connect would
// cost it a process each time.
std::string line_of_pid_file(const fs::path& data, int number) {
  std::ifstream file(data / "postmaster.pid");
  std::string line;
  for (int i = 0; i < number; ++i) {
    if (!std::getline(file, line)) return {};
  }
  return line;
}

Server::Ready is_ready(const fs::path& data) {
  return [data] { return line_of_pid_file(data, kStatusLine).starts_with("ready"); };
}

// A killed server leaves the one segment of System V memory behind by which it would notice that
// another one uses its data. Removed while it is attached, it goes with the last process.
void let_memory_go_with_it(const fs::path& data) {
  const std::string line = line_of_pid_file(data, kMemoryLine);
  long key = 0;
  int id = -1;
  if (std::sscanf(line.c_str(), "%ld %d", &key, &id) == 2) ::shmctl(id, IPC_RMID, nullptr);
}

}  // namespace

// Debian keeps the folder out of PATH, which has wrappers of some of them.
Result<fs::path> find_postgres_programs() {
  std::vector<std::pair<int, fs::path>> versions;
  std::error_code error;
  for (fs::directory_iterator entry("/usr/lib/postgresql", error), end; !error && entry != end;
       entry.increment(error)) {
    fs::path folder = entry->path() / "bin";
    if (!fs::exists(folder / "initdb", error)) continue;  // the client's programs only
    versions.emplace_back(std::atoi(entry->path().filename().c_str()), std::move(folder));
  }
  if (!versions.empty()) return std::max_element(versions.begin(), versions.end())->second;
  const Result<fs::path> found = find_program("initdb", kPackage);
  if (found.has_error()) return found.error();
  return fs::weakly_canonical(*found, error).parent_path();
}

Result<std::unique_ptr<PostgresServers>> PostgresServers::start(const PostgresSettings& settings,
                                                                PostgresNodes& nodes) {
  const Result<fs::path> programs = find_postgres_programs();
  if (programs.has_error()) return programs.error();
  Result<ServerNodes> set =
      ServerNodes::make("postgres", settings.standby ? 2 : 1, settings.loop_disk);
  if (set.has_error()) return set.error();
  if (Result<void> linked = set->link(settings.lag_low, settings.lag_high); linked.has_error()) {
    return linked.error();
  }
  std::unique_ptr<PostgresServers> servers(
      new PostgresServers(*std::move(set), settings, nodes, *programs));
  for (std::uint32_t i = 0; i < (settings.standby ? 2U : 1U); ++i) {
    if (const Result<void> added = servers->add_member(); added.has_error()) return added.error();
  }
  const Result<void> given = give_to(servers->set_.folder.path(), user());
  if (given.has_error()) return given.error();
  const std::scoped_lock lock(servers->mutex_);
  if (const Result<void> up = servers->launch_primary(); up.has_error()) return up.error();
  if (settings.standby) {
    const Result<void> up = servers->launch_standby(servers->members_[1]);
    if (up.has_error()) return up.error();
  }
  servers->tell_nodes();
  return servers;
}

Result<void> PostgresServers::add_member() {
  const std::size_t index = members_.size();
  Member& made = members_.emplace_back();
  made.name = fmt::format("postgres-{}", members_.size());
  made.address = {"127.0.0.1", std::to_string(set_.ports[index].number()), kUser, "postgres", true};
  made.folder = fs::path(set_.folder.path()) / made.name;
  std::error_code error;
  if (fs::create_directory(made.folder, error); error) {
    return no_postgres(fmt::format("cannot make {}: {}", made.folder.string(), error.message()));
  }
  made.data = made.folder / "data";
  if (!settings_.loop_disk) return {};
  made.data = set_.disks[index]->folder() / "data";
  if (fs::create_directory(made.data, error); error) {
    return no_postgres(fmt::format("cannot make {}: {}", made.data.string(), error.message()));
  }
  fs::permissions(made.data, fs::perms::owner_all, error);
  return give_to(made.data, user());
}

Result<void> PostgresServers::launch(Member& member, const std::string& make) {
  const std::string line = fmt::format(
      "test -e {0}/PG_VERSION || {{ {1}; }} && exec {2}/postgres -D {0} -c port={3} -c "
      "fsync={4}{5}",
      shell_word(member.data.string()), make, shell_word(programs_.string()), member.address.port,
      settings_.fsync ? "on" : "off", kOptions);
  ServerCommand command{member.name, {"/bin/sh", "-c", line}, member.folder, user()};
  set_.servers[index_of(member)].reset();
  Result<std::unique_ptr<Server>> started =
      Server::start(std::move(command), is_ready(member.data), kFirstStartLimit);
  if (started.has_error()) return started.error();
  set_.servers[index_of(member)] = *std::move(started);
  let_memory_go_with_it(member.data);
  return {};
}

Result<void> PostgresServers::launch_primary() {
  Member& primary = members_[primary_];
  return launch(
      primary,
      fmt::format("{}/initdb -D {} -U {} --auth=trust -E UTF8 --locale=C --no-sync",
                  shell_word(programs_.string()), shell_word(primary.data.string()), kUser));
}

Result<void> PostgresServers::launch_standby(Member& member) {
  Member& primary = members_[primary_];
  // Where it copies from is where it streams from.
  const Endpoint& there = set_.links->between(index_of(member), primary_);
  // Its folder stays: on a disk of its own the server could not make it.
  static_cast<void>(empty_folder(member.data));  // pg_basebackup says what is in the way
  const Result<void> up =
      launch(member, fmt::format("{}/pg_basebackup -h {} -p {} -U {} -D {} -R --no-sync -c fast "
                                 "-X stream",
                                 shell_word(programs_.string()), there.host, there.port, kUser,
                                 shell_word(member.data.string())));
  if (up.has_error()) return up;
  has_standby_ = true;
  if (settings_.synchronous_standby) {
    Result<PostgresConnection> admin =
        PostgresConnection::open(primary.address, from_now(kStartLimit));
    if (admin.has_error()) return admin.error();
    for (const char* sql :
         {"ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()::text"}) {
      const Result<PostgresRows> done = admin->run(sql, from_now(kStartLimit));
      if (done.has_error()) return done.error();
    }
  }
  return wait_for(primary, settings_.synchronous_standby
                               ? "SELECT (count(*) > 0)::text FROM pg_stat_replication"
                                 " WHERE state = 'streaming' AND sync_state = 'sync'"
                               : "SELECT (count(*) > 0)::text FROM pg_stat_replication"
                                 " WHERE state = 'streaming'");
}

Result<void> PostgresServers::wait_for(const Member& member, const char* sql) const {
  const PostgresClock::time_point until = from_now(kStartLimit);
  std::string last = "it answers false";
  while (PostgresClock::now() < until) {
    Result<PostgresConnection> admin = PostgresConnection::open(member.address, until);
    if (admin.has_error()) {
      last = admin.error().text;
    } else {
      const Result<PostgresRows> rows = admin->run(sql, until);
      if (rows.has_value() && rows->size() == 1 && rows->bytes(0, 0) == "true") return {};
      if (rows.has_error()) last = rows.error().text;
    }
    ::poll(nullptr, 0, static_cast<int>(kLook.count()));
  }
  return no_postgres(
      fmt::format("{} did not get where it should be ({}): {}", member.name, sql, last));
}

void PostgresServers::tell_nodes() {
  nodes_.move(member(PostgresRole::kPrimary).address, member(PostgresRole::kStandby).address);
}

PostgresServers::Member& PostgresServers::member(PostgresRole role) {
  const bool other = role == PostgresRole::kStandby && has_standby_;
  return members_[other ? 1 - primary_ : primary_];
}

Result<void> PostgresServers::start_again(Member& member) {
  std::error_code ignored;  // the server copes with one that was left, most of the time
  fs::remove(member.data / "postmaster.pid", ignored);
  const Result<void> up = server_of(member).start_again(is_ready(member.data), kStartLimit);
  if (up.has_value()) let_memory_go_with_it(member.data);
  return up;
}

Result<void> PostgresServers::go_down(PostgresRole role, bool loses_power, bool stays_down) {
  const std::scoped_lock lock(mutex_);
  Member& struck = member(role);
  const bool takes_over = settings_.failover == PostgresFailover::kPromote && has_standby_ &&
                          role == PostgresRole::kPrimary;
  for (const PostgresRole one : {PostgresRole::kPrimary, PostgresRole::kStandby}) {
    if (&member(one) == &struck) nodes_.down(one);
  }
  stays_down ? set_.take_down(index_of(struck)) : set_.kill(index_of(struck));
  Result<void> back = loses_power ? set_.disks[index_of(struck)]->lose_power() : Result<void>();
  if (stays_down && !takes_over) {
    down_ = &struck;
    return back;
  }
  if (back.has_value()) back = takes_over ? promote() : start_again(struck);
  tell_nodes();
  return back;
}

Result<void> PostgresServers::bring_up() {
  const std::scoped_lock lock(mutex_);
  if (down_ == nullptr) return {};
  Result<void> back = start_again(*std::exchange(down_, nullptr));
  tell_nodes();
  return back;
}

bool PostgresServers::has_failed_over() const {
  const std::scoped_lock lock(mutex_);
  return settings_.standby && !has_standby_;
}

Result<void> PostgresServers::promote() {
  Member& heir = members_[1 - primary_];
  // One that is paused cannot take over, and whoever promotes it would see to that first.
  if (const Result<void> runs = server_of(heir).resume(); runs.has_error()) return runs;
  Result<PostgresConnection> admin = PostgresConnection::open(heir.address, from_now(kStartLimit));
  if (admin.has_error()) return admin.error();
  const Result<PostgresRows> told =
      admin->run("SELECT pg_promote(false)::text", from_now(kStartLimit));
  if (told.has_error()) return told.error();
  primary_ = 1 - primary_;
  has_standby_ = false;
  return wait_for(heir, "SELECT (NOT pg_is_in_recovery())::text");
}

Result<void> PostgresServers::pause(PostgresRole role) {
  const std::scoped_lock lock(mutex_);
  return server_of(member(role)).pause();
}

Result<void> PostgresServers::resume(PostgresRole role) {
  const std::scoped_lock lock(mutex_);
  return server_of(member(role)).resume();
}

Result<void> PostgresServers::cut(PostgresRole role) {
  const std::scoped_lock lock(mutex_);
  return set_.links->cut(index_of(member(role)));
}

// Whichever was cut, there is one link between the two; and who has which role may have changed.
Result<void> PostgresServers::heal() {
  const std::scoped_lock lock(mutex_);
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (const Result<void> healed = set_.links->heal(i); healed.has_error()) return healed;
  }
  return {};
}

Result<void> PostgresServers::slow(Time more) {
  const std::scoped_lock lock(mutex_);
  set_.links->slow(0, more);
  return {};
}

Result<void> PostgresServers::repair() {
  const std::scoped_lock lock(mutex_);
  bool moved = false;
  for (Member& one : members_) {
    const bool was_replaced = &one != &members_[primary_] && !has_standby_;
    if (was_replaced || server_of(one).alive()) continue;
    if (const Result<void> up = start_again(one); up.has_error()) return up;
    moved = true;
  }
  if (settings_.standby && !has_standby_) {
    const Result<void> up = launch_standby(members_[1 - primary_]);
    if (up.has_error()) return up;
    moved = true;
  }
  if (moved) {
    if (Result<void> synced = sync_disks(); synced.has_error()) return synced;
    tell_nodes();
  }
  return {};
}

std::optional<std::string> PostgresServers::dead() const {
  const std::scoped_lock lock(mutex_);
  return set_.died(has_standby_ ? std::nullopt : std::optional(1 - primary_));
}

std::vector<ServerLog> PostgresServers::logs() const {
  const std::scoped_lock lock(mutex_);
  return set_.logs();
}

}  // namespace causalcheck
