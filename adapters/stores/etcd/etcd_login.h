#pragma once

#include <chrono>
#include <mutex>
#include <string>
#include <utility>

#include "adapters/support/http/http_origin.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Gets requests into a user's cluster: logs in, renews the token, and backs off when throttled.
/// One object serves all nodes and threads, because etcd takes long to check a password.
class EtcdLogin {
 public:
  /// An empty `user` does not log in.
  EtcdLogin(std::string user, std::string password)
      : user_(std::move(user)), password_(std::move(password)) {}

  /// Sends `request`, which has to be safe to repeat, to `origin`.
  /// Errors: as HttpOrigin::send; kUnavailable when the login fails.
  [[nodiscard]] Result<HttpAnswer> send(HttpOrigin& origin, const HttpRequest& request,
                                        std::chrono::nanoseconds limit);
  /// Gets a new token from `origin`. Errors: as HttpOrigin::send; kRejected when etcd refuses.
  [[nodiscard]] Result<void> log_in(HttpOrigin& origin, std::chrono::nanoseconds limit);

 private:
  [[nodiscard]] HttpRequest with_token(HttpRequest request);

  const std::string user_;
  const std::string password_;
  std::mutex mutex_{};
  std::string token_{};  // guarded; empty before the first login
};

/// What etcd says is wrong in `answer`; empty if it says nothing.
[[nodiscard]] std::string etcd_reason(const HttpAnswer& answer);

/// The reason and the status of `answer`, for a message.
[[nodiscard]] std::string etcd_complaint(const HttpAnswer& answer);

}  // namespace causalcheck
