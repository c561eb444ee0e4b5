#include "adapters/hosts/exec/folder_backend.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <utility>

#include "adapters/hosts/disk/store_processes.h"
#include "adapters/hosts/exec/exec_session.h"
#include "checker/model/table_offer.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/parsed_offers.h"

namespace causalcheck {
namespace {

// How long a cut waits for a rename: while the store is busy with its files, and no longer.
constexpr std::chrono::milliseconds kQuietFolder{3};
constexpr std::chrono::milliseconds kRenameWait{50};

constexpr const char* kKeepsDataElsewhere =
    "the store keeps data outside its folder: a key outlived both the folder and the process. "
    "Those data may be yours and a kill could damage them, so crash, power-loss, io-error, "
    "corruption and upgrade are refused. Open the store in the folder that the test gives it, for "
    "each choice of draw, or test it without those faults";

constexpr const char* kJobsShareData =
    "the store keeps data outside its folder: a key outlived both the folder and the process. "
    "Those data may be yours, and parallel jobs would open them twice at once. Open the store in "
    "the folder that the test gives it, for each choice of draw, or set jobs to 1";

std::string old_version_command() {
  const char* const command = std::getenv(kOldVersionVariable);
  return command == nullptr ? "" : command;
}

std::string_view conflict_with_folder(const ExecHello& hello) {
  if (hello.pushes) return "push";
  if (hello.process_per_client) return "process_per_client";
  if (hello.nodes.size() > 1) return "several nodes";
  return hello.crashes ? "the capability crash: the harness kills and restarts the process itself"
                       : "";
}

}  // namespace

Result<std::unique_ptr<ExecBackend>> FolderBackend::adopt(std::unique_ptr<ExecChannel> channel,
                                                          ExecHello hello) {
  if (const std::string_view conflict = conflict_with_folder(hello); !conflict.empty()) {
    return Error(ErrorCode::kRejected,
                 fmt::format("a program that declares folder cannot also have {}", conflict));
  }
  // A table has closed its store by now, but its library has tried to open two.
  const bool is_self_contained = TableOffer(hello.api).is_apart.value_or(true) &&
                                 channel->setup().home != nullptr &&
                                 keep_to_folder(channel->setup().home->path());
  auto folder = watch_folder_of(*channel);
  if (folder.has_error()) return folder.error();
  if (const std::string& why = (*folder)->why_unwatched(); !why.empty()) {
    std::string& limit = hello.declared.limit;
    limit += fmt::format(
        "{}no power loss, no kill at a chosen file call, and no guard for files outside the "
        "folder: {}",
        limit.empty() ? "" : "; ", why);
  }
  return std::unique_ptr<ExecBackend>(
      new FolderBackend(std::move(channel), hello, *std::move(folder), is_self_contained));
}

FolderBackend::FolderBackend(std::unique_ptr<ExecChannel> own_channel, const ExecHello& own_hello,
                             std::unique_ptr<WatchedFolder> folder, bool is_self_contained)
    : ExecBackend(std::move(own_channel), own_hello),
      FolderDamage(channel(), own_hello, std::move(folder),
                   [](const std::function<void()>& start) { start(); }),
      can_take_turns_(own_hello.can_take_turns),
      old_version_(old_version_command()),
      traits_{own_hello.sessions.methods.contains(Method::kMaintain),
              own_hello.detects_corruption || !checked_files().empty(), !old_version_.empty(),
              is_self_contained, !checked_files().empty()},
      remounts_(own_hello.remounts) {
  if (own_hello.closes) api().reopen_by([this] { return reopen_cleanly(); });
}

void FolderBackend::opened(ExecSession& session, std::uint64_t number, const ClientInfo& client) {
  if (keep_session(session, number, client, declare().promises.reads)) {
    session.reopen_by([this] { return reopen_cleanly(); });
  }
}

Result<void> FolderBackend::reset(const RunInfo& run) {
  static_cast<void>(take_listed());
  api().remove_keys();
  const Result<void> probed = probe_for_data_elsewhere(run);
  has_reused_process_ = may_reuse_process_ && reuse_process(run);
  may_reuse_process_ = false;
  if (!has_reused_process_) {
    finish_test();
    take_down();
  }
  begin_disk_faults(run);
  if (!has_reused_process_) {
    mounts_ = 0;
    if (Result<void> begun = begin_run(run); !begun) return begun;
  }
  if (!probed) close_sound_store();  // the next try probes again
  return probed;
}

// The stores of the probe take turns in one process if they can.
Result<void> FolderBackend::probe_for_data_elsewhere(const RunInfo& run) {
  const bool kills = next_recording_ || !(faults_ & kFaultsOfFolder).empty();
  RunInfo probed = run;
  if (kills && !probed.api_options) probed.api_options.emplace();  // a cascade has the defaults
  bool is_of_probe = false;
  const auto open = [&](bool in_new_process) -> Result<void> {
    watched_folder().observe(nullptr);
    const bool follows_run = !std::exchange(is_of_probe, true);
    if (!in_new_process && !api().needs_new_process() && reuse_process(probed)) return {};
    follows_run ? finish_test() : close_sound_store();
    mounts_ = 0;
    return begin_run(probed);
  };
  const auto close = [this] {
    if (api().needs_new_process()) take_down();
    // The removal of the probe's key may be saved only then.
    if (!may_reuse_process_ || api().keeps_data_elsewhere()) close_sound_store();
  };
  const Result<void> outcome = api().probe_folder(probed, open, close);
  if (!api().keeps_data_elsewhere()) return outcome;
  if (kills) throw AdapterMisuse(kKeepsDataElsewhere);
  // Where the default choice shares data, only the user can have asked for several jobs.
  if (run.has_other_jobs && offer_of(&api()).is_apart.value_or(true))
    throw AdapterMisuse(kJobsShareData);
  return outcome;
}

void FolderBackend::finish_test() {
  if (api().keeps_data_elsewhere() && !api().needs_new_process()) close_sound_store();
  if (!channel().setup().runner || channel().end() || is_suspect() || api().needs_new_process()) {
    return;
  }
  static_cast<void>(watched_folder().disarm());
  channel().stop();
}

bool FolderBackend::can_remount() const {
  return remounts_ && !runs_old_version_ && mounts_ < kMountsOfAProcess && !channel().end() &&
         !is_suspect() && !channel().sanitizer_report();
}

Result<void> FolderBackend::remount(const FolderImage& image, const std::string& name,
                                    const RunInfo& run) {
  ++mounts_;
  const std::string& first = channel().setup().variables.at("CAUSALCHECK_FOLDER");
  const Result<void> opened = remount_store(channel(), first.substr(0, first.rfind('/') + 1) + name,
                                            [&] { return watched_folder().replace(image, false); });
  return opened.has_error() ? opened : api().reset(run, channel().stretched(kMountWait));
}

// The new store gets another directory, so that nothing which the last one left running reaches it.
bool FolderBackend::reuse_process(const RunInfo& run) {
  constexpr std::size_t kKeysProbed = 64;
  const Datum& offer = api().api_offer();
  if (has_given_up_reuse_ || !can_remount() || watched_folder().may_interrupt_calls() ||
      (!offer.is_null() && !offer_of(&api()).is_owned)) {
    return false;
  }
  const std::string name = fmt::format("{}-{}", kDataName, mounts_);
  const FolderImage empty{
      {{name, FolderImage::Kind::kDirectory, S_IRWXU, ::geteuid(), ::getegid(), {0, UTIME_NOW}}}};
  forget_cuts(run);
  channel().begin_log();
  watched_folder().forget_interruption();
  bool is_new = remount(empty, name, current_run()).has_value() && !channel().sanitizer_report();
  SteadyRuntime clock;
  // An adapter may keep data outside of its store.
  for (std::size_t i = 0; offer.is_null() && i < std::min(run.topics.size(), kKeysProbed); ++i) {
    if (!is_new) break;
    const Result<std::vector<Entry>> found =
        ExecBackend::drain(run.topics[i], nodes().front(), clock);
    is_new = found.has_value() && found->empty();
  }
  has_given_up_reuse_ = !is_new;
  return is_new;
}

Result<void> FolderBackend::greet(const RunInfo& run, std::chrono::nanoseconds wait) {
  // To say hello, an adapter with an API makes stores of its own.
  if (api().api_offer().is_null()) {
    const Result<ExecFrame> answer = channel().ask(0, wait, &hello_line);
    if (answer.has_error()) return answer.error();
  }
  return api().reset(run, wait);
}

Result<void> FolderBackend::make_cut(FaultKind kind, Runtime& runtime) {
  if (awaits_rename()) watched_folder().await_kill(kQuietFolder, kRenameWait);
  return cut_and_recover(kind, runtime);
}

Result<std::vector<Entry>> FolderBackend::drain(std::string_view topic, std::string_view node,
                                                Runtime& runtime) {
  channel().await_overdue();
  const auto read = [&] { return ExecBackend::drain(topic, node, runtime); };
  if (std::optional<Entries> entries = read_damaged(read)) return *std::move(entries);
  return read_after_restarts(topic, runtime, declare().lag_max, read);
}

TakesTurns::Maker FolderBackend::maker_with_threads(std::string_view mode) const {
  if (!can_take_turns_) return nullptr;
  return [spec = channel().spec(), command = channel().command(), runner = channel().setup().runner,
          value = std::string(mode)]() -> Result<std::unique_ptr<Backend>> {
    ChildSetup setup = setup_with_folder();
    setup.variables[kThreadsVariable] = value;
    setup.runner = runner;
    try {
      auto backend = ExecBackend::start(spec, command, std::move(setup));
      if (backend.has_error()) return backend.error();
      return std::unique_ptr<Backend>(*std::move(backend));
    } catch (const AdapterMisuse& misuse) {
      return Error(ErrorCode::kUnavailable, misuse.what());
    }
  };
}

}  // namespace causalcheck
