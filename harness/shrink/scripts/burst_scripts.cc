#include "harness/shrink/scripts/burst_scripts.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "harness/shrink/scripts/script_edits.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

constexpr std::size_t kEntriesOfARaceMax = 60;
constexpr std::uint32_t kCallsOfAClient = 1000;

/// `script` with the entries from `first` up to `end` as a burst, and all others in sequence.
CallScript with_burst(CallScript script, std::size_t first, std::size_t end) {
  std::map<std::string, std::uint32_t> entries;
  for (std::size_t i = first; i < end; ++i) ++entries[script[i].client];
  for (std::size_t i = 0; i < script.size(); ++i) {
    ScriptEntry& entry = script[i];
    entry = {.verb = entry.verb, .client = entry.client, .invocation = entry.invocation};
    if (i >= first && i < end) entry.burst = kCallsOfAClient / entries[entry.client];
  }
  return with_all_spans(std::move(script));
}

}  // namespace

std::vector<CallScript> as_bursts(const CallScript& script) {
  if (script.size() > kEntriesOfARaceMax || !faults_in(script).empty()) return {};
  std::size_t first = script.size();
  std::size_t end = 0;
  for (std::size_t i = 0; i < script.size(); ++i) {
    if (!script[i].is(Verb::kInvoke)) return {};
    const auto meets = [&](const ScriptEntry& other) { return overlap(script[i], other); };
    if (std::ranges::none_of(script, meets)) continue;
    first = std::min(first, i);
    end = i + 1;
  }
  std::vector<CallScript> forms;
  for (const auto& [from, to] :
       {std::pair<std::size_t, std::size_t>(0, script.size()), {0, end}, {first, end}}) {
    CallScript form = with_burst(script, from, to);
    const auto fits = [](const ScriptEntry& entry) {
      return entry.burst == 0 || can_be_in_burst(entry.invocation);
    };
    if (first < end && std::ranges::all_of(form, fits) && std::ranges::count(forms, form) == 0) {
      forms.push_back(std::move(form));
    }
  }
  return forms;
}

CallScript as_one_race(const CallScript& script) {
  const auto repeats = [](const ScriptEntry& entry) { return entry.burst > 0; };
  const auto first =
      static_cast<std::size_t>(std::ranges::find_if(script, repeats) - script.begin());
  const auto count = static_cast<std::uint32_t>(std::ranges::count_if(script, repeats));
  if (count < 2) return {};
  CallScript race = as_they_stand(script);
  const auto start = race[first].start;
  std::set<std::string> clients;
  for (std::uint32_t i = 0; i < count; ++i) {
    ScriptEntry& entry = race[first + i];
    if (!repeats(script[first + i]) || !clients.insert(entry.client).second) return {};
    entry.start = start + i;
    entry.end = start + count + i;
  }
  return race;
}

CallScript with_longer_bursts(CallScript script, std::uint64_t calls) {
  const std::uint64_t now = calls_in_bursts(script);
  const auto closes = [](const ScriptEntry& entry) { return entry.invocation.closes_while_busy(); };
  if (now == 0 || now > calls || std::ranges::any_of(script, closes)) return script;
  for (ScriptEntry& entry : script) entry.burst *= static_cast<std::uint32_t>(calls / now);
  return script;
}

}  // namespace causalcheck
