#include "harness/campaign/campaign_job.h"

#include <algorithm>
#include <utility>

#include "checker/explain.h"
#include "harness/campaign/known/known_failures.h"
#include "harness/campaign/subject.h"
#include "harness/store/backend_powers.h"
#include "harness/store/owns_cluster.h"
#include "harness/store/parsed_offers.h"

namespace causalcheck {

bool has_shared_store(const Worker& worker) {
  Backend* const backend = worker.backend();
  return backend != nullptr && dynamic_cast<OwnsCluster*>(backend) == nullptr &&
         offer_of(powers_of(*backend).api).is_apart == false;
}

FoundViolation* CampaignJob::add_violation(const CampaignOptions& options, Worker& worker,
                                           const Report& report) {
  const Violation* broken = first_broken(report);
  if (broken == nullptr) return nullptr;
  // A long sequence of faults may show a wrong result and lose a node too. Its runs are too slow to
  // shrink any other failure than the one that is printed.
  if (options.plan.long_faults.in_sequence && broken->reason == Reason::kStoreFailed)
    broken = by_cause(report).front();
  for (const Guarantee id : all_guarantees()) {
    const std::optional<Violation>& one = report[id].violation;
    if (report[id].answer != Answer::kBreaks || !one) continue;
    examples[static_cast<std::size_t>(id)].add(seed, [&] { return worker.describe(*one); });
  }
  FoundViolation& first = found[fingerprint(*broken)];
  if (!options.known_file.empty()) {
    const auto say = [&](const Violation& one) { return worker.describe(one).sentence; };
    add_lines_to_accept(lines_to_accept(report, say), first.to_accept);
  }
  if (++first.runs > 1) return nullptr;  // a job's seeds ascend: the first one is the lowest
  first.guarantee = broken->guarantee;
  first.fingerprint = fingerprint(*broken);
  first.cause = broken->cause;
  if (!first.cause.empty() || broken->needed_faults) first.kind = kind_fingerprint(*broken);
  first.sentence = worker.describe(*broken).sentence;
  return &first;
}

void CampaignJob::add_to(CampaignResult& result) const {
  for (std::size_t i = 0; i < result.known.size(); ++i) result.known[i].merge(known[i]);
  result.summary.merge(summary);
  for (const auto& [kind, time] : time_by_kind) result.time_by_kind[kind] += time;
  for (const auto& [name, violation] : found) add_finding(violation, true, result.found);
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) result.examples[i].merge(examples[i]);
  result.problems.insert(result.problems.end(), problems.begin(), problems.end());
}

void add_finding(const FoundViolation& found, bool counts, std::vector<FoundViolation>& all) {
  const auto order = [](const FoundViolation& one) {
    return std::pair(one.shrunk_explanation.empty(), one.seed);
  };
  const auto same = std::ranges::find(all, found.fingerprint, &FoundViolation::fingerprint);
  if (same == all.end()) return all.push_back(found);
  const std::uint64_t runs = same->runs + (counts ? found.runs : 0);
  const std::string to_accept = same->to_accept + found.to_accept;
  if (order(found) < order(*same)) *same = found;
  add_lines_to_accept(to_accept, same->to_accept);
  same->runs = runs;
}

}  // namespace causalcheck
