// A script gets its shape from the generator of campaigns, which knows which calls go together.
// Each distinct key or value in it is then replaced by a generated one, so calls that met on a key
// still do. A draft remembers those, and shrinks one by replacing it again in all its calls.
#include "adapters/folder/script_draft.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "checker/visible.h"
#include "harness/shrink/scripts/drop_elements.h"
#include "harness/shrink/scripts/simpler_invocations.h"
#include "harness/shrink/scripts/simpler_names.h"
#include "harness/shrink/scripts/simpler_scripts.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"

namespace causalcheck {
namespace {

/// Applies an edit to the parts of a call that one generator fills.
using CallParts = std::function<Invocation(const Invocation&, const DatumEdit&)>;

struct Generated {
  CallParts parts;
  rc::Shrinkable<Datum> datum;
};

struct Draft {
  Plan plan{};  // its script has all spans
  std::vector<Generated> generated{};
  std::shared_ptr<const ScriptRules> rules{};
};
using SharedDraft = std::shared_ptr<const Draft>;

std::string utf8_or_latin1(const std::string& text) {
  if (is_utf8(text)) return text;
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x80) encoded += static_cast<char>(0xC0 + byte / 0x40);
    encoded += byte < 0x80 ? c : static_cast<char>(0x80 + byte % 0x40);
  }
  return encoded;
}

rc::Shrinkable<Datum> generate_datum(const DatumGen& from, rc::Random& random, int size) {
  return rc::shrinkable::map(from.gen(random.split(), size),
                             [](const Datum& one) { return with_texts(one, &utf8_or_latin1); });
}

Invocation with_edited_argument(Invocation call, std::size_t place, const DatumEdit& edit) {
  std::vector<Datum> arguments = call.arguments.items();
  if (place < arguments.size()) arguments[place] = edit(arguments[place]);
  call.arguments = Datum::of_list(std::move(arguments));
  return call;
}

Invocation with_all_values(const TableOffer& offer, Invocation call, const DatumEdit& edit) {
  if (call.verb != ApiVerb::kOperation) return with_values(std::move(call), edit);
  const std::vector<Datum>& kinds = offer.operations[call.way].items();
  for (std::size_t place = 0; place < kinds.size(); ++place) {
    if (kinds[place] == "value") call = with_edited_argument(std::move(call), place, edit);
  }
  return call;
}

void edit_parts(const CallParts& parts, const DatumEdit& edit, CallScript& script) {
  for (ScriptEntry& entry : script) {
    if (entry.is(Verb::kInvoke)) entry.invocation = parts(entry.invocation, edit);
  }
}

std::set<Datum> distinct_parts(const CallParts& parts, CallScript script) {
  std::set<Datum> all;
  edit_parts(
      parts, [&all](const Datum& one) { return *all.insert(one).first; }, script);
  return all;
}

/// Keys keep their order, so that a range still covers the same ones.
void replace_distinct(const CallParts& parts, bool keeps_order,
                      const std::function<rc::Shrinkable<Datum>()>& generate, Draft& draft) {
  const std::set<Datum> old = distinct_parts(parts, draft.plan.script);
  std::vector<Datum> made;
  while (made.size() < old.size()) {
    draft.generated.push_back({parts, generate()});
    made.push_back(draft.generated.back().datum.value());
  }
  if (keeps_order) std::sort(made.begin(), made.end());
  std::map<Datum, Datum> names;
  for (const Datum& one : old) names.emplace(one, made[names.size()]);
  edit_parts(
      parts, [&names](const Datum& one) { return names.at(one); }, draft.plan.script);
}

/// The values of such a script have to be numbers.
bool has_counters(const CallScript& script) {
  return std::ranges::any_of(script, [](const ScriptEntry& entry) {
    return entry.invocation.verb == ApiVerb::kIncrement;
  });
}

bool is_inverted_range(const Datum& range) {
  const Datum& lower = range[range["gt"].is_null() ? "gte" : "gt"];
  const Datum& upper = range[range["lt"].is_null() ? "lte" : "lt"];
  return !lower.is_null() && !upper.is_null() && !(lower < upper);
}

bool is_within_limits(const Invocation& call, const ScriptRules& rules) {
  const Datum& first = call.arguments.at(0);
  const auto has_inverted = [](const Datum& step) { return is_inverted_range(step["range"]); };
  if (!rules.has_inverted_ranges &&
      (is_inverted_range(first) || std::ranges::any_of(first.items(), has_inverted)))
    return false;
  if (rules.has_repeats || !first.is_list()) return true;
  std::multiset<Datum> keys;
  visit_keys(call, [&keys](const Datum& key) { keys.insert(key); });
  return std::adjacent_find(keys.begin(), keys.end()) == keys.end();
}

/// Generated data may collide, and so make a call that a correct store need not take.
void drop_illegal_calls(Draft& draft) {
  const CallScript script = std::exchange(draft.plan.script, {});
  const auto is_in_namespace = [](const ScriptEntry& entry) {
    return entry.invocation.on.is_text();
  };
  // A key outside the namespaces might spell one inside.
  const bool may_alias =
      draft.rules->generators.keys && std::ranges::any_of(script, is_in_namespace);
  std::set<Datum> messages;  // the model tells them apart by their values
  for (const ScriptEntry& entry : script) {
    const Invocation& call = entry.invocation;
    const bool aliases =
        may_alias && call.on.is_null() && row_of(call.verb).reach != ApiReach::kNothing;
    bool repeats = false;
    if (row_of(call.verb).is_of_queue_or_log())
      visit_values(call, [&](const Datum& one) { repeats |= !messages.insert(one).second; });
    if (entry.is(Verb::kInvoke) && (aliases || repeats || !is_within_limits(call, *draft.rules)))
      continue;
    draft.plan.script.push_back(entry);
  }
}

SharedDraft with_script(const Draft& draft, CallScript script) {
  Draft changed = draft;
  changed.plan.script = std::move(script);
  drop_illegal_calls(changed);
  changed.plan.script = with_all_spans(with_least_spans(std::move(changed.plan.script)));
  return std::make_shared<const Draft>(std::move(changed));
}

StoreScript finished_script(const SharedDraft& draft) {
  Plan plan = draft->plan;
  plan.script = with_least_spans(std::move(plan.script));
  if (plan.script.empty())
    plan.script.push_back({.verb = Verb::kInvoke, .invocation = {ApiVerb::kClose}});
  fit_to_script(plan);
  return {std::move(plan)};
}

rc::Seq<SharedDraft> drafts_with(const SharedDraft& draft, std::vector<CallScript> scripts) {
  return rc::seq::map(rc::seq::fromContainer(std::move(scripts)), [draft](CallScript script) {
    return with_script(*draft, std::move(script));
  });
}

rc::Seq<SharedDraft> shorter_drafts(const SharedDraft& draft) {
  std::vector<std::pair<std::ptrdiff_t, std::ptrdiff_t>> stretches;
  drop_stretches(
      [&] { return draft->plan.script.size(); },
      [&](std::size_t first, std::size_t count) { stretches.emplace_back(first, first + count); });
  return rc::seq::map(rc::seq::fromContainer(std::move(stretches)), [draft](const auto& stretch) {
    CallScript script = draft->plan.script;
    script.erase(script.begin() + stretch.first, script.begin() + stretch.second);
    return with_script(*draft, std::move(script));
  });
}

rc::Seq<SharedDraft> drafts_with_plainer_call(const SharedDraft& draft, std::size_t place) {
  const CallScript& script = draft->plan.script;
  const auto is_of_call = [&](const auto& argument) {
    return belongs_to(argument, script[place].invocation);
  };
  if (std::ranges::any_of(draft->rules->generators.arguments, is_of_call)) return {};
  return rc::seq::concat(drafts_with(draft, smaller_at(script, place)),
                         drafts_with(draft, plainer_at(script, place)));
}

/// Leaves alone what the user's generators have made.
rc::Seq<SharedDraft> drafts_with_plainer_data(const SharedDraft& draft) {
  const CallScript& script = draft->plan.script;
  const ScriptGenerators& generators = draft->rules->generators;
  if (!generators.arguments.empty()) return {};
  std::vector<CallScript> all = with_smaller_numbers(script, draft->rules->offer);
  const auto add = [&all](const std::vector<CallScript>& more) {
    all.insert(all.end(), more.begin(), more.end());
  };
  if (!generators.keys) add(with_plain_keys(script));
  if (!generators.values && !has_counters(script)) add(with_plain_values(script));
  return drafts_with(draft, std::move(all));
}

rc::Seq<SharedDraft> drafts_with_smaller_datum(const SharedDraft& draft, std::size_t index) {
  const Generated& one = draft->generated[index];
  const Datum old = one.datum.value();
  if (!distinct_parts(one.parts, draft->plan.script).contains(old)) return {};
  return rc::seq::map(one.datum.shrinks(),
                      [draft, index, old](const rc::Shrinkable<Datum>& smaller) {
                        Draft changed = *draft;
                        changed.generated[index].datum = smaller;
                        edit_parts(
                            changed.generated[index].parts,
                            [&](const Datum& part) { return part == old ? smaller.value() : part; },
                            changed.plan.script);
                        return with_script(changed, changed.plan.script);
                      });
}

rc::Seq<SharedDraft> smaller_drafts(const SharedDraft& draft) {
  const auto for_each = [&draft](std::size_t count,
                                 rc::Seq<SharedDraft> (*drafts)(const SharedDraft&, std::size_t)) {
    return rc::seq::mapcat(rc::seq::range<std::size_t>(0, count),
                           [draft, drafts](std::size_t i) { return drafts(draft, i); });
  };
  return rc::seq::filter(
      rc::seq::concat(shorter_drafts(draft),
                      for_each(draft->plan.script.size(), &drafts_with_plainer_call),
                      drafts_with_plainer_data(draft),
                      for_each(draft->generated.size(), &drafts_with_smaller_datum)),
      [draft](const SharedDraft& other) {
        return other->plan.script != draft->plan.script &&
               validate(finished_script(other).plan).has_value();
      });
}

}  // namespace

bool belongs_to(const ScriptGenerators::Argument& argument, const Invocation& call) {
  return argument.method == call.method() ||
         argument.method == (call.verb == ApiVerb::kOperation ? std::string_view(call.way)
                                                              : row_of(call.verb).name);
}

rc::Shrinkable<StoreScript> shrinkable_script(Plan drawn, const ScriptRules& rules,
                                              rc::Random random, int size) {
  Draft draft{std::move(drawn), {}, std::make_shared<const ScriptRules>(rules)};
  const auto source = [&](const DatumGen& from) {
    return std::bind_front(&generate_datum, from, std::ref(random), size);
  };
  if (const auto& keys = rules.generators.keys) {
    const auto parts = [offer = rules.offer](const Invocation& call, const DatumEdit& edit) {
      return with_all_keys(call, offer, edit);
    };
    replace_distinct(parts, true, source(*keys), draft);
  }
  if (const auto& values = rules.generators.values; values && !has_counters(draft.plan.script)) {
    replace_distinct(std::bind_front(&with_all_values, rules.offer), false, source(*values), draft);
  }
  for (const ScriptGenerators::Argument& argument : rules.generators.arguments) {
    const CallParts parts = [argument](const Invocation& call, const DatumEdit& edit) {
      return belongs_to(argument, call) ? with_edited_argument(call, argument.place, edit) : call;
    };
    const auto generate = [&](const Datum&) {
      draft.generated.push_back({parts, generate_datum(argument.from, random, size)});
      return draft.generated.back().datum.value();
    };
    edit_parts(parts, generate, draft.plan.script);
  }
  return rc::shrinkable::map(
      rc::shrinkable::shrinkRecur(with_script(draft, draft.plan.script), &smaller_drafts),
      &finished_script);
}

}  // namespace causalcheck
