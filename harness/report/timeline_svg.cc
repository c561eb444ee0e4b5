#include "harness/report/timeline_svg.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <set>
#include <utility>

#include "harness/report/markup.h"

namespace causalcheck {
namespace {

class TimelinePicture {
 public:
  explicit TimelinePicture(const FaultTimeline& timeline) : timeline_(timeline) {
    for (const FaultTimeline::Call& call : timeline.calls) end_ = std::max(end_, call.end);
    for (const FaultTimeline::Fault& fault : timeline.faults) end_ = std::max(end_, fault.end);
  }

  std::string draw() && {
    out_ =
        R"(<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1000 480" font-family="sans-serif" )"
        R"(font-size="12"><title>Calls and faults over time</title>)"
        R"(<rect width="1000" height="480" fill="white"/>)"
        "\n";
    draw_faults();
    draw_rates();
    draw_latencies();
    for (int tick = 0; tick <= 4; ++tick) {
      const Time time = end_ * tick / 4;
      label(x_of(time), kLatencyBase + 18, "middle", fmt::format("{:.1f} s", seconds_in(time)));
    }
    return std::move(out_) + "</svg>\n";
  }

 private:
  static constexpr double kLeft = 70;
  static constexpr double kWidth = 880;
  static constexpr double kHeight = 160;
  static constexpr double kRateBase = 250;
  static constexpr double kLatencyBase = 450;
  static constexpr std::size_t kSteps = 100;
  static constexpr std::array kColours{"#0b5cad", "#b00020"};  // succeeded, failed

  static double seconds_in(Time time) { return std::chrono::duration<double>(time).count(); }
  [[nodiscard]] double x_of(Time time) const {
    return kLeft + kWidth * seconds_in(time) / seconds_in(end_);
  }

  void label(double x, double y, std::string_view anchor, std::string_view text) {
    add(out_, "<text x=\"{:.0f}\" y=\"{:.0f}\" text-anchor=\"{}\">{}</text>\n", x, y, anchor,
        markup(text));
  }
  void level(double y, std::string_view text) {
    add(out_, "<path d=\"M{:.0f} {:.0f}h{:.0f}\" stroke=\"#bbb\"/>\n", kLeft, y, kWidth);
    label(kLeft - 6, y + 4, "end", text);
  }

  // Neighbours have their names on different lines.
  void draw_faults() {
    for (std::size_t i = 0; i < timeline_.faults.size(); ++i) {
      const FaultTimeline::Fault& fault = timeline_.faults[i];
      const double x = x_of(fault.start);
      const double top = 4 + 16 * static_cast<double>(i % 4);
      add(out_,
          "<rect x=\"{:.1f}\" y=\"{:.0f}\" width=\"{:.1f}\" height=\"{:.0f}\" fill=\"#e0a000\" "
          "opacity=\"0.25\"/>\n",
          x, top, x_of(fault.end) - x, kLatencyBase - top);
      const bool is_late = x > kLeft + 0.8 * kWidth;
      label(is_late ? x_of(fault.end) - 2 : x + 2, top + 12, is_late ? "end" : "start", fault.name);
    }
  }

  void draw_rates() {
    std::array<std::array<double, kSteps>, 2> rates{};
    const double step = seconds_in(end_) / kSteps;
    double highest = 1;
    for (const FaultTimeline::Call& call : timeline_.calls) {
      const auto place =
          std::min(kSteps - 1, static_cast<std::size_t>(seconds_in(call.end) / step));
      highest = std::max(highest, rates.at(call.has_failed ? 1 : 0).at(place) += 1 / step);
    }
    label(kLeft, kRateBase - kHeight - 6, "start", "calls a second: blue succeeded, red failed");
    level(kRateBase, "0");
    level(kRateBase - kHeight, fmt::format("{:.0f}", highest));
    for (std::size_t kind = 0; kind < rates.size(); ++kind) {
      add(out_, R"(<polyline fill="none" stroke="{}" stroke-width="1.5" points=")",
          kColours.at(kind));
      for (std::size_t i = 0; i < kSteps; ++i) {
        add(out_, "{:.0f},{:.0f} ", kLeft + kWidth * (static_cast<double>(i) + 0.5) / kSteps,
            kRateBase - kHeight * rates.at(kind).at(i) / highest);
      }
      out_ += "\"/>\n";
    }
  }

  // The scale is logarithmic. Calls that fall on one point are drawn once.
  void draw_latencies() {
    constexpr std::array kLevels{"0.1 ms", "1 ms", "10 ms", "100 ms", "1 s", "10 s"};
    constexpr double kDecades = kLevels.size() - 1;
    label(kLeft, kLatencyBase - kHeight - 6, "start", "latency");
    for (std::size_t i = 0; i < kLevels.size(); ++i) {
      level(kLatencyBase - kHeight * static_cast<double>(i) / kDecades, kLevels.at(i));
    }
    std::array<std::set<std::pair<long, long>>, 2> points{};
    for (const FaultTimeline::Call& call : timeline_.calls) {
      const double tenths_of_ms = std::max(1.0, 1e4 * seconds_in(call.end - call.start));
      const double y = kLatencyBase - kHeight * std::min(1.0, std::log10(tenths_of_ms) / kDecades);
      points.at(call.has_failed ? 1 : 0).emplace(std::lround(x_of(call.start)), std::lround(y));
    }
    for (std::size_t kind = 0; kind < points.size(); ++kind) {
      add(out_, R"(<path stroke="{}" stroke-width="2" d=")", kColours.at(kind));
      for (const auto& [x, y] : points.at(kind)) add(out_, "M{} {}h2", x, y);
      out_ += "\"/>\n";
    }
  }

  const FaultTimeline& timeline_;
  Time end_ = std::chrono::milliseconds(1);
  std::string out_{};
};

}  // namespace

std::string timeline_svg(const FaultTimeline& timeline) { return TimelinePicture(timeline).draw(); }

}  // namespace causalcheck
