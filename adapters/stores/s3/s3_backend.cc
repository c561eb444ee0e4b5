#include "adapters/stores/s3/s3_backend.h"

#include <fmt/format.h>

#include "adapters/stores/s3/s3_probe.h"
#include "adapters/stores/s3/s3_values.h"
#include "adapters/support/servers/owner_mark.h"
#include "adapters/support/servers/retry.h"

namespace causalcheck {
namespace {

std::string own_folder() { return fmt::format("{}{}/", kS3Folder, make_owner_mark()); }

}  // namespace

Result<std::pair<std::unique_ptr<S3Store>, std::string>> probed_store(const S3Settings& settings) {
  auto store = std::make_unique<S3Store>(settings.bucket);
  store->use_folder(own_folder());
  Result<std::string> finding = probe_conditional_creates(*store);
  if (finding.has_error()) {
    return Error(ErrorCode::kUnavailable,
                 fmt::format("s3: the start-up probe failed: {}{}", store->explain(finding.error()),
                             settings.bucket.credentials.empty() &&
                                     finding.error().code == ErrorCode::kRejected
                                 ? " (requests were not signed: AWS_ACCESS_KEY_ID is not set, and "
                                   "profiles are not read; 'aws configure export-credentials "
                                   "--format env' prints one's keys)"
                                 : ""));
  }
  if (!finding->empty() && settings.probe == S3Probe::kStrict) {
    return Error(ErrorCode::kUnavailable,
                 fmt::format("s3: the start-up probe found: {}", *finding));
  }
  return std::pair(std::move(store), *std::move(finding));
}

template <>
S3Backend<ObjectLog>::S3Backend(std::unique_ptr<S3Store> store, const S3Settings& settings,
                                std::string finding)
    : ObjectLog(std::move(store), {settings.reads, Execution::kThreads}),
      s3_(static_cast<S3Store&>(ObjectLog::store())),
      finding_(std::move(finding)) {}

template <>
S3Backend<KeyValueBackend>::S3Backend(std::unique_ptr<S3Store> store, const S3Settings&,
                                      std::string finding)
    : KeyValueBackend(std::make_unique<S3Values>(std::move(store)), {Execution::kThreads, {}}),
      s3_(static_cast<S3Values&>(KeyValueBackend::store()).objects()),
      finding_(std::move(finding)) {}

template <class Made>
Result<std::unique_ptr<Backend>> S3Backend<Made>::connect(const S3Settings& settings) {
  auto probed = probed_store(settings);
  if (probed.has_error()) return probed.error();
  if (const Result<void> swept = probed->first->forget_abandoned(); swept.has_error()) {
    return Error(ErrorCode::kUnavailable,
                 "s3: cannot remove what a program left that was killed: " + swept.error().text);
  }
  return std::unique_ptr<Backend>(
      std::make_unique<S3Backend>(std::move(probed->first), settings, std::move(probed->second)));
}

template <class Made>
Result<void> S3Backend<Made>::reset(const RunInfo& run) {
  if (const Result<void> begun = Made::reset(run); begun.has_error()) return begun;
  s3_.use_folder(own_folder());
  return {};
}

template <class Made>
BackendDeclaration S3Backend<Made>::declare() const {
  BackendDeclaration declared = Made::declare();
  if (!finding_.empty()) declared.limit = "the start-up probe found: " + finding_;
  return declared;
}

template <class Made>
Result<std::unique_ptr<Session>> S3Backend<Made>::open(const ClientInfo& client, Runtime& runtime,
                                                       const ResumeToken* resume) {
  if (routes_ != nullptr) {
    Result<HttpServer> way = reroute(s3_.destination(), routes_, client.label);
    if (way.has_error()) return way.error();
    s3_.send_through(runtime, *std::move(way));
  }
  return Made::open(client, runtime, resume);
}

template <class Made>
Result<std::vector<Entry>> S3Backend<Made>::drain(std::string_view topic, std::string_view node,
                                                  Runtime& runtime) {
  return with_retries([&] { return Made::drain(topic, node, runtime); });
}

template <class Made>
void S3Backend<Made>::use_routes(Routes* routes) {
  routes_ = routes;
  s3_.send_straight();
}

template class S3Backend<ObjectLog>;
template class S3Backend<KeyValueBackend>;

}  // namespace causalcheck
