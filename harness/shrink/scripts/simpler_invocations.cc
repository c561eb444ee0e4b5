#include "harness/shrink/scripts/simpler_invocations.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace causalcheck {
namespace {

constexpr std::size_t kItemsTriedSingly = 8;

Invocation with_argument(Invocation call, std::size_t place, Datum argument) {
  std::vector<Datum> arguments = call.arguments.items();
  arguments[place] = std::move(argument);
  call.arguments = Datum::of_list(std::move(arguments));
  return call;
}

// Never an empty list, which a store may refuse.
void add_shorter_lists(const Invocation& call, std::size_t place, std::vector<Invocation>& all) {
  const std::vector<Datum>& items = call.arguments.at(place).items();
  for (std::size_t stride = items.size() / 2; stride > 0; stride /= 2) {
    // Small parts go only from the end, which finds the length that the failure needs.
    const bool is_small = items.size() / stride > 2 * kItemsTriedSingly;
    for (std::size_t first = is_small ? items.size() - stride : 0; first < items.size();
         first += stride) {
      std::vector<Datum> rest = items;
      const auto from = rest.begin() + static_cast<std::ptrdiff_t>(first);
      rest.erase(from, from + static_cast<std::ptrdiff_t>(std::min(stride, items.size() - first)));
      all.push_back(with_argument(call, place, Datum::of_list(std::move(rest))));
    }
  }
}

/// Smaller sizes, the smallest first. What fails at one size may need another seed at the next.
std::vector<Invocation> smaller_generations(const Invocation& call) {
  constexpr int kSeedsTried = 8;
  const Datum& seed = call.arguments.at(0);
  const auto size = static_cast<int>(call.arguments.at(1).number());
  std::vector<Invocation> all;
  for (int smaller = 0; smaller < size; smaller += 1 + smaller / 2) {
    const Invocation sized = with_argument(call, 1, Datum::of_number(smaller));
    all.push_back(sized);
    for (int other = 0; other < kSeedsTried; ++other) {
      if (other != seed.number()) all.push_back(with_argument(sized, 0, Datum::of_number(other)));
    }
  }
  if (size > 0) all.push_back(with_argument(call, 1, Datum::of_number(size - 1)));
  return all;
}

}  // namespace

std::vector<Invocation> smaller_invocations(const Invocation& call) {
  const ApiVerbRow& row = row_of(call.verb);
  std::vector<Invocation> all;
  if (call.verb == ApiVerb::kCommitMany) add_shorter_lists(call, 1, all);
  if (row.argument_count() != 1 || row.takes(ApiArgument::kValue)) return all;
  add_shorter_lists(call, 0, all);
  const Datum& range = call.arguments.at(0);
  for (const auto& [name, value] : range.members()) {
    all.push_back(with_argument(call, 0, range.with(name, {})));
  }
  return all;
}

std::vector<Invocation> plainer_invocations(const Invocation& call) {
  std::vector<Invocation> all;
  const ApiVerbRow& row = row_of(call.verb);
  const Datum& item = call.arguments.at(0).at(0);
  if (call.verb == ApiVerb::kGenerate) return smaller_generations(call);
  if (call.verb == ApiVerb::kReadFrom)
    return {{ApiVerb::kRead, {}, Datum::of_list({call.arguments.at(0)})}};
  if (const Datum& records = call.arguments.at(1);
      call.verb == ApiVerb::kCommitMany && records.items().size() == 1) {
    return {{ApiVerb::kCommitRecord,
             {},
             Datum::of_list({call.arguments.at(0), records.at(0)}),
             {},
             call.handle}};
  }
  if (row.is_on_log()) return all;
  // The bare verb is the store's first way of it.
  if (row.takes_key_and_value() && call.verb != ApiVerb::kPut) {
    all.push_back(
        {ApiVerb::kPut, {}, Datum::of_list({call.arguments.at(0), call.arguments.at(1)}), call.on});
  }
  if (call.arguments.at(0).items().size() == 1 &&
      (row.takes(ApiArgument::kPairs) || item["op"] == "put")) {
    const Datum pair =
        row.takes(ApiArgument::kPairs) ? item : Datum::of_list({item["key"], item["value"]});
    all.push_back({ApiVerb::kPut, {}, pair, call.on});
  }
  if (call.on.is_text()) all.emplace_back(call).on = {};
  for (std::size_t i = 0; i < call.arguments.items().size(); ++i) {
    const Datum& given = call.arguments.at(i);
    const ApiArgument kind = row.argument(i);
    if (kind == ApiArgument::kFlag && given.is_true())
      all.push_back(with_argument(call, i, Datum::of_boolean(false)));
    if (kind == ApiArgument::kAmount && given.number() > 1)
      all.push_back(with_argument(call, i, Datum::of_number(1)));
    if (kind != ApiArgument::kMilliseconds) continue;
    for (const double ms : call.verb == ApiVerb::kWait ? std::vector<double>{13'000, 63'000}
                                                       : std::vector<double>{10'000, 60'000}) {
      if (ms < given.number()) all.push_back(with_argument(call, i, Datum::of_number(ms)));
    }
  }
  return all;
}

std::vector<Invocation> as_plain_calls(const Invocation& call) {
  const ApiVerbRow& row = row_of(call.verb);
  std::vector<Invocation> calls;
  const auto add = [&](ApiVerb verb, std::vector<Datum> arguments) {
    calls.push_back({verb, {}, Datum::of_list(std::move(arguments)), call.on});
  };
  if (row.is_on_log() || call.verb == ApiVerb::kGenerate) return {call};
  const Datum& first = call.arguments.at(0);
  if (row.takes_key_and_value()) add(ApiVerb::kPut, {first, call.arguments.at(1)});
  if (row.takes_only_key() && row.writes) add(ApiVerb::kDelete, {first});
  const bool takes_steps = has_steps(row.argument());
  for (const Datum& item : first.items()) {
    if (row.takes(ApiArgument::kPairs)) add(ApiVerb::kPut, item.items());
    if (row.takes(ApiArgument::kKeys) && row.writes) add(ApiVerb::kDelete, {item});
    if (takes_steps && item["op"] == "put") add(ApiVerb::kPut, {item["key"], item["value"]});
    if (takes_steps && item["op"] == "delete") add(ApiVerb::kDelete, {item["key"]});
  }
  if (!calls.empty() || (first.is_list() && row.writes)) return calls;
  calls.push_back(call);
  if (call.verb != ApiVerb::kOperation) calls.back().way.clear();
  return calls;
}

std::vector<CallScript> with_smaller_numbers(const CallScript& script, const TableOffer& offer) {
  std::vector<CallScript> all;
  for (std::size_t place = 0; place < script.size(); ++place) {
    const Invocation& call = script[place].invocation;
    if (call.verb != ApiVerb::kOperation) continue;
    for (std::size_t i = 0; i < call.arguments.items().size(); ++i) {
      const Datum& least = offer.operations[call.way].at(i)["min"];
      const double given = call.arguments.at(i).number();
      for (auto step = least.is_number() ? std::llround(given - least.number()) : 0; step > 0;
           step /= 2) {
        all.emplace_back(script)[place].invocation =
            with_argument(call, i, Datum::of_number(given - static_cast<double>(step)));
      }
    }
  }
  return all;
}

std::vector<CallScript> without_transactions(const CallScript& script) {
  const auto unwrap = [](const Datum& handle, CallScript& calls) {
    std::erase_if(calls, [&](const ScriptEntry& entry) {
      const Invocation& call = entry.invocation;
      return call.handle == handle.number() || (call.verb == ApiVerb::kCommit && call.on == handle);
    });
    for (ScriptEntry& entry : calls) {
      if (entry.invocation.on == handle) entry.invocation.on = {};
    }
  };
  std::vector<CallScript> all;
  for (const ScriptEntry& entry : script) {
    if (entry.invocation.verb != ApiVerb::kCommit) continue;
    if (all.empty()) all.push_back(script);
    unwrap(entry.invocation.on, all.front());
    if (all.size() <= kItemsTriedSingly) unwrap(entry.invocation.on, all.emplace_back(script));
  }
  return all;
}

CallScript with_first_handles(CallScript script) {
  std::map<double, std::uint32_t> numbers;
  const auto number_of = [&numbers](double old) {
    return numbers.try_emplace(old, static_cast<std::uint32_t>(numbers.size() + 1)).first->second;
  };
  std::set<std::uint32_t> taken;  // by a later call
  for (const ScriptEntry& entry : script) {
    for (const Datum& argument : entry.invocation.arguments.items())
      taken.insert(handle_behind(argument).value_or(0));
  }
  for (ScriptEntry& entry : script) {
    Invocation& call = entry.invocation;
    if (call.on.is_number()) call.on = Datum::of_number(number_of(call.on.number()));
    for (std::size_t i = 0; i < call.arguments.items().size(); ++i) {
      if (const std::optional<std::uint32_t> handle = handle_behind(call.arguments.at(i)))
        call = with_argument(call, i, result_of_handle(number_of(*handle)));
    }
    if (!call.keeps_handle() && !taken.contains(call.handle)) call.handle = 0;
    if (call.handle != 0) call.handle = number_of(call.handle);
  }
  return script;
}

}  // namespace causalcheck
