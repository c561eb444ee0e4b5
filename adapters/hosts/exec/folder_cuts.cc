#include "adapters/hosts/exec/folder_cuts.h"

#include <fmt/format.h>

#include <chrono>
#include <csignal>
#include <system_error>
#include <utility>

#include "adapters/hosts/disk/boot_state.h"
#include "adapters/hosts/disk/folder_archive.h"
#include "checker/error_facts.h"
#include "checker/judge/failure_cause.h"
#include "harness/faults/cut_aim.h"
#include "harness/run/record/session_powers.h"
#include "harness/run/schedule/backoff.h"
#include "harness/store/output_marks.h"
#include "harness/store/simulated.h"
#include "harness/support/files/files.h"
#include "harness/support/files/folders.h"
#include "harness/support/files/removal.h"
#include "harness/support/files/temporary_folder.h"
#include "harness/support/scope_end.h"

namespace causalcheck {
namespace {

using enum cut_aim::Aim;
using cut_aim::kAimAtFirstOpen;
using cut_aim::kAimExactly;
using cut_aim::kOneRecoveryIn;

constexpr std::chrono::seconds kRecoveryWait{40};
constexpr std::chrono::seconds kCleanCloseWait{10};
// A final read that fails for so long after a restart shows that the store has not recovered.
constexpr std::chrono::seconds kReadableWait{1};
constexpr std::chrono::milliseconds kOthersWait{100};
constexpr std::uint32_t kRecoveryKillsMax = 2;
constexpr std::uint64_t kKeptBytesMax = 64U << 20U;
constexpr std::size_t kEarlierLogBytesMax = 1U << 20U;

/// The failure of a store whose process ended so. None if the store is not to blame.
std::optional<StoreFailure> failure_at(const ChildEnd& end, const ExecChannel& process) {
  if (end.was_killed || end.is_from_outside()) return std::nullopt;
  if (end.hung) {
    return StoreFailure{.kind = StoreFailure::Kind::kHang,
                        .text = "the store " + end.how,
                        .may_be_slow = !end.is_deadlocked};
  }
  if (end.signal == 0 && !end.code) return std::nullopt;
  return StoreFailure{StoreFailure::Kind::kCrash, process.crash_line(end)};
}

/// The signal that ended the process, also if a shell reports it. 0 if there was none.
int signal_of(const ChildEnd& end) {
  constexpr int kShellSignalBase = 128;
  const int by_code = end.code.value_or(0) - kShellSignalBase;
  return end.signal != 0 ? end.signal : by_code > 0 && by_code < SIGRTMIN ? by_code : 0;
}

/// Whether the process has given up on purpose: by an exit, or where that is allowed by an abort.
bool has_given_up(const ChildEnd& end, bool may_abort) {
  const int signal = signal_of(end);
  const bool has_aborted = signal == SIGABRT || signal == SIGILL || signal == SIGTRAP;
  return !end.hung && !end.was_killed && (signal == 0 || (may_abort && has_aborted));
}

/// A point after fewer than `calls` file calls. One choice also says whether it tears a synchronous
/// write, and its lower half means what it does in plans saved by earlier versions.
KillPoint draw_kill_point(Runtime& runtime, std::uint32_t calls) {
  const std::uint32_t choice = runtime.choose(2 * calls);
  return {.calls = choice % calls, .tears = choice >= calls};
}

}  // namespace

std::vector<std::uint32_t> choices_to_aim(std::optional<std::uint32_t> file_calls,
                                          bool in_first_open) {
  if (!file_calls) return {kAfterAnswer};
  return {in_first_open ? kAimAtFirstOpen : kAimExactly, *file_calls};
}

Result<std::unique_ptr<WatchedFolder>> watch_folder_of(ExecChannel& channel) {
  if (channel.setup().home == nullptr) {
    return Error(ErrorCode::kUnavailable,
                 "the program needs a folder, and none could be made; check TMPDIR");
  }
  channel.stop();  // it is not watched, so it has to end its helpers itself
  const std::string& home = channel.setup().home->path();
  if (const Result<void> emptied = fill_folder(home, {}); !emptied) return emptied.error();
  return WatchedFolder::make(home + kWatchedName, channel.setup().outside,
                             std::string(kDataName) + '/');
}

FolderCuts::FolderCuts(ExecChannel& process, const ExecHello& hello,
                       std::unique_ptr<WatchedFolder> folder, const ExecChannel::Launch& launch)
    : process_(process),
      folder_(std::move(folder)),
      no_power_loss_(folder_->why_unwatched()),
      closes_(hello.closes) {
  std::set<std::string> objects = ipc_objects();
  for (const std::string& earlier : process_.setup().earlier_ipc_objects) objects.erase(earlier);
  folder_->expect_ipc_objects(std::move(objects));
  process_.host_store(&gate_, [this, launch](const std::function<void()>& start) {
    folder_->launch([&] { launch(start); });
  });
}

FolderCuts::~FolderCuts() {
  static_cast<void>(folder_->disarm());
  process_.kill();
}

bool FolderCuts::keep_session(Session& session, std::uint64_t number, const ClientInfo& client,
                              Reads reads) {
  // A new process would not know the position in a feed, or a subscription.
  if (reads == Reads::kFeed || powers_of(session).has(Method::kSubscribe)) return false;
  gate_.keep(number, client);
  return closes_;
}

FaultPowers FolderCuts::with_cuts(FaultPowers inherited, const FaultPowers& own) const {
  inherited.crash = own.crash;
  if (!no_power_loss_.empty()) inherited.power = nullptr;
  return inherited;
}

void FolderCuts::forget_cuts(const RunInfo& run) {
  process_.set_call_timeout(run.call_timeout);
  gate_.open();
  gate_.forget_sessions();
  current_run_ = run;
  // The folder separates the runs. With the same keys a replay fills the same files in the same
  // way.
  current_run_.id = kRunId;
  cuts_ = restarts_ = 0;
  awaits_rename_ = false;
  has_lost_power_ = false;
  kept_.clear();
  first_open_point_.reset();
  earlier_logs_.clear();
  const std::lock_guard lock(failing_);
  store_failure_.reset();
}

Result<void> FolderCuts::begin_run(const RunInfo& run) {
  const std::lock_guard one(restarting_);
  static_cast<void>(folder_->disarm());
  take_down();
  process_.forget_sanitizer_report();
  forget_cuts(run);
  folder_->refuse_async_io(run.power_loss.has_value());
  Result<void> ready = folder_->clear(kDataName);
  if (ready.has_value()) ready = start_process();
  earlier_logs_.clear();
  if (ready.has_value()) ready = greet_process();
  if (ready.has_error() && run.power_loss && folder_->has_refused_async_io()) {
    return Error(
        ready.error().code,
        ready.error().text +
            "\nio_uring and kernel AIO are switched off under power-loss, which cannot see "
            "them; use --faults crash, or the store's other kind of I/O");
  }
  if (ready.has_value() && !uses_folder_) untouched_ = folder_->image();
  return ready;
}

void FolderCuts::close_sound_store() {
  if (!closes_ || process_.end() || may_exit() || has_lost_control()) return;
  static_cast<void>(folder_->disarm());
  try {
    static_cast<void>(close_store(process_.stretched(kCleanCloseWait)));
  } catch (const AdapterMisuse&) {
    take_down();  // the next request throws it again, and a destructor may be the caller
  }
}

void FolderCuts::take_down() {
  gate_.close();
  folder_->send(OwnSignal::kKill, [this] { process_.kill(); });
  if (!folder_->watches_launches()) process_.await_end_of_output();
}

Result<void> FolderCuts::start_process() {
  if (earlier_logs_.size() < kEarlierLogBytesMax) {
    if (output_is_marked) process_.mark_output(kMarkOfOther);
    earlier_logs_ += process_.log().text.value_or("") + "[the store was started again]\n";
  }
  const Result<bool> started = process_.start();
  if (started.has_error()) return started.error();
  return {};
}

Result<void> FolderCuts::greet_process() {
  Result<void> greeted = greet(current_run_, process_.stretched(kRecoveryWait));
  writes_when_opened_ = folder_->writes();
  return greeted;
}

Result<void> FolderCuts::restore_sessions() {
  for (const std::uint64_t number : process_.sessions()) {
    const std::optional<ClientInfo> client = gate_.renew(number);
    if (!client) continue;
    const Result<ExecFrame> answer =
        process_.ask(number, process_.stretched(kRecoveryWait),
                     [&](const ExecCall& call) { return open_line(call, *client, nullptr); });
    if (answer.has_error()) return answer.error();
  }
  return {};
}

Error FolderCuts::fail_recovery(std::string_view after, const Error& error) {
  const std::optional<ChildEnd> end = process_.end();
  if ((end && end->is_from_outside()) || has_lost_control()) return error;
  take_down();
  std::string what = end ? "it " + end->in_one_line() : error.text.substr(0, error.text.find('\n'));
  if (!end && error.facts) what += frames_text(kRaisedMark, error.facts->stack);
  const std::lock_guard lock(failing_);
  store_failure_ = {StoreFailure::Kind::kRecovery,
                    fmt::format("the store did not open again after {}: {}", after, what)};
  return Error(error.code, store_failure_->text);
}

void FolderCuts::aim_at(KillPoint point) {
  folder_->aim(point, [this] { take_down(); });
}

void FolderCuts::aim_cut(Runtime& runtime) {
  constexpr std::uint32_t kFewCalls = 3;
  constexpr std::uint32_t kManyCalls = 16;
  // During a clean reopening there is nothing to aim at, and the cut falls after it.
  const std::unique_lock one(restarting_, std::try_to_lock);
  const std::uint32_t choice = runtime.choose(kAimAtFirstOpen + 1);
  const bool is_exact = choice >= kAimExactly;
  const std::uint32_t aim = is_exact ? std::uint32_t{kAlone} : choice % kAims;
  if (aim == kAfterAnswer) return;
  const std::uint32_t calls = aim == kAloneLate ? kManyCalls : kFewCalls;
  KillPoint point = draw_kill_point(runtime, is_exact ? kAimedFileCallsMax : calls);
  if (!one.owns_lock()) return;
  if (choice == kAimAtFirstOpen) {
    first_open_point_ = point;
    return;
  }
  point.from_rename = aim == kAtRename;
  awaits_rename_ = point.from_rename || is_exact;
  gate_.let_through();
  // With no other request in the store, the same count means the same file call in a replay.
  if (aim <= kAloneLate) gate_.close_and_wait(kOthersWait);
  aim_at(point);
}

std::vector<std::vector<std::uint32_t>> FolderCuts::interrupting_cuts() const {
  constexpr std::uint32_t kFileCallsMax = 4;
  std::vector<std::vector<std::uint32_t>> cuts;
  for (std::uint32_t calls = 1; calls <= kFileCallsMax; ++calls) {
    for (const std::vector<std::uint32_t>& loss : choices_of_partial_losses()) {
      std::vector<std::uint32_t>& cut = cuts.emplace_back(choices_to_aim(calls, false));
      cut.insert(cut.end(), loss.begin(), loss.end());
    }
  }
  return cuts;
}

Result<void> FolderCuts::cut_and_recover(FaultKind kind, Runtime& runtime) {
  constexpr std::uint32_t kRecoveryCalls = 12;
  const std::lock_guard one(restarting_);
  awaits_rename_ = false;
  std::optional<std::string> held = folder_->disarm();
  if (!held) process_.await_overdue();
  const AtScopeEnd open_gate([this] {
    is_restarting_ = false;
    gate_.open();
  });
  last_cut_ = "the store was down already";
  if (is_down()) return {};
  is_restarting_ = true;
  folder_->freeze();
  take_down();
  const std::optional<ChildEnd> end = process_.end();
  const bool has_exited = end && !end->was_killed;
  if (has_exited && !(may_exit() && has_given_up(*end, true))) return {};
  last_cut_ = held ? "killed " + *held : has_exited ? "it had exited" : "killed";
  const std::optional<KillPoint> in_first_open = std::exchange(first_open_point_, std::nullopt);
  if (in_first_open && is_before_first_call()) {
    if (Result<void> done = cut_first_open(*in_first_open); done.has_error()) return done;
  }
  Result<void> recovered;
  for (std::uint32_t kills = 0;; ++kills) {
    gate_.take_over();
    if (Result<void> done = damage_folder(kind, runtime); done.has_error()) return done;
    if (kills < kRecoveryKillsMax && runtime.choose(kOneRecoveryIn) == 1) {
      aim_at(draw_kill_point(runtime, kRecoveryCalls));
    }
    const Result<void> started = start_process();
    if (started.has_value()) recovered = greet_process();
    held = folder_->disarm();
    if (started.has_error()) return started;
    if (!held) break;
    last_cut_ += "; killed again in recovery, " + *held;
  }
  return resume_after(kind == FaultKind::kCrash ? "a crash" : "a power loss", recovered);
}

// Nothing has been written yet, so the run can begin again on an empty folder.
Result<void> FolderCuts::cut_first_open(KillPoint point) {
  gate_.take_over();
  if (Result<void> cleared = folder_->clear(kDataName); cleared.has_error()) return cleared;
  aim_at(point);
  static_cast<void>(start_store());  // it has opened on an empty folder before
  const std::optional<std::string> held = folder_->disarm();
  take_down();
  last_cut_ = held ? "killed in the first open, " + *held : "killed after the first open";
  return {};
}

Result<void> FolderCuts::restart(const std::function<Result<void>()>& steps) {
  const std::lock_guard one(restarting_);
  last_cut_ = "the store was down already";
  if (is_down()) return {};
  is_restarting_ = true;
  const AtScopeEnd open_gate([this] {
    is_restarting_ = false;
    gate_.open();
  });
  return steps();
}

Result<void> FolderCuts::stop_store(bool cleanly) {
  if (cleanly) {
    gate_.take_over();
    // After an I/O error it may fail to close.
    static_cast<void>(close_store(process_.stretched(kCleanCloseWait)));
  }
  take_down();
  gate_.take_over();
  if (Result<void> sound = blame_crash(may_exit()); sound.has_error()) return sound;
  return folder_->keep_everything();
}

Result<void> FolderCuts::start_store() {
  const Result<void> started = start_process();
  return started.has_error() ? started : greet_process();
}

Result<void> FolderCuts::resume_after(std::string_view fault, Result<void> opened) {
  ++restarts_;
  if (opened.has_value()) opened = restore_sessions();
  if (opened.has_value()) return {};
  return fail_recovery(fault, opened.error());
}

Result<void> FolderCuts::blame_crash(bool excuses_abort) {
  const std::optional<ChildEnd> end = process_.end();
  if (!end || has_given_up(*end, excuses_abort)) return {};
  std::optional<StoreFailure> failure = failure_at(*end, process_);
  if (!failure) return {};
  const Error error(ErrorCode::kConnectionLost, failure->text);
  const std::lock_guard lock(failing_);
  store_failure_ = std::move(failure);
  return error;
}

Result<void> FolderCuts::damage_folder(FaultKind kind, Runtime& runtime) {
  uses_folder_ = uses_folder_ || folder_->writes() > writes_when_opened_;
  if (!uses_folder_ && untouched_) uses_folder_ = !folder_->image().has_data_of(*untouched_);
  Datum account;
  if (std::optional<LeftFolder> left = take_forced()) {
    folder_->with_model([&](DiskModel& disk) {
      if (kind != FaultKind::kPowerLoss) return;
      static_cast<void>(disk.current());
      account = disk.account_of(left->image, left->text, false);
    });
    Result<void> done = folder_->keep_everything();
    if (done.has_value()) done = folder_->replace(left->image, true);
    if (done.has_error()) return done;
    if (kind == FaultKind::kPowerLoss) folder_->reboot();
    last_cut_ = std::move(left->text);
  } else if (kind == FaultKind::kCrash) {
    if (Result<void> kept = folder_->keep_everything(); kept.has_error()) return kept;
  } else {
    has_lost_power_ = true;
    const PowerCut cut = draw_power_cut(choices_of(runtime), total_loss_in(current_run_));
    const Result<std::string> losses = folder_->lose_power(cut, &account);
    if (losses.has_error()) return losses.error();
    last_cut_ += ": " + *losses;
  }
  const bool is_strict = current_run_.power_loss == FileSystem::kPosix && kind != FaultKind::kCrash;
  keep_folder(is_strict ? ", strict POSIX" : "");
  kept_.back().account = std::move(account);
  return {};
}

void FolderCuts::keep_folder(std::string_view remark) {
  kept_.push_back({fmt::format("cut-{}", ++cuts_), folder_->image()});
  last_cut_ += fmt::format(" ({}{})", kept_.back().name, remark);
  std::uint64_t bytes = 0;
  for (const KeptFolder& kept : kept_) bytes += kept.image.bytes_stored();
  for (; bytes > kKeptBytesMax && kept_.size() > 1; kept_.pop_front()) {
    bytes -= kept_.front().image.bytes_stored();
  }
}

Result<void> FolderCuts::reopen_cleanly() {
  const std::lock_guard one(restarting_);
  if (is_down()) return Error(ErrorCode::kUnavailable, why_down().value_or("the store is down"));
  is_restarting_ = true;
  const AtScopeEnd open_gate([this] {
    is_restarting_ = false;
    gate_.open();
  });
  gate_.take_over();
  const Result<void> closed = close_store(process_.stretched(kCleanCloseWait));
  if (has_lost_control()) return closed;
  if (const std::optional<ChildEnd> end = process_.end(); end && (end->hung || end->signal != 0)) {
    return Error(ErrorCode::kConnectionLost, "the store " + end->how);
  }
  Result<void> done = folder_->keep_everything();
  if (done.has_value()) done = start_process();
  if (done.has_error()) return done;
  done = resume_after("a clean shutdown", greet_process());
  return done.has_error() ? done : closed;
}

FolderCuts::Entries FolderCuts::read_after_restarts(std::string_view topic, Runtime& runtime,
                                                    Time lag_max,
                                                    const std::function<Entries()>& read) {
  Entries entries = read();
  if (entries.has_value() || restarts_ == 0) return entries;
  const Time retries = adapter_is_debugged ? kReadableWait : process_.stretched(kReadableWait);
  const Time until = runtime.now() + retries + lag_max;
  for (Backoff backoff; entries.has_error() && !is_down() && runtime.now() < until;) {
    static_cast<void>(backoff.sleep(runtime, until));
    entries = read();
  }
  if (entries.has_value() || is_down()) return entries;
  const std::lock_guard lock(failing_);
  store_failure_ = {StoreFailure::Kind::kRecovery,
                    fmt::format("the store opened again, but {} can no longer be read: {}", topic,
                                entries.error().text)};
  return entries;
}

std::optional<StoreFailure> FolderCuts::store_failure() const {
  {
    const std::lock_guard lock(failing_);
    if (store_failure_) return store_failure_;
  }
  // No fault excuses it, whatever the exit code.
  if (const std::optional<std::string> report = process_.sanitizer_report()) {
    return StoreFailure{StoreFailure::Kind::kCrash, kSanitizerMark + *report};
  }
  const std::optional<ChildEnd> end = process_.end();
  if (is_restarting_ || !end || has_lost_control()) return std::nullopt;
  return may_exit() && has_given_up(*end, true) ? std::nullopt : failure_at(*end, process_);
}

std::optional<std::string> FolderCuts::why_down() const {
  if (const std::optional<StoreFailure> failed = store_failure()) return failed->text;
  const std::optional<ChildEnd> end = process_.end();
  if (is_restarting_ || !end || end->was_killed) return std::nullopt;
  if (may_exit() && has_given_up(*end, true)) return std::nullopt;
  return process_.ended();
}

ServerLog FolderCuts::log_of_run() const {
  ServerLog log = process_.log();
  log.text = earlier_logs_ + log.text.value_or("");
  return log;
}

Datum FolderCuts::power_losses() const {
  std::vector<Datum> losses;
  for (const KeptFolder& kept : kept_) {
    if (!kept.account.is_null()) losses.push_back(kept.account.with("cut", kept.name));
  }
  return Datum::of_list(std::move(losses));
}

Attempt<void> FolderCuts::save_folders(const std::string& artifact) const {
  const std::string place = artifact + "/folders";
  if (Attempt<void> removed = remove_tree(place); !removed) return removed;  // of an earlier run
  for (const KeptFolder& kept : kept_) {
    // An upload of loose files may refuse their names, and loses hidden ones, links and modes.
    Attempt<void> done = make_folders(place);
    if (done)
      done = write_file_atomically(place + '/' + kept.name + ".tar", tar_of(kept.image, kept.name));
    if (!done) return done;
  }
  const Datum losses = power_losses();
  if (losses.items().empty()) return {};
  return write_file_atomically(artifact + kPowerLossesFile, losses.json() + '\n');
}

}  // namespace causalcheck
