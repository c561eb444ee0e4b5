#include "harness/run/schedule/loop/event_loop.h"

#include <algorithm>
#include <cassert>
#include <cerrno>
#include <span>
#include <thread>
#include <utility>

#include "harness/run/schedule/fiber.h"

namespace causalcheck {
namespace {

// A server on this machine answers sooner than a thread falls asleep and is woken again.
constexpr std::chrono::microseconds kAwakeFor{100};
// Not on a busy machine: there who yields waits for a whole time slice, and who sleeps does not.
constexpr std::chrono::milliseconds kLongYield{1};
constexpr std::chrono::milliseconds kBusyFor{100};

thread_local EventLoop* loop_of_thread = nullptr;

// Sets `revents`; may return early. Where the system refuses, all count as ready.
void poll_until(std::span<pollfd> descriptors, EventLoop::Clock::time_point until) {
  const EventLoop::Clock::time_point now = EventLoop::Clock::now();
  const std::chrono::nanoseconds left =
      std::clamp(until, now, now + std::chrono::milliseconds(500)) - now;
  const timespec limit{0, left.count()};
  if (::ppoll(descriptors.data(), descriptors.size(), &limit, nullptr) >= 0 || errno == EINTR)
    return;
  for (pollfd& one : descriptors) one.revents = one.events;
}

}  // namespace

// A pooled stack.
struct EventLoop::Carrier {
  explicit Carrier(EventLoop& owner) : loop(owner), fiber(&EventLoop::carry, this) {}
  [[nodiscard]] bool is_due(Clock::time_point now) const {
    return body && (wait.descriptor.revents != 0 || wait.until <= now ||
                    (wait.condition && wait.condition()));
  }

  EventLoop& loop;
  Fiber fiber;
  std::function<void()> body{};
  Wait wait{};
};

EventLoop::EventLoop() = default;

EventLoop::~EventLoop() {
  Fiber main;
  main_ = &main;
  for (const auto& carrier : carriers_) {
    carrier->body = nullptr;
    main.switch_to(carrier->fiber);
  }
  main_ = nullptr;
}

Fiber& EventLoop::carry(void* carrier) noexcept {
  Carrier& self = *static_cast<Carrier*>(carrier);
  while (self.body) {
    self.body();
    self.body = nullptr;
    self.wait = {};
    --self.loop.live_;
    self.fiber.switch_to(*self.loop.main_);
  }
  return *self.loop.main_;
}

void EventLoop::spawn(std::function<void()> body) {
  if (count_ == carriers_.size()) carriers_.push_back(std::make_unique<Carrier>(*this));
  Carrier& carrier = *carriers_[count_++];
  carrier.body = std::move(body);
  carrier.wait = {.until = Clock::time_point::min()};
  ++live_;
}

void EventLoop::run(const std::function<void(std::size_t)>& before_turn) {
  Fiber main;
  main_ = &main;
  loop_of_thread = this;
  // Each round begins with another fiber, so that no client is always ahead.
  for (std::size_t round = 0; live_ > 0; ++round) {
    await_news();
    const Clock::time_point now = Clock::now();
    for (std::size_t i = 0; i < count_; ++i) {
      const std::size_t id = (round + i) % count_;
      running_ = carriers_[id].get();
      if (!running_->is_due(now)) continue;
      before_turn(id);
      main.switch_to(running_->fiber);
    }
  }
  loop_of_thread = nullptr;
  main_ = nullptr;
  count_ = 0;
}

void EventLoop::await_news() {
  const Clock::time_point now = Clock::now();
  Clock::time_point until = Clock::time_point::max();
  descriptors_.clear();
  for (std::size_t i = 0; i < count_; ++i) {
    const Carrier& carrier = *carriers_[i];
    until = std::min(until, carrier.is_due(now) ? now : carrier.wait.until);
    descriptors_.push_back(carrier.wait.descriptor);
  }
  if (!polls_awake(now, until)) poll_until(descriptors_, until);
  for (std::size_t i = 0; i < count_; ++i) carriers_[i]->wait.descriptor = descriptors_[i];
}

// True when there is news, or it is `until`.
bool EventLoop::polls_awake(Clock::time_point now, Clock::time_point until) {
  const auto has_news = [](const pollfd& one) { return one.revents != 0; };
  for (const Clock::time_point end = now + kAwakeFor; now < end && now >= busy_until_;) {
    poll_until(descriptors_, now);
    if (now >= until || std::ranges::any_of(descriptors_, has_news)) return true;
    std::this_thread::yield();
    const Clock::time_point before = std::exchange(now, Clock::now());
    if (now - before > kLongYield) busy_until_ = now + kBusyFor;
  }
  return false;
}

bool EventLoop::wait(Wait what) {
  assert(!ExceptionProbe().unwinding() && !ExceptionProbe().handling());
  Carrier& self = *running_;
  self.wait = std::move(what);
  self.fiber.switch_to(*main_);
  return self.wait.descriptor.revents != 0;
}

EventLoop* current_event_loop() { return loop_of_thread; }

bool wait_for_descriptor(int descriptor, short events, EventLoop::Clock::time_point until) {
  pollfd one{descriptor, events, 0};
  while (one.revents == 0 && EventLoop::Clock::now() < until) {
    if (loop_of_thread != nullptr) return loop_of_thread->wait({until, one});
    poll_until({&one, 1}, until);
  }
  return one.revents != 0;
}

}  // namespace causalcheck
