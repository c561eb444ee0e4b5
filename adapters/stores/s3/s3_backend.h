#pragma once

#include <memory>
#include <string>
#include <utility>

#include "adapters/stores/s3/s3_settings.h"
#include "adapters/stores/s3/s3_store.h"
#include "harness/backend.h"
#include "harness/faults/proxied.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/store/object_log/object_log.h"

namespace causalcheck {

/// Messages in a bucket of an S3. `Made` says how: an ObjectLog claims each slot by a conditional
/// create; a KeyValueBackend overwrites one object a topic (S3Values).
///
/// Before it is used the store is probed (s3_probe.h). One whose creates are not conditional is
/// used all the same, and says so as its limit: what it then breaks it breaks without having said
/// so.
template <class Made>
class S3Backend : public Made, public Proxied {
 public:
  /// The bucket of `settings`. Errors: kUnavailable when the store cannot be reached or used, and,
  /// with S3Probe::kStrict, when its creates are not conditional.
  [[nodiscard]] static Result<std::unique_ptr<Backend>> connect(const S3Settings& settings);

  S3Backend(std::unique_ptr<S3Store> store, const S3Settings& settings, std::string finding);

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  void use_routes(Routes* routes) override;

 private:
  S3Store& s3_;                // below all else
  const std::string finding_;  // of the probe; empty: all well
  Routes* routes_ = nullptr;   // of sessions, to the store
};

template <>
S3Backend<ObjectLog>::S3Backend(std::unique_ptr<S3Store> store, const S3Settings& settings,
                                std::string finding);
template <>
S3Backend<KeyValueBackend>::S3Backend(std::unique_ptr<S3Store> store, const S3Settings& settings,
                                      std::string finding);

extern template class S3Backend<ObjectLog>;
extern template class S3Backend<KeyValueBackend>;

/// The store of `settings`, probed, and what the probe found. Errors: see S3Backend::connect.
[[nodiscard]] Result<std::pair<std::unique_ptr<S3Store>, std::string>> probed_store(
    const S3Settings& settings);

}  // namespace causalcheck
