#include "adapters/stores/s3/started_s3.h"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "adapters/support/servers/programs.h"
#include "harness/run/schedule/steady_runtime.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;
using std::chrono::seconds;

// Node compiles the whole of it first; on a busy machine that takes its time.
constexpr seconds kStartWait{40};
constexpr seconds kReadyTryWait{2};
constexpr const char* kBucket = "bucket";

// The folder with node_modules: where CAUSALCHECK_NPM_SERVERS says, else in the source tree.
fs::path npm_folder() {
  const char* given = std::getenv("CAUSALCHECK_NPM_SERVERS");
  return given != nullptr && *given != '\0' ? given : CAUSALCHECK_NPM_SERVERS_SOURCE;
}

Result<fs::path> installed(std::string_view package) {
  fs::path folder = npm_folder();
  if (!fs::exists(folder / "node_modules" / package / "package.json")) {
    return Error(
        ErrorCode::kUnavailable,
        fmt::format("s3: {} is not installed in {}; run scripts/setup s3, or npm ci there, or set "
                    "CAUSALCHECK_NPM_SERVERS to a folder that has it",
                    package, folder.string()));
  }
  return folder;
}

std::vector<std::string> command_of(S3Server server, const std::string& node, const fs::path& npm,
                                    const std::string& port, const std::string& data) {
  if (server == S3Server::kMiniflare) {
    return {node, npm / "r2-server.mjs", port, data};
  }
  return {node,       npm / "node_modules/s3rver/bin/s3rver.js",
          "-d",       data,
          "-a",       "127.0.0.1",
          "-p",       port,
          "--silent", "--configure-bucket",
          kBucket};
}

bool answers(const S3Bucket& bucket) {
  S3Store store(bucket);
  SteadyRuntime clock;
  return store.list("none/", clock, kReadyTryWait).has_value();
}

}  // namespace

Result<RunningS3> RunningS3::start(const S3Settings& settings) {
  const std::string_view name = settings.server == S3Server::kMiniflare ? "miniflare" : "s3rver";
  const Result<fs::path> node = find_program("node", "nodejs");
  if (node.has_error()) return node.error();
  const Result<fs::path> npm = installed(name);
  if (npm.has_error()) return npm.error();
  Result<ServerFolder> folder = ServerFolder::make(name);
  if (folder.has_error()) return folder.error();
  Result<Port> port = free_port();
  if (port.has_error()) return port.error();
  S3Bucket bucket;
  bucket.authority = fmt::format("127.0.0.1:{}", port->number());
  bucket.name = kBucket;
  ServerCommand command;
  command.name = name;
  command.folder = folder->path();
  command.argv = command_of(settings.server, node->string(), *npm, std::to_string(port->number()),
                            folder->path() + "/data");
  fs::create_directory(folder->path() + "/data");
  Result<std::unique_ptr<Server>> server = Server::start(
      std::move(command), [&] { return answers(bucket); }, kStartWait);
  if (server.has_error()) return server.error();
  return RunningS3{*std::move(folder), *std::move(port), *std::move(server), std::move(bucket)};
}

Result<void> RunningS3::start_again() {
  return server->start_again([this] { return answers(bucket); }, kStartWait);
}

template <class Made>
Result<std::unique_ptr<Backend>> StartedS3<Made>::start(S3Settings settings, BackendUrl url) {
  Result<RunningS3> running = RunningS3::start(settings);
  if (running.has_error()) return running.error();
  settings.bucket = running->bucket;
  auto probed = probed_store(settings);
  if (probed.has_error()) return probed.error();
  url.settings.erase("server");
  url.settings["sign"] = "no";
  url.address = fmt::format("{}/{}", settings.bucket.authority, settings.bucket.name);
  return std::unique_ptr<Backend>(new StartedS3(*std::move(running), std::move(probed->first),
                                                settings, std::move(probed->second),
                                                to_string(url)));
}

template <class Made>
Result<void> StartedS3<Made>::reset(const RunInfo& run) {
  if (!running_.server->alive()) {
    if (const Result<void> again = running_.start_again(); again.has_error()) return again;
  }
  return S3Backend<Made>::reset(run);
}

template <class Made>
Result<void> StartedS3<Made>::crash_and_restart(std::string_view, Runtime&) {
  running_.server->kill();
  return running_.start_again();
}

template <class Made>
Result<void> StartedS3<Made>::pause(std::string_view) {
  return running_.server->pause();
}

template <class Made>
Result<void> StartedS3<Made>::resume(std::string_view) {
  return running_.server->resume();
}

template <class Made>
std::vector<ServerLog> StartedS3<Made>::server_logs() const {
  return {running_.server->server_log()};
}

template <class Made>
std::optional<std::string> StartedS3<Made>::went_down() const {
  if (running_.server->alive()) return std::nullopt;
  return fmt::format("{} {}; the end of its log:\n{}", running_.server->command().name,
                     running_.server->state(), running_.server->last_words());
}

template class StartedS3<ObjectLog>;
template class StartedS3<KeyValueBackend>;

}  // namespace causalcheck
