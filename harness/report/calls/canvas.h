#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numbers>
#include <string>
#include <string_view>

#include "checker/explain/counterexample.h"
#include "harness/report/conflict/conflict_svg.h"
#include "harness/report/markup.h"

namespace causalcheck::pictures {

inline constexpr double kMargin = 16;
inline constexpr double kLineHeight = 20;
inline constexpr double kGlyphWidth = 7.9;  // of a monospace font at 13 px
inline constexpr std::size_t kLabelMax = 72;

/// Shapes, and the size of the picture that holds them.
class Canvas {
 public:
  static double width_of(std::string_view label) {
    return kGlyphWidth * static_cast<double>(std::min(label.size(), kLabelMax));
  }

  /// `y` is the middle of its line.
  void label(double x, double y, std::string_view text, bool is_marked = false) {
    add(body_,
        "<text x=\"{:.0f}\" y=\"{:.0f}\" font-family=\"monospace\" class=\"{}\" fill=\"{}\"{}>{}"
        "</text>\n",
        x, y + 4, is_marked ? "cc-brokenfill" : "cc-ink", is_marked ? "#b00020" : "#111",
        is_marked ? " font-weight=\"bold\"" : "",
        markup(text.size() > kLabelMax ? shortened(text, kLabelMax - 3) : std::string(text)));
    extend(x + width_of(text), y + kLineHeight / 2);
  }

  void box(double x, double y, double width, double height, bool is_marked, bool is_dashed) {
    add(body_,
        "<rect x=\"{:.0f}\" y=\"{:.0f}\" width=\"{:.0f}\" height=\"{:.0f}\" rx=\"4\" fill=\"none\" "
        "class=\"{}\" stroke=\"{}\" stroke-width=\"{}\"{}/>\n",
        x, y, width, height, is_marked ? "cc-broken" : "cc-node", is_marked ? "#b00020" : "#111",
        is_marked ? 2.5 : 1.0, is_dashed ? " stroke-dasharray=\"4 3\"" : "");
    extend(x + width, y + height);
  }

  /// From (x, from) out to `bend` and back to (x, to), where it ends in a point.
  void arrow(double x, double from, double to, double bend, bool is_dashed) {
    add(body_,
        "<path d=\"M{0:.0f} {1:.0f}H{3:.0f}V{2:.0f}H{0:.0f}\" fill=\"none\" class=\"cc-broken\" "
        "stroke=\"#b00020\" stroke-width=\"1.5\"{4}/>\n"
        "<path d=\"M{0:.0f} {2:.0f}l9 -4v8z\" class=\"cc-brokenfill\" fill=\"#b00020\"/>\n",
        x, from, to, bend, is_dashed ? " stroke-dasharray=\"4 3\"" : "");
    extend(bend, std::max(from, to));
  }

  /// From (x, y) to the right, and into the left side of a box at (to_x, to_y).
  void link(double x, double y, double to_x, double to_y, std::string_view text) {
    add(body_,
        "<path d=\"M{0:.0f} {1:.0f}h8V{3:.0f}H{2:.0f}\" fill=\"none\" class=\"cc-broken\" "
        "stroke=\"#b00020\" stroke-width=\"1.5\"/>\n"
        "<path d=\"M{2:.0f} {3:.0f}l-9 -4v8z\" class=\"cc-brokenfill\" fill=\"#b00020\"/>\n",
        x, y, to_x, to_y);
    label(to_x - width_of(text) - 8, to_y - kLineHeight / 2, text, true);
  }

  struct Point {
    double x = 0;
    double y = 0;
  };

  void note(double x, double y, std::string_view text) {
    add(body_, "<text x=\"{:.0f}\" y=\"{:.0f}\" class=\"cc-soft\" fill=\"#555\">{}</text>\n", x,
        y + 4, markup(text));
    extend(x + 0.85 * kGlyphWidth * static_cast<double>(text.size()), y + kLineHeight / 2);
  }

  void lane(double x, double top, double bottom, std::string_view name) {
    add(body_,
        "<path d=\"M{:.0f} {:.0f}V{:.0f}\" class=\"cc-line\" stroke=\"#bbb\" stroke-width=\"2\" "
        "data-lane=\"{}\"/>\n",
        x, top, bottom, markup(name));
    extend(x, bottom);
  }

  enum class Fate : std::uint8_t { kReceived, kOnItsWay, kMissing };

  /// It ends in a cross if it is missing, and otherwise in a point. `title` shows under the
  /// pointer.
  void message(Point from, Point to, bool matters, Fate fate, std::string_view title) {
    const bool arrives = fate == Fate::kReceived;
    add(body_,
        "<g data-message=\"{}\" opacity=\"{}\"><title>{}</title>"
        "<path d=\"M{:.0f} {:.0f}{}{:.0f} {:.0f}\" fill=\"none\" class=\"cc-node\" stroke=\"#111\" "
        "stroke-width=\"{}\"{}/>",
        arrives                  ? "received"
        : fate == Fate::kMissing ? "missing"
                                 : "on-its-way",
        matters ? 1.0 : 0.25, markup(title), from.x, from.y,
        from.x == to.x ? fmt::format("Q{:.0f} {:.0f} ", from.x + 30, from.y) : "L", to.x, to.y,
        matters ? 1.5 : 1.0, arrives ? "" : " stroke-dasharray=\"5 3\"");
    if (fate != Fate::kMissing) {
      point(from, to, "cc-ink", "#111", matters ? 10 : 6);
    } else {
      add(body_,
          "<path d=\"M{:.0f} {:.0f}l10 10m-10 0l10 -10\" class=\"cc-broken\" stroke=\"#b00020\" "
          "stroke-width=\"2\"/>",
          to.x - 5, to.y - 5);
    }
    body_ += "</g>\n";
  }

  /// A link of a causal chain. It bends to the left, away from the labels.
  void cause(Point from, Point to, std::string_view rule) {
    const Point end{to.x - 6, to.y - 2};
    const Point bend{from.x == to.x ? from.x - 50 : (from.x + to.x) / 2,
                     from.x == to.x ? (from.y + to.y) / 2 : to.y + 14};
    add(body_,
        "<g data-cause=\"{}\"><path d=\"M{:.0f} {:.0f}Q{:.0f} {:.0f} {:.0f} {:.0f}\" fill=\"none\" "
        "class=\"cc-broken\" "
        "stroke=\"#b00020\" stroke-width=\"2.5\"/>",
        markup(rule), from.x - 4, from.y, bend.x, bend.y, end.x, end.y);
    point(bend, end, "cc-brokenfill", "#b00020", 11);
    body_ += "</g>\n";
  }

  [[nodiscard]] std::string finish(const Counterexample& shown, SvgUse use,
                                   std::string_view id) const {
    return svg_head(width_ + kMargin, height_ + kMargin, use, id, shown.heading,
                    shown.sentence + '.') +
           body_ + "</svg>\n";
  }

 private:
  /// The head of an arrow that ends at `to`.
  void point(Point from, Point to, std::string_view style, std::string_view colour, double length) {
    add(body_,
        "<path d=\"M0 0l-{0} -{1}v{2}z\" transform=\"translate({3:.0f} {4:.0f}) rotate({5:.0f})\" "
        "class=\"{6}\" fill=\"{7}\"/>",
        length, length * 0.4, length * 0.8, to.x, to.y,
        std::atan2(to.y - from.y, to.x - from.x) * 180 / std::numbers::pi, style, colour);
  }

  void extend(double x, double y) {
    width_ = std::max(width_, x);
    height_ = std::max(height_, y);
  }

  std::string body_{};
  double width_ = 0;
  double height_ = 0;
};

}  // namespace causalcheck::pictures
