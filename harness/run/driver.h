#pragma once

#include <cstdint>

#include "checker/model/table_offer.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// What makes the calls of a run.
enum class Driver : std::uint8_t {
  kCascade,     // clients that draw their calls as they go: ClientDriver
  kCallByCall,  // clients that follow a script or a recording: ClientDriver
  kStretches,   // the adapter, which gets many calls in a request: run_in_stretches
  kNetwork,     // the event loop of a set of nodes: NetworkRunner
};

struct DriverFacts {
  const TableOffer& offer;
  bool is_simulated = false;
  bool has_recording = false;     // of the run that is made again
  bool has_lost_stretch = false;  // in the first try, so that its fatal call is not known
};

[[nodiscard]] Driver driver_for(const Plan& plan, const DriverFacts& facts);

/// Whether make_settled_reads makes the calls after the script's settle, in place of the driver.
[[nodiscard]] bool settles_apart(const Plan& plan, const DriverFacts& facts);

}  // namespace causalcheck
