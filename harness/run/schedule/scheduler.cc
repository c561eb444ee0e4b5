#include "harness/run/schedule/scheduler.h"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>
#include <functional>
#include <utility>

#include "harness/run/schedule/scheduler_impl.h"

namespace causalcheck {

DeterministicScheduler::Impl::~Impl() {
  assert(running_ == nullptr);
  quitting_ = true;
  main_.emplace();
  for (const auto& worker : workers_) main_->switch_to(worker->fiber);
}

void DeterministicScheduler::Impl::begin(Choices& choices, const Strategy& strategy) {
  assert(running_ == nullptr);
  for (FiberId id = 0; id < count_; ++id) {
    Task& task = *tasks_[id];
    if (task.state == State::kEnded) continue;  // as every fiber is after `run`
    task.body = nullptr;
    board_.remove(task.place);
    task.state = State::kEnded;
  }
  choices_ = &choices;
  of_program_ = false;
  guide_ = nullptr;
  picker_.begin(strategy, choices);
  steps_ = 0;
  switches_inside_ = 0;
  now_ = Time::zero();
  next_due_ = Time::max();
  count_ = 0;
  live_ = in_background_ = 0;
  sleepers_.clear();
  cancelling_ = false;
  ended_below_ = 0;
  error_ = nullptr;
  board_.steps(0, now_);
}

void DeterministicScheduler::Impl::begin_program(Choices& choices) {
  static const Strategy kNone;
  begin(choices, kNone);
  of_program_ = true;
  guide_ = choices.guide();
}

FiberId DeterministicScheduler::Impl::spawn(std::uint32_t client, std::string name,
                                            std::function<void()> body) {
  assert(choices_ != nullptr);
  picker_.know(client);
  if (count_ == tasks_.size()) tasks_.push_back(std::make_unique<Task>());
  Task& task = *tasks_[count_];
  task.id = count_++;
  ++live_;
  task.client = client;
  task.state = State::kReady;
  task.wake_came = task.in_background = task.has_alarm = false;
  task.depth = 0;
  task.until = now_;
  task.name = std::move(name);
  task.body = std::move(body);
  task.place = board_.add(task.id, client, task.name);
  if (!cancelling_) picker_.add(task.id, client);
  return task.id;
}

FiberId DeterministicScheduler::Impl::spawn_background(std::uint32_t client, std::string name,
                                                       std::function<void()> body) {
  Task& task = *tasks_[spawn(client, std::move(name), std::move(body))];
  if (!cancelling_) picker_.remove(task.id, client);
  task.in_background = true;
  ++in_background_;
  task.state = State::kParked;
  task.since = now_;
  task.waits_for = "background work";
  board_.waits(task.place, task.waits_for);
  return task.id;
}

void DeterministicScheduler::Impl::run() {
  assert(running_ == nullptr);
  if (!exceptions_) {
    exceptions_.emplace();
    thread_ = std::this_thread::get_id();
  }
  assert(thread_ == std::this_thread::get_id());
  assert(!exceptions_->unwinding() && !exceptions_->handling());
  main_.emplace();
  const FiberId first = pick(kNobody);
  if (first != kNobody) main_->switch_to(destination(first));
  cancelling_ = false;
  if (error_) std::rethrow_exception(std::exchange(error_, nullptr));
}

// The life of a pooled stack. A body that ends hands its stack to a fiber that has not started
// yet, if it is that one's turn, without a switch.
Fiber& DeterministicScheduler::Impl::work(void* worker) noexcept {
  Worker& self = *static_cast<Worker*>(worker);
  Impl& impl = self.owner;
  while (!impl.quitting_) {
    Task& task = *impl.running_;
    impl.run_body(task);
    impl.end(task);
    impl.idle_.push_back(&self);
    Fiber& next = impl.destination(impl.pick(kNobody));
    if (&next != &self.fiber) self.fiber.switch_to(next);
  }
  return *impl.main_;
}

void DeterministicScheduler::Impl::run_body(Task& task) {
  std::exception_ptr error;
  try {
    task.body();
  } catch (const FiberCancelled&) {
    assert(cancelling_);
  } catch (...) {
    error = std::current_exception();
  }
  if (error) fail(std::move(error));
}

void DeterministicScheduler::Impl::end(Task& task) {
  if (task.state == State::kReady && !cancelling_) picker_.remove(task.id, task.client);
  task.state = State::kEnded;
  --live_;
  if (task.in_background) --in_background_;
  if (in_background_ > 0 && live_ == in_background_) cancelling_ = true;
  task.worker = nullptr;
  task.body = nullptr;
  board_.remove(task.place);
}

// Makes `next` the running fiber and says where to switch to. A fiber that has not started gets
// the stack that became free last: possibly the one we are on.
Fiber& DeterministicScheduler::Impl::destination(FiberId next) {
  if (next == kNobody) {
    running_ = nullptr;
    board_.runs(StatusBoard::kNone);
    return *main_;
  }
  Task& task = *tasks_[next];
  if (task.worker == nullptr) task.worker = &take_worker();
  running_ = &task;
  board_.runs(task.place);
  return task.worker->fiber;
}

DeterministicScheduler::Impl::Worker& DeterministicScheduler::Impl::take_worker() {
  if (idle_.empty()) {
    idle_.reserve(workers_.size() + 1);  // so that a worker can always return to it
    workers_.push_back(std::make_unique<Worker>(*this));
    return *workers_.back();
  }
  Worker& worker = *idle_.back();
  idle_.pop_back();
  return worker;
}

// False when the call must return at once: the run is being cancelled, and so is this fiber.
bool DeterministicScheduler::Impl::may_wait() const {
  if (cancelling_) [[unlikely]] {
    if (exceptions_->unwinding()) return false;
    throw FiberCancelled();
  }
  if (running_ != nullptr) {
    assert(!exceptions_->unwinding() && "a fiber may not wait while an exception is on its way");
    assert(!exceptions_->handling() && "a fiber may not wait in a catch handler");
  }
  return true;
}

void DeterministicScheduler::Impl::step() {
  ++steps_;
  now_ += kStepCost;
  board_.steps(steps_, now_);
  if (steps_ > steps_max_) [[unlikely]] {
    std::exception_ptr error =
        std::make_exception_ptr(SchedulerLivelock(stuck("livelock: the run does not finish")));
    if (running_ == nullptr) std::rethrow_exception(error);
    fail(std::move(error));
    throw FiberCancelled();
  }
  if (now_ >= next_due_) wake_sleepers();
  if (running_ == nullptr) return;
  picker_.step(running_->client, now_);
  if (RarePaths* const paths = picker_.rare_paths()) paths->step(running_->id);
}

void DeterministicScheduler::Impl::yield() {
  if (!may_wait()) return;
  step();
  if (running_ == nullptr) return;
  go_on(pick(picker_.stalls(running_->client) ? kNobody : running_->id));
}

void DeterministicScheduler::Impl::sleep_until(Time time) {
  if (!may_wait()) return;
  time = std::min(time, kForever);
  step();
  if (running_ == nullptr) {
    now_ = std::max(now_, time);
    return;
  }
  Task& self = *running_;
  if (guide_ != nullptr) guide_->falls_asleep();
  if (time <= now_) {
    go_on(pick(picker_.stalls(self.client) ? kNobody : self.id));
    return;
  }
  self.state = State::kSleeping;
  self.since = now_;
  self.until = time;
  board_.waits(self.place, "a time");
  picker_.remove(self.id, self.client);
  sleepers_.emplace_back(time, self.id);
  std::push_heap(sleepers_.begin(), sleepers_.end(), std::greater<>());
  next_due_ = sleepers_.front().first;
  go_on(pick(kNobody));
}

void DeterministicScheduler::Impl::park(const char* waits_for) {
  assert(running_ != nullptr);
  if (!may_wait()) return;
  step();
  Task& self = *running_;
  if (std::exchange(self.wake_came, false)) {
    go_on(pick(picker_.stalls(self.client) ? kNobody : self.id));
    return;
  }
  self.state = State::kParked;
  self.since = now_;
  self.waits_for = waits_for;
  board_.waits(self.place, waits_for);
  picker_.remove(self.id, self.client);
  go_on(pick(kNobody));
}

void DeterministicScheduler::Impl::wake(FiberId id) {
  assert(id < count_);
  Task& task = *tasks_[id];
  if (task.state != State::kParked) {
    task.wake_came = true;
    return;
  }
  if (cancelling_) return;
  task.until = now_;
  task.state = State::kReady;
  board_.waits(task.place, nullptr);
  picker_.add(id, task.client);
}

void DeterministicScheduler::Impl::wake_at(FiberId id, Time time) {
  assert(id < count_ && tasks_[id]->state != State::kSleeping);
  if (cancelling_) return;
  Task& task = *tasks_[id];
  if (std::exchange(task.has_alarm, false)) {
    std::erase_if(sleepers_, [id](const auto& sleeper) { return sleeper.second == id; });
    std::make_heap(sleepers_.begin(), sleepers_.end(), std::greater<>());
  }
  if (time <= now_) {
    if (task.state == State::kParked) wake(id);
  } else if (time != Time::max()) {
    task.has_alarm = true;
    sleepers_.emplace_back(std::min(time, kForever), id);
    std::push_heap(sleepers_.begin(), sleepers_.end(), std::greater<>());
  }
  next_due_ = sleepers_.empty() ? Time::max() : sleepers_.front().first;
}

void DeterministicScheduler::Impl::advance_to(Time time) {
  if (cancelling_) return;
  now_ = std::max(now_, std::min(time, kForever));
  if (now_ >= next_due_) wake_sleepers();
}

void DeterministicScheduler::Impl::wake_sleepers() {
  while (!sleepers_.empty() && sleepers_.front().first <= now_) {
    Task& task = *tasks_[sleepers_.front().second];
    std::pop_heap(sleepers_.begin(), sleepers_.end(), std::greater<>());
    sleepers_.pop_back();
    if (std::exchange(task.has_alarm, false)) {
      if (&task == running_ && task.state == State::kReady) task.wake_came = true;  // it parks
      if (task.state != State::kParked) continue;
      task.until = now_;
    }
    task.state = State::kReady;
    board_.waits(task.place, nullptr);
    picker_.add(task.id, task.client);
  }
  next_due_ = sleepers_.empty() ? Time::max() : sleepers_.front().first;
}

// Leaves the running fiber for `next` and comes back when it is its turn again.
void DeterministicScheduler::Impl::go_on(FiberId next) {
  Task& self = *running_;
  if (next != self.id) {
    if (self.depth > 0 && tasks_[next]->client != self.client) ++switches_inside_;
    Fiber& there = destination(next);
    self.worker->fiber.switch_to(there);
  }
  if (cancelling_) [[unlikely]]
    throw FiberCancelled();
}

// The fiber that goes on; kNobody when all have ended. `current` as in Picker::pick.
FiberId DeterministicScheduler::Impl::pick(FiberId current) {
  while (!cancelling_) {
    const FiberId next = of_program_ ? pick_in_program(current) : picker_.pick(*choices_, current);
    if (next != kNobody) return next;
    if (picker_.stalling() && !picker_.stall_outlasts(next_due_)) {
      picker_.end_stall();
    } else if (!sleepers_.empty()) {
      now_ = next_due_;
      wake_sleepers();
    } else if (live_ == 0) {
      return kNobody;
    } else {
      fail(std::make_exception_ptr(
          SchedulerError(stuck("deadlock: every fiber waits for another"))));
    }
  }
  return next_to_cancel();
}

FiberId DeterministicScheduler::Impl::pick_in_program(FiberId current) {
  if (current != kNobody) tasks_[current]->until = now_;
  const auto due = [this](FiberId id) { return tasks_[id]->until; };
  candidates_.clear();
  for (FiberId id = 0; id < count_; ++id) {
    const State state = tasks_[id]->state;
    if (state == State::kReady || state == State::kSleeping) candidates_.push_back(id);
  }
  if (candidates_.empty()) return kNobody;
  std::sort(candidates_.begin(), candidates_.end(),
            [&](FiberId a, FiberId b) { return std::pair(due(a), a) < std::pair(due(b), b); });
  // The alarm of a parked fiber comes first: the clock has to move there.
  if (next_due_ < due(candidates_.front())) return kNobody;
  const Time horizon = due(candidates_.front()) + Picker::kLongestStall;
  while (due(candidates_.back()) > horizon) candidates_.pop_back();

  const auto n = static_cast<std::uint32_t>(candidates_.size());
  const FiberId next =
      candidates_[guide_ != nullptr ? choices_->chosen(guide_->pick(candidates_), n)
                                    : choices_->next(n)];
  now_ = std::max(now_, due(next));
  if (now_ >= next_due_) wake_sleepers();
  return next;
}

// In a failed run the fibers are ended one by one, by id. Those that have not started never do.
FiberId DeterministicScheduler::Impl::next_to_cancel() {
  for (; ended_below_ < count_; ++ended_below_) {
    Task& task = *tasks_[ended_below_];
    if (task.state == State::kEnded) continue;
    if (task.worker != nullptr) return ended_below_;
    end(task);
  }
  return kNobody;
}

void DeterministicScheduler::Impl::fail(std::exception_ptr error) {
  if (!error_) error_ = std::move(error);
  cancelling_ = true;
}

std::string DeterministicScheduler::Impl::stuck(const char* how) const {
  std::string text = fmt::format("{}; after {} scheduling steps, at virtual time {}", how, steps_,
                                 virtual_time(now_));
  for (FiberId id = 0; id < count_; ++id) describe(*tasks_[id], text);
  return text;
}

void DeterministicScheduler::Impl::describe(const Task& task, std::string& out) const {
  if (task.state == State::kEnded) return;
  out += fmt::format("\n  fiber {} \"{}\" of client {}: ", task.id, task.name, task.client);
  if (task.state == State::kParked) {
    out += fmt::format("waits for {} since {}", task.waits_for, virtual_time(task.since));
  } else if (task.state == State::kSleeping) {
    out +=
        fmt::format("sleeps until {} since {}", virtual_time(task.until), virtual_time(task.since));
  } else if (&task == running_) {
    out += "runs";
  } else if (picker_.stalls(task.client)) {
    out += "is stalled";
  } else {
    out += task.worker == nullptr ? "has not started" : "is runnable";
  }
}

Runtime& DeterministicScheduler::Impl::runtime_of(std::uint32_t client, Time wall_offset) {
  while (runtimes_.size() <= client) runtimes_.push_back(std::make_unique<ClientRuntime>(*this));
  runtimes_[client]->set_offset(wall_offset);
  return *runtimes_[client];
}

DeterministicScheduler::DeterministicScheduler() : impl_(std::make_unique<Impl>()) {}
DeterministicScheduler::~DeterministicScheduler() = default;

void DeterministicScheduler::begin(Choices& choices, const Strategy& strategy) {
  impl_->begin(choices, strategy);
}
void DeterministicScheduler::begin_program(Choices& choices) { impl_->begin_program(choices); }
void DeterministicScheduler::limit_steps(std::uint64_t steps_max) { impl_->limit_steps(steps_max); }
FiberId DeterministicScheduler::spawn(std::uint32_t client, std::string name,
                                      std::function<void()> body) {
  return impl_->spawn(client, std::move(name), std::move(body));
}
FiberId DeterministicScheduler::spawn_background(std::uint32_t client, std::string name,
                                                 std::function<void()> body) {
  return impl_->spawn_background(client, std::move(name), std::move(body));
}
void DeterministicScheduler::wake_at(FiberId fiber, Time time) { impl_->wake_at(fiber, time); }
void DeterministicScheduler::advance_to(Time time) { impl_->advance_to(time); }
void DeterministicScheduler::run() { impl_->run(); }
Runtime& DeterministicScheduler::runtime_of(std::uint32_t client, Time wall_offset) {
  return impl_->runtime_of(client, wall_offset);
}
Choices& DeterministicScheduler::choices_of(std::uint32_t, ChoiceUse) { return impl_->choices(); }
void DeterministicScheduler::park(const char* waits_for) { impl_->park(waits_for); }
void DeterministicScheduler::wake(FiberId fiber) { impl_->wake(fiber); }
FiberId DeterministicScheduler::current() const { return impl_->current(); }
void DeterministicScheduler::enter(const BackendCall& call) {
  if (call.kind == CallKind::kOperation) impl_->change_depth(1);
}
void DeterministicScheduler::leave(CallKind kind) {
  if (kind == CallKind::kOperation) impl_->change_depth(-1);
}
std::uint64_t DeterministicScheduler::switches_inside() const { return impl_->switches_inside(); }
std::uint64_t DeterministicScheduler::steps() const { return impl_->steps(); }
Time DeterministicScheduler::now() const { return impl_->now(); }
std::string DeterministicScheduler::status() const { return impl_->status(); }

}  // namespace causalcheck
