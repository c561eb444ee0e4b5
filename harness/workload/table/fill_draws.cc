#include "harness/workload/table/fill_draws.h"

#include <cstdint>
#include <vector>

#include "harness/workload/table/tour_draws.h"

namespace causalcheck {
namespace {

// The next write would sync what a delete of many keys has left unsynced.
bool cut_after_range_delete(const ScriptDraws& with) {
  const std::vector<Invocation> deletes = range_deletes_of(with.menu);
  if (deletes.empty() || with.draws.one_in(2)) return false;
  with.calls.add_drawn_call(with.draws.pick(deletes), "A");
  with.faults.add_last_cut();
  return true;
}

}  // namespace

void fill_and_thin_out(const ScriptDraws& with, RunLayout& layout) {
  for (const std::size_t place : with.arguments.sweep()) {
    with.calls.add_call(first_way_of(with.menu, ApiVerb::kPut), "A").arguments =
        Datum::of_list({with.arguments.key_at(place), with.arguments.value()});
  }
  if (with.faults.restarts_process() && cut_after_range_delete(with)) return;
  if (!menu_has(with.menu, deleting_verb(with.menu)) || with.draws.one_in(3)) return;
  layout.length /= 2;
  if (with.draws.one_in(2)) with.calls.add_calls();
  const std::vector<std::size_t> places = with.arguments.sweep();
  const std::size_t count = places.size() * with.draws.between(3, 8) / 8;
  const std::size_t first = with.draws.one_in(2) ? 0 : with.draws.below(places.size() - count + 1);
  const auto deletes_per_call = static_cast<std::uint32_t>(2 + count / layout.length);
  for (std::size_t i = first; i < first + count; ++i) {
    with.calls.add_call(first_way_of(with.menu, deleting_verb(with.menu)), "A").arguments =
        Datum::of_list({with.arguments.key_at(places[i])});
    if (with.draws.one_in(deletes_per_call)) with.calls.add_next_call("A");
  }
}

}  // namespace causalcheck
