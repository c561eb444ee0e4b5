// What an ExecChannel does for a store whose process the harness restarts itself.
#include <algorithm>
#include <utility>

#include "adapters/exec/exec_channel.h"

namespace causalcheck {

void ExecChannel::host_store(Gate* gate, Launch launch) {
  const std::lock_guard lock(mutex_);
  gate_ = gate;
  launch_ = std::move(launch);
}

Result<ExecFrame> ExecChannel::exchange_through_gate(const ExecCall& call, const std::string& line,
                                                     Clock::time_point deadline,
                                                     ExecBrings brings) {
  const Clock::time_point arrived = Clock::now();
  if (const Result<void> entered = gate_->enter(call.session, deadline); !entered) {
    return entered.error();
  }
  const auto leave = [](Gate* gate) { gate->leave(); };
  const std::unique_ptr<Gate, decltype(leave)> inside(gate_);
  // The wait at the gate is not held against the store.
  return exchange(call, line, deadline + (Clock::now() - arrived), brings);
}

std::vector<std::uint64_t> ExecChannel::sessions() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, delivered] : delivered_) numbers.push_back(number);
  return numbers;
}

std::optional<ChildEnd> ExecChannel::end() const {
  const std::lock_guard lock(mutex_);
  if (child_ == nullptr || alive_) return std::nullopt;
  return ChildEnd{how_,  child_->last_words(), was_killed_,
                  hung_, child_->signal(),     child_->exit_code()};
}

Result<void> ExecChannel::shut_down(std::chrono::nanoseconds wait) {
  const Result<ExecFrame> answer =
      ask(0, wait, [](const ExecCall& call) { return plain_line(call, "shutdown"); });
  const std::lock_guard lock(mutex_);
  if (alive_ && overdue_) end_silent_child();
  if (alive_) note_end(child_->end(Clock::now() + wait));
  // A program may also exit without an answer.
  if (answer.has_error() && child_->exit_code() != 0) return answer.error();
  return {};
}

void ExecChannel::await_end_of_output() {
  const Clock::time_point until = Clock::now() + std::chrono::seconds(1);
  const std::lock_guard lock(mutex_);
  if (child_ == nullptr || alive_ || reading_) return;
  std::string ignored;
  while (child_->read_line(ignored, until) == Child::Got::kLine && Clock::now() < until) {
  }
}

void ExecChannel::end_if_stuck() {
  const auto open = std::ranges::find_if(waiting_, [](const auto& one) {
    return one.second.sent && !one.second.answered && !one.second.lost;
  });
  if (!alive_ || (open == waiting_.end() && !overdue_) || !child_->is_stuck()) return;
  const std::string request = overdue_ ? overdue_->request : shown_request(open->second);
  child_->kill();
  hung_ = true;
  note_end("deadlocked: every thread waits without a time limit, and this request is open: " +
           request);
}

}  // namespace causalcheck
