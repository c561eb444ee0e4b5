#include "harness/report/keys/keyed_picture.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <vector>

#include "harness/report/keys/keyed_words.h"
#include "harness/report/markup.h"

namespace causalcheck::keys {
namespace {

constexpr double kHead = 44;
constexpr double kRow = 46;
constexpr double kFoot = 14;
constexpr double kLane = 130;
constexpr double kBoxWidth = 52;
constexpr double kBoxHeight = 22;
constexpr double kCharacter = 7.1;
constexpr std::size_t kLabelCharactersMax = 15;
constexpr std::size_t kTextCharactersMax = 84;

/// A transaction in the picture.
struct Row {
  TransactionIndex transaction = 0;
  std::size_t lane = 0;
  std::set<OperationIndex> operations{};
};

struct Point {
  double x = 0;
  double y = 0;
};

class Drawing {
 public:
  Drawing(const Finding& finding, const KeyedHistory& history)
      : finding_(finding), words_(history) {
    for (const OperationIndex operation : finding.operations) add(operation);
    for (const Step& step : finding.steps) {
      involved_[step.from];
      involved_[step.to];
      if (step.read != kNoOperation) add(step.read);
      if (step.write != kNoOperation) add(step.write);
    }
    place_rows();
    std::size_t longest = 0;
    for (const Row& row : rows_) longest = std::max(longest, text_of(row).size());
    text_x_ = kLane * static_cast<double>(lanes_.size()) + 18;
    width_ = text_x_ + kCharacter * static_cast<double>(longest) + 16;
    height_ = kHead + kRow * static_cast<double>(rows_.size()) + kFoot;
  }

  std::string draw(SvgUse use, std::string_view id, std::string_view title,
                   std::string_view description) {
    out_ = svg_head(width_, height_, use, id, title, description);
    for (std::size_t lane = 0; lane < lanes_.size(); ++lane) {
      text({x(lane), 24}, "middle", "ink", without_middle(lanes_[lane], kLabelCharactersMax),
           R"( font-weight="600" font-size="14")");
      line({x(lane), kHead - 10}, {x(lane), height_ - kFoot / 2}, "line", "#8c959f", 1.2);
    }
    for (const Step& step : finding_.steps) arrow(step);
    for (std::size_t row = 0; row < rows_.size(); ++row) box(row);
    for (std::size_t step = 0; step < finding_.steps.size(); ++step) badge(step);
    return out_ + "</svg>\n";
  }

 private:
  void add(OperationIndex operation) {
    involved_[words_.transaction_of(operation)].insert(operation);
  }

  /// What comes first stands above, as far as the steps do not go round in a circle.
  void place_rows() {
    std::set<TransactionIndex> left;
    for (const auto& [transaction, operations] : involved_) left.insert(transaction);
    std::map<std::string, std::size_t> lane_of;
    while (!left.empty()) {
      const auto waits = [&](TransactionIndex transaction) {
        return std::any_of(finding_.steps.begin(), finding_.steps.end(), [&](const Step& step) {
          return step.to == transaction && step.from != transaction && left.contains(step.from);
        });
      };
      // The initial state has the largest index and nothing before it.
      auto next = std::find_if_not(left.begin(), left.end(), waits);
      if (left.contains(kInitialState)) next = left.find(kInitialState);
      if (next == left.end()) next = left.begin();
      const std::string lane =
          *next == kInitialState ? "initial state" : words_.session(words_.session_of(*next));
      const auto [at, is_new] = lane_of.emplace(lane, lanes_.size());
      if (is_new) lanes_.push_back(lane);
      row_of_[*next] = rows_.size();
      rows_.push_back({*next, at->second, involved_[*next]});
      left.erase(next);
    }
  }

  [[nodiscard]] static double x(std::size_t lane) {
    return kLane * (static_cast<double>(lane) + 0.5);
  }
  [[nodiscard]] Point at(TransactionIndex transaction) const {
    const std::size_t row = row_of_.at(transaction);
    return {x(rows_[row].lane), kHead + kRow * (static_cast<double>(row) + 0.5)};
  }

  /// "wrote x=1; read y=2"
  [[nodiscard]] std::string text_of(const Row& row) const {
    std::string text;
    for (const OperationIndex operation : row.operations) {
      if (!text.empty()) text += "; ";
      text += words_.done(operation);
      if (is_false(operation)) text += "  FALSE";
    }
    return shortened(text, kTextCharactersMax);
  }
  [[nodiscard]] bool is_false(OperationIndex operation) const {
    return finding_.reason != Reason::kCycle && !finding_.operations.empty() &&
           finding_.operations.front() == operation;
  }

  void text(Point at, std::string_view anchor, std::string_view kind, std::string_view words,
            std::string_view more = "") {
    const std::string_view colour = kind == "ink"          ? "#1c2128"
                                    : kind == "brokenfill" ? "#b3400a"
                                                           : "#fff";
    out_ += fmt::format(
        "<text x=\"{:.1f}\" y=\"{:.1f}\" text-anchor=\"{}\" class=\"cc-{}\" fill=\"{}\" "
        "direction=\"ltr\"{}>{}</text>\n",
        at.x, at.y, anchor, kind, colour, more, markup(words));
  }
  void line(Point a, Point b, std::string_view kind, std::string_view colour, double width,
            std::string_view more = "") {
    out_ += fmt::format(
        "<line x1=\"{:.1f}\" y1=\"{:.1f}\" x2=\"{:.1f}\" y2=\"{:.1f}\" class=\"cc-{}\" "
        "stroke=\"{}\" stroke-width=\"{}\"{}/>\n",
        a.x, a.y, b.x, b.y, kind, colour, width, more);
  }

  /// Where the line from `from` to `to` comes to the box around `to`.
  static Point edge_of_box(Point from, Point to) {
    const double dx = to.x - from.x;
    const double dy = to.y - from.y;
    const double across = dx == 0 ? 1e9 : (kBoxWidth / 2 + 2) / std::abs(dx);
    const double down = dy == 0 ? 1e9 : (kBoxHeight / 2 + 2) / std::abs(dy);
    const double part = std::min({across, down, 1.0});
    return {to.x - dx * part, to.y - dy * part};
  }

  void arrow(const Step& step) {
    const Point from = at(step.from);
    const Point to = at(step.to);
    if (step.from == step.to) return;
    const Point end = edge_of_box(from, to);
    const bool replaced = step.why == Link::kReplaced || step.why == Link::kReadWrite;
    line(edge_of_box(to, from), end, "cycle", "#0a5fb4", 2.5,
         replaced ? R"( stroke-dasharray="6 4")" : "");
    const double length = std::hypot(to.x - from.x, to.y - from.y);
    const double ux = (to.x - from.x) / length;
    const double uy = (to.y - from.y) / length;
    out_ += fmt::format(
        "<path d=\"M{:.1f} {:.1f} L{:.1f} {:.1f} L{:.1f} {:.1f}\" class=\"cc-cycle\" "
        "stroke=\"#0a5fb4\" stroke-width=\"2.5\" fill=\"none\"/>\n",
        end.x - 9 * ux - 5 * uy, end.y - 9 * uy + 5 * ux, end.x, end.y, end.x - 9 * ux + 5 * uy,
        end.y - 9 * uy - 5 * ux);
  }

  void badge(std::size_t number) {
    const Step& step = finding_.steps[number];
    const Point from = at(step.from);
    const Point to = at(step.to);
    // Not in the middle, where the arrow back may have its own.
    const Point place{from.x + 0.42 * (to.x - from.x), from.y + 0.42 * (to.y - from.y)};
    out_ += fmt::format(
        "<circle cx=\"{:.1f}\" cy=\"{:.1f}\" r=\"8.5\" class=\"cc-cyclefill\" fill=\"#0a5fb4\"/>\n",
        place.x, place.y);
    text({place.x, place.y + 4}, "middle", "onfill", std::to_string(number + 1),
         R"( font-size="11" font-weight="600")");
  }

  void box(std::size_t index) {
    const Row& row = rows_[index];
    const Point middle = at(row.transaction);
    out_ += fmt::format(
        "<rect x=\"{:.1f}\" y=\"{:.1f}\" width=\"{}\" height=\"{}\" rx=\"4\" class=\"cc-node "
        "cc-hole\" fill=\"#fff\" stroke=\"#1c2128\" stroke-width=\"1.6\"/>\n",
        middle.x - kBoxWidth / 2, middle.y - kBoxHeight / 2, kBoxWidth, kBoxHeight);
    if (row.transaction != kInitialState) {
      text({middle.x, middle.y + 4.5}, "middle", "ink",
           std::to_string(words_.number(row.transaction)), R"( font-weight="600")");
    }
    const bool broken = std::any_of(row.operations.begin(), row.operations.end(),
                                    [this](OperationIndex o) { return is_false(o); });
    text({text_x_, middle.y + 4.5}, "start", broken ? "brokenfill" : "ink", text_of(row));
  }

  const Finding& finding_;
  const KeyedWords words_;
  std::map<TransactionIndex, std::set<OperationIndex>> involved_{};
  std::map<TransactionIndex, std::size_t> row_of_{};
  std::vector<Row> rows_{};
  std::vector<std::string> lanes_{};
  double text_x_ = 0;
  double width_ = 0;
  double height_ = 0;
  std::string out_{};
};

}  // namespace

std::string finding_svg(Guarantee guarantee, const Finding& finding, const KeyedHistory& history,
                        SvgUse use, std::string_view id) {
  const KeyedWords words(history);
  return Drawing(finding, history)
      .draw(use, id, std::string(to_string(guarantee)) + " breaks",
            words.sentence(guarantee, finding) + ".");
}

}  // namespace causalcheck::keys
