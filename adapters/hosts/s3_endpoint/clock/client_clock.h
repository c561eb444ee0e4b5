#pragma once

#include <sys/types.h>

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "adapters/hosts/s3_endpoint/clock/clock_page.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck::s3 {

/// A length of time, or a moment counted from 1970.
using Time = std::chrono::nanoseconds;

/// The clocks of one client, which stand still until they are moved here. Both its wall clock and
/// its monotonic clock are given as moments, and neither ever goes back.
class ClientClock {
 public:
  explicit ClientClock(Time now);
  ~ClientClock();
  ClientClock(const ClientClock&) = delete;
  ClientClock& operator=(const ClientClock&) = delete;

  /// Adds what makes a program use this clock.
  void add_variables(std::map<std::string, std::string>& environment) const;

  [[nodiscard]] Time wall() const { return Time(page_->wall); }
  [[nodiscard]] Time monotonic() const { return origin_ + Time(page_->monotonic); }
  void advance(Time wall, Time monotonic);

  /// The end of its earliest timed wait, on the monotonic clock.
  [[nodiscard]] std::optional<Time> next_timer() const;
  /// Ends the earliest wait if it is due.
  bool fire_timer();

  /// The name of a timer that it has set and that follows the real clock. Empty if there is none.
  [[nodiscard]] std::string_view kernel_timer() const;
  /// Whether `process` runs in real time, since it is static or has lost the variables.
  [[nodiscard]] static bool is_ignored_by(pid_t process);

 private:
  [[nodiscard]] ClockPage::Sleeper* earliest() const;

  FileDescriptor file_;
  ClockPage* page_ = nullptr;
  const Time origin_;  // of the monotonic clock
};

}  // namespace causalcheck::s3
