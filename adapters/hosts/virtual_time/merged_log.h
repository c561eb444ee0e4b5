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

/// The last lines that all hosts have logged, in the order in which they were ended.
class MergedLog {
 public:
  static constexpr std::size_t kBytesMax = 8U << 20U;

  void add(int host, Nanos now, std::string_view bytes) {
    std::string& open = open_lines_[host];
    while (!bytes.empty()) {
      const std::size_t end = bytes.find('\n');
      open += bytes.substr(0, end);
      if (end == std::string_view::npos && open.size() < kBytesMax / 8) return;
      keep({now, host, std::exchange(open, {})});
      bytes.remove_prefix(end == std::string_view::npos ? bytes.size() : end + 1);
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
