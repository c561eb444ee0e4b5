#pragma once

#include <cstdint>
#include <vector>

#include "checker/datum.h"
#include "harness/store/quiet_mutex.h"

namespace causalcheck {

/// Carries the rows of docs/spec/table-protocol.md#points between a run and the requests of its
/// calls. Orders go out with the next request, whichever client makes it. Thread-safe.
class PointChannel {
 public:
  /// A run of this process is under way while one of these lives.
  struct Run {
    Run();
    ~Run();
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;
  };
  [[nodiscard]] static bool has_several_runs();

  void post(const Datum& order);
  /// A list, or null. Each process of the store has an `armed_in` of its own, at first 0.
  [[nodiscard]] Datum take_orders(std::uint64_t& armed_in);

  void add_reports(const Datum& rows);
  /// A request got no response, so the points that are armed may have been true. If its process
  /// `goes_on`, the late response may take the reports of later points with it too.
  void note_lost_response(bool goes_on);
  [[nodiscard]] std::vector<Datum> take_reports();

  /// Disarms all points, and forgets which were true. The names that were seen stay.
  void begin_run();

 private:
  void disarm();

  QuietMutex mutex_{};
  std::vector<Datum> armed_{};  // since they were last disarmed
  std::size_t sent_ = 0;        // of those
  std::uint64_t round_ = 1;     // it grows with each disarming
  bool may_lose_reports_ = false;
  std::vector<Datum> reports_{};
};

// The first element of each row of a report, and the order that is no list.
inline constexpr const char* kBuggifyRow = "buggify";
inline constexpr const char* kSometimesRow = "sometimes";
inline constexpr const char* kFiredRow = "fired";
inline constexpr const char* kLostRow = "lost";  // only the channel adds it
inline constexpr const char* kDisarmOrder = "disarm";

}  // namespace causalcheck
