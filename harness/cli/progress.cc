#include "harness/cli/progress.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <cstdio>
#include <utility>

#include "harness/cli/output.h"
#include "harness/cli/print/campaign_text.h"
#include "harness/cli/terminal.h"
#include "harness/report/summary/summary_text.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

constexpr std::chrono::seconds kPlainIntervalMin{5};
constexpr std::chrono::seconds kPlainIntervalMax{60};

}  // namespace

std::string fitted(const std::vector<std::string>& parts, std::size_t width) {
  std::string line;
  for (const std::string& part : parts) {
    const std::string longer = line.empty() ? part : line + ", " + part;
    if (longer.size() > width && !line.empty()) break;
    line = longer;
  }
  return line.substr(0, width);
}

ProgressLine::ProgressLine() : terminal_(is_terminal(STDERR_FILENO)) {}

ProgressLine::~ProgressLine() {
  filler_ = {};
  wipe();
}

void ProgressLine::fill_silences() {
  filler_ = std::jthread([this](const std::stop_token& stop) {
    const std::chrono::seconds interval =
        terminal_ ? std::chrono::seconds(1) : 2 * kPlainIntervalMin;
    std::condition_variable_any never;
    std::unique_lock lock(mutex_);
    while (!never.wait_for(lock, stop, interval, [&stop] { return stop.stop_requested(); })) {
      const Clock::duration silence = Clock::now() - news_at_;
      if (silence < interval / 2) continue;
      const std::vector<std::string> parts{stage_,
                                           "waiting for the cluster for " + duration_text(silence)};
      lock.unlock();
      write(parts);
      lock.lock();
    }
  });
}

void ProgressLine::show(const CampaignProgress& p) {
  if (!due(p.elapsed, "repeating the failure")) return;  // only that can follow the last news
  std::vector<std::string> parts{
      counted(p.runs, "run"),
      fmt::format("{} events/s", grouped(static_cast<std::uint64_t>(p.events_per_second()))),
      fmt::format("{} with violations", grouped(p.broke)), duration_text(p.elapsed)};
  if (!p.stage.empty()) parts.insert(parts.begin(), p.stage);
  if (p.left) parts.push_back(fmt::format("{} left", duration_text(*p.left)));
  write(parts);
}

void ProgressLine::show(const ShrinkProgress& p) {
  if (!due(p.elapsed, shrinking_text(p))) return;
  write({shrinking_text(p), counted(p.runs, "run"), duration_text(p.elapsed)});
}

void ProgressLine::show_replay(std::uint32_t number, std::uint32_t of, std::uint32_t failed) {
  const std::string stage = fmt::format("replay {} of {}, {} failed so far", number, of, failed);
  if (due(Clock::now() - began_, stage)) write({stage, duration_text(Clock::now() - began_)});
}

void ProgressLine::show(const SelftestProgress& p) {
  if (!due(p.elapsed)) return;
  write({fmt::format("{} of {} done", p.done, p.of), fmt::format("the last one {}", p.finished),
         duration_text(p.elapsed)});
}

void ProgressLine::complain_now(std::string_view text) {
  const std::lock_guard lock(mutex_);
  wipe();
  complain(text);
}

// A terminal is told everything; elsewhere a line comes every few seconds, and in a long log every
// minute. Time begins anew with each part of the work.
bool ProgressLine::due(std::chrono::nanoseconds elapsed, std::string stage) {
  const std::lock_guard lock(mutex_);
  news_at_ = Clock::now();
  stage_ = std::move(stage);
  if (elapsed < last_) last_ = {};
  const auto interval =
      std::clamp<std::chrono::nanoseconds>(elapsed / 10, kPlainIntervalMin, kPlainIntervalMax);
  if (!terminal_ && elapsed - last_ < interval) return false;
  last_ = elapsed;
  return true;
}

void ProgressLine::write(const std::vector<std::string>& parts) {
  const std::lock_guard lock(mutex_);
  std::string line;
  if (terminal_) {
    wipe();
    // A line that fills the last column would wrap.
    line = fitted(parts, columns_of(STDERR_FILENO) - 1);
    shown_ = line.size();
  } else {
    line = fitted(parts, std::string::npos) + '\n';
  }
  std::fwrite(line.data(), 1, line.size(), stderr);
  std::fflush(stderr);
}

// A terminal that was made narrower meanwhile has broken the line into several.
void ProgressLine::wipe() {
  if (shown_ == 0) return;
  const std::size_t rows_above = (shown_ - 1) / columns_of(STDERR_FILENO);
  std::fputs("\r", stderr);
  for (std::size_t i = 0; i < rows_above; ++i) std::fputs("\033[A", stderr);
  std::fputs("\033[J", stderr);
  shown_ = 0;
}

}  // namespace causalcheck::cli
