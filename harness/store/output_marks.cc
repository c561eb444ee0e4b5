#include "harness/store/output_marks.h"

#include <algorithm>
#include <cstdio>
#include <iostream>

#include "checker/verdict.h"

namespace causalcheck {

std::string mark_of_call(const ApiCall& call) {
  const Invocation& made = call.invocation;
  return "call " + fingerprint({std::to_string(call.client), made.method(), made.on.json(),
                                made.arguments.json()});
}

std::span<ApiCall> calls_of_one_mark(std::span<ApiCall> calls) {
  std::uint64_t open_until = 0;
  for (std::size_t i = 0; i < calls.size() && !calls[i].is_in_burst; ++i) {
    if (i > 0 && calls[i].start > open_until) return calls.first(i);
    open_until = std::max(open_until, calls[i].end);
  }
  return calls;
}

void write_mark(std::string_view mark, int file) {
  std::cout.flush();
  std::fflush(stdout);
  // Without the mark, the next lines are only shown too early.
  static_cast<void>(::dprintf(file, "%s\n", std::string(kMarkStart).append(mark).c_str()));
}

}  // namespace causalcheck
