#include "harness/report/calls/network_picture.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "checker/explain/network_story.h"
#include "checker/model/table_offer.h"
#include "harness/store/network_steps.h"

namespace causalcheck {
namespace {

using pictures::Canvas;
using pictures::kLineHeight;
using pictures::kMargin;

constexpr double kFirstLane = 120;
constexpr double kLaneGap = 115;
constexpr double kLabelledRow = 22;
constexpr double kPlainRow = 3;
// A failure may follow thousands of heartbeats. The last ones are drawn.
constexpr std::size_t kPlainArrowsMax = 200;

/// Arrows run between the lanes, and all text stands in a column to their right.
class NetworkPicture {
 public:
  NetworkPicture(const Counterexample& shown, const History& history, Canvas& canvas)
      : shown_(shown),
        history_(history),
        canvas_(canvas),
        nodes_(std::clamp(offer_in(history).network->nodes, 1U, 16U)) {
    Position until = 0;
    for (const ShownCall& line : shown.calls) {
      if (line.kind == ShownCall::Kind::kOutput) continue;
      if (line.kind == ShownCall::Kind::kNote) {
        notes_.emplace(line.start, &line);
      } else if (line.ms) {
        lines_[line.start] = &line;
      }
      last_ms_ = std::max(last_ms_, line.ms.value_or(0));
      until = std::max({until, line.start, line.node && line.end != kNever ? line.end : 0});
    }
    for (const NetworkEvent& event : history.network_events) {
      if (event.at > until + 2) break;
      if (event.at <= until) last_ms_ = std::max(last_ms_, event.ms);
      if (event.kind == NetworkEvent::Kind::kSend) sends_[event.at] = &event;
      if (event.kind == NetworkEvent::Kind::kReceipt) receipts_.emplace(event.cause, &event);
    }
    leave_out_early_messages();
    lay_out();
  }

  void draw() {
    for (std::uint32_t node = 0; node < nodes_; ++node) {
      canvas_.label(x_of(node) - 8, kMargin + 4, node_name(node));
      canvas_.lane(x_of(node), kMargin + kLineHeight, bottom_, node_name(node));
    }
    for (const auto& [at, send] : sends_) draw_message(*send);
    for (const ShownLink& link : shown_.links) draw_link(link);
    double last_ms = -1;
    for (const auto& [y, line] : placed_) {
      if (std::exchange(last_ms, *line->ms) != *line->ms)
        canvas_.note(kMargin, y, fmt::format("{} ms", *line->ms));
      draw_line(*line, y);
    }
    canvas_.note(
        kMargin, bottom_ + kLineHeight,
        fmt::format(
            "time runs down; a cross marks a message that is lost or held{}",
            left_out_ == 0 ? "" : fmt::format("; {} earlier messages are left out", left_out_)));
  }

 private:
  [[nodiscard]] static double x_of(std::uint32_t node) { return kFirstLane + kLaneGap * node; }
  [[nodiscard]] double text_column() const { return x_of(nodes_ - 1) + 50; }

  void leave_out_early_messages() {
    std::size_t plain = 0;
    for (auto send = sends_.end(); send != sends_.begin();) {
      if (lines_.contains((--send)->first) || ++plain <= kPlainArrowsMax) continue;
      send = sends_.erase(send);
      ++left_out_;
    }
  }

  void lay_out() {
    std::map<Position, double> heights;
    const auto need = [&heights](Position at, double height) {
      heights[at] = std::max(heights[at], height);
    };
    for (const auto& [at, send] : sends_) need(at, kPlainRow);
    for (const auto& [sent, receipt] : receipts_) {
      if (sends_.contains(sent)) need(receipt->at, kPlainRow);
    }
    for (const auto& [at, line] : lines_) {
      need(at, kLabelledRow + (line->expected.empty() ? 0 : kLineHeight));
      if (line->node && line->end != kNever) need(line->end, 2 * kPlainRow);
    }
    for (const auto& [at, note] : notes_) need(at, 0);
    double y = kMargin + 1.5 * kLineHeight;
    for (const auto& [at, height] : heights) {
      for (auto [note, last] = notes_.equal_range(at); note != last; ++note, y += kLabelledRow)
        placed_[y + kLabelledRow / 2] = note->second;
      rows_[at] = y + std::min(height, kLabelledRow) / 2;
      if (lines_.contains(at)) placed_[rows_[at]] = lines_[at];
      y += height;
    }
    bottom_ = y + kLineHeight / 2;
  }

  void draw_message(const NetworkEvent& send) {
    const bool matters = lines_.contains(send.at);
    const std::string title = fmt::format("{} -> {} at {} ms: {}", node_name(send.from),
                                          node_name(send.to), send.ms, send.text);
    const Canvas::Point from{x_of(send.from), rows_[send.at]};
    const auto [first, last] = receipts_.equal_range(send.at);
    for (auto receipt = first; receipt != last; ++receipt) {
      canvas_.message(from, {x_of(send.to), rows_[receipt->second->at]}, matters,
                      Canvas::Fate::kReceived, title);
    }
    if (first == last)
      canvas_.message(from, {x_of(send.to) + (send.to >= send.from ? -40 : 40), from.y + kPlainRow},
                      matters,
                      is_on_its_way(send, last_ms_, history_) ? Canvas::Fate::kOnItsWay
                                                              : Canvas::Fate::kMissing,
                      title);
  }

  void draw_link(const ShownLink& link) {
    const auto from = lines_.find(link.from);
    const auto to = lines_.find(link.to);
    if (from == lines_.end() || to == lines_.end() || !from->second->node || !to->second->node)
      return;
    // From the end of the first call, so that it stays clear of that call's messages.
    const Position end = from->second->end;
    const bool changes_lane = from->second->node != to->second->node && end < link.to;
    canvas_.cause({x_of(*from->second->node), rows_[changes_lane ? end : link.from]},
                  {x_of(*to->second->node), rows_[link.to]}, to_string(link.why));
    canvas_.label(text_column() - 24, rows_[link.to], to_string(link.why), true);
  }

  void draw_line(const ShownCall& line, double y) {
    const bool is_note = line.kind == ShownCall::Kind::kNote;
    if (is_note) canvas_.box(x_of(line.node.value_or(0)) - 9, y - 3, 18, 6, false, false);
    if (is_note || line.kind == ShownCall::Kind::kMessage)
      return canvas_.note(text_column() + 16, y, shortened(line.text, pictures::kLabelMax));
    if (!line.node) {
      canvas_.box(kFirstLane - 20, y - 3, kLaneGap * (nodes_ - 1) + 40, 6, line.is_involved, true);
      return canvas_.label(text_column(), y, line.text, line.is_involved);
    }
    const double end = line.end == kNever ? bottom_ : rows_[line.end];
    canvas_.box(x_of(*line.node) - 4, y - 5, 8, end - y + 5, line.is_involved, line.end == kNever);
    canvas_.label(text_column(), y,
                  fmt::format("{} at {}: {}", line.client, node_name(*line.node), line.text));
    if (!line.expected.empty())
      canvas_.label(text_column(), y + kLineHeight, "expected " + line.expected, true);
  }

  const Counterexample& shown_;
  const History& history_;
  Canvas& canvas_;
  const std::uint32_t nodes_;
  std::map<Position, const ShownCall*> lines_{};
  std::multimap<Position, const ShownCall*> notes_{};
  std::map<double, const ShownCall*> placed_{};  // lines and notes, by their height
  std::map<Position, const NetworkEvent*> sends_{};
  std::multimap<Position, const NetworkEvent*> receipts_{};  // by their send
  std::map<Position, double> rows_{};
  double bottom_ = 0;
  double last_ms_ = 0;
  std::size_t left_out_ = 0;
};

}  // namespace

void draw_network(const Counterexample& shown, const History& history, Canvas& canvas) {
  NetworkPicture(shown, history, canvas).draw();
}

}  // namespace causalcheck
