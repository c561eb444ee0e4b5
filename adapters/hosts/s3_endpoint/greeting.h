#pragma once

#include <memory>
#include <string>

#include "adapters/hosts/s3_endpoint/json.h"
#include "adapters/hosts/s3_endpoint/launcher.h"

namespace causalcheck::s3 {

struct Greeting {
  Json response{};                           // to `hello`, without its id
  std::unique_ptr<ClientProcess> process{};  // null unless the table can be tested
  bool connects = false;                     // the table has `connect`
};

/// Starts the first client, and finds out without a write whether its table uses the endpoint and
/// whether it follows the virtual clock. If not the latter, `launcher` changes to real time.
[[nodiscard]] Greeting greet(Launcher& launcher, const Json& hello);

/// Makes a library's offer, or the part of it in the response to a reset, that of the endpoint.
void adapt_offer(Json& offer);

/// Tells the user that the table has not used the endpoint `when`, and what to do.
[[nodiscard]] std::string no_request_text(const std::string& when);

/// The request that closes a client's store.
[[nodiscard]] Json end_of_run_request();

}  // namespace causalcheck::s3
