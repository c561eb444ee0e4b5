#include "harness/cli/commands/replay/other_answer.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <vector>

#include "checker/explain.h"

namespace causalcheck::cli {
namespace {

using Calls = std::vector<const Operation*>;

/// The calls of each client in their order; what the drain found on each topic under its name.
std::map<std::string_view, Calls> calls_by_client(const History& history, bool drained) {
  std::map<std::string_view, Calls> calls;
  for (const Operation& o : history.operations) {
    if (o.is_drain() != drained) continue;
    calls[drained ? history.topics[o.topic] : history.clients[o.client]].push_back(&o);
  }
  for (auto& [who, theirs] : calls) {
    std::stable_sort(theirs.begin(), theirs.end(),
                     [](const Operation* a, const Operation* b) { return a->start < b->start; });
  }
  return calls;
}

/// Two runs of one plan, whose tables may number the same names differently.
struct Compared {
  const History& then;
  const History& now;

  [[nodiscard]] bool same_call(const Operation& a, const Operation& b) const {
    return a.kind == b.kind && then.topics[a.topic] == now.topics[b.topic] &&
           (!a.is_write() || a.is_delete == b.is_delete);
  }
  [[nodiscard]] bool same_answer(const Operation& a, const Operation& b) const {
    const bool open = a.end == kNever;
    if (open != (b.end == kNever)) return false;
    if (open) return true;
    const bool slots_count = then.declared.slots == Slots::kContiguous;
    if (a.outcome != b.outcome || (slots_count && a.slot != b.slot)) return false;
    return a.is_write() || (a.undecodable == b.undecodable && a.is_delete == b.is_delete &&
                            name(a, then) == name(b, now));
  }
  static std::string_view name(const Operation& o, const History& history) {
    return o.message == kNothing ? std::string_view() : history.messages[o.message];
  }
};

OtherAnswer told(const Compared& runs, const Operation& a, const Operation& b) {
  return {call_of(a, runs.then), answer_of(a, runs.then), answer_of(b, runs.now)};
}

std::optional<OtherAnswer> other_drain(const Compared& runs) {
  const auto then = calls_by_client(runs.then, true);
  auto now = calls_by_client(runs.now, true);
  for (const auto& [topic, lines] : then) {
    const Calls& others = now[topic];
    for (std::size_t i = 0; i < std::max(lines.size(), others.size()); ++i) {
      const bool both = i < lines.size() && i < others.size();
      if (both && runs.same_answer(*lines[i], *others[i])) continue;
      return OtherAnswer{"the final read of " + std::string(topic),
                         i < lines.size() ? answer_of(*lines[i], runs.then) : "nothing more",
                         i < others.size() ? answer_of(*others[i], runs.now) : "nothing more"};
    }
  }
  return std::nullopt;
}

}  // namespace

std::string OtherAnswer::sentence() const {
  return call + ": " + then + " in the recorded run, " + now + " now";
}

std::optional<OtherAnswer> first_other_answer(const History& then, const History& now) {
  const Compared runs{then, now};
  const auto calls_then = calls_by_client(then, false);
  auto calls_now = calls_by_client(now, false);
  const Operation* first = nullptr;
  const Operation* first_now = nullptr;
  bool calls_differ = false;
  for (const auto& [client, calls] : calls_then) {
    const Calls& others = calls_now[client];
    for (std::size_t i = 0; i < calls.size(); ++i) {
      if (i == others.size() || !runs.same_call(*calls[i], *others[i])) {
        calls_differ = true;
        break;
      }
      if (runs.same_answer(*calls[i], *others[i])) continue;
      if (first == nullptr || calls[i]->end < first->end) {
        first = calls[i];
        first_now = others[i];
      }
      break;
    }
  }
  if (first != nullptr) return told(runs, *first, *first_now);
  if (calls_differ) return std::nullopt;
  return other_drain(runs);
}

}  // namespace causalcheck::cli
