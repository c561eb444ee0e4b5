#include "adapters/exec/folder_backend.h"

#include <fmt/format.h>

#include <functional>
#include <utility>

#include "adapters/exec/exec_session.h"

namespace causalcheck {
namespace {

// How long a cut waits for a rename: while the store is busy with its files, and no longer.
constexpr std::chrono::milliseconds kQuietFolder{3};
constexpr std::chrono::milliseconds kRenameWait{50};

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
  auto folder = watch_folder_of(*channel);
  if (folder.has_error()) return folder.error();
  if (const std::string& why = (*folder)->why_unwatched(); !why.empty()) {
    std::string& limit = hello.declared.limit;
    limit += fmt::format("{}no power loss, and no kill at a chosen file call: {}",
                         limit.empty() ? "" : "; ", why);
  }
  return std::unique_ptr<ExecBackend>(
      new FolderBackend(std::move(channel), hello, *std::move(folder)));
}

FolderBackend::FolderBackend(std::unique_ptr<ExecChannel> own_channel, const ExecHello& own_hello,
                             std::unique_ptr<WatchedFolder> folder)
    : ExecBackend(std::move(own_channel), own_hello),
      FolderCuts(channel(), own_hello, std::move(folder),
                 [](const std::function<void()>& start) { start(); }),
      can_take_turns_(own_hello.can_take_turns) {}

void FolderBackend::opened(ExecSession& session, std::uint64_t number, const ClientInfo& client) {
  if (keep_session(session, number, client, declare().promises.reads)) {
    session.reopen_by([this] { return reopen_cleanly(); });
  }
}

Result<void> FolderBackend::reset(const RunInfo& run) {
  static_cast<void>(take_listed());
  return begin_run(run);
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
  return read_after_restarts(topic, runtime, declare().lag_max,
                             [&] { return ExecBackend::drain(topic, node, runtime); });
}

TakesTurns::Maker FolderBackend::maker_with_threads(std::string_view mode) const {
  if (!can_take_turns_) return nullptr;
  return [spec = channel().spec(), command = channel().command(),
          value = std::string(mode)]() -> Result<std::unique_ptr<Backend>> {
    ChildSetup setup = setup_with_folder();
    setup.variables[kThreadsVariable] = value;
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
