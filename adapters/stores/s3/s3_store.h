#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/s3/s3_listing.h"
#include "adapters/stores/s3/sigv4.h"
#include "adapters/support/http/http_origin.h"
#include "harness/object_store.h"

namespace causalcheck {

/// Where a bucket is and who we are there.
struct S3Bucket {
  std::string authority{};  // HOST:PORT
  std::string name{};
  S3Credentials credentials{};
  std::shared_ptr<const TlsContext> tls{};  // null: plain HTTP
  bool is_virtual_host = false;             // the bucket is named in the host, not in the path
};

/// All our keys in a bucket are below it.
inline constexpr std::string_view kS3Folder = "causalcheck/";

/// What an answer to a conditional create (`If-None-Match: *`) says.
///
/// 200, 201 and 204: created. 412, and 304, which on a PUT can mean nothing else: taken. 409:
/// another one was under way, and which of them made the object, if any, is open until it is tried
/// again. All 5xx, and what is not listed here: open as well. What is refused before anything
/// happens (400, 401, 403, 404: no such bucket, 405, 411, 413, 501, redirects): kRejected. Errors:
/// kRejected (not created), kConnectionLost (may have been created). `where` and the answer are in
/// the text.
[[nodiscard]] Result<Created> created_of(const HttpAnswer& answer, std::string_view where);

/// An object and its ETag, which another content does not have.
struct S3Content {
  std::string body{};
  std::string tag{};
};

/// The objects of one bucket of an S3, below a folder of our own.
///
/// Each call is one request, but for three of them. A listing has pages. A create that is answered
/// with 409 is sent again, as S3 asks for ("retry the upload"): nothing came of it. And one that is
/// refused because the key is taken looks at what is there: a proxy that lost an answer repeats a
/// PUT, and then it is our own.
///
/// When the store throttles a request, the call pauses and sends it again. `put` and `remove` only
/// pause: their first copy may have been applied, and a second one could undo a later write.
class S3Store final : public ObjectStore {
 public:
  explicit S3Store(S3Bucket bucket);

  /// From here on calls with `runtime`, a client's, go this way.
  void send_through(const Runtime& runtime, HttpServer way);
  /// Every call goes straight to the store again. While there are no calls.
  void send_straight();
  /// From here on all keys lie below `folder`, which ends in '/', or is empty. While there are no
  /// calls.
  void use_folder(std::string folder);
  /// Removes what programs left in the bucket that are gone (is_abandoned).
  [[nodiscard]] Result<void> forget_abandoned();

  [[nodiscard]] Result<Created> create_if_absent(std::string_view key, std::string_view content,
                                                 Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<std::optional<std::string>> get(std::string_view key, Runtime& runtime,
                                                       Time deadline) override;
  [[nodiscard]] Result<bool> get_into(std::string_view key, std::string& content, Runtime& runtime,
                                      Time deadline) override;
  /// The same with its ETag.
  [[nodiscard]] Result<std::optional<S3Content>> read(std::string_view key, Runtime& runtime,
                                                      Time deadline);
  /// Puts `content` in place of what is there, and gives its ETag. `condition` is a header that
  /// says when, or empty. Errors: kRejected when the condition does not hold or the store refuses
  /// it (it was not put); all others (it may have been).
  [[nodiscard]] Result<std::string> put(std::string_view key, std::string_view content,
                                        std::pair<std::string, std::string> condition,
                                        Runtime& runtime, Time deadline);
  /// Removes the object at `key`, if there is one. Errors: as of `put`.
  [[nodiscard]] Result<void> remove(std::string_view key, Runtime& runtime, Time deadline);
  [[nodiscard]] Result<std::vector<std::string>> list(std::string_view prefix, Runtime& runtime,
                                                      Time deadline) override;
  /// Lists and removes. What appears while it does so, of a request that was late, stays.
  [[nodiscard]] Result<void> forget(std::string_view prefix) override;

  [[nodiscard]] const S3Bucket& bucket() const { return bucket_; }
  /// Where requests go, with the bucket's name in the host if that is its style.
  [[nodiscard]] const HttpServer& destination() const { return origin_.destination(); }
  /// As HttpOrigin::explain.
  [[nodiscard]] std::string explain(const Error& error) { return origin_.explain(error); }

 private:
  enum class Repeat : bool { kNo, kIfThrottled };
  [[nodiscard]] Result<HttpAnswer> send(HttpRequest request, const Runtime& runtime,
                                        std::chrono::nanoseconds limit,
                                        Repeat repeat = Repeat::kIfThrottled);
  [[nodiscard]] HttpOrigin& origin_of(const Runtime& runtime);
  /// The target of a request for `object`, a whole key; for the bucket itself if that is empty.
  [[nodiscard]] std::string path_of(std::string_view object) const;
  [[nodiscard]] std::string target_of(std::string_view key) const;
  [[nodiscard]] std::string where() const;
  /// What a create comes to whose key is taken: by somebody else, or by `content` of ours, which
  /// was sent twice.
  [[nodiscard]] Result<Created> taken_by(std::string_view key, std::string_view content,
                                         Runtime& runtime, Time deadline);
  /// `key` was created by a call that says so now. False when one had said so before.
  bool acknowledge(std::string_view key);
  /// All pages of a listing of what starts with `prefix`: of "list-type=2", or of "versions".
  [[nodiscard]] Result<std::vector<S3Object>> list_whole(std::string_view kind,
                                                         std::string_view prefix, Runtime& runtime,
                                                         Time deadline);
  /// Removes what starts with `prefix` and is not spared, of a bucket that keeps versions all of
  /// them.
  [[nodiscard]] Result<void> remove_whole(std::string_view prefix,
                                          const std::function<bool(std::string_view key)>& spares);

  const S3Bucket bucket_;
  std::string folder_{};
  std::optional<bool> keeps_versions_{};  // once it was asked
  HttpOrigin origin_;
  std::mutex mutex_{};
  std::map<const Runtime*, std::unique_ptr<HttpOrigin>> routed_{};  // guarded
  std::set<std::string, std::less<>> acknowledged_{};               // guarded: keys that we created
};

}  // namespace causalcheck
