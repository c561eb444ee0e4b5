#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/s3/s3_backend.h"
#include "adapters/support/servers/programs.h"
#include "adapters/support/servers/server.h"
#include "adapters/support/servers/server_folder.h"
#include "harness/backend.h"
#include "harness/store/backend_url.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/server_logs.h"

namespace causalcheck {

/// A store that was started for its backend, and goes with it: miniflare's R2, or s3rver, both of
/// npm (adapters/support/servers/npm), in a temporary folder.
struct RunningS3 {
  /// Errors: kUnavailable when it is not installed, with what to run, or does not start.
  [[nodiscard]] static Result<RunningS3> start(const S3Settings& settings);
  [[nodiscard]] Result<void> start_again();

  ServerFolder folder;
  Port port;
  std::unique_ptr<Server> server;  // goes first
  S3Bucket bucket;
};

/// An S3Backend of such a store.
template <class Made>
class StartedS3 final : public S3Backend<Made>,
                        public Crashable,
                        public Pausable,
                        public OwnsServers,
                        public ReportsCrashes {
 public:
  /// Starts the server of `settings`, whose bucket has no address yet. Errors: see RunningS3 and
  /// S3Backend::connect. `url` is where the settings come from.
  [[nodiscard]] static Result<std::unique_ptr<Backend>> start(S3Settings settings, BackendUrl url);

  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<void> crash_and_restart(std::string_view node, Runtime& runtime) override;
  [[nodiscard]] Result<void> pause(std::string_view node) override;
  [[nodiscard]] Result<void> resume(std::string_view node) override;
  [[nodiscard]] std::vector<ServerLog> server_logs() const override;
  [[nodiscard]] std::string url() const override { return url_; }
  [[nodiscard]] std::optional<std::string> went_down() const override;

 private:
  StartedS3(RunningS3 running, std::unique_ptr<S3Store> store, const S3Settings& settings,
            std::string finding, std::string url)
      : S3Backend<Made>(std::move(store), settings, std::move(finding)),
        running_(std::move(running)),
        url_(std::move(url)) {}

  RunningS3 running_;
  const std::string url_;  // "s3://127.0.0.1:9000/bucket"
};

extern template class StartedS3<ObjectLog>;
extern template class StartedS3<KeyValueBackend>;

}  // namespace causalcheck
