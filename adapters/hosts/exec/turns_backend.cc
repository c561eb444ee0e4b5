#include "adapters/hosts/exec/turns_backend.h"

#include <sys/personality.h>

#include <functional>
#include <utility>

#include "adapters/hosts/exec/exec_session.h"
#include "checker/model/table_offer.h"
#include "harness/store/parsed_offers.h"
#include "harness/workload/table/store_access.h"

namespace causalcheck {
namespace {

// How many steps a cut waits for a rename, while any thread of the store has work.
constexpr int kRenameStepsMax = 200;

// A store may order or hash by address. Where the system forbids this, runs may not repeat, which
// the campaign notices.
void launch_at_fixed_addresses(const std::function<void()>& start) {
  constexpr unsigned long kQuery = 0xffffffff;
  const int before = ::personality(kQuery);
  if (before == -1) return start();
  ::personality(static_cast<unsigned long>(before) | ADDR_NO_RANDOMIZE);
  start();
  ::personality(static_cast<unsigned long>(before));
}

}  // namespace

Result<std::unique_ptr<ExecBackend>> TurnsBackend::adopt(std::unique_ptr<ExecChannel> channel,
                                                         const ExecHello& hello) {
  auto folder = watch_folder_of(*channel);
  if (folder.has_error()) return folder.error();
  ExecChannel& link = *channel;
  return std::unique_ptr<ExecBackend>(
      new TurnsBackend(link, std::move(channel), hello, *std::move(folder)));
}

TurnsBackend::TurnsBackend(ExecChannel& link, std::unique_ptr<ExecChannel> own_channel,
                           const ExecHello& hello, std::unique_ptr<WatchedFolder> folder)
    : LockStepBackend(link, std::move(own_channel), hello),
      FolderDamage(link, hello, std::move(folder), &launch_at_fixed_addresses),
      traits_{.detects_corruption = hello.detects_corruption || !checked_files().empty(),
              .names_checked_files = !checked_files().empty()} {}

BackendDeclaration TurnsBackend::declare() const {
  BackendDeclaration declared = LockStepBackend::declare();
  declared.limit =
      "one thread ran at a time, and threads switched at locks and waits: atomics were not "
      "interleaved";
  return declared;
}

TurnsBackend::~TurnsBackend() { finish_test(); }

void TurnsBackend::finish_test() {
  if (!channel().setup().runner || channel().end() || is_suspect() || has_lost_control()) return;
  static_cast<void>(watched_folder().disarm());
  channel().stop();
}

Result<void> TurnsBackend::reset(const RunInfo& run) {
  static_cast<void>(take_listed());
  finish_test();
  take_down();
  begin_damage(faults_of_run_);
  // With other options than last time, the guard may look for foreign data. A replay might not make
  // those calls, so they get a process of their own.
  if (run.api_options && run.api_options != last_options_) {
    last_options_.reset();
    const auto begin_in_new_folder = [&] {
      close_sound_store();
      forget_run();
      return begin_run(run);
    };
    const Result<void> probed = api().probe_folder(
        run, [&](bool /*in_new_process*/) { return begin_in_new_folder(); },
        [this] { close_sound_store(); });
    if (!api().keeps_data_elsewhere()) {  // otherwise another job's probe may have it open
      if (Result<void> begun = begin_in_new_folder(); !begun) return begun;
    }
    if (!probed) {
      close_sound_store();
      return probed;
    }
    // The process is killed after the run, and could not remove its keys.
    if (const auto access = StoreAccess::recorded_in(offer_of_last_run(api())); !access.is_owned) {
      close_sound_store();
      return Error(
          ErrorCode::kRejected,
          "threads take turns only in a store that is new in each run; " + access.remedy());
    }
    last_options_ = run.api_options;
    finish_test();
  }
  forget_run();
  return begin_run(run);
}

FaultPowers TurnsBackend::fault_powers(FaultPowers own) {
  FaultPowers powers = LockStepBackend::fault_powers(own);
  if (!offer_of(&api()).is_in_memory) return with_cuts(powers, own);
  powers.power = nullptr;
  powers.folder = nullptr;
  return powers;
}

void TurnsBackend::opened(ExecSession& session, std::uint64_t number, const ClientInfo& client) {
  if (!keep_session(session, number, client, declare().promises.reads)) return;
  session.reopen_by([this] {
    await_open_requests();
    return restart_by([this] { return reopen_cleanly(); });
  });
}

// All fibers share one thread, so the gate never makes one wait.
Result<void> TurnsBackend::admit(std::uint64_t session) {
  if (session == 0) return {};
  Result<void> entered = session_gate().enter(session, ExecChannel::Clock::now());
  if (entered.has_value()) session_gate().leave();
  return entered;
}

void TurnsBackend::aim_cut(Runtime& runtime) {
  expect_kill();
  FolderCuts::aim_cut(runtime);
}

Result<void> TurnsBackend::make_cut(FaultKind kind, Runtime& runtime) {
  if (awaits_rename()) let_others_work(kRenameStepsMax);
  return restart_by([&] { return cut_and_recover(kind, runtime); });
}

Result<std::vector<Entry>> TurnsBackend::drain(std::string_view topic, std::string_view node,
                                               Runtime& runtime) {
  const auto read = [&] { return LockStepBackend::drain(topic, node, runtime); };
  if (std::optional<Entries> entries = read_damaged(read)) return *std::move(entries);
  return read_after_restarts(topic, runtime, declare().lag_max, read);
}

Result<void> TurnsBackend::reopen() {
  return restart_by([this] { return FolderDamage::reopen(); });
}

Result<void> TurnsBackend::corrupt(Runtime& runtime) {
  return restart_by([&] { return FolderDamage::corrupt(runtime); });
}

// A silent process has lost control too, which is not the store's fault.
bool TurnsBackend::has_lost_control() const { return why_lost().has_value() || channel().hung(); }

std::optional<std::string> TurnsBackend::went_down() const {
  if (std::optional<std::string> why = why_lost()) return why;
  return why_down();
}

std::optional<StoreFailure> TurnsBackend::failure() const {
  if (std::optional<StoreFailure> deadlock = LockStepBackend::failure()) return deadlock;
  return store_failure();
}

}  // namespace causalcheck
