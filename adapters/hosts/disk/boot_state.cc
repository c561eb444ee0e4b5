#include "adapters/hosts/disk/boot_state.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <system_error>

#include "adapters/hosts/disk/traced_thread.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace {

constexpr const char* kBootIdPath = "/proc/sys/kernel/random/boot_id";
constexpr const char* kBootIdFileName = "causalcheck-boot-id";
constexpr const char* kSharedMemoryFolder = "/dev/shm";

/// It depends on the number alone, so that a replay sees the same one.
std::string boot_id_after(std::uint64_t reboots) {
  const std::string hex = fmt::format("{:016x}{:016x}", split_mix(reboots), split_mix(~reboots));
  return fmt::format("{}-{}-4{}-8{}-{}\n", hex.substr(0, 8), hex.substr(8, 4), hex.substr(13, 3),
                     hex.substr(17, 3), hex.substr(20));
}

/// The id of a System V object, or -1 with errno set.
int system_v_id(const std::string& object) {
  const key_t key = std::stoi(object.substr(object.find(' ')));
  if (object.starts_with("shm")) return ::shmget(key, 0, 0);
  return object.starts_with("sem") ? ::semget(key, 0, 0) : ::msgget(key, 0);
}

bool is_ipc_object_missing(const std::string& object) {
  const int found = object.starts_with('/') ? ::access(object.c_str(), F_OK) : system_v_id(object);
  return found < 0 && errno == ENOENT;
}

// The store may have removed it already. A directory stays.
void remove_ipc_object(const std::string& object) {
  if (object.starts_with('/')) ::unlink(object.c_str());
  if (object.starts_with("shm")) ::shmctl(system_v_id(object), IPC_RMID, nullptr);
  if (object.starts_with("sem")) ::semctl(system_v_id(object), 0, IPC_RMID);
  if (object.starts_with("msg")) ::msgctl(system_v_id(object), IPC_RMID, nullptr);
}

}  // namespace

std::set<std::string> ipc_objects() {
  std::set<std::string> objects;
  std::error_code error;
  for (std::filesystem::directory_iterator at(kSharedMemoryFolder, error), end; !error && at != end;
       at.increment(error)) {
    objects.insert(at->path());
  }
  for (const char* const kind : {"shm", "sem", "msg"}) {
    std::ifstream table(fmt::format("/proc/sysvipc/{}", kind));
    std::string rest_of_line;
    for (key_t key = 0; std::getline(table, rest_of_line) && table >> key;) {
      objects.insert(fmt::format("{} {}", kind, key));
    }
  }
  return objects;
}

std::optional<FileCallListener::Reply> BootState::on_call(const FileCall& call) {
  using enum FileCall::Kind;
  if (call.kind == kDescribeFileSystem) return describe_file_system(call);
  if (call.kind == kGetIpcObject && call.ipc_key != IPC_PRIVATE) {
    note_object(fmt::format("{} {}", call.name.substr(0, 3), call.ipc_key),
                (call.flags & IPC_CREAT) != 0);
  }
  if (call.kind != kOpen && call.kind != kCreate && call.kind != kRename) return std::nullopt;
  const TracedThread thread(call.thread);
  const std::filesystem::path given = thread.text_at(call.paths.front().address).value_or("");
  if (call.kind == kOpen && given.filename() == "boot_id") {
    std::error_code missing;
    const std::string reached = thread.path_of(call.paths.front()).value_or("");
    if (std::filesystem::canonical(reached, missing) == kBootIdPath) return open_boot_id();
  }
  if (given.parent_path() == kSharedMemoryFolder && !call.opens_to_read()) {
    note_object(given.lexically_normal(), call.kind != kOpen || (call.flags & O_CREAT) != 0);
  }
  return std::nullopt;
}

std::optional<FileCallListener::Reply> BootState::open_boot_id() {
  is_used_ = true;
  if (reboots_ == 0) return std::nullopt;
  const std::string id = boot_id_after(reboots_);
  boot_id_ = FileDescriptor(::memfd_create(kBootIdFileName, MFD_CLOEXEC));
  if (!boot_id_.is_open() || ::pwrite(boot_id_.get(), id.data(), id.size(), 0) < 0) {
    return FileCallListener::Reply::returning(-errno);
  }
  return FileCallListener::Reply::giving(boot_id_.get());
}

// Some stores accept a boot id only from procfs.
std::optional<FileCallListener::Reply> BootState::describe_file_system(const FileCall& call) const {
  if (reboots_ == 0) return std::nullopt;
  const TracedThread thread(call.thread);
  std::error_code closed;
  const std::string name = std::filesystem::read_symlink(thread.path_of(call.file), closed);
  struct statfs of_proc {};
  if (!name.starts_with(fmt::format("/memfd:{}", kBootIdFileName)) ||
      ::statfs(kBootIdPath, &of_proc) != 0 ||
      !thread.write_memory(call.address, &of_proc, sizeof of_proc)) {
    return std::nullopt;
  }
  return FileCallListener::Reply::returning(0);
}

void BootState::note_object(const std::string& object, bool creates) {
  if (expected_.erase(object) == 0 && !(creates && is_ipc_object_missing(object))) return;
  created_.insert(object);
  is_used_ = true;
}

void BootState::remove_objects() {
  for (const std::string& object : std::exchange(created_, {})) remove_ipc_object(object);
}

void BootState::reboot() {
  remove_objects();
  ++reboots_;
}

void BootState::reset() {
  remove_objects();
  reboots_ = 0;
}

}  // namespace causalcheck
