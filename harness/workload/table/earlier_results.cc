#include "harness/workload/table/earlier_results.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "harness/backend.h"

namespace causalcheck {

void EarlierResults::note(const ApiCall& call) {
  if (call.invocation.handle == 0 || call.invocation.keeps_handle()) return;
  by_handle_[call.invocation.handle] = call.reply.is_ok() ? call.reply.result : Datum();
}

std::optional<Invocation> EarlierResults::resolved(Invocation call) const {
  if (!call.uses_results()) return call;
  std::vector<Datum> arguments = call.arguments.items();
  for (Datum& argument : arguments) {
    const std::optional<std::uint32_t> handle = handle_behind(argument);
    if (!handle) continue;
    const auto found = by_handle_.find(*handle);
    if (found == by_handle_.end() || found->second.is_null()) return std::nullopt;
    argument = found->second;
    if (row_of(call.verb).is_on_log() && !argument.is_number()) {
      throw AdapterMisuse(
          "commit and commitMany have to return the offset of their first record "
          "as a number, not " +
          brief_text(argument));
    }
  }
  call.arguments = Datum::of_list(std::move(arguments));
  return call;
}

std::span<ApiCall> calls_without_dependency(std::span<ApiCall> calls) {
  std::set<std::uint32_t> handles;
  std::uint64_t open_until = 0;
  std::size_t quiet = 0;  // the last call that began while no other was open
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const Invocation& call = calls[i].invocation;
    if (calls[i].start > open_until) quiet = i;
    const auto is_pending = [&](const Datum& argument) {
      return handles.contains(handle_behind(argument).value_or(0));
    };
    if (quiet > 0 && call.uses_results() && std::ranges::any_of(call.arguments.items(), is_pending))
      return calls.first(quiet);
    if (call.handle != 0) handles.insert(call.handle);
    open_until = std::max(open_until, calls[i].end);
  }
  return calls;
}

}  // namespace causalcheck
