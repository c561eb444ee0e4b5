#include "checker/history.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <map>

namespace causalcheck {

const FaultWindow* failure_in(const History& history) {
  for (const FaultWindow& fault : history.faults) {
    if (fault.is_failure) return &fault;
  }
  return nullptr;
}

// The steps of one call start together, or one right after another.
const RecordedCall* call_with(const Operation& operation, const History& history) {
  auto call = std::ranges::upper_bound(history.calls, operation.start, {}, &RecordedCall::start);
  if (call == history.calls.begin()) return nullptr;
  --call;
  const bool is_own = operation.is_drain() ? call->client.empty()
                                           : call->client == history.clients[operation.client];
  return is_own && (call->end == 0 || operation.start <= call->end) ? &*call : nullptr;
}

Incarnation incarnation_of(std::string_view label) {
  const std::size_t tilde = label.rfind('~');
  if (tilde == std::string_view::npos) return {label, 1};
  const std::string_view digits = label.substr(tilde + 1);
  std::uint32_t number = 0;
  const auto [rest, error] = std::from_chars(digits.begin(), digits.end(), number);
  if (error != std::errc{} || rest != digits.end() || number < 2) return {label, 1};
  return {label.substr(0, tilde), number};
}

std::vector<bool> live_clients(const History& history) {
  std::map<std::string_view, std::uint32_t> newest;
  for (const std::string& label : history.clients) {
    const Incarnation incarnation = incarnation_of(label);
    std::uint32_t& number = newest[incarnation.base];
    number = std::max(number, incarnation.number);
  }
  std::vector<bool> live;
  for (const std::string& label : history.clients) {
    const Incarnation incarnation = incarnation_of(label);
    live.push_back(newest[incarnation.base] == incarnation.number);
  }
  for (const Leave& leave : history.leaves) {
    if (leave.client < live.size()) live[leave.client] = false;
  }
  return live;
}

std::string client_label(ClientId index) {
  std::string label;
  for (std::uint64_t rest = std::uint64_t{index} + 1; rest > 0; rest = (rest - 1) / 26) {
    label.push_back(static_cast<char>('A' + (rest - 1) % 26));
  }
  std::reverse(label.begin(), label.end());
  return label;
}

std::string event_symbol(std::string_view label, std::uint32_t step) {
  std::string symbol(label);
  const char last = label.empty() ? '.' : label.back();
  const bool letter = (last >= 'A' && last <= 'Z') || (last >= 'a' && last <= 'z');
  if (!letter) symbol += '.';
  std::array<char, std::numeric_limits<std::uint32_t>::digits10 + 1> digits{};
  char* const end = std::to_chars(digits.begin(), digits.end(), step).ptr;
  symbol.append(digits.data(), static_cast<std::size_t>(end - digits.data()));
  return symbol;
}

}  // namespace causalcheck
