#pragma once

// The named points of a store, from the side of a run. A script arms single visits of `buggify`,
// and the library reports which of those have come about. Each is then a fault of the history.

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "harness/run/record/recorder.h"
#include "harness/run/run.h"
#include "harness/store/offers_api.h"

namespace causalcheck {

/// The order that arms `point` under this number.
[[nodiscard]] Datum order_to_arm(const ArmedPoint& point, std::size_t number);
/// `buggify("write fails")`
[[nodiscard]] std::string buggify_text(const std::string& name);

/// Off a network, a point stays armed from the start of its call until the first later call that
/// overlaps no armed one. So it also reaches what the call has left to a thread or a timer.
class RunPoints {
 public:
  /// `api` is null unless the store is a table.
  RunPoints(OffersApi* api, Recorder& recorder) : api_(api), recorder_(recorder) {}

  /// After the reset.
  void begin();
  void before_call(const ScriptEntry& entry);
  void after_call(const ScriptEntry& entry);
  /// Disarms all points, and takes back the faults of those that were never true.
  void heal();
  /// Adds the names that the run has reached. Too many are a failure of the run.
  void count(RunResult& result);

 private:
  struct Armed {
    std::size_t fault = 0;  // as the recorder numbers them
    std::string name{};
    enum class Fate : std::uint8_t { kFalse, kUnknown, kTrue } fate = Fate::kFalse;
  };

  [[nodiscard]] PointChannel* channel() const { return api_ == nullptr ? nullptr : api_->points(); }
  void take_reports();

  OffersApi* const api_;
  Recorder& recorder_;
  std::vector<Armed> armed_{};
  std::set<ClientId> carriers_{};  // the clients of their calls
  std::size_t open_ = 0;           // calls with points
  std::vector<Datum> visits_{};
  std::set<std::string> names_{};  // of all runs
};

}  // namespace causalcheck
