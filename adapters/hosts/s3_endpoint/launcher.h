#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "adapters/hosts/s3_endpoint/bucket/buckets.h"
#include "adapters/hosts/s3_endpoint/client_process.h"
#include "adapters/hosts/s3_endpoint/json.h"

namespace causalcheck::s3 {

/// Starts the clients of a campaign, keeps their common wall clock, and does with a client what is
/// no part of a run: there its requests pass no gates, and its timers fire at once.
class Launcher {
 public:
  explicit Launcher(std::string command);

  [[nodiscard]] std::unique_ptr<ClientProcess> start() const;
  /// For the clients that are started from now on.
  void use_real_time() { is_in_real_time_ = true; }
  [[nodiscard]] bool is_in_real_time() const { return is_in_real_time_; }
  /// How long a client may compute, or wait for something that is not its clock.
  [[nodiscard]] Time patience() const { return patience_; }
  void set_patience(Time patience) { patience_ = patience; }

  /// A name for the store of a run, which is also valid for a bucket.
  [[nodiscard]] std::string new_name();
  /// Whether `text` has a name other than the latest.
  [[nodiscard]] bool has_older_name(std::string_view text) const;

  [[nodiscard]] Time now() const;
  /// The same, as the dates of objects have it.
  [[nodiscard]] std::int64_t seconds() const { return now() / std::chrono::seconds(1); }
  void advance_to(Time time) { wall_ = std::max(wall_, time); }
  /// Whether the date nears 2038, where some programs fail. If so it goes back to the first one,
  /// and no client that was started before may go on.
  [[nodiscard]] bool rewinds();

  /// Gives `client` the present time, with `monotonic` on that clock, and lets it settle.
  void run(ClientProcess& client, Time monotonic);

  // These throw LostControl if the client does not get that far.
  /// Answers its requests from `buckets`, until `take_line` is true for a line that it has printed.
  void serve_until(ClientProcess& client, Buckets& buckets,
                   const std::function<bool(const Json&)>& take_line);
  /// Returns the response. The request gets an id of its own.
  [[nodiscard]] Json ask(ClientProcess& client, Buckets& buckets, Json request);
  /// How many requests of S3 these two have answered.
  [[nodiscard]] std::uint64_t requests_served() const { return requests_served_; }

 private:
  [[nodiscard]] std::string name_of(std::uint32_t number) const;

  const std::string command_;
  const std::string prefix_;  // of all names
  std::uint32_t names_ = 0;
  bool is_in_real_time_;
  Time patience_;
  Time wall_;
  std::uint64_t requests_served_ = 0;
  std::uint64_t last_id_;
};

}  // namespace causalcheck::s3
