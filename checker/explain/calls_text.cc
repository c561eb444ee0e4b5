// The calls of a counterexample as text: calls_text of checker/explain/counterexample.h.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "checker/explain/counterexample.h"

namespace causalcheck {
namespace {

constexpr std::size_t kTableWidthMax = 100;
constexpr std::size_t kBetweenColumns = 3;

bool is_of_client(const ShownCall& call) { return call.kind == ShownCall::Kind::kCall; }

bool calls_overlap(const ShownCall& a, const ShownCall& b) {
  return is_of_client(a) && is_of_client(b) && a.client != b.client && a.start < b.end &&
         b.start < a.end;
}

std::size_t characters_in(const std::string& text) {
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](char c) { return (c & 0xC0) != 0x80; }));
}

std::string expectation(const ShownCall& call) {
  return call.expected.empty() ? "" : "   <- expected " + call.expected;
}

std::string whole_line(const ShownCall& call) {
  if (call.kind == ShownCall::Kind::kOutput) return "    " + call.text;
  return (call.kind == ShownCall::Kind::kFinalRead ? "at the end: " : "") + call.text;
}

std::string one_below_another(const std::vector<ShownCall>& calls, bool names_clients) {
  std::string text;
  for (const ShownCall& call : calls) {
    text +=
        "  " + (names_clients && is_of_client(call) ? call.client + ": " : "") + whole_line(call);
    std::set<std::string> others;
    for (const ShownCall& other : calls) {
      if (calls_overlap(call, other)) others.insert(other.client);
    }
    for (const std::string& other : others) {
      text += (other == *others.begin() ? "   (overlaps " : ", ") + other;
    }
    text += (others.empty() ? "" : ")") + expectation(call) + '\n';
  }
  return text;
}

/// Each line has its time, and each call its node.
std::string on_network(const std::vector<ShownCall>& calls) {
  const auto time_of = [](const ShownCall& call) {
    return call.ms ? Datum::of_number(*call.ms).json() + " ms" : "";
  };
  std::size_t width = 0;
  for (const ShownCall& call : calls) width = std::max(width, time_of(call).size());
  std::string text;
  std::string last_time;
  for (const ShownCall& call : calls) {
    const std::string time = time_of(call) == last_time ? "" : last_time = time_of(call);
    text +=
        std::string(2 + width - time.size(), ' ') + time +
        (call.kind == ShownCall::Kind::kMessage || call.kind == ShownCall::Kind::kNote ? "      "
                                                                                       : "  ");
    if (call.node && call.kind != ShownCall::Kind::kNote)
      text += call.client + " at n" + std::to_string(*call.node) + ": ";
    text += whole_line(call) + expectation(call) + '\n';
  }
  return text;
}

/// By client: where its column begins.
using Columns = std::map<std::string, std::size_t>;

std::string table_line(const Columns& columns, const std::map<std::string, std::string>& cells) {
  std::string line;
  for (const auto& [client, cell] : cells) {
    line.append(columns.at(client) - characters_in(line), ' ');
    line += cell;
  }
  return "  " + line;
}

std::string side_by_side(const std::vector<ShownCall>& calls, const Columns& columns) {
  std::map<std::string, std::string> cells;
  for (const auto& [client, column] : columns) cells[client] = "client " + client;
  std::string text = table_line(columns, cells) + '\n';
  bool has_open_calls = false;
  for (auto first = calls.begin(); first != calls.end();) {
    if (!is_of_client(*first)) {
      text += "  " + whole_line(*first) + expectation(*first) + '\n';
      ++first;
      continue;
    }
    cells.clear();
    for (auto earlier = calls.begin(); earlier != first; ++earlier) {
      if (calls_overlap(*earlier, *first)) cells[earlier->client] = "  |";
    }
    const ShownCall* wrong = nullptr;
    auto next = first;
    do {
      cells[next->client] = next->text;
      if (!next->expected.empty()) wrong = &*next;
      ++next;
    } while (next != calls.end() &&
             std::all_of(first, next, [&](const auto& one) { return calls_overlap(one, *next); }));
    has_open_calls = has_open_calls || std::cmp_greater(cells.size(), next - first);
    text += table_line(columns, cells);
    if (wrong != nullptr) {
      text += cells.size() == 1 ? expectation(*wrong)
                                : "   <- " + wrong->client + " expected " + wrong->expected;
    }
    text += '\n';
    first = next;
  }
  return text + "  (calls on one line overlap" +
         (has_open_calls ? "; | marks a call that has not returned yet)\n" : ")\n");
}

}  // namespace

std::string calls_text(const std::vector<ShownCall>& calls) {
  if (std::ranges::any_of(calls, [](const ShownCall& call) { return call.ms.has_value(); }))
    return on_network(calls);
  Columns columns;
  bool has_overlaps = false;
  for (const ShownCall& call : calls) {
    if (!is_of_client(call)) continue;
    std::size_t& width = columns[call.client];
    width = std::max({width, characters_in(call.text), characters_in("client " + call.client)});
    has_overlaps = has_overlaps || std::ranges::any_of(calls, [&](const ShownCall& other) {
                     return calls_overlap(call, other);
                   });
  }
  std::size_t width = 0;
  for (auto& [client, column] : columns) {
    const std::size_t own = std::exchange(column, width);
    width += own + kBetweenColumns;
  }
  if (has_overlaps && width <= kTableWidthMax) return side_by_side(calls, columns);
  return one_below_another(calls, columns.size() > 1);
}

}  // namespace causalcheck
