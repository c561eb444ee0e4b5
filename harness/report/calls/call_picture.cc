#include "harness/report/calls/call_picture.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "checker/model/table_offer.h"
#include "harness/report/calls/canvas.h"
#include "harness/report/calls/network_picture.h"
#include "harness/report/markup.h"

namespace causalcheck {
namespace {

using pictures::Canvas;
using pictures::kLineHeight;
using pictures::kMargin;

std::string lane_of(const ShownCall& call) {
  if (call.kind == ShownCall::Kind::kFault) return "faults";
  return call.kind == ShownCall::Kind::kFinalRead ? "at the end" : "client " + call.client;
}

/// A bar of the timeline. Its ends are places in the order of all ends.
struct Bar {
  const ShownCall* call = nullptr;
  std::size_t from = 0;
  std::size_t to = 0;
};

std::vector<Bar> bars_of(const std::vector<ShownCall>& calls) {
  std::vector<Bar> bars;
  std::multimap<Position, std::size_t*> ends;
  bars.reserve(calls.size());
  for (const ShownCall& call : calls) {
    if (call.kind == ShownCall::Kind::kGap || call.kind == ShownCall::Kind::kOutput) continue;
    Bar& bar = bars.emplace_back(Bar{&call});
    ends.emplace(call.start, &bar.from);
    ends.emplace(std::max(call.start, call.end), &bar.to);
  }
  std::size_t place = 0;
  for (const auto& [position, end] : ends) *end = place++;
  return bars;
}

/// Where a call is drawn.
struct Placed {
  double left = 0;
  double right = 0;
  double y = 0;
};

void draw_links(const std::vector<ShownLink>& links, std::map<Position, Placed> placed,
                Canvas& canvas) {
  for (const ShownLink& link : links) {
    const Placed& from = placed[link.from];
    const Placed& to = placed[link.to];
    canvas.link(from.right, from.y, to.left, to.y, to_string(link.why));
  }
}

/// One client's calls below each other, with the faults between them.
void draw_sequence(const std::vector<Bar>& bars, Canvas& canvas) {
  double y = kMargin;
  for (const Bar& bar : bars) {
    const ShownCall& call = *bar.call;
    const double width = Canvas::width_of(call.text) + 12;
    canvas.box(kMargin, y, width, kLineHeight * 1.2, call.is_involved,
               call.kind == ShownCall::Kind::kFault);
    canvas.label(kMargin + 6, y + kLineHeight * 0.6, call.text);
    y += kLineHeight * 1.5;
    if (call.expected.empty()) continue;
    canvas.label(kMargin + 6, y + kLineHeight * 0.3, "expected " + call.expected, true);
    y += kLineHeight;
  }
  canvas.note(kMargin, y + kLineHeight / 2, "time runs down");
}

void draw_timeline(const Counterexample& shown, Canvas& canvas) {
  constexpr double kLeft = 110;
  const double least_step = shown.links.empty() ? 10 : 38;
  constexpr double kPadding = 6;
  constexpr double kRowHeight = 2.6 * kLineHeight;
  const std::vector<Bar> bars = bars_of(shown.calls);
  // Only the order of the ends has a meaning, so each bar is as wide as its text.
  std::vector<double> x(2 * bars.size(), kLeft);
  for (std::size_t place = 1; place < x.size(); ++place) {
    x[place] = x[place - 1] + least_step;
    for (const Bar& bar : bars) {
      if (bar.to != place) continue;
      const double text = std::max(Canvas::width_of(bar.call->text),
                                   Canvas::width_of("expected " + bar.call->expected));
      x[place] = std::max(x[place], x[bar.from] + text + 2 * kPadding);
    }
  }
  // Lanes say nothing of one client, and would push the failing call off the screen.
  constexpr double kScreenWidth = 900;
  std::set<std::string> clients;
  for (const Bar& bar : bars) clients.insert(bar.call->client);
  clients.erase("");
  if (clients.size() == 1 && shown.links.empty() && x.back() > kScreenWidth)
    return draw_sequence(bars, canvas);
  // A lane has another row wherever its bars overlap, as faults may.
  std::map<std::string, std::vector<std::vector<const Bar*>>> lanes;
  for (const Bar& bar : bars) {
    auto& rows = lanes[(bar.call->client.empty() ? "~" : " ") + lane_of(*bar.call)];
    const auto free =
        std::ranges::find_if(rows, [&](const auto& row) { return row.back()->to < bar.from; });
    (free == rows.end() ? rows.emplace_back() : *free).push_back(&bar);
  }
  std::map<Position, Placed> placed;
  double y = kMargin;
  for (const auto& [name, rows] : lanes) {
    canvas.label(kMargin, y + kLineHeight * 0.7, shortened(name.substr(1), 11));
    for (const std::vector<const Bar*>& row : rows) {
      for (const Bar* const bar : row) {
        const ShownCall& call = *bar->call;
        canvas.box(x[bar->from], y, x[bar->to] - x[bar->from], kLineHeight * 1.4, call.is_involved,
                   call.kind == ShownCall::Kind::kFault);
        canvas.label(x[bar->from] + kPadding, y + kLineHeight * 0.7, call.text);
        placed[call.start] = {x[bar->from], x[bar->to], y + kLineHeight * 0.7};
        if (call.expected.empty()) continue;
        canvas.label(x[bar->from] + kPadding, y + kLineHeight * 1.9, "expected " + call.expected,
                     true);
      }
      y += kRowHeight;
    }
  }
  draw_links(shown.links, std::move(placed), canvas);
  canvas.label(kLeft, y, "time runs to the right; a bar lasts from a call to its return");
}

std::string edge_label(const TransactionEdge& edge, const History& history) {
  const std::string& key = history.topics[history.operations[edge.to].topic];
  const std::string label = [&]() -> std::string {
    switch (edge.kind) {
      case DependencyKind::kWriteRead:
        return "its write of " + key + " is read by";
      case DependencyKind::kWriteWrite:
        return "its write of " + key + " is overwritten by";
      case DependencyKind::kReadWrite:
        return "its read of " + key + " misses the write of";
      case DependencyKind::kSession:
        return "its client goes on with";
      default:
        return "it ends before the start of";
    }
  }();
  return std::string(to_string(edge.kind)) + (edge.assumed ? " (assumed): " : ": ") + label;
}

void draw_cycle(const std::vector<ShownCall>& calls, const std::vector<TransactionEdge>& cycle,
                const History& history, Canvas& canvas) {
  constexpr double kPadding = 10;
  constexpr double kBendStep = 22;
  std::vector<const ShownCall*> boxes;
  double width = 0;
  for (const TransactionEdge& edge : cycle) {
    const auto call = std::ranges::find_if(calls, [&](const ShownCall& one) {
      return std::ranges::count(one.operations, edge.from) > 0;
    });
    if (call == calls.end()) continue;
    boxes.push_back(&*call);
    for (const std::string& step : call->steps) width = std::max(width, Canvas::width_of(step));
    if (call->steps.empty()) width = std::max(width, Canvas::width_of(call->text));
  }
  const auto title_of = [&](const ShownCall& call) {
    const std::uint32_t number = history.operations[call.operations.front()].transaction;
    return number == 0 ? lane_of(call) : fmt::format("transaction {} of {}", number, call.client);
  };
  for (const ShownCall* const call : boxes)
    width = std::max(width, Canvas::width_of(title_of(*call)));
  width += 2 * kPadding;
  std::map<OperationIndex, double> line_of;
  double y = kMargin;
  for (const ShownCall* const call : boxes) {
    const std::vector<std::string> steps =
        call->steps.empty() ? std::vector{call->text} : call->steps;
    const double height = kLineHeight * static_cast<double>(steps.size() + 1) + kPadding;
    canvas.box(kMargin, y, width, height, false, false);
    canvas.label(kMargin + kPadding, y + kLineHeight * 0.7, title_of(*call));
    for (std::size_t i = 0; i < call->operations.size(); ++i) {
      const OperationIndex operation = call->operations[i];
      const std::size_t line = std::min(i, steps.size() - 1);
      line_of[operation] = y + kLineHeight * (1.7 + static_cast<double>(line));
      const bool is_on_an_edge = std::ranges::any_of(
          cycle, [&](const auto& edge) { return edge.from == operation || edge.to == operation; });
      if (line == i) canvas.label(kMargin + kPadding, line_of[operation], steps[i], is_on_an_edge);
    }
    y += height + kLineHeight;
  }
  // Each label stands to the right of all edges, on the line from which its edge leaves.
  const double right = kMargin + width;
  const double labels = right + kBendStep * static_cast<double>(cycle.size()) + kPadding;
  for (std::size_t i = 0; i < cycle.size(); ++i) {
    const TransactionEdge& edge = cycle[i];
    const double from = line_of[edge.from];
    canvas.arrow(right, from + 3, line_of[edge.to] - 3,
                 right + kBendStep * static_cast<double>(i + 1), edge.assumed);
    const ShownCall* const next = boxes.empty() ? nullptr : boxes[(i + 1) % boxes.size()];
    canvas.label(labels, from,
                 edge_label(edge, history) + (next == nullptr ? "" : ' ' + title_of(*next)));
  }
}

}  // namespace

std::string call_picture(const Counterexample& counterexample, const Violation& violation,
                         const History& history, SvgUse use, std::string_view id) {
  Canvas canvas;
  if (is_on_network(history)) {
    draw_network(counterexample, history, canvas);
  } else if (violation.cycle.empty()) {
    draw_timeline(counterexample, canvas);
  } else {
    draw_cycle(counterexample.calls, violation.cycle, history, canvas);
  }
  return canvas.finish(counterexample, use, id);
}

}  // namespace causalcheck
