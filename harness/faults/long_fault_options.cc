#include "harness/faults/long_fault_options.h"

#include <chrono>
#include <cstdint>

#include "harness/faults/fails_over.h"
#include "harness/store/backend_powers.h"
#include "harness/store/speaks_exec.h"

namespace causalcheck {

Attempt<LongFaultOptions> choose_long_faults(const std::string& word,
                                             const std::vector<std::string>& faults,
                                             Backend& backend) {
  constexpr std::uint32_t kSomeRuns = 8;
  if (!word.empty() && word != "none" && word != "some" && word != "all") {
    return Refusal::because("use none, some or all");
  }
  const FailsOver* const power = powers_of(backend).failover;
  const FailoverTraits traits = power == nullptr ? FailoverTraits{} : power->failover_traits();
  LongFaultOptions options;
  options.asked = word;
  options.kinds = names_of(traits.kinds & faults_of(faults));
  options.checks_replicas =
      !options.kinds.empty() ||
      (power != nullptr && dynamic_cast<const SpeaksExec*>(&backend) != nullptr);
  if (word == "none" || (word.empty() && options.kinds.empty())) return options;
  if (traits.kinds.empty()) {
    return Refusal::because(
        "long faults need several nodes that can be killed, paused or cut off, or a cluster file; "
        "see "
        "docs/reference/clusters.md");
  }
  if (options.kinds.empty()) {
    return Refusal::because("--faults has to name one of " + to_string(traits.kinds));
  }
  options.one_in = word == "all" || (word.empty() && traits.in_every_run) ? 1 : kSomeRuns;
  options.failover_ms = static_cast<std::uint32_t>(
      std::chrono::ceil<std::chrono::milliseconds>(traits.failover).count());
  options.cuts_links = traits.cuts_links;
  options.stops_all = traits.stops_all;
  options.nodes = static_cast<std::uint32_t>(backend.nodes().size());
  options.in_sequence = traits.in_every_run;
  return options;
}

}  // namespace causalcheck
