#include "adapters/hosts/exec/exec_backend.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <utility>

#include "adapters/hosts/disk/folder_image.h"
#include "adapters/hosts/disk/outside_files.h"
#include "adapters/hosts/exec/exec_session.h"
#include "adapters/hosts/exec/folder_backend.h"
#include "adapters/hosts/exec/lock_step/lock_step_backend.h"
#include "adapters/hosts/exec/store_folder.h"
#include "adapters/hosts/exec/store_probe.h"
#include "adapters/hosts/exec/turns_backend.h"
#include "checker/judge/failure_cause.h"
#include "harness/campaign/runner_report.h"
#include "harness/report/annotation.h"
#include "harness/store/table/store_error.h"
#include "harness/support/secrets.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

using std::chrono::seconds;

// For what no client waits for: the child may have to start an interpreter, or a server, or to load
// what it works with.
constexpr seconds kHelloWait{60};
// Inside a run, which may take a minute in all.
constexpr seconds kHelloAgainWait{40};
constexpr seconds kResetWait{10};
constexpr seconds kOpenWait{5};
constexpr seconds kDrainWait{8};
constexpr seconds kNodeWait{10};
constexpr int kRestartCallTimeouts = 3;

// A child that hangs in so many runs one after another will not do better in the next one.
constexpr int kHangsInARowMax = 2;

constexpr const char* kInTurn =
    "the adapter handles one request at a time, so no two operations overlap in it";

/// A store that waits for the guard of the user's files has only `in_folder` in its hello.
Result<ExecHello> hello_of(ExecChannel& channel, seconds wait) {
  Result<ExecFrame> answer = channel.ask(0, channel.stretched(wait), &hello_line);
  if (answer.has_error()) {
    // A table opens its first store to say hello.
    std::string crash = channel.has_exited() ? channel.crash_line(*channel.end()) : "";
    if (const auto frames = take_frames(crash);
        !frames.empty() &&
        (channel.end()->signal != 0 || channel.end()->cause.contains(kStackMark))) {
      for (const std::string& frame : frames) crash += "\n  at " + frame;
      return Error(ErrorCode::kUnavailable, "in its first open, " + crash);
    }
    const bool has_answered =
        answer.error().facts || (!channel.end() && answer.error().code != ErrorCode::kDeadline);
    const char* const what =
        has_answered ? "the store could not be made: " : "no hello from the adapter: ";
    return Error(ErrorCode::kUnavailable, what + answer.error().text);
  }
  if (answer->skip) {
    if (channel.setup().runner) channel.setup().runner->add_skip(*answer->skip);
    return Error(ErrorCode::kUnavailable, "the test is skipped: " + *answer->skip);
  }
  if (answer->api["needs_s3"].is_true())
    return Error(ErrorCode::kRejected, "the table has the option s3, which does not work here");
  if (answer->api["needs_guard"].is_true() && channel.setup().outside == nullptr)
    return ExecHello{.in_folder = true};
  if (!answer->hello) {
    throw AdapterMisuse(
        "the adapter's response to hello lacks \"protocol\" and what it declares; see "
        "docs/spec/exec-protocol.md");
  }
  if (std::string& limit = answer->hello->declared.limit; answer->hello->in_turn) {
    limit.append(limit.empty() ? "" : "; ").append(kInTurn);
  }
  return *std::move(answer->hello);
}

/// The failure of a table whose process has died. None if its own code is not to blame.
std::optional<StoreFailure> crash_of_table(const ExecChannel& channel) {
  const std::optional<ChildEnd> end = channel.has_exited() ? channel.end() : std::nullopt;
  if (!end || end->hung || end->is_from_outside() || quotes_code_of_environment(end->cause)) {
    return std::nullopt;
  }
  // Go ends the process if a channel or a timer outlives its bubble, which is legal outside a test.
  if (const std::string_view line = std::string_view(end->cause).substr(0, end->cause.find('\n'));
      line.starts_with("fatal error: ") && line.contains(" synctest ")) {
    return std::nullopt;
  }
  return StoreFailure{StoreFailure::Kind::kCrash, channel.crash_line(*end), true};
}

/// The program's own name for one of ExecBackend::nodes.
std::string_view unmasked_node(const ExecHello& hello, std::string_view node) {
  if (!node.contains("${")) return node;
  const auto found = std::ranges::find(hello.nodes, node, &mask_secrets);
  return found == hello.nodes.end() ? node : *found;
}

}  // namespace

std::vector<std::string> ExecBackend::nodes() const {
  std::vector<std::string> names = hello_.nodes;
  for (std::string& name : names) name = mask_secrets(name);
  return names;
}

Result<std::unique_ptr<ExecBackend>> ExecBackend::start(const std::string& spec,
                                                        const std::string& command,
                                                        ChildSetup setup) {
  if (OutsideFiles::has_guarded(command)) guard_outside_files(command, setup);
  auto channel = std::make_unique<ExecChannel>(spec, command);
  if (setup.home != nullptr && setup.outside != nullptr)
    channel->host_store(nullptr, std::bind_front(&OutsideFiles::launch, setup.outside));
  channel->set_setup(setup);
  if (const Result<bool> started = channel->start(); started.has_error()) return started.error();
  const auto began = std::chrono::steady_clock::now();
  Result<ExecHello> hello = hello_of(*channel, kHelloWait);
  if (hello.has_error()) return hello.error();
  if (hello->in_folder && setup.home != nullptr && setup.outside == nullptr) {
    channel.reset();  // a daemon of it may live on, and hold a lock in the folder
    const Result<void> emptied = fill_folder(setup.variables.at("CAUSALCHECK_FOLDER"), {});
    if (emptied.has_error()) return emptied.error();
    guard_outside_files(command, setup);
    return start(spec, command, std::move(setup));
  }
  channel->expect_exits(!hello->api.is_null());  // a run reports the exit of a table
  probe_store(*channel, std::chrono::steady_clock::now() - began, *hello);
  if (ExecChannel& link = *channel; hello->lock_step != nullptr) {
    if (hello->in_folder) return TurnsBackend::adopt(std::move(channel), *hello);
    return std::unique_ptr<ExecBackend>(
        std::make_unique<LockStepBackend>(link, std::move(channel), *hello));
  }
  if (hello->in_folder) return FolderBackend::adopt(std::move(channel), *std::move(hello));
  return std::make_unique<ExecBackend>(std::move(channel), *std::move(hello));
}

ExecBackend::ExecBackend(std::unique_ptr<ExecChannel> own_channel, ExecHello hello)
    : channel_(std::move(own_channel)), hello_(std::move(hello)) {
  api_.name_nodes(hello_.nodes);
  if (!hello_.process_per_client) return;
  api_.route_by([this](ClientId client) -> Result<ExecApi*> {
    if (serves_one_client_) return &api_;
    const Result<ExecBackend*> process = process_of({client, client_label(client)});
    if (process.has_error()) return process.error();
    return &(*process)->api_;
  });
}

ExecBackend::~ExecBackend() {
  remove_last_keys();
  // The teardown of a test would wait for that call.
  if (api_.has_hung() && channel_->setup().runner) channel_->kill();
}

void ExecBackend::remove_last_keys() noexcept {
  if (serves_one_client_ || !api_.has_left_keys()) return;
  if (hello_.in_folder && (channel_->end() || !api_.keeps_data_elsewhere())) return;
  try {
    of_clients_.clear();
    killed_ = true;  // so that a restart is not announced
    if (channel_->end() &&
        !((api_.is_shared() || api_.needs_exclusive_runs()) && ExecBackend::reset(RunInfo(run_))))
      return;
    api_.remove_keys();
  } catch (const std::exception& error) {
    print_to_stderr(std::string("causalcheck: warning: keys of the test may stay in the store: ") +
                    error.what() + '\n');
  }
}

FaultPowers ExecBackend::fault_powers(FaultPowers own) {
  if (!hello_.crashes) own.crash = nullptr;
  if (!hello_.pauses) own.pause = nullptr;
  if (!hello_.partitions) own.partition = nullptr;
  if (!hello_.api.is_null()) own.api = &api_;
  return own;
}

Result<void> ExecBackend::crash_and_restart(std::string_view node, Runtime&) {
  if (const Result<void> crashed = ask_of_node("crash", node); crashed.has_error()) return crashed;
  return ask_of_node("restart", node);
}

bool ExecBackend::adapter_has_exited() const {
  if (!channel_->has_exited()) return false;
  const std::optional<StoreFailure> failed = failure();
  return !failed || failed->may_follow_fault;
}

bool ExecBackend::has_ended_from_outside() const {
  const std::lock_guard lock(starting_);
  return channel_->has_ended_from_outside() ||
         std::ranges::any_of(of_clients_,
                             [](const auto& one) { return one.second->has_ended_from_outside(); });
}

std::optional<std::string> ExecBackend::went_down() const {
  const std::lock_guard lock(starting_);
  for (const auto& [client, process] : of_clients_) {
    if (const auto how = process->went_down())
      return "the process of client " + client + ": " + *how;
  }
  return channel_->ended();
}

std::optional<StoreFailure> ExecBackend::failure() const {
  const std::scoped_lock lock(listing_, starting_);
  std::optional<std::string> report = channel_->sanitizer_report();
  has_told_report_ = report.has_value();
  for (const auto& [client, process] : of_clients_) {
    std::optional<std::string> of_client = process->channel_->sanitizer_report();
    process->has_told_report_ = of_client.has_value();
    if (!report) report = std::move(of_client);
  }
  if (failure_) return failure_;
  if (report) return StoreFailure{StoreFailure::Kind::kCrash, kSanitizerMark + *report};
  if (hello_.api.is_null() || hello_.in_folder) return std::nullopt;
  for (const auto& [client, process] : of_clients_) {
    if (std::optional<StoreFailure> crash = crash_of_table(*process->channel_)) return crash;
  }
  return crash_of_table(*channel_);
}

std::vector<ServerLog> ExecBackend::server_logs() const {
  std::vector<ServerLog> logs{channel_->log()};
  const std::lock_guard lock(starting_);
  for (const auto& [client, process] : of_clients_) {
    logs.push_back(process->channel_->log());
    logs.back().name += "-" + client;
  }
  return logs;
}

std::vector<ListedEntry> ExecBackend::take_listed() {
  const std::scoped_lock lock(listing_, starting_);
  for (const auto& [client, process] : of_clients_) {
    for (ListedEntry& entry : process->take_listed()) listed_.push_back(std::move(entry));
  }
  return std::exchange(listed_, {});
}

// A client keeps its process when it restarts, and from run to run.
Result<ExecBackend*> ExecBackend::process_of(const ClientInfo& client) {
  const ClientId index = client_index(client.label).value_or(0);
  const std::string name = hello_.pairs_clients && run_.pairs_clients
                               ? client_label(index - index % 2)
                               : std::string(incarnation_of(client.label).base);
  {
    const std::lock_guard lock(starting_);
    if (const auto found = of_clients_.find(name); found != of_clients_.end()) {
      return found->second.get();
    }
  }
  Result<std::unique_ptr<ExecBackend>> started =
      start(channel_->spec(), channel_->command(), channel_->setup());
  if (started.has_error()) return started.error();
  (*started)->serves_one_client_ = true;
  (*started)->api_.share_store_of(api_);
  if (const Result<void> ready = (*started)->reset(run_); ready.has_error()) return ready.error();
  const std::lock_guard lock(starting_);
  return of_clients_.try_emplace(name, *std::move(started)).first->second.get();
}

void ExecBackend::expect(Expected expected) {
  channel_->expect_exits(expected != Expected::kNoFailure || !hello_.api.is_null());
  api_.expect_hang(expected == Expected::kHang);
}

Result<void> ExecBackend::reset(const RunInfo& run) {
  bool store_was_blamed = false;
  {
    const std::lock_guard lock(listing_);
    store_was_blamed = std::exchange(failure_, std::nullopt).has_value();
  }
  static_cast<void>(ExecBackend::take_listed());
  channel_->set_call_timeout(run.call_timeout);
  // A run of the whole API reports the call that hung.
  const bool is_reported = store_was_blamed || run_.api_options;
  hangs_in_a_row_ = channel_->hung() && !is_reported ? hangs_in_a_row_ + 1 : 0;
  if (run.id != run_.id && !serves_one_client_) api_.remove_keys();
  // A report that came between two runs counts for the next one.
  if (has_told_report_.exchange(false)) {
    channel_->forget_sanitizer_report();
    killed_ = true;
  }
  if (api_.needs_new_process()) {
    channel_->kill();
    killed_ = true;
  }
  if (api_.needs_exclusive_runs() && api_.needs_new_store()) {
    channel_->stop();  // a new process has a new fixture
    killed_ = true;
  }
  if (hangs_in_a_row_ >= kHangsInARowMax) {
    throw AdapterMisuse(fmt::format("{} consecutive runs failed: {}", hangs_in_a_row_,
                                    channel_->ended().value_or("")));
  }
  const Result<bool> started = channel_->start();
  if (started.has_error()) return started.error();
  if (*started) {
    has_served_ = false;
    if (!std::exchange(killed_, false) && channel_->prints_exits()) {
      fmt::print(stderr, "causalcheck: the adapter was restarted for the next run\n");
    }
    const Result<ExecHello> again = hello_of(*channel_, kHelloAgainWait);
    if (again.has_error()) return again.error();
    if (!(again->declared.promises == hello_.declared.promises)) {
      throw AdapterMisuse("the adapter's declaration changed since it was first started");
    }
  }
  if (has_served_) channel_->begin_log();  // the first run keeps what was printed at the start
  const Result<void> answer = api_.reset(run, channel_->stretched(kResetWait));
  // The probe of the store hung or exited. The run will show in which call.
  if (answer.has_error() && api_.needs_new_process()) return ExecBackend::reset(run);
  // One that has not even begun with a run would only be started again for nothing.
  if (answer.has_error() && has_served_) channel_->end_if_silent();
  if (answer.has_error()) return answer.error();
  has_served_ = true;
  run_ = run;
  for (const auto& [client, process] : of_clients_) {
    if (const Result<void> ready = process->reset(run); ready.has_error()) return ready;
  }
  return {};
}

Result<std::unique_ptr<Session>> ExecBackend::open(const ClientInfo& client, Runtime& runtime,
                                                   const ResumeToken* resume) {
  if (hello_.process_per_client && !serves_one_client_) {
    const Result<ExecBackend*> process = process_of(client);
    if (process.has_error()) return process.error();
    return (*process)->open(client, runtime, resume);
  }
  const std::uint64_t number = ++sessions_;
  channel_->add_session(number);
  auto session = std::make_unique<ExecSession>(*channel_, hello_, number, runtime);
  const Result<ExecFrame> answer =
      channel_->ask(number, channel_->stretched(kOpenWait),
                    [&](const ExecCall& call) { return open_line(call, client, resume); });
  if (answer.has_error()) return answer.error();
  session->add(answer->powers);
  session->invoke_by(
      [this, number, who = client_index(client.label).value_or(0)](
          const Invocation& call, Time wait) { return api_.make_call(number, who, call, wait); });
  session->on_failed_reopen([this](const Error& error) { blame_exit(error, "a clean shutdown"); });
  opened(*session, number, client);
  session->on_earlier([this, reader = client.label](std::string_view topic, Entry entry) {
    const std::lock_guard lock(listing_);
    listed_.push_back({reader, std::string(topic), std::move(entry)});
  });
  return std::unique_ptr<Session>(std::move(session));
}

Result<std::vector<Entry>> ExecBackend::drain(std::string_view topic, std::string_view node,
                                              Runtime&) {
  // With a short call timeout, a longer wait would count as a call that is stuck.
  const Time wait = run_.call_timeout < kDrainWait / 2 ? run_.call_timeout + kDrainWait / 2
                                                       : channel_->stretched(kDrainWait);
  Result<ExecFrame> answer = channel_->ask(
      0, wait,
      [&](const ExecCall& call) { return drain_line(call, topic, unmasked_node(hello_, node)); },
      ExecBrings::kEntries);
  if (answer.has_error()) channel_->end_if_silent();  // nobody asks it for more in this run
  if (answer.has_error()) return std::move(answer).error();
  std::vector<Entry> entries;
  entries.reserve(answer->delivered.size());
  for (Delivered& delivered : answer->delivered) entries.push_back(std::move(delivered.entry));
  return entries;
}

Result<void> ExecBackend::ask_of_node(std::string_view op, std::string_view node) {
  const bool restarts = op == "restart";
  // A late restart counts against the store, so it gets longer than the other requests.
  const Time wait = std::max<Time>(channel_->stretched(kNodeWait),
                                   restarts ? kRestartCallTimeouts * run_.call_timeout : Time());
  const Result<ExecFrame> answer = channel_->ask(0, wait, [&](const ExecCall& call) {
    return node_line(call, op, unmasked_node(hello_, node));
  });
  if (answer.has_value()) return {};
  if (!restarts) return answer.error();
  const bool is_late = answer.error().code == ErrorCode::kDeadline;
  if (is_late) channel_->end_if_silent();
  const std::string failed = fmt::format("{} did not open again after a crash: ",
                                         node.empty() ? "the store" : fmt::format("node {}", node));
  if (const std::optional<ChildEnd> end = channel_->end(); !end) {
    fail_to_recover(failed + (is_late ? "no answer to restart (--call-timeout gives it longer)"
                                      : answer.error().text));
  } else if (end->hung && end->how.contains(R"("op":"restart")")) {
    // A program that hangs in an earlier request may never have begun with the restart.
    fail_to_recover(failed + "the adapter " + end->in_one_line());
  } else {
    blame_exit(answer.error(), "a crash");
  }
  return answer.error();
}

void ExecBackend::blame_exit(const Error& error, std::string_view after) {
  const std::optional<ChildEnd> end = channel_->end();
  // With any other code, the program had ended before the request.
  if (error.code != ErrorCode::kConnectionLost || !end) return;
  if (end->was_killed || end->hung || end->is_from_outside()) return;
  fail_to_recover(fmt::format("the store did not open again after {}: the adapter {}", after,
                              end->in_one_line()));
}

void ExecBackend::fail_to_recover(std::string text) {
  const std::lock_guard lock(listing_);
  if (!failure_) failure_ = {StoreFailure::Kind::kRecovery, std::move(text)};
}

}  // namespace causalcheck
