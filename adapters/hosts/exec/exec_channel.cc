#include "adapters/hosts/exec/exec_channel.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "adapters/hosts/disk/outside_files.h"
#include "adapters/hosts/exec/call_frames.h"
#include "adapters/hosts/exec/child_text.h"
#include "adapters/hosts/exec/lock_step/step_protocol.h"
#include "adapters/support/servers/outside_end.h"
#include "harness/campaign/adapter_exits.h"
#include "harness/formats/json/json_datum.h"
#include "harness/formats/json/json_text.h"
#include "harness/report/annotation.h"
#include "harness/run/interrupted.h"
#include "harness/run/schedule/loop/event_loop.h"
#include "harness/store/simulated.h"
#include "harness/store/table/store_error.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

constexpr std::chrono::seconds kTimeToEnd{1};
// A test also runs its teardown, and writes its coverage.
constexpr std::chrono::seconds kTimeToEndTest{30};
// From the end of its output to its exit code.
constexpr std::chrono::milliseconds kTimeToExit{200};
// What a line may cost to be written to a child that is slow to read.
constexpr std::chrono::milliseconds kLeastWait{1};
// One that has not said anything yet may take long to start: then people are told what is waited
// for.
constexpr std::chrono::seconds kQuietStart{5};
constexpr std::chrono::seconds kStartAfterInterrupt{3};
// A store that is silent for so long is checked for a deadlock.
constexpr std::chrono::milliseconds kStuckCheckInterval{100};

constexpr int kExitsPrintedMax = 3;

// For a child that has not printed a single line.
constexpr const char* kSilentHint =
    "; it has printed nothing at all: it is still starting, or it buffers its output, as most "
    "languages do for a pipe, so flush standard output after each line";

// What is shown of a request or of an answer.
constexpr std::size_t kLineShownMax = 300;
constexpr std::size_t kProblemShownMax = 2000;

// Without its end and its packed calls.
std::string request_shown(std::string_view line) {
  return shown(line.substr(0, std::min(line.find(kPackedMark), line.size() - 1)), kLineShownMax);
}

Error exited_error(bool lacked_space) {
  return Error(ErrorCode::kUnavailable,
               lacked_space || is_temporary_disk_full() ? kFullDisk : "the adapter has exited");
}

}  // namespace

ExecChannel::~ExecChannel() {
  const bool had_report = sanitizer_report().has_value();
  stop();
  if (had_report || !earlier_report_) return;
  print_to_stderr("causalcheck: " + spec_ +
                  ": warning: at the adapter's exit, a sanitizer reported: " + *earlier_report_ +
                  '\n');
}

std::int64_t ExecChannel::milliseconds_of(std::chrono::nanoseconds wait) {
  return std::max<std::int64_t>(1, std::chrono::ceil<std::chrono::milliseconds>(wait).count());
}

std::uint64_t ExecChannel::next_id() {
  const std::lock_guard lock(mutex_);
  return ++ids_;
}

void ExecChannel::set_call_timeout(std::chrono::nanoseconds timeout) {
  stretch_ = std::max(1.0, std::chrono::duration<double>(timeout) / RunInfo{}.call_timeout);
}

std::chrono::nanoseconds ExecChannel::stretched(std::chrono::nanoseconds wait) const {
  if (adapter_is_debugged) return kDebuggerWait;
  return std::chrono::duration_cast<std::chrono::nanoseconds>(wait * stretch_.load());
}

Result<bool> ExecChannel::start() {
  const std::lock_guard no_writer(writing_);
  const std::lock_guard lock(mutex_);
  if (alive_) return false;
  earlier_report_ = find_report();
  clean_bytes_ = 0;
  child_.reset();
  Result<std::unique_ptr<Child>> child;
  launch_([&] { child = Child::start(command_, setup_.variables); });
  if (child.has_error()) return child.error();
  child_ = *std::move(child);
  alive_ = true;
  ++children_;
  lines_ = 0;
  overdue_.reset();
  hung_ = is_deadlocked_ = was_killed_ = lacked_space_ = false;
  given_up_.clear();
  if (gate_ == nullptr) delivered_.clear();  // the sessions of a store outlive its processes
  return true;
}

void ExecChannel::stop() {
  const std::lock_guard lock(mutex_);
  if (child_ == nullptr) return;
  if (alive_) {
    const bool is_answering = lines_ > 0 && !overdue_ && !adapter_is_debugged;
    const bool has_verdict = setup_.runner && is_answering;
    const std::chrono::nanoseconds wait = has_verdict ? stretched(kTimeToEndTest) : kTimeToEnd;
    const ExecCall call{++ids_, 0, milliseconds_of(wait)};
    const auto deadline = Clock::now() + wait;
    static_cast<void>(child_->write(plain_line(call, "shutdown"), deadline));
    const std::string how = child_->end(deadline);
    if (has_verdict && child_->exit_code() != 0 && child_->has_ended_from_outside()) {
      setup_.runner->add_outside_end(how);
    } else if (has_verdict && child_->exit_code() != 0) {
      const bool has_ended = child_->exit_code() || child_->signal() != 0;
      setup_.runner->add_failure(
          runner_failure_text(*child_, has_ended ? how : "did not finish its teardown in time"));
    } else if (is_answering && gate_ == nullptr && carrier_ == nullptr &&
               (child_->exit_code().value_or(0) != 0 || child_->signal() != 0) &&
               !child_->has_ended_from_outside()) {
      adapter_exits.add_failure(runner_failure_text(*child_, how));
    }
  }
  earlier_report_ = find_report();
  alive_ = false;
  child_.reset();
}

void ExecChannel::kill() {
  {
    const std::lock_guard lock(mutex_);
    if (!alive_) return;
    alive_ = false;
    how_ = "was killed";
    was_killed_ = true;
    has_exited_ = false;
    lose_waiting();
    // An adapter may have detached a server on purpose. A hosted store crashes as a whole.
    gate_ == nullptr ? child_->kill() : child_->crash();
    news_.notify_all();
  }
  // Nobody uses it any more: who writes or reads finds its end.
  const std::lock_guard no_writer(writing_);
  std::unique_lock lock(mutex_);
  news_.wait(lock, [this] { return !reading_; });
}

const ExecChannel::Waiting* ExecChannel::first_open() const {
  const Waiting* first = nullptr;
  for (const auto& [id, one] : waiting_) {
    if (!one.answered && !one.lost && (first == nullptr || one.place < first->place)) first = &one;
  }
  return first;
}

void ExecChannel::lose_waiting() {
  for (auto& [id, waiting] : waiting_) waiting.lost = true;
}

std::string ExecChannel::last_words() const {
  if (child_ == nullptr) return {};
  const std::string words = child_->last_words();
  return words.empty() ? std::string() : "; the end of its standard error:" + indented_words(words);
}

std::optional<std::string> ExecChannel::ended() const {
  const std::lock_guard lock(mutex_);
  if (child_ == nullptr || alive_) return std::nullopt;
  return "the adapter " + how_ + last_words();
}

bool ExecChannel::has_exited() const {
  const std::lock_guard lock(mutex_);
  return child_ != nullptr && !alive_ && has_exited_;
}

bool ExecChannel::hung() const {
  const std::lock_guard lock(mutex_);
  return hung_;
}

void ExecChannel::expect_exits(bool are_expected) {
  const std::lock_guard lock(mutex_);
  expects_exits_ = are_expected;
}

bool ExecChannel::prints_exits() const {
  const std::lock_guard lock(mutex_);
  return !expects_exits_ && exits_printed_ < kExitsPrintedMax;
}

void ExecChannel::end_if_silent() {
  const std::lock_guard lock(mutex_);
  if (alive_ && overdue_) end_silent_child();
}

std::string ExecChannel::why_no_answer() const {
  std::string why;
  // What has come of a line belongs to who reads.
  const std::string_view begun = reading_ ? std::string_view() : child_->unfinished();
  if (!begun.empty()) {
    why =
        "; it has begun a line and not ended it: each response must end with a newline; the "
        "line: " +
        excerpt_of(begun, kLineShownMax);
  } else if (lines_ == 0) {
    why = kSilentHint;
  }
  return why + last_words();
}

void ExecChannel::throw_if_refused() const {
  if (const auto why = setup_.outside ? setup_.outside->objection() : std::nullopt)
    throw AdapterMisuse(*why);
}

void ExecChannel::throw_if_broken() const {
  throw_if_refused();
  if (!broken_.empty()) throw AdapterMisuse(broken_);
}

bool ExecChannel::send(Waiting& request, std::uint64_t child, Clock::time_point deadline) {
  // A fiber that waited for the mutex would stop the one that holds it.
  EventLoop* const loop = current_event_loop();
  while (loop != nullptr && fiber_writes_) {
    loop->wait({.condition = [this] { return !fiber_writes_; }});
  }
  const std::lock_guard one(writing_);
  // Only here another child may be started, and what was meant for one is none of the next one's.
  {
    const std::lock_guard lock(mutex_);
    if (!alive_ || children_ != child) return false;
    request.place = ++requests_written_;
  }
  fiber_writes_ = loop != nullptr;
  const bool written = child_->write(*request.line, std::max(deadline, Clock::now() + kLeastWait));
  fiber_writes_ = false;
  return written;
}

Result<ExecFrame> ExecChannel::exchange(const ExecCall& call, const std::string& line,
                                        Clock::time_point deadline, ExecBrings brings) {
  const Clock::duration allowed = std::max(deadline - Clock::now(), Clock::duration::zero());
  std::unique_lock lock(mutex_);
  throw_if_broken();
  if (!alive_) return exited_error(lacked_space_);
  const auto mine =
      waiting_.emplace(call.id, Waiting{.brings = brings, .line = &line, .asked = Clock::now()})
          .first;
  const std::uint64_t asked = children_;
  lock.unlock();
  const bool written = send(mine->second, asked, deadline);
  lock.lock();
  if (!written) {
    // Part of a line may be under way, so that no other can follow.
    waiting_.erase(call.id);
    if (children_ == asked) lose_child();
    // Whether it exits before this request or after it is chance: both are told in the same words.
    if (children_ == asked && has_exited_) return lost(call);
    return Error(ErrorCode::kConnectionLost, "the adapter takes no more requests" + last_words());
  }
  mine->second.sent = true;
  const auto done = [&] {
    if (alive_ && gives_up_start(mine->second)) {
      child_->kill();
      note_end("was killed, since the test was interrupted");
    }
    return mine->second.answered || mine->second.lost;
  };
  if (lines_ == 0 && !adapter_is_debugged && !setup().may_start_slowly) {
    read_until(lock, std::min(deadline, Clock::now() + kQuietStart), done);
    if (!done() && alive_ && Clock::now() < deadline) {
      const auto left = std::chrono::ceil<std::chrono::seconds>(deadline - Clock::now());
      print_to_stderr(
          fmt::format("causalcheck: {}: the adapter has not responded yet; waiting {} s more{}\n",
                      spec_, left.count(), why_no_answer()));
    }
  }
  read_until(lock, deadline + kGrace, done);
  // Waking up this late means that this process was suspended, and perhaps the child with it.
  while (!done() && alive_ && Clock::now() > deadline + 2 * kGrace) {
    for (auto& [id, open] : waiting_) open.asked = Clock::now();
    overdue_.reset();
    deadline = Clock::now() + allowed;
    read_until(lock, deadline + kGrace, done);
  }
  if (!done() && alive_) {
    if (!overdue_) note_overdue();
    // One that has never said anything may be starting; the caller tells.
    if (lines_ > 0 && hangs()) end_silent_child();
  }
  Waiting waiting = std::move(mine->second);
  waiting_.erase(mine);
  throw_if_refused();
  if (waiting.answered) return result_of(std::move(waiting.frame));
  throw_if_broken();
  if (waiting.lost) return lost(call);
  given_up_.emplace(call.id, true);
  std::string text = fmt::format("no answer within {} ms", call.deadline_ms + kGrace.count());
  // Of one that answers, this request is what it trips over.
  if (lines_ > 0) text += "; the request: " + request_shown(line);
  return Error(ErrorCode::kDeadline, text + why_no_answer());
}

// A start that goes well is left alone, since it may be the one that removes the test's keys.
bool ExecChannel::gives_up_start(const Waiting& request) const {
  return process_is_interrupted && gate_ == nullptr && children_ == 1 && lines_ == 0 &&
         Clock::now() > request.asked + kStartAfterInterrupt;
}

// A history keeps only the first line of a call's error.
Error ExecChannel::lost(const ExecCall& call) const {
  const bool is_recorded = call.session != 0 && gate_ == nullptr && child_ != nullptr;
  return loss_error(is_recorded ? end_of_child().in_one_line() : how_ + last_words());
}

Error ExecChannel::loss_error(const std::string& how) const {
  return Error(ErrorCode::kConnectionLost, "the adapter " + how,
               has_exited_ ? FatalEnd::kExit : FatalEnd::kNone);
}

Result<ExecFrame> ExecChannel::result_of(ExecFrame answer) {
  if (answer.outcome == Outcome::kOk) return answer;
  const ErrorCode code = answer.outcome == Outcome::kFail ? ErrorCode::kRejected
                         : answer.undecodable             ? ErrorCode::kUndecodable
                                                          : ErrorCode::kConnectionLost;
  if (answer.facts) return error_with_frames(code, answer.text, *answer.facts);
  return Error(code, answer.text.empty() ? "the adapter closed its output"
                                         : excerpt_of(answer.text, kWordsLineMax));
}

Result<void> ExecChannel::converse(const std::string& line,
                                   const std::function<Attempt<bool>(const std::string&)>& take) {
  std::unique_lock lock(mutex_);
  throw_if_broken();
  if (!alive_) return exited_error(lacked_space_);
  const Clock::time_point asked = Clock::now();
  // In halves, so that a process that was suspended for a while gets a second chance.
  const Clock::duration half = stretched(patience_);
  int halves = 0;
  Child::Got got = child_->write(line, asked + half) ? Child::Got::kLine : Child::Got::kEnd;
  for (std::string said; got != Child::Got::kEnd && halves < 2;) {
    reading_ = true;  // another thread may kill the child meanwhile
    lock.unlock();
    got = child_->read_line(said, Clock::now() + half);
    lock.lock();
    reading_ = false;
    if (!alive_) {
      news_.notify_all();
      return loss_error(how_);
    }
    halves += got == Child::Got::kTooLate ? 1 : 0;
    if (got != Child::Got::kLine || said.empty()) continue;
    ++lines_;
    const Attempt<bool> is_last =
        said.size() > Child::kLineBytesMax ? Refusal::because(Child::kLineTooLong) : take(said);
    if (!is_last) break_off(said, is_last.error().text);
    throw_if_broken();
    if (!is_last) return loss_error(how_ + last_words());
    if (*is_last) return {};
  }
  if (got == Child::Got::kEnd) {
    lose_child();
  } else {
    overdue_ = {request_shown(line), asked};
    end_silent_child();
  }
  return loss_error(how_ + last_words());
}

Result<std::vector<Delivered>> ExecChannel::take_delivered(std::uint64_t session,
                                                           std::chrono::nanoseconds wait) {
  std::unique_lock lock(mutex_);
  throw_if_broken();
  const auto mine = delivered_.find(session);
  if (mine == delivered_.end() || !alive_) {
    return exited_error(lacked_space_);
  }
  read_until(lock, Clock::now() + wait, [&] { return !mine->second.empty(); });
  throw_if_broken();
  if (mine->second.empty() && !alive_) {
    return loss_error(how_ + last_words());
  }
  return std::exchange(mine->second, {});
}

void ExecChannel::add_session(std::uint64_t session) {
  const std::lock_guard lock(mutex_);
  delivered_[session];
}

void ExecChannel::remove_session(std::uint64_t session) {
  const std::lock_guard lock(mutex_);
  delivered_.erase(session);
}

// Until `done`, the deadline, or nothing more can come. One of those who wait reads for all.
template <class Done>
void ExecChannel::read_until(std::unique_lock<std::mutex>& lock, Clock::time_point deadline,
                             Done done) {
  while (!done() && alive_ && broken_.empty() && Clock::now() < deadline) {
    if (EventLoop* const loop = reading_ ? current_event_loop() : nullptr) {
      lock.unlock();
      loop->wait({.until = deadline, .condition = [&] {
                    const std::lock_guard held(mutex_);
                    return !reading_ || done();
                  }});
      lock.lock();
      continue;
    }
    if (reading_) {
      news_.wait_until(lock, deadline);
      continue;
    }
    reading_ = true;
    Child& child = *child_;
    auto until = overdue_ ? std::min(deadline, overdue_->asked + stretched(patience_)) : deadline;
    if (gate_ != nullptr || lines_ == 0)
      until = std::min(until, Clock::now() + kStuckCheckInterval);
    lock.unlock();
    std::string line;
    const Child::Got got = child.read_line(line, until);
    lock.lock();
    reading_ = false;
    // Of one that was ended meanwhile nobody waits for an answer any more.
    if (got == Child::Got::kLine && alive_) take_line(line);
    if (got == Child::Got::kEnd) lose_child();
    if (got == Child::Got::kTooLate && hangs()) end_silent_child();
    if (got == Child::Got::kTooLate && gate_ != nullptr) end_if_stuck();
    news_.notify_all();
  }
}

void ExecChannel::await_overdue() {
  std::unique_lock lock(mutex_);
  if (overdue_) read_until(lock, Clock::now() + stretched(patience_), [this] { return !overdue_; });
}

std::string ExecChannel::shown_request(const Waiting& waiting) {
  return request_shown(*waiting.line);
}

void ExecChannel::take_line(const std::string& line) {
  ++lines_;
  if (gate_ == nullptr) overdue_.reset();
  if (line.empty()) return;
  if (line.size() > Child::kLineBytesMax) return break_off(line, Child::kLineTooLong);
  Attempt<ExecFrame> frame = parse_frame(line);
  if (!frame) return break_off(line, frame.error().text);
  if (frame->hello && frame->hello->takes_packed_calls) packing_command_ = command_;
  if (!frame->id) {
    const auto session = delivered_.find(frame->session);
    // A session that was closed may still have something under way.
    if (session == delivered_.end()) return;
    for (Delivered& delivered : frame->delivered) session->second.push_back(std::move(delivered));
    return;
  }
  const auto waiting = waiting_.find(*frame->id);
  if (waiting == waiting_.end()) {
    if (given_up_.erase(*frame->id) > 0) {
      if (given_up_.empty()) overdue_.reset();
      return;
    }
    return break_off(
        line, fmt::format("expected the response to an open request, got one to {}", *frame->id));
  }
  if (waiting->second.answered) {
    return break_off(line, fmt::format("expected one response to request {}, got two", *frame->id));
  }
  if (const std::optional<std::string> why = lacks(*frame, waiting->second.brings)) {
    return break_off(line, *why);
  }
  waiting->second.answered = true;
  waiting->second.frame = *std::move(frame);
}

void ExecChannel::break_off(const std::string& line, const std::string& why) {
  // A kill may have cut the line off.
  if (child_->has_closed_output()) {
    std::string how = child_->end(Clock::now() + kTimeToExit);
    if (child_->has_ended_from_outside()) return note_end(std::move(how));
  }
  alive_ = false;
  lose_waiting();
  child_->kill();
  how_ = "was killed for invalid output";
  has_exited_ = false;
  // A library has written this line from the user's declarations.
  if (const Datum said = parse_datum(line);
      said["served_by"].is_object() || said["library"].is_text()) {
    broken_ = fmt::format("{}: {}{}", spec_, excerpt_of(why, kProblemShownMax), last_words());
    return;
  }
  broken_ = fmt::format("{}: line {} of the adapter's output is invalid: {}; the line: {}{}", spec_,
                        lines_, excerpt_of(why, kProblemShownMax), excerpt_of(line, kLineShownMax),
                        last_words());
}

// It ended, or has to: nothing can come from it any more.
void ExecChannel::lose_child() {
  if (!alive_) return;
  note_end(child_->end(Clock::now() + kTimeToExit));
}

// A request ran out of time. A child that works in turn is still busy with the oldest one.
void ExecChannel::note_overdue() {
  if (const Waiting* const oldest = first_open())
    overdue_ = {shown_request(*oldest), oldest->asked};
}

bool ExecChannel::hangs() const {
  return alive_ && overdue_ && Clock::now() >= overdue_->asked + stretched(patience_);
}

// It hangs: whoever asks it for more would only wait as well.
void ExecChannel::end_silent_child() {
  const auto age = std::chrono::round<std::chrono::seconds>(Clock::now() - overdue_->asked);
  child_->kill();
  hung_ = true;
  note_end(
      fmt::format("hung and was killed: in {} s it did not answer this request{}: "
                  "{} (--call-timeout gives it longer)",
                  age.count(), gate_ == nullptr ? ", nor any after it" : "", overdue_->request));
}

void ExecChannel::note_end(std::string how) {
  alive_ = false;
  lose_waiting();
  how_ = std::move(how);
  has_exited_ = child_->signal() != 0 || child_->exit_code().has_value();
  lacked_space_ = has_exited_ && is_temporary_disk_full();
  if (lacked_space_) how_ += fmt::format(", and {}", kFullDisk);
  // Of one that says nothing at all the caller tells, and of a store too.
  if (lines_ == 0 || gate_ != nullptr) return;
  if (expects_exits_ || exits_printed_ == kExitsPrintedMax) return;
  std::string said = how_ + last_words();
  const bool again = said == said_at_end_;
  print_to_stderr(fmt::format("causalcheck: {}: the adapter {}\n", spec_,
                              again ? how_ + ", and said the same as before" : said));
  said_at_end_ = std::move(said);
  if (++exits_printed_ == kExitsPrintedMax) {
    fmt::print(stderr, "causalcheck: further exits of the adapter are not printed\n");
  }
}

}  // namespace causalcheck
