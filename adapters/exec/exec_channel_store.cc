// What an ExecChannel does for a store whose process the harness restarts itself.
#include <algorithm>
#include <csignal>
#include <utility>

#include "adapters/exec/exec_channel.h"
#include "harness/json/json_text.h"

namespace causalcheck {
namespace {

/// What Node.js prints after the message of a fatal error.
bool is_of_stack_trace(const std::string& line) {
  const std::size_t digits = std::min(line.find_first_not_of("0123456789"), line.size());
  return line.starts_with("at ") || line.starts_with("Node.js v") ||
         line.ends_with(" stack trace -----") || (digits > 0 && line.compare(digits, 2, ": ") == 0);
}

/// ": " and the last lines of the last paragraph of `words`, on one line.
std::string last_lines(std::string words) {
  constexpr std::size_t kLines = 3;
  constexpr std::size_t kBytesMax = 400;
  std::string text;
  for (std::size_t lines = 0; lines < kLines && !words.empty();) {
    const std::size_t begin = words.rfind('\n') + 1;
    std::string line = words.substr(begin);
    words.resize(begin == 0 ? 0 : begin - 1);
    line.erase(0, line.find_first_not_of(" \t"));
    if (line.empty() && lines > 0) break;
    if (line.empty() || is_of_stack_trace(line)) continue;
    if (lines++ > 0 && text.size() + line.size() > kBytesMax) break;
    text.insert(0, shown(line, kBytesMax) + (text.empty() ? "" : " | "));
  }
  return text.empty() ? text : ": " + text;
}

}  // namespace

bool ChildEnd::is_from_outside() const {
  constexpr int kShellSignalBase = 128;
  const int by = signal != 0 ? signal : code.value_or(0) - kShellSignalBase;
  return by == SIGKILL || by == SIGTERM || by == SIGINT || by == SIGHUP;
}

std::string ChildEnd::in_one_line() const { return how + last_lines(words); }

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
  const Waiting* const open = first_open();
  if (!alive_ || ((open == nullptr || !open->sent) && !overdue_) || !child_->is_stuck()) return;
  const std::string request = overdue_ ? overdue_->request : shown_request(*open);
  child_->kill();
  hung_ = true;
  note_end("deadlocked: every thread waits without a time limit, and this request is open: " +
           request);
}

}  // namespace causalcheck
