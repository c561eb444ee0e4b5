// What an ExecChannel does for a store whose process the harness restarts itself.
#include <algorithm>
#include <utility>

#include "adapters/hosts/exec/crash_text.h"
#include "adapters/hosts/exec/exec_channel.h"
#include "adapters/hosts/exec/script_frames.h"
#include "adapters/support/servers/outside_end.h"
#include "checker/judge/failure_cause.h"
#include "harness/support/secrets.h"

namespace causalcheck {

bool ChildEnd::is_from_outside() const { return lacked_space || is_end_from_outside(signal, code); }

std::string ChildEnd::in_one_line() const {
  const std::string text = cause.empty() ? last_lines_of(words) : cause;
  return how + (text.empty() || text.starts_with(kStackMark) ? "" : ": ") + text;
}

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
  return end_of_child();
}

bool ExecChannel::has_ended_from_outside() const {
  const std::lock_guard lock(mutex_);
  return child_ != nullptr && !alive_ && has_exited_ && child_->has_ended_from_outside();
}

std::string ExecChannel::crash_line(const ChildEnd& end) const {
  const std::lock_guard lock(mutex_);
  const bool has_frames = end.cause.contains(kStackMark);
  const std::string output =
      has_frames || child_ == nullptr ? "" : raw_end_of(child_->errors_file());
  ChildEnd told = end;
  // The last lines of Python's fault handler say nothing. But saved fingerprints of a store in a
  // folder are made from them.
  const std::size_t dump = output.rfind("Fatal Python error: ");
  if (dump != std::string::npos && gate_ == nullptr) {
    told.cause.clear();
    told.words = scrub_secrets(output.substr(0, output.find('\n', dump)));
  }
  return "the store crashed: it " + told.in_one_line() + script_frames_in(output);
}

ChildEnd ExecChannel::end_of_child() const {
  ChildEnd made{how_,  child_->last_words(), was_killed_,
                hung_, child_->signal(),     child_->exit_code()};
  if (!was_killed_ && !hung_) made.cause = crash_text_in(child_->errors_file());
  made.lacked_space = lacked_space_;
  made.is_deadlocked = is_deadlocked_;
  return made;
}

std::optional<std::string> ExecChannel::find_report() const {
  if (earlier_report_ || child_ == nullptr || !clean_bytes_) return earlier_report_;
  return sanitizer_report_in(child_->errors_file(), *clean_bytes_);
}

std::optional<std::string> ExecChannel::sanitizer_report() const {
  const std::lock_guard lock(mutex_);
  return find_report();
}

void ExecChannel::forget_sanitizer_report() {
  if (!sanitizer_report()) return;
  kill();
  const std::lock_guard lock(mutex_);
  earlier_report_.reset();
  clean_bytes_.reset();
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
  const Waiting* const open = first_open();
  if (!alive_ || ((open == nullptr || !open->sent) && !overdue_) || !child_->is_stuck()) return;
  const std::string request = overdue_ ? overdue_->request : shown_request(*open);
  child_->kill();
  hung_ = is_deadlocked_ = true;
  note_end("deadlocked: every thread waits without a time limit, and this request is open: " +
           request);
}

}  // namespace causalcheck
