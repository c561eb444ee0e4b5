#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "checker/history.h"
#include "harness/store/offers_api.h"
#include "harness/workload/disk/image_script.h"

namespace causalcheck {

/// What is wrong with a reading, the mildest first.
enum class ImageFlaw : std::uint8_t { kNone, kWrongResult, kForeignValue, kFailure };

/// Asks the model whether a store may show what it did after a fault in a recorded run.
class ImageJudge {
 public:
  /// `recorded` is the run of `script`. `api` is null for plain calls, or outlives this object.
  ImageJudge(const ImageScript& script, const History& recorded, OffersApi* api,
             bool detects_corruption);

  /// For DiskFaults::read_image.
  [[nodiscard]] const std::vector<ApiCall>& reads() const { return reads_; }
  /// Errors: those of the user's model.
  [[nodiscard]] Result<ImageFlaw> flaw_of(const ImageReading& reading, const ImageCase& fault);

 private:
  [[nodiscard]] History history_of(const ImageReading& reading, const ImageCase& fault) const;
  [[nodiscard]] Result<ImageFlaw> judge(History history, bool is_damaged) const;

  OffersApi* const api_;
  const bool detects_corruption_;
  Declaration declared_{};
  std::vector<ApiCall> calls_{};  // ApiVerb::kOpen, and one for each call of the script
  std::vector<ApiCall> reads_{};
  bool settles_ = false;
  /// By the place and kind of the fault, and the results. Most images read like some other.
  std::map<std::tuple<std::size_t, bool, FaultKind, Datum>, ImageFlaw> known_{};
};

}  // namespace causalcheck
