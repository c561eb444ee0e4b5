#include "harness/workload/table/maelstrom_draws.h"

#include <algorithm>
#include <array>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/shape_draws.h"

namespace causalcheck {
namespace {

constexpr std::uint32_t kRequestKeysMax = 4;

Invocation request_call(const char* name, std::vector<Datum> arguments = {}) {
  return {ApiVerb::kOperation, name, Datum::of_list(std::move(arguments))};
}

Datum writing_step(const MaelstromWorkload& workload, std::uint32_t key, std::uint32_t value) {
  return Datum::of_list({workload.kind == MaelstromWorkload::Kind::kListAppend ? "append" : "w",
                         Datum::of_number(key), Datum::of_number(value)});
}

class RequestDraws {
 public:
  RequestDraws(const MaelstromWorkload& workload, ShapeDraws& draws)
      : workload_(workload), draws_(draws) {}

  Invocation next() {
    if (workload_.transacts()) return transaction();
    if (workload_.is_counter()) {
      if (draws_.one_in(4)) return request_call("read");
      const bool subtracts =
          workload_.kind == MaelstromWorkload::Kind::kPnCounter && draws_.one_in(2);
      const double size = draws_.below(5);
      return request_call("add", {Datum::of_number(subtracts ? -1 - size : size)});
    }
    if (workload_.kind != MaelstromWorkload::Kind::kKafka)
      return probing_request(workload_, values_[0]++);
    if (draws_.one_in(3)) return poll(draws_.below(keys_));
    const std::uint32_t key = draws_.below(keys_);
    return request_call("send", {std::to_string(key), Datum::of_number(values_[key]++)});
  }

  Invocation poll(std::uint32_t first_key) {
    std::vector<Datum> keys;
    for (std::uint32_t key = first_key; key < keys_; ++key) keys.emplace_back(std::to_string(key));
    return request_call("poll", {Datum::of_list(std::move(keys)),
                                 Datum::of_number(draws_.one_of<4>({1, 3, 100, 100}))});
  }

 private:
  Invocation transaction() {
    std::vector<Datum> steps(draws_.between(1, 4));
    for (Datum& step : steps) {
      const std::uint32_t key = draws_.below(keys_);
      step = draws_.one_in(2) ? Datum::of_list({"r", Datum::of_number(key), {}})
                              : writing_step(workload_, key, values_[key]++);
    }
    return request_call("txn", std::move(steps));
  }

  const MaelstromWorkload& workload_;
  ShapeDraws& draws_;
  const std::uint32_t keys_ = draws_.between(2, kRequestKeysMax);
  std::array<std::uint32_t, kRequestKeysMax> values_{};  // as in Maelstrom, each key counts its own
};

/// Numbers the keys, elements and values of a map's calls from 0, as Maelstrom does. Its registers
/// take only five values. Half of the runs keep theirs apart, since a repeat may hide a lost write.
void renumber_arguments(const MaelstromWorkload& workload, Plan& plan) {
  constexpr std::size_t kRegisterValues = 5;
  const bool repeats = !workload.is_set() && ShapeDraws(plan.seed + 3).one_in(2);
  std::map<Datum, std::size_t> keys;
  std::map<Datum, std::size_t> values;
  for (ScriptEntry& entry : plan.script) {
    if (!entry.is(Verb::kInvoke) || !row_of(entry.invocation.verb).is_on_map()) continue;
    std::vector<Datum> given = entry.invocation.arguments.items();
    for (std::size_t i = 0; i < given.size(); ++i) {
      if (!given[i].is_number()) continue;
      const bool is_key = i == 0 || workload.is_set();
      auto& numbers = is_key ? keys : values;
      const std::size_t number = numbers.try_emplace(given[i], numbers.size()).first->second;
      given[i] = Datum::of_number(
          static_cast<double>(repeats && !is_key ? number % kRegisterValues : number));
    }
    if (!given.empty()) entry.invocation.arguments = Datum::of_list(std::move(given));
  }
}

}  // namespace

void draw_requests(const MaelstromWorkload& workload, std::uint32_t nodes, std::uint32_t events,
                   Plan& plan) {
  ShapeDraws draws(plan.seed + 1);
  RequestDraws requests(workload, draws);
  const auto add = [&plan](Invocation call, ClientId client) -> ScriptEntry& {
    plan.clients = std::max(plan.clients, client + 1);
    return plan.script.emplace_back(ScriptEntry{
        .verb = Verb::kInvoke, .client = client_label(client), .invocation = std::move(call)});
  };
  // A client gives up its call when it makes the next one, so each node has several, which take
  // turns. With few, each makes many calls.
  std::vector<std::uint32_t> turns(nodes);
  const std::uint32_t clients_of_a_node =
      std::min(draws.one_of<4>({2, 4, 16, 16}), kPlanClientsMax / nodes);
  const std::uint32_t overlaps_of_four = draws.below(4);
  const std::size_t length =
      std::clamp<std::size_t>(events * draws.between(1, 4) / 4, 4, kScriptEntriesMax / 16);
  for (std::size_t i = 0; i < length; ++i) {
    const std::uint32_t node = draws.below(nodes);
    ScriptEntry& entry = add(requests.next(), turns[node]++ % clients_of_a_node * nodes + node);
    if (draws.below(4) < overlaps_of_four) entry.start = 1;  // the network's timing replaces this
  }
  add({ApiVerb::kSettle}, 0);
  for (ClientId node = 0; node < nodes; ++node) {
    if (workload.is_counter()) add(request_call("read"), node);
    if (workload.kind == MaelstromWorkload::Kind::kKafka) add(requests.poll(0), node);
  }
}

void pace_requests(const MaelstromWorkload& workload, Plan& plan) {
  if (!workload.has_requests()) renumber_arguments(workload, plan);
  // A process on a busy machine often needs longer than it did in the trial.
  constexpr std::uint32_t kPatienceOfProcessesMs = 50;
  ShapeDraws draws(plan.seed + 2);
  const bool pauses = faults_in(plan.script).contains(FaultKind::kPause);
  for (ScriptEntry& entry : std::span(plan.script).first(settle_in(plan.script))) {
    if (!entry.is(Verb::kInvoke)) continue;
    NetworkTiming& timing = entry.timing;
    if (workload.rate > 0 && timing.after_ms < kCallPatienceMs)
      timing.after_ms = draws.between(0, 2000 / workload.rate);
    if (timing.wait_ms.value_or(0) == 0) continue;
    timing.wait_ms = std::max(*timing.wait_ms, kPatienceOfProcessesMs);
    // The fault has to last until the call is overdue. A paused node gets no request at all.
    if (workload.is_totally_available && !pauses) *timing.wait_ms += MaelstromWorkload::kTimeoutMs;
  }
}

Invocation probing_request(const MaelstromWorkload& workload, std::uint32_t number) {
  using enum MaelstromWorkload::Kind;
  if (workload.transacts())
    return request_call("txn", {writing_step(workload, kRequestKeysMax, number)});
  if (workload.is_counter()) return request_call("add", {Datum::of_number(0)});
  if (workload.kind == kKafka)
    return request_call("send", {std::to_string(kRequestKeysMax), Datum::of_number(number)});
  if (workload.kind == kUniqueIds) return request_call("generate");
  return request_call("echo", {"Please echo " + std::to_string(number)});
}

bool writes_unique_value(const Invocation& request) {
  const auto writes = [](const Datum& step) { return step.at(0) != "r"; };
  return request.way == "send" ||
         (request.way == "txn" && std::ranges::any_of(request.arguments.items(), writes));
}

void note_gaps_of_requests(const MaelstromWorkload& workload, GapReasons& gaps) {
  if (workload.kind == MaelstromWorkload::Kind::kKafka) note_gap(gaps, Gap::kCommittedOffsets);
  if (!workload.transacts()) return;
  const std::optional<Guarantee> level = parse_guarantee(workload.isolation);
  if (level != Guarantee::kStrictSerializable) note_gap(gaps, Gap::kReplication);
  if (!level || !is_isolation_level(*level)) note_gap(gaps, Gap::kWriteCycles);
}

}  // namespace causalcheck
