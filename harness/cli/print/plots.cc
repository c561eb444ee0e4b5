#include "harness/cli/print/plots.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/cli/print/campaign_text.h"
#include "harness/report/markup.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

// In pixels; what is drawn stands between its axes.
constexpr double kLeft = 70;
constexpr double kTop = 24;
constexpr double kWidth = 295;
constexpr double kHeight = 100;
constexpr double kBottom = kTop + kHeight;
// More points than that are not told apart.
constexpr std::size_t kPointsMax = 300;
// So many buckets are shown at least: they stand for a factor of 8.
constexpr std::size_t kBucketsMin = 12;

void label(std::string& out, double x, double y, std::string_view anchor, std::string_view text) {
  add(out,
      "<text class=\"cc-soft\" fill=\"#57606a\" x=\"{}\" y=\"{}\" text-anchor=\"{}\">{}</text>\n",
      x, y, anchor, text);
}

/// What is around a plot: its title, what it comes to in words, axes and their ends.
struct Frame {
  std::string title{};
  std::string words{};
  std::string top{};    // what stands at the top of the upright axis
  std::string begin{};  // and at the two ends of the other
  std::string end{};
};

void draw(std::string& out, const Frame& frame, std::string_view inside) {
  add(out,
      "<figure>\n<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"380\" height=\"150\" "
      "viewBox=\"0 0 380 150\" role=\"img\" aria-label=\"{0}: {1}\" font-size=\"11\">\n"
      "<text class=\"cc-ink\" fill=\"#1c2128\" x=\"{2}\" y=\"14\" font-size=\"12\">{0}</text>\n"
      "<path class=\"cc-line\" fill=\"none\" stroke=\"#8c959f\" d=\"M{2} {3} v{4} h{5}\"/>\n{6}",
      frame.title, frame.words, kLeft, kTop, kHeight, kWidth, inside);
  label(out, kLeft - 5, kTop + 8, "end", frame.top);
  label(out, kLeft - 5, kBottom, "end", "0");
  label(out, kLeft, kBottom + 14, "start", frame.begin);
  label(out, kLeft + kWidth, kBottom + 14, "end", frame.end);
  out += "</svg>\n</figure>\n";
}

}  // namespace

void draw_line_plot(std::string& out, std::string_view title,
                    const std::vector<CampaignProgress>& progress,
                    std::uint64_t CampaignProgress::*member, std::chrono::nanoseconds elapsed) {
  std::uint64_t largest = 0;
  for (const CampaignProgress& p : progress) largest = std::max(largest, p.*member);
  const double time = std::max(seconds_of(elapsed), 1e-9);
  const double top = std::max(1.0, static_cast<double>(largest));
  std::string points = fmt::format("{:.1f},{:.1f}", kLeft, kBottom);
  const std::size_t step = progress.size() / kPointsMax + 1;
  for (std::size_t i = 0; i < progress.size(); ++i) {
    if (i % step != 0 && i + 1 != progress.size()) continue;
    const CampaignProgress& p = progress[i];
    add(points, " {:.1f},{:.1f}", kLeft + kWidth * std::min(1.0, seconds_of(p.elapsed) / time),
        kTop + kHeight * (1 - static_cast<double>(p.*member) / top));
  }
  draw(out,
       {std::string(title), fmt::format("{} in {}", grouped(largest), duration_text(elapsed)),
        grouped(static_cast<std::uint64_t>(top)), "0 s", duration_text(elapsed)},
       fmt::format("<polyline class=\"cc-cycle\" fill=\"none\" stroke=\"#0a5fb4\" "
                   "stroke-width=\"2\" points=\"{}\"/>\n",
                   points));
}

void draw_latency_plot(std::string& out, std::string_view call, const LatencyHistogram& latency) {
  const std::vector<std::uint64_t>& buckets = latency.buckets();
  const auto some = [](std::uint64_t calls) { return calls > 0; };
  std::size_t first = static_cast<std::size_t>(std::find_if(buckets.begin(), buckets.end(), some) -
                                               buckets.begin());
  const std::size_t last = std::max(buckets.size() - 1, first + kBucketsMin - 1);
  const double width = kWidth / static_cast<double>(last - first + 1);
  const double largest = static_cast<double>(*std::max_element(buckets.begin(), buckets.end()));
  const auto place = [&](std::size_t bucket) {
    return kLeft + width * static_cast<double>(bucket - first);
  };
  std::string inside;
  for (std::size_t i = first; i < buckets.size(); ++i) {
    if (buckets[i] == 0) continue;
    // A single call among a million still leaves a mark.
    const double height = std::max(1.0, kHeight * static_cast<double>(buckets[i]) / largest);
    add(inside,
        "<rect class=\"cc-cyclefill\" fill=\"#0a5fb4\" x=\"{:.1f}\" y=\"{:.1f}\" "
        "width=\"{:.1f}\" height=\"{:.1f}\"/>\n",
        place(i), kBottom - height, std::max(1.0, width - 1), height);
  }
  for (const double share : {0.5, 0.99}) {
    add(inside,
        "<path class=\"cc-broken\" fill=\"none\" stroke=\"#b3400a\" stroke-dasharray=\"4 3\" "
        "d=\"M{:.1f} {} v{}\"/>\n",
        place(latency.bucket_at(share) + 1), kTop, kHeight);
  }
  const std::string words =
      fmt::format("{}, p50 {}, p99 {}", counted(latency.calls(), "call"),
                  brief_time(latency.quantile(0.5)), brief_time(latency.quantile(0.99)));
  draw(out,
       {fmt::format("{}: {}", call, words), "calls by how long they took",
        grouped(static_cast<std::uint64_t>(largest)),
        first == 0 ? "0 us" : brief_time(LatencyHistogram::end_of(first - 1)),
        brief_time(LatencyHistogram::end_of(last))},
       inside);
}

}  // namespace causalcheck::cli
