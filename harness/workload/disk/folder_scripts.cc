#include "harness/workload/disk/folder_scripts.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

constexpr std::uint32_t kDrawsOfAFault = 16;

std::string numbered_key(std::uint32_t number) { return 'k' + std::to_string(number + 1); }

ScriptEntry& add_key_call(Verb verb, std::string key, CallScript& script) {
  const StepAction action = verb == Verb::kPut      ? StepAction::kPut
                            : verb == Verb::kDelete ? StepAction::kDelete
                                                    : StepAction::kGet;
  return script.emplace_back(ScriptEntry{.verb = verb, .steps = {{action, std::move(key)}}});
}

void add_final_reads(CallScript& script) {
  for (std::string& key : keys_of(script)) {
    script.push_back({.kind = ScriptEntry::Kind::kFinalRead, .steps = {{.key = std::move(key)}}});
  }
}

void give_fault(FaultKind kind, ShapeDraws& draws, ScriptEntry& entry) {
  entry.faults = {{kind}};
  for (std::uint32_t i = 0; i < kDrawsOfAFault; ++i) entry.draws.push_back(draws.below(1U << 20U));
}

}  // namespace

CallScript draw_short_script(ShapeDraws& draws, FolderVerbs verbs, std::uint32_t length) {
  const std::uint32_t keys = draws.one_of<4>({1, 2, 4, 8});
  const std::uint32_t bytes_max = draws.one_of<8>({1, 100, 700, 5000, 1, 100, 300, 700});
  const bool deletes = verbs.deletes && draws.one_in(2);
  const bool maintains = verbs.maintains && draws.one_in(2);
  CallScript script;
  for (std::uint32_t i = 1; i <= length; ++i) {
    const bool is_delete = deletes && i > 1 && draws.one_in(5);
    ScriptEntry& write = add_key_call(is_delete ? Verb::kDelete : Verb::kPut,
                                      numbered_key(draws.below(keys)), script);
    if (!is_delete) {
      std::string& value = write.steps[0].value.emplace('v' + std::to_string(i));
      for (std::uint32_t left = draws.below(bytes_max); left > 0; --left) {
        value += static_cast<char>('a' + draws.below(26));
      }
    }
    if (maintains && draws.one_in(8)) script.push_back({.verb = Verb::kMaintain});
  }
  add_key_call(Verb::kGet, script.front().steps[0].key, script).client = "B";
  add_final_reads(script);
  return script;
}

CallScript with_io_errors(const CallScript& script, FaultSet cuts, ShapeDraws& draws) {
  std::set<std::string> written;
  CallScript calls;
  for (const ScriptEntry& entry : script) {
    // A write would hide what an earlier fault has taken from its key.
    if (entry.writes() && !written.insert(entry.steps[0].key).second) {
      add_key_call(Verb::kGet, entry.steps[0].key, calls);
    }
    calls.push_back(entry);
    if (!entry.writes() && !entry.is(Verb::kMaintain)) continue;
    if (draws.one_in(3)) {
      give_fault(FaultKind::kIoError, draws, calls.back());
    } else if (!cuts.empty() && draws.one_in(20)) {
      give_fault(cuts.nth(draws.below(cuts.size())), draws, calls.back());
    }
  }
  return calls;
}

CallScript draw_aging_script(ShapeDraws& draws, FolderVerbs verbs, FaultSet faults) {
  constexpr std::uint32_t kFaultsOfARun = 8;
  const std::uint32_t keys = draws.one_of<8>({200, 200, 200, 200, 200, 600, 600, 2500});
  const std::uint32_t bytes_max = draws.one_of<4>({1, 1, 500, 3000});
  const std::uint32_t stride = draws.one_of<3>({1, 7, 1009});  // keys come in order, or scattered
  FaultSet in_calls = faults;
  in_calls.erase(FaultKind::kCorruption);
  CallScript script;
  for (std::uint32_t i = 0; i < 2 * keys; ++i) {
    const bool fills = i < keys;
    const std::string key = numbered_key(fills ? i * stride % keys : draws.below(keys));
    if (!fills && draws.one_in(3)) {
      add_key_call(Verb::kGet, key, script).client = "B";
      continue;
    }
    const bool is_delete = !fills && verbs.deletes && draws.one_in(3);
    ScriptEntry& write = add_key_call(is_delete ? Verb::kDelete : Verb::kPut, key, script);
    if (!is_delete) write.steps[0].shape.bytes = draws.below(bytes_max);
    if (!fills && !in_calls.empty() && draws.one_in(keys / kFaultsOfARun)) {
      give_fault(in_calls.nth(draws.below(in_calls.size())), draws, write);
    }
    if (verbs.maintains && draws.one_in(keys / 2)) script.push_back({.verb = Verb::kMaintain});
  }
  if (const std::optional<FaultKind> last = final_fault_of(faults)) {
    give_fault(*last, draws, script.emplace_back(ScriptEntry{.kind = ScriptEntry::Kind::kFault}));
  }
  add_final_reads(script);
  return script;
}

void use_script(CallScript script, FaultSet faults, Plan& plan) {
  plan.workload = {};
  plan.strategy = {};
  plan.clock_offsets_ms.clear();
  plan.clients = plan.topics = plan.pipeline = 1;
  // The log checker's tables would grow with the square of the keys.
  if (!is_of_api(script)) plan.topics_apart = true;
  plan.faults = names_of(faults);
  plan.events = static_cast<std::uint32_t>(script.size());
  plan.script = std::move(script);
  fit_to_script(plan);
}

}  // namespace causalcheck
