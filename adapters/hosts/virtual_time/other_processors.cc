#include "adapters/hosts/virtual_time/simulator.h"

namespace causalcheck::virtual_time {

SimulatorOutcome simulate(const SimulatorOptions& /*options*/) {
  return {.why_stopped = "it needs an x86-64 processor"};
}

}  // namespace causalcheck::virtual_time
