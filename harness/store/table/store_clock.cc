#include "harness/store/table/store_clock.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "checker/model/table_offer.h"

namespace causalcheck {
namespace {

using FractionalMs = std::chrono::duration<double, std::milli>;

constexpr double kStoreClockStartMs = 1'700'000'000'000;
// Scripts and drains that count on the real clock wait no longer than the lag and this.
constexpr double kSleepBeyondLagMs = 1000;

double system_time_ms() {
  return FractionalMs(std::chrono::system_clock::now().time_since_epoch()).count();
}

}  // namespace

void StoreClock::adopt(const ApiTable& table) {
  const ContractTerms contract(table.contract);
  is_declared_ = table.clock;
  has_default_ttl_ = contract.ttl_ms > 0;
  can_choose_ttl_ = std::ranges::any_of(table.verbs, [](const auto& verb) {
    return verb.first.starts_with("putExpiring") || verb.first.starts_with("expire");
  });
  lag_ms_ = contract.lag_ms;
  if (is_declared_ == true) is_read_ = true;
  // It then shows the real time, also in a process that has been restarted.
  if (is_declared_ == false) runs_since_ms_ = kStoreClockStartMs;
}

double StoreClock::read() {
  is_read_ = true;
  return now_ms();
}

double StoreClock::now_ms() const {
  const double since = runs_since_ms_;
  return kStoreClockStartMs + moved_ms_ + (since == 0 ? 0 : system_time_ms() - since);
}

double StoreClock::before_call() const {
  const bool may_start = (has_default_ttl_ || can_choose_ttl_) && !is_read_ && runs_since_ms_ == 0;
  return may_start ? system_time_ms() : 0;
}

void StoreClock::after_call(ApiVerb verb, const Datum& result, double before) {
  if (is_read_) return;
  const bool expires = verb == ApiVerb::kPutExpiring || verb == ApiVerb::kExpire ||
                       (has_default_ttl_ && row_of(verb).writes);
  if (double standing = 0; expires) runs_since_ms_.compare_exchange_strong(standing, before);
  // With a short time to live, the survey tells the real clock from a store that expires nothing.
  if ((expires && !can_choose_ttl_) || (verb == ApiVerb::kDequeue && !result.is_null())) {
    skips_long_waits_ = true;
  }
}

bool StoreClock::wait(double ms) {
  if (is_declared_ == false || !is_read_) {
    const bool is_short = ms <= lag_ms_ + kSleepBeyondLagMs;
    if (!is_short && (skips_long_waits_ || is_declared_ == false)) return false;
    if (is_short) std::this_thread::sleep_for(FractionalMs(ms));
    if (is_short && runs_since_ms_ != 0) return true;
  }
  moved_ms_ += ms;
  return true;
}

}  // namespace causalcheck
