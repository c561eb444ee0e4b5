#include "adapters/hosts/cluster/simulator_process.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <chrono>
#include <nlohmann/json.hpp>

#include "adapters/support/servers/child_process.h"
#include "harness/support/files/file_descriptor.h"
#include "harness/support/files/files.h"
#include "harness/support/files/own_program.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

using virtual_time::SimulatorOutcome;

// The longest run of real time has ten minutes of waits, and the simulator is seldom slower.
constexpr std::chrono::minutes kRealTimeLimit{15};

FileDescriptor memory_file() { return FileDescriptor(::memfd_create("simulation", MFD_CLOEXEC)); }

std::string content_of(const FileDescriptor& file) {
  const Attempt<std::string> content = read_file(fmt::format("/proc/self/fd/{}", file.get()));
  return content ? *content : "";
}

SimulatorOutcome outcome_in(const std::string& errors) {
  const std::size_t last_line = errors.rfind('\n', errors.size() - 2) + 1;
  const auto json =
      nlohmann::json::parse(errors.substr(std::min(last_line, errors.size())), nullptr, false);
  const std::string said = scrub_secrets(json.is_object() ? errors.substr(0, last_line) : errors);
  if (!json.is_object()) return {.why_stopped = "the simulator has ended early: " + said};
  SimulatorOutcome outcome{.why_stopped = json.at("stopped"),
                           .deviations = json.at("deviations"),
                           .spoils_results = json.at("spoils_results"),
                           .digest = json.at("digest"),
                           .public_digest = json.at("public_digest"),
                           .nanoseconds = json.at("nanoseconds"),
                           .stops = json.at("stops"),
                           .files = json.at("files")};
  for (const nlohmann::json& line : json.at("log"))
    outcome.log.push_back({line.at(0), line.at(1), line.at(2)});
  if (json.at("exit_code").is_number()) outcome.exit_code = json.at("exit_code").get<int>();
  if (outcome.exit_code.value_or(0) != 0)
    outcome.why_stopped =
        fmt::format("the harness inside it ended with exit code {}: {}", *outcome.exit_code, said);
  return outcome;
}

/// Errors: why it was not waited for to its end.
Result<void> run_simulator(std::vector<std::string> words, const SpawnOptions& streams,
                           const std::function<bool()>& goes_on) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::milliseconds kLookInterval{100};
  const std::string program = words.front();
  const Result<std::unique_ptr<ChildProcess>> started =
      ChildProcess::start(std::move(words), streams);
  if (!started) return Error(ErrorCode::kUnavailable, program + ": " + started.error().text);
  // Counted, so that a suspension of this process is not.
  for (std::int64_t looks = 0; !(*started)->wait_until(Clock::now() + kLookInterval); ++looks) {
    const bool is_late = looks * kLookInterval > kRealTimeLimit;
    if (!is_late && goes_on()) continue;
    (*started)->terminate();
    return Error(
        ErrorCode::kUnavailable,
        is_late ? fmt::format("a run took over {} minutes of real time", kRealTimeLimit.count())
                : "interrupted");
  }
  return {};
}

}  // namespace

std::string outcome_to_json(const SimulatorOutcome& outcome) {
  nlohmann::ordered_json json{{"exit_code", nullptr},
                              {"stopped", outcome.why_stopped},
                              {"deviations", outcome.deviations},
                              {"spoils_results", outcome.spoils_results},
                              {"digest", outcome.digest},
                              {"public_digest", outcome.public_digest},
                              {"nanoseconds", outcome.nanoseconds},
                              {"stops", outcome.stops},
                              {"files", outcome.files},
                              {"log", nlohmann::ordered_json::array()}};
  if (outcome.exit_code) json["exit_code"] = *outcome.exit_code;
  for (const virtual_time::LogLine& line : outcome.log)
    json["log"].push_back({line.nanoseconds, line.host, line.text});
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n';
}

SimulatedRequest simulate_request(const GuestRequest& request,
                                  virtual_time::SimulatorOptions options,
                                  const std::function<bool()>& goes_on) {
  const std::string program = own_program();
  options.kept_paths.insert(program);
  std::vector<std::string> words{program, "virtual-time", fmt::format("--seed={}", options.seed),
                                 fmt::format("--parent={}", ::getpid())};
  for (const std::string& path : options.kept_paths) words.push_back("--keep=" + path);
  for (const std::string& name : options.named_variables)
    words.push_back("--keep-variable=" + name);
  if (options.keeps_users) words.emplace_back("--keep-users");
  words.insert(words.end(), {"--", program, "cluster-guest"});

  const FileDescriptor input = memory_file();
  const FileDescriptor output = memory_file();
  const FileDescriptor errors = memory_file();
  if (!errors.is_open() || write_all(input.get(), to_bytes(request)) != 0 ||
      ::lseek(input.get(), 0, SEEK_SET) != 0)
    return {{.why_stopped = "there is no memory or descriptor left for it"}};
  const Result<void> ran = run_simulator(
      std::move(words), {input.get(), output.get(), errors.get(), true, {}, true}, goes_on);
  if (!ran) return {{.why_stopped = ran.error().text}};
  SimulatedRequest done{outcome_in(content_of(errors))};
  if (done.outcome.why_stopped.empty()) done.reply = guest_reply_in(content_of(output));
  return done;
}

}  // namespace causalcheck
