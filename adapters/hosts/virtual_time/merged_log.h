#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/hosts/virtual_time/clock.h"
#include "adapters/hosts/virtual_time/simulator.h"

namespace causalcheck::virtual_time {

/// The last lines that all hosts have logged, in the order in which they were ended. A line is kept
/// whole or not at all, since a part of a secret could not be scrubbed.
class MergedLog {
 public:
  static constexpr std::size_t kBytesMax = 8U << 20U;
  static constexpr std::size_t kLineBytesMax = 1U << 20U;

  void add(int host, Nanos now, std::string_view bytes) {
    std::string& open = open_lines_[host];
    while (!bytes.empty()) {
      const std::size_t end = bytes.find('\n');
      if (open.size() <= kLineBytesMax) open += bytes.substr(0, end);
      if (end == std::string_view::npos) return;
      keep({now, host, std::exchange(open, {})});
      bytes.remove_prefix(end + 1);
    }
  }

  [[nodiscard]] std::vector<LogLine> take(Nanos now) {
    for (auto& [host, open] : open_lines_) {
      if (!open.empty()) keep({now, host, std::move(open)});
    }
    return {lines_.begin(), lines_.end()};
  }

 private:
  void keep(LogLine line) {
    if (line.text.size() > kLineBytesMax)
      line = {line.nanoseconds, line.host, "[a line of over 1 MiB]"};
    bytes_ += sizeof line + line.text.size();
    lines_.push_back(std::move(line));
    for (; bytes_ > kBytesMax; lines_.pop_front())
      bytes_ -= sizeof line + lines_.front().text.size();
  }

  std::map<int, std::string> open_lines_{};
  std::deque<LogLine> lines_{};
  std::size_t bytes_ = 0;
};

}  // namespace causalcheck::virtual_time
