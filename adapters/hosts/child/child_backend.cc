#include "adapters/hosts/child/child_backend.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "adapters/folder/folder_store.h"
#include "adapters/hosts/child/api_child.h"
#include "adapters/hosts/child/home.h"
#include "harness/run/record/call_session.h"
#include "harness/support/files/own_program.h"
#include "harness/support/text/shell_word.h"

namespace causalcheck {
namespace {

// An open has no deadline of its own; so long a machine may take to come back.
constexpr std::chrono::seconds kOpenLimit{8};

/// The program that is the child: this one, or the one that was built or installed with it.
Result<std::string> find_program() {
  const std::filesystem::path places[] = {own_program().parent_path() / "causalcheck",
                                          CAUSALCHECK_PROGRAM_BUILT, CAUSALCHECK_PROGRAM_INSTALLED};
  for (const std::filesystem::path& place : places) {
    if (::access(place.c_str(), X_OK) == 0) return place.string();
  }
  return Error(ErrorCode::kUnavailable,
               fmt::format("process=child needs the program causalcheck, which is not in {}",
                           CAUSALCHECK_PROGRAM_INSTALLED));
}

/// Makes a folder that is there after a loss of power.
Result<void> make_folder(const std::filesystem::path& path) {
  const bool made = ::mkdir(path.c_str(), 0700) == 0;
  const int above = ::open(path.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool synced = made && above >= 0 && ::fsync(above) == 0;
  const int error = errno;
  if (above >= 0) ::close(above);
  if (synced) return {};
  return Error(ErrorCode::kUnavailable, fmt::format("cannot make the folder {}: {}", path.string(),
                                                    std::generic_category().message(error)));
}

/// A session in one child. Once that is another one, the session is gone.
class ChildSession final : public WrappingSession {
 public:
  ChildSession(ChildBackend& backend, std::uint64_t child, std::unique_ptr<Session> inner,
               Runtime& runtime)
      : WrappingSession(std::move(inner)), backend_(backend), child_(child), runtime_(runtime) {}

  Result<Reply> perform(const Call& call, Time deadline) override {
    if (const Result<void> here = still_here(deadline); here.has_error()) return here.error();
    return pass_on(call, deadline);
  }
  Result<ResumeToken> close() override {
    const Result<void> here = still_here(runtime_.now() + kOpenLimit);
    if (here.has_error()) return here.error();
    return inner().close();
  }

 private:
  [[nodiscard]] Result<void> still_here(Time deadline) {
    const Result<std::uint64_t> child = backend_.when_up(deadline - runtime_.now());
    if (child.has_error()) return child.error();
    if (*child == child_) return {};
    return Error(ErrorCode::kConnectionLost, "the process of this session was killed");
  }

  ChildBackend& backend_;
  const std::uint64_t child_;
  Runtime& runtime_;
};

Result<std::string> child_command(const BackendUrl& url) {
  const Result<std::string> program = find_program();
  if (program.has_error()) return program.error();
  return fmt::format("{} child {}", shell_word(*program), shell_word(to_string(url)));
}

}  // namespace

Result<std::unique_ptr<Backend>> start_api_child(const BackendUrl& url, const MakeApiTable& make) {
  if (const Result<void> alone = refuse_beside(kApiSetting.name, url); !alone) return alone.error();
  const Result<std::string> command = child_command(url);
  if (command.has_error()) return command.error();
  return folder_api_maker(make, *command)();
}

ChildBackend::ChildBackend(ChildOptions options) : options_(std::move(options)) {
  // There it is what it is here.
  options_.url.settings.erase("disk");
  options_.url.settings.erase("process");
  options_.url.settings["execution"] = "threads";
}

ChildBackend::~ChildBackend() = default;

Result<std::unique_ptr<Backend>> ChildBackend::start(ChildOptions options) {
  std::unique_ptr<ChildBackend> backend(new ChildBackend(std::move(options)));
  if (const Result<void> found = backend->find_place(); found.has_error()) return found.error();
  if (const Result<void> started = backend->start_child(); started.has_error()) {
    return started.error();
  }
  return std::unique_ptr<Backend>(std::move(backend));
}

Result<void> ChildBackend::find_place() {
  if (options_.housing.loop_disk) {
    Result<std::unique_ptr<LoopDisk>> disk = LoopDisk::make();
    if (disk.has_error()) {
      return Error(ErrorCode::kUnavailable, fmt::format("{}: disk=loop is not possible here: {}",
                                                        options_.url.name, disk.error().text));
    }
    disk_ = *std::move(disk);
    options_.url.address = (disk_->folder() / kStoreName).string();
  } else if (options_.url.address.empty()) {
    Result<ServerFolder> folder = ServerFolder::make(options_.url.name);
    if (folder.has_error()) return folder.error();
    folder_.emplace(*std::move(folder));
    options_.url.address = fmt::format("{}/{}", folder_->path(), kStoreName);
  }
  if (options_.place == ChildPlace::kFolder) return make_folder(options_.url.address);
  return {};
}

Result<void> ChildBackend::start_child() {
  const Result<std::string> command = child_command(options_.url);
  if (command.has_error()) return command.error();
  try {
    Result<std::unique_ptr<ExecBackend>> child =
        ExecBackend::start(to_string(options_.url), "exec " + *command);
    if (child.has_error()) return Error(child.error().code, child.error().text);
    child_ = *std::move(child);
  } catch (const AdapterMisuse& misuse) {
    return Error(ErrorCode::kUnavailable, misuse.what());
  }
  return {};
}

BackendDeclaration ChildBackend::declare() const {
  BackendDeclaration declared = child_->declare();
  if (options_.offers) declared.promises.offers = *options_.offers;
  return declared;
}

Result<void> ChildBackend::reset(const RunInfo& run) {
  run_ = run;
  {
    const std::lock_guard lock(mutex_);
    failure_.reset();
  }
  return child_->reset(run);
}

Result<std::uint64_t> ChildBackend::when_up(std::chrono::nanoseconds wait) {
  std::unique_lock lock(mutex_);
  if (comes_up_.wait_for(lock, wait, [this] { return up_; })) return count_;
  return Error(ErrorCode::kUnavailable, "nothing was sent: the child was down all the time");
}

Result<std::unique_ptr<Session>> ChildBackend::open(const ClientInfo& client, Runtime& runtime,
                                                    const ResumeToken* resume) {
  while (true) {
    const Result<std::uint64_t> child = when_up(kOpenLimit);
    if (child.has_error()) return child.error();
    Result<std::unique_ptr<Session>> session = child_->open(client, runtime, resume);
    if (session.has_value()) {
      return std::unique_ptr<Session>(
          std::make_unique<ChildSession>(*this, *child, *std::move(session), runtime));
    }
    // Opening changes nothing: where the child was killed meanwhile, the next one is asked.
    const Result<std::uint64_t> now = when_up(kOpenLimit);
    if (now.has_error() || *now == *child) return session.error();
  }
}

Result<std::vector<Entry>> ChildBackend::drain(std::string_view topic, std::string_view node,
                                               Runtime& runtime) {
  return child_->drain(topic, node, runtime);
}

bool ChildBackend::adapter_has_exited() const { return child_->adapter_has_exited(); }

bool ChildBackend::has_ended_from_outside() const { return child_->has_ended_from_outside(); }

std::optional<std::string> ChildBackend::went_down() const { return child_->went_down(); }

std::optional<StoreFailure> ChildBackend::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

Result<void> ChildBackend::restart(const std::function<Result<void>()>& meanwhile) {
  const std::lock_guard one(crashing_);
  {
    const std::lock_guard lock(mutex_);
    up_ = false;
    ++count_;
  }
  child_->kill();
  Result<void> done = meanwhile();
  const bool is_started = done.has_value();
  if (is_started) done = child_->reset(run_);
  const bool has_exited =
      is_started && done.has_error() && child_->went_down() && !has_ended_from_outside();
  {
    const std::lock_guard lock(mutex_);
    if (has_exited && !failure_) {
      std::string why = done.error().text;
      std::ranges::replace(why, '\n', ' ');
      failure_ = {StoreFailure::Kind::kRecovery, "the store did not open again: " + why};
    }
    up_ = true;
  }
  comes_up_.notify_all();
  return done;
}

FaultPowers ChildBackend::fault_powers(FaultPowers own) {
  if (disk_ == nullptr) own.power = nullptr;
  return own;
}

Result<void> ChildBackend::lose_power(std::string_view, Runtime&) {
  if (disk_ == nullptr) return Error(ErrorCode::kRejected, "a loss of power needs disk=loop");
  // The machine stops as a whole: nobody is left to be told by the disk that it fails.
  return restart([this] { return disk_->lose_power(); });
}

Result<void> ChildBackend::crash_and_restart(std::string_view, Runtime&) {
  return restart([]() -> Result<void> { return {}; });
}

}  // namespace causalcheck
