#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "adapters/hosts/virtual_time/clock.h"

namespace causalcheck::virtual_time {

/// Memory that every traced process has at one address. It holds a vDSO of our own, whose clocks
/// cost no stop, and room for the arguments of calls that we make in a thread. Only one thread
/// runs at a time, so nothing in it needs a lock.
class SharedPage {
 public:
  /// Below the libraries, and in the range that sanitizers leave to a program.
  static constexpr std::uint64_t kAddress = 0x7EC0'0000'0000;
  /// So that a loop which only reads the clock comes to its end.
  static constexpr Nanos kClockReadTime = 100;

  /// Throws Unsupported.
  SharedPage();
  ~SharedPage();
  SharedPage(const SharedPage&) = delete;
  SharedPage& operator=(const SharedPage&) = delete;

  /// For shmat.
  [[nodiscard]] int segment() const { return segment_; }

  /// Before a thread runs. Reading the clock takes `read_time`, and from `limit` on is a system
  /// call.
  void show(const HostClock& clock, Nanos now, Nanos limit, Nanos read_time);
  /// After it has stopped: the time that its reads have taken.
  [[nodiscard]] Nanos take_time_of_reads();
  /// How many reads it has made so far, also while the thread runs.
  [[nodiscard]] std::int64_t reads_made() const;

  /// Returns where a thread finds a copy of the bytes, until the next call of this.
  [[nodiscard]] std::uint64_t lend(const void* bytes, std::size_t size);
  [[nodiscard]] std::uint64_t lend(const std::string& text) {
    return lend(text.c_str(), text.size() + 1);
  }

 private:
  struct Layout;
  const int segment_;
  Layout* layout_ = nullptr;
  std::int64_t reads_granted_ = 0;
  Nanos read_time_ = 0;
};

}  // namespace causalcheck::virtual_time
