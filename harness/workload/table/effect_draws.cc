#include "harness/workload/table/effect_draws.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace causalcheck {
namespace {

class EffectProbes {
 public:
  EffectProbes(const ApiMenu& menu, ShapeDraws& draws, ArgumentDraws& arguments, CallScript& script)
      : menu_(menu), draws_(draws), arguments_(arguments), script_(script) {}

  void add_all() && {
    const std::vector<Invocation> chosen = choose([this](ApiVerb verb) { return can_probe(verb); });
    for (std::size_t i = 0; i < chosen.size(); ++i) add_probe(chosen[i], arguments_.keys()[i]);
  }

  void add_overwrites() && {
    // After a range delete, the other verbs would find nothing to delete.
    const bool deletes_ranges = draws_.one_in(3);
    std::vector<Invocation> chosen = choose([&](ApiVerb verb) {
      return can_probe(verb) && verb != ApiVerb::kBegin && verb != ApiVerb::kPutIfAbsent &&
             verb != ApiVerb::kGetOrPut && row_of(verb).group != ApiGroup::kUpdate &&
             (deletes_ranges || row_of(verb).reach != ApiReach::kStore);
    });
    for (std::size_t i = 0; i < chosen.size(); ++i) {
      const Datum& key = arguments_.keys()[i];
      const Datum old = arguments_.value();
      add(first_way(ApiVerb::kPut, {key, old}));
      chosen[i].arguments = Datum::of_list(arguments_for(chosen[i].verb, key, old));
    }
    for (Invocation& write : chosen) add(std::move(write));
  }

 private:
  using Await = ScriptEntry::Await;
  static constexpr double kTtlMs = 3'600'000;

  /// A method for each key, as long as there are any whose verb `fits`.
  [[nodiscard]] std::vector<Invocation> choose(const std::function<bool(ApiVerb)>& fits) {
    std::vector<Invocation> methods = menu_.methods;
    std::erase_if(methods, [&fits](const Invocation& one) { return !fits(one.verb); });
    std::vector<Invocation> chosen;
    while (!methods.empty() && chosen.size() < arguments_.keys().size()) {
      const Invocation method = draws_.pick(methods);
      // A range delete would remove what the probes before it have left.
      chosen.insert(deletes_range(method) ? chosen.begin() : chosen.end(), method);
      std::erase_if(methods, [&](const Invocation& one) {
        return one == method || (deletes_range(one) && deletes_range(method));
      });
    }
    return chosen;
  }

  [[nodiscard]] static bool deletes_range(const Invocation& method) {
    return row_of(method.verb).reach == ApiReach::kStore;
  }
  [[nodiscard]] static bool supports(const Datum& words, const char* word) {
    return words.is_null() || words.lists(word);
  }

  [[nodiscard]] bool can_probe(ApiVerb verb) const {
    const model::Contract& contract = menu_.contract;
    switch (verb) {
      case ApiVerb::kBegin:
        return true;
      case ApiVerb::kExpire:
        return false;
      case ApiVerb::kTransact:
        return supports(contract.steps, "put");
      default:
        return row_of(verb).writes && !row_of(verb).is_of_queue_or_log() &&
               verb != ApiVerb::kOperation && contract.allows(verb);
    }
  }

  /// Null if the key has to be empty. Three updates alone cannot add up to the value.
  [[nodiscard]] Datum value_before(ApiVerb verb) {
    if (verb == ApiVerb::kPutIfAbsent || verb == ApiVerb::kGetOrPut) return {};
    if (verb == ApiVerb::kAppend) return "text";
    if (verb != ApiVerb::kIncrement) return arguments_.value();
    if (!menu_.pools.puts_counters) return {};
    return menu_.contract.values == ValueType::kText ? Datum("10") : Datum::of_number(10);
  }

  [[nodiscard]] Datum step_on(const Datum& key, bool may_delete) {
    if (may_delete && draws_.one_in(2)) return Datum::of_object({{"key", key}, {"op", "delete"}});
    return Datum::of_object({{"key", key}, {"op", "put"}, {"value", arguments_.value()}});
  }

  /// Those with which `verb` changes `key`, if it holds `old`.
  [[nodiscard]] std::vector<Datum> arguments_for(ApiVerb verb, const Datum& key, const Datum& old) {
    switch (verb) {
      case ApiVerb::kPut:
      case ApiVerb::kPutIfAbsent:
      case ApiVerb::kGetOrPut:
        return {key, arguments_.value()};
      case ApiVerb::kPutIf:
        return {key, arguments_.value(), old};
      case ApiVerb::kPutExpiring:
        return {key, arguments_.value(), Datum::of_number(kTtlMs)};
      case ApiVerb::kIncrement:
        return {key, Datum::of_number(1)};
      case ApiVerb::kAppend:
        return {key, "+"};
      case ApiVerb::kPutMany:
        return {Datum::of_list({Datum::of_list({key, arguments_.value()})})};
      case ApiVerb::kDeleteMany:
        return {Datum::of_list({key})};
      case ApiVerb::kBatch:
        return {Datum::of_list({step_on(key, true)})};
      case ApiVerb::kTransact:
        return {Datum::of_list({step_on(key, supports(menu_.contract.steps, "delete"))})};
      case ApiVerb::kDeleteRange:
        if (!supports(menu_.contract.ranges, "gte")) return {Datum::of_object({})};
        return {Datum::of_object({{"gte", key}})};
      case ApiVerb::kClear:
        return {};
      default:
        return {key};
    }
  }

  void add_probe(const Invocation& method, const Datum& key) {
    const Datum old = value_before(method.verb);
    if (!old.is_null()) {
      add(first_way(ApiVerb::kPut, {key, old}));
      add(first_way(ApiVerb::kGet, {key}), Await::kLink);
    }
    const bool begins = method.verb == ApiVerb::kBegin;
    Invocation write = method;
    if (begins) write = {draws_.one_in(2) ? ApiVerb::kPut : ApiVerb::kDelete};
    write.arguments = Datum::of_list(arguments_for(write.verb, key, old));
    for (const Await how : {Await::kLink, Await::kLag, Await::kNo}) {
      begins ? add_transaction(method, write) : add(write);
      // Only a value that no other call gives shows that a getOrPut has written it.
      if (write.verb == ApiVerb::kGetOrPut)
        write.arguments = Datum::of_list(arguments_for(write.verb, key, old));
      if (how != Await::kNo) add(first_way(ApiVerb::kGet, {key}), how);
    }
  }

  void add_transaction(Invocation begin, Invocation step) {
    begin.handle = ++handles_;
    step.on = Datum::of_number(handles_);
    add(std::move(begin));
    add(std::move(step));
    add({.verb = ApiVerb::kCommit, .on = Datum::of_number(handles_)});
  }

  [[nodiscard]] Invocation first_way(ApiVerb verb, std::vector<Datum> given) const {
    Invocation call = *std::ranges::find(menu_.methods, verb, &Invocation::verb);
    call.arguments = Datum::of_list(std::move(given));
    return call;
  }

  void add(Invocation call, Await how = Await::kNo) {
    script_.push_back({.verb = Verb::kInvoke, .invocation = std::move(call), .awaits = how});
  }

  const ApiMenu& menu_;
  ShapeDraws& draws_;
  ArgumentDraws& arguments_;
  CallScript& script_;
  std::uint32_t handles_ = 0;
};

}  // namespace

void add_effect_probes(const ApiMenu& menu, ShapeDraws& draws, ArgumentDraws& arguments,
                       CallScript& script) {
  EffectProbes(menu, draws, arguments, script).add_all();
}

void add_overwrites(const ApiMenu& menu, ShapeDraws& draws, ArgumentDraws& arguments,
                    CallScript& script) {
  EffectProbes(menu, draws, arguments, script).add_overwrites();
}

}  // namespace causalcheck
