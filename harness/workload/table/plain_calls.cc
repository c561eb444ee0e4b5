#include "harness/workload/table/plain_calls.h"

#include <string>
#include <utility>
#include <vector>

namespace causalcheck {
namespace {

constexpr std::size_t kPlainValueBytesMax = 5000;

void lower_call(LoweredValues values, ScriptEntry& entry) {
  const Invocation call = std::exchange(entry.invocation, {});
  const std::string& key = call.arguments.at(0).text();
  const std::string& value = call.arguments.at(1).text();
  switch (call.verb) {
    case ApiVerb::kPut:
      entry.verb = Verb::kPut;
      entry.steps = {{StepAction::kPut, key, value}};
      if (values == LoweredValues::kSpelledOut) return;
      entry.steps[0].value.reset();
      if (!is_plain(call.arguments.at(1)))
        entry.steps[0].shape.bytes = static_cast<std::uint32_t>(value.size());
      return;
    case ApiVerb::kDelete:
      entry.verb = Verb::kDelete;
      entry.steps = {{StepAction::kDelete, key}};
      return;
    case ApiVerb::kGet:
      entry.verb = Verb::kGet;
      entry.steps = {{StepAction::kGet, key}};
      return;
    default:
      entry.verb = Verb::kMaintain;
  }
}

}  // namespace

ApiMenu plain_menu(bool deletes, bool maintains) {
  ApiMenu menu{.methods = {{ApiVerb::kPut}, {ApiVerb::kGet}}};
  if (deletes) menu.methods.push_back({ApiVerb::kDelete});
  if (maintains) menu.methods.push_back({ApiVerb::kMaintain});
  menu.offer.is_in_folder = menu.offer.is_owned = menu.offer.takes_stretches = true;
  menu.contract = model::contract_of(menu.offer, {.claims = {Guarantee::kReadYourWrites}});
  menu.pools.families = {key_families().front()};
  menu.pools.unusual_values = {std::string(kPlainValueBytesMax, 'x')};
  return menu;
}

CallScript lowered(const CallScript& script, LoweredValues values) {
  CallScript plain;
  bool has_settled = false;
  for (ScriptEntry entry : script) {
    if (entry.invocation.verb == ApiVerb::kSettle) {
      has_settled = true;
      continue;
    }
    if (entry.is(Verb::kInvoke)) {
      lower_call(values, entry);
      if (has_settled) entry.kind = ScriptEntry::Kind::kFinalRead;
      // A fault between calls may have ended the client's session.
      entry.reconnects = !has_settled && !plain.empty() && !plain.back().is_call();
    }
    plain.push_back(std::move(entry));
  }
  return plain;
}

Invocation raised(const ScriptEntry& entry) {
  if (entry.is(Verb::kInvoke)) return entry.invocation;
  std::vector<Datum> arguments;
  arguments.reserve(entry.steps.size() + 1);
  for (const ScriptStep& step : entry.steps) arguments.emplace_back(step.key);
  if (entry.is(Verb::kPut)) arguments.emplace_back(entry.steps[0].value.value_or(""));
  Invocation call;
  if (entry.kind == ScriptEntry::Kind::kCall) {
    call = invocation_of(row_of(entry.verb).name).value_or(call);
  }
  call.arguments = Datum::of_list(std::move(arguments));
  if (entry.is(Verb::kGetMany)) call.arguments = Datum::of_list({call.arguments});
  return call;
}

}  // namespace causalcheck
