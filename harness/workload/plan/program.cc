#include "harness/workload/plan/program.h"

#include <fmt/format.h>

#include <algorithm>

namespace causalcheck {

std::string program_text(const CallProgram& program) {
  std::string text;
  for (const std::vector<ListedCall>& calls : program) {
    if (!text.empty()) text += ',';
    if (calls.empty()) text += '-';
    for (const ListedCall& call : calls) {
      text += static_cast<char>(call.kind);
      if (call.topic > 0) text += std::to_string(call.topic);
    }
  }
  return text;
}

Attempt<CallProgram> parse_program(std::string_view text) {
  const auto is_call = [](char c) { return std::string_view("wrdc").contains(c); };
  CallProgram program(1);
  char last = ',';
  for (std::size_t at = 0; at < text.size(); last = text[at++]) {
    const char c = text[at];
    if (c == ',') {
      program.emplace_back();
    } else if (is_call(c) && last != '-') {
      program.back().push_back({static_cast<ListedCall::Kind>(c), 0});
    } else if (c >= '0' && c <= '9' && is_call(last)) {
      program.back().back().topic = static_cast<std::uint8_t>(c - '0');
    } else if (c != '-' || last != ',') {
      return Refusal::because(fmt::format(
          "character {} does not fit; a program looks like wr,w1r: w writes, r reads, d deletes, c "
          "writes on a condition, a digit is the topic, a comma begins the next client",
          at + 1));
    }
    if (program.size() > kProgramClientsMax || calls_in(program) > kProgramCallsMax) {
      return Refusal::because(fmt::format("a program has {} clients and {} calls at most",
                                          kProgramClientsMax, kProgramCallsMax));
    }
  }
  if (calls_in(program) == 0) return Refusal::because("a program needs a call, as in wr,w");
  return program;
}

std::uint32_t calls_in(const CallProgram& program) {
  std::size_t count = 0;
  for (const std::vector<ListedCall>& calls : program) count += calls.size();
  return static_cast<std::uint32_t>(count);
}

std::uint32_t topics_in(const CallProgram& program) {
  std::uint32_t topics = 1;
  for (const std::vector<ListedCall>& calls : program) {
    for (const ListedCall& call : calls) topics = std::max(topics, call.topic + 1U);
  }
  return topics;
}

}  // namespace causalcheck
