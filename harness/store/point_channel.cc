#include "harness/store/point_channel.h"

#include <atomic>
#include <mutex>
#include <utility>

namespace causalcheck {
namespace {

std::atomic<int> runs_of_process{0};

Datum lost_row(const Datum& order) { return Datum::of_list({kLostRow, order.at(0)}); }

}  // namespace

PointChannel::Run::Run() { runs_of_process.fetch_add(1, std::memory_order_relaxed); }
PointChannel::Run::~Run() { runs_of_process.fetch_sub(1, std::memory_order_relaxed); }

bool PointChannel::has_several_runs() {
  return runs_of_process.load(std::memory_order_relaxed) > 1;
}

void PointChannel::disarm() {
  armed_.clear();
  sent_ = 0;
  ++round_;
}

void PointChannel::post(const Datum& order) {
  const std::lock_guard lock(mutex_);
  if (!order.is_list()) return disarm();
  armed_.push_back(order);
  if (may_lose_reports_) reports_.push_back(lost_row(order));
}

Datum PointChannel::take_orders(std::uint64_t& armed_in) {
  const std::lock_guard lock(mutex_);
  std::vector<Datum> orders;
  if (armed_in != 0 && armed_in != round_) {
    orders.emplace_back(kDisarmOrder);
    armed_in = 0;
  }
  for (; sent_ < armed_.size(); ++sent_) {
    orders.push_back(armed_[sent_]);
    armed_in = round_;
  }
  return orders.empty() ? Datum() : Datum::of_list(std::move(orders));
}

void PointChannel::add_reports(const Datum& rows) {
  if (rows.items().empty()) return;
  const std::lock_guard lock(mutex_);
  reports_.insert(reports_.end(), rows.items().begin(), rows.items().end());
}

void PointChannel::note_lost_response(bool goes_on) {
  const std::lock_guard lock(mutex_);
  for (const Datum& order : armed_) reports_.push_back(lost_row(order));
  may_lose_reports_ = may_lose_reports_ || goes_on;
}

std::vector<Datum> PointChannel::take_reports() {
  const std::lock_guard lock(mutex_);
  return std::exchange(reports_, {});
}

void PointChannel::begin_run() {
  const std::lock_guard lock(mutex_);
  disarm();
  may_lose_reports_ = false;
  std::erase_if(reports_, [](const Datum& row) { return row.at(1).is_number(); });
}

}  // namespace causalcheck
