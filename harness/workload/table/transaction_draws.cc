#include "harness/workload/table/transaction_draws.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace causalcheck {
namespace {

// Enough for the dirty pages of a transaction to spill from a small cache.
constexpr std::size_t kLongTransactionMax = 300;

/// A transaction may lack any read, which is then skipped.
ApiVerb draw_step_verb(bool is_long, ShapeDraws& draws) {
  using enum ApiVerb;
  static const std::vector kUsual{kPut, kPut, kPut, kPut, kDelete, kDelete, kGet, kGet};
  static const std::vector kRare{kHas, kScan, kSize, kEntries};
  return draws.pick(draws.one_in(is_long ? 40 : 6) ? kRare : kUsual);
}

}  // namespace

void add_transaction_steps(const ApiMenu& menu, ShapeDraws& draws, ArgumentDraws& arguments,
                           CallScript& script) {
  const std::string client = script.back().client;
  const Datum handle = Datum::of_number(script.back().invocation.handle);
  const auto add = [&](Invocation call) {
    script.push_back({.verb = Verb::kInvoke, .invocation = std::move(call)});
    script.back().client = client;
  };
  const std::size_t keys = arguments.keys().size();
  const bool has_room = script.size() < kScriptEntriesMax / 2;
  const bool is_long =
      menu.pools.has_long_lists && keys > kFewKeysMax && has_room && draws.one_in(4);
  const std::vector<Datum>& rejected = menu.pools.rejected_puts;
  const std::size_t most = is_long ? std::min(2 * keys, kLongTransactionMax) : 7;
  for (std::uint32_t left = draws.below(most + 1); left > 0; --left) {
    const ApiVerb verb = draw_step_verb(is_long, draws);
    add({verb, {}, arguments.arguments_of(verb), handle});
    if (!rejected.empty() && draws.below(most) == 0) {
      add({ApiVerb::kPut, {}, draws.pick(rejected), handle});
    }
    if (!menu.contract.is_isolated || draws.below(most) > 1) continue;
    Invocation read = draws.pick(menu.methods);
    const ApiVerbRow& row = row_of(read.verb);
    if (!row.only_reads_map() || row.group == ApiGroup::kIndexRead ||
        row.takes(ApiArgument::kPrefix)) {
      read = *std::ranges::find(menu.methods, ApiVerb::kGet, &Invocation::verb);
    }
    read.arguments = arguments.arguments_of(read.verb);
    add(std::move(read));
  }
  add({.verb = draws.one_in(3) ? ApiVerb::kRollback : ApiVerb::kCommit, .on = handle});
}

}  // namespace causalcheck
