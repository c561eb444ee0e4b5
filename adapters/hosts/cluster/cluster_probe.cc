#include "adapters/hosts/cluster/cluster_probe.h"

#include <algorithm>
#include <optional>

#include "harness/run/fresh_name.h"
#include "harness/store/parsed_offers.h"
#include "harness/workload/table/foreign_data.h"
#include "harness/workload/table/leftovers.h"

namespace causalcheck {
namespace {

using Choices = std::map<std::string, std::uint32_t>;

// Each single choice is probed, and combinations of them up to this number of stores.
constexpr std::size_t kCombinationsMax = 64;

SendCalls sender_to(ExecBackend& program) {
  return [&program](std::span<ApiCall> calls) { return program.api().send_between_runs(calls); };
}

std::optional<StoreAccess> open_with(const Choices& choices, ExecBackend& program, RunInfo run) {
  run.api_options = choices;
  try {
    if (program.reset(run).has_error()) return std::nullopt;
  } catch (const AdapterMisuse&) {
    return std::nullopt;
  }
  return StoreAccess::recorded_in(offer_of_last_run(program.api()));
}

/// Adds the combinations that have one more choice than `choices`, whose store has `offer`.
void add_wider(const Choices& choices, const TableOffer& offer, std::vector<Choices>& all) {
  for (const auto& [name, values] : offer.options.members()) {
    for (std::uint32_t choice = 1; choice < values.items().size(); ++choice) {
      Choices wider = choices;
      const bool is_new = wider.emplace(name, choice).second && std::ranges::count(all, wider) == 0;
      if (is_new && (choices.empty() || all.size() < kCombinationsMax)) all.push_back(wider);
    }
  }
}

}  // namespace

std::string ClusterProbe::look_into(ExecBackend& program, const RunInfo& run, bool always_marks) {
  if (std::exchange(awaits_next_cluster_, false))
    return has_kept_a_mark(program, run) ? kDataOutliveClusters : "";
  const bool is_first = !std::exchange(has_probed_choices_, true);
  const SendCalls send = sender_to(program);
  std::vector<Choices> all(1), in_doubt;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Choices choices = all[i];
    const std::optional<StoreAccess> store = open_with(choices, program, run);
    if (!store) continue;
    if (is_first) add_wider(choices, store->offer, all);
    // The first probe has seen the data that outlive a cluster. Later ones only keep a `clear`
    // from data that have arrived since.
    if (!is_first && !reaches_other_runs(store->offer)) continue;
    const Result<ForeignData> found = look_for_data(*store, spaces_of_runs(store->offer), {}, send);
    if (found.has_value() && found->exceeds_all_probes)
      return "a new cluster holds data that the test did not write";
    const bool is_empty = found.has_value() && found->covers_keys && found->sign.empty();
    if (is_first && (always_marks || !is_empty)) in_doubt.push_back(choices);
  }
  awaits_next_cluster_ = !in_doubt.empty();
  for (const Choices& choices : in_doubt) {
    const std::optional<StoreAccess> store = open_with(choices, program, run);
    const std::string name = fresh_name(std::to_string(marks_.size()));
    const Result<Datum> mark = store ? leave_mark(name, *store, send) : Datum();
    if (mark.has_value() && !mark->is_null()) marks_.emplace_back(choices, *mark);
  }
  return {};
}

bool ClusterProbe::has_kept_a_mark(ExecBackend& program, const RunInfo& run) {
  bool has_kept = false;
  for (const auto& [choices, mark] : std::exchange(marks_, {})) {
    const std::optional<StoreAccess> store = open_with(choices, program, run);
    const Result<bool> is_shown = store ? take_mark(mark, *store, sender_to(program)) : false;
    has_kept = has_kept || (is_shown.has_value() && *is_shown);
  }
  return has_kept;
}

Result<void> try_harmless_read(ExecBackend& program, const RunInfo& run) {
  const StoreAccess offered{.offer = offer_of(&program.api())};
  if (offered.offer.json.is_null() || offered.obstacle_to_all() == nullptr) return {};
  std::optional<Invocation> read = offered.call_of(ApiVerb::kLength);
  if (offered.offer.contract.has_number_keys)
    read = offered.call_of(ApiVerb::kGet, {Datum::of_number(kProbeNumber)});
  if (!read) return {};
  if (!open_with({}, program, run)) return Error(ErrorCode::kUnavailable, "reset failed");
  const Result<std::vector<ApiCall>> made = send_all({*read}, sender_to(program));
  if (made.has_error()) return made.error();
  if (made->front().reply.is_ok()) return {};
  return Error(ErrorCode::kUnavailable,
               read->method() + " failed: " + made->front().reply.result.text());
}

}  // namespace causalcheck
