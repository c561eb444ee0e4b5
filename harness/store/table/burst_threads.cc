#include "harness/store/table/burst_threads.h"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <thread>
#include <vector>

namespace causalcheck {
namespace {

// A client that is so many calls ahead of the list yields, but only a few times: it should also
// meet the middle of another client's long call.
constexpr std::size_t kLeadMax = 8;
constexpr int kYieldsMax = 16;

}  // namespace

void run_on_threads(std::span<ApiCall> calls, const std::function<ApiReply(std::size_t)>& make) {
  std::map<std::uint32_t, std::vector<std::size_t>> lanes;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    calls[i].start = calls[i].end = 0;
    calls[i].reply = {ApiReply::Status::kSkipped};
    lanes[calls[i].client].push_back(i);
  }
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  std::atomic<std::size_t> absent{lanes.size()};
  std::atomic<std::uint64_t> events{0};
  const auto work = [&](const std::vector<std::size_t>& own) {
    for (--absent; absent > 0;) std::this_thread::yield();
    for (const std::size_t place : own) {
      for (int i = 0; i < kYieldsMax && place > events / 2 + kLeadMax; ++i) {
        std::this_thread::yield();
      }
      ApiCall& call = calls[place];
      call.start = ++events;
      call.reply = make(place);
      call.end = ++events;
      if (call.reply.is_unknown() || std::chrono::steady_clock::now() > until) break;
    }
  };
  std::vector<std::jthread> threads;
  threads.reserve(lanes.size());
  for (const auto& [client, own] : lanes) threads.emplace_back(work, std::cref(own));
}

}  // namespace causalcheck
