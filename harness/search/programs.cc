#include "harness/search/programs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

// One order of all lists, the longest first.
bool stands_before(const std::vector<ListedCall>& a, const std::vector<ListedCall>& b) {
  if (a.size() != b.size()) return a.size() > b.size();
  return std::ranges::lexicographical_compare(a, b, [](ListedCall x, ListedCall y) {
    return std::pair(y.kind, x.topic) < std::pair(x.kind, y.topic);
  });
}

bool writes_something(const CallProgram& program) {
  return std::ranges::any_of(program, [](const std::vector<ListedCall>& calls) {
    return std::ranges::any_of(calls,
                               [](ListedCall c) { return c.kind != ListedCall::Kind::kRead; });
  });
}

// Adds to `all` what `program` becomes with `left` more calls of `client` and those behind it.
void complete(const ProgramSpace& space, CallProgram& program, std::uint32_t client,
              std::uint32_t left, std::vector<CallProgram>& all) {
  if (all.size() > kProgramsMax) return;
  if (space.clients_alike && client > 0 && stands_before(program[client], program[client - 1]))
    return;
  if (left == 0) {
    if (writes_something(program)) all.push_back(program);
    return;
  }
  for (const ListedCall& call : space.alphabet) {
    program[client].push_back(call);
    complete(space, program, client, left - 1, all);
    program[client].pop_back();
  }
  if (client + 1 < space.clients) complete(space, program, client + 1, left, all);
}

}  // namespace

Attempt<std::vector<CallProgram>> all_programs(const ProgramSpace& space) {
  std::vector<CallProgram> all;
  for (std::uint32_t calls = 1; calls <= space.calls; ++calls) {
    const auto smaller = static_cast<std::ptrdiff_t>(all.size());
    CallProgram program(space.clients);
    complete(space, program, 0, calls, all);
    if (all.size() > kProgramsMax) {
      return Refusal::because(
          fmt::format("there are more than {} such programs; ask for {} at most",
                      grouped(kProgramsMax), counted(calls - 1, "call")));
    }
    std::ranges::stable_sort(all.begin() + smaller, all.end(), {}, callers_in);
  }
  return all;
}

std::uint32_t callers_in(const CallProgram& program) {
  return static_cast<std::uint32_t>(
      std::ranges::count_if(program, [](const auto& calls) { return !calls.empty(); }));
}

}  // namespace causalcheck
