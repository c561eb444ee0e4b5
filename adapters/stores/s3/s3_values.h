#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "adapters/stores/s3/s3_store.h"
#include "harness/backend.h"
#include "harness/key_value_store.h"

namespace causalcheck {

/// Plain objects of a bucket, one a key: PUT overwrites, GET, DELETE. A put that depends on what is
/// there names its ETag in `If-Match`, or creates with `If-None-Match: *`.
class S3Values final : public KeyValueStore, public ComparesAndSets {
 public:
  explicit S3Values(std::unique_ptr<S3Store> store) : store_(std::move(store)) {}

  /// The store below.
  [[nodiscard]] S3Store& objects() { return *store_; }

  [[nodiscard]] Result<Ack> put(std::string_view key, std::string_view value, Runtime& runtime,
                                Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime,
                                                 Time deadline) override;
  [[nodiscard]] Result<Ack> remove(std::string_view key, Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<void> forget(std::string_view prefix) override;
  /// Errors: also kRejected for a removal: few stores know a conditional DELETE.
  [[nodiscard]] Result<Ack> compare_and_set(std::string_view key, const Entry* expected,
                                            const std::string_view* value, Runtime& runtime,
                                            Time deadline) override;

 private:
  [[nodiscard]] Result<Ack> put_when(std::string_view key, std::string_view value,
                                     std::pair<std::string, std::string> condition,
                                     Runtime& runtime, Time deadline);
  /// What a conditional put of `value` comes to that was answered with `refusal`.
  [[nodiscard]] Result<Ack> refused(std::string_view key, std::string_view value, Error refusal,
                                    Runtime& runtime, Time deadline);
  /// `value` was put, or found, with this ETag.
  void note(std::string_view value, std::string tag);
  /// Empty: nobody was told any.
  [[nodiscard]] std::string tag_of(std::string_view value);

  const std::unique_ptr<S3Store> store_;
  std::mutex mutex_{};
  std::map<std::string, std::string, std::less<>> tags_{};  // guarded: of the run's values
  std::uint64_t gets_ = 0;                                  // guarded: how many have begun
  std::map<std::uint64_t, std::string_view> open_gets_{};   // guarded: their keys, by number
};

}  // namespace causalcheck
