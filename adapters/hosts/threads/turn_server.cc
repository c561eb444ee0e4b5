// Serves a store whose threads take turns, by docs/spec/lock-step-protocol.md. A gate is a thread
// that could go on.
#include <dlfcn.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <functional>
#include <istream>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>
#include <set>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "adapters/folder/thread_library.h"
#include "adapters/hosts/exec/exec_payload.h"
#include "adapters/hosts/exec/exec_requests.h"
#include "adapters/hosts/exec/exec_server.h"
#include "adapters/hosts/threads/file_times.h"
#include "adapters/hosts/threads/outside_wakers.h"
#include "adapters/hosts/threads/turns.h"
#include "harness/formats/json/json_codec.h"
#include "harness/formats/json/json_datum.h"
#include "harness/formats/json/json_text.h"
#include "harness/support/current_exception.h"
#include "harness/support/version.h"
#include "harness/workload/plan/split_mix.h"
#include "harness/workload/table/arguments.h"

namespace causalcheck {
namespace {

using turns::Instant;

constexpr Instant kNanosecondsPerMicrosecond = 1000;
// As on plain threads: a request hangs after so long, or after one and a half times its deadline.
constexpr Instant kHangsAfter = 15 * turns::kSecond;
constexpr Instant kHangNanosecondsPerDeadlineMs = 1'500'000;
// Before hello, threads run in a fixed order until the store is open, and then until they rest.
constexpr Instant kOpeningTimeMax = 600 * turns::kSecond;
constexpr int kSettlingRounds = 1000;
// A call that waits longer than this may be polling for the work of another process.
constexpr Instant kLongWait = turns::kSecond / 10;

constexpr const char* kUncontrolledThread =
    "the process has a thread that was not started by pthread_create while or after the store was "
    "opened";

/// Rounded up.
Instant in_microseconds(Instant time) {
  return (time + kNanosecondsPerMicrosecond - 1) / kNanosecondsPerMicrosecond;
}

std::string folder_of_store() {
  const char* const folder = std::getenv("CAUSALCHECK_FOLDER");
  if (folder == nullptr) throw std::invalid_argument("CAUSALCHECK_FOLDER is not set");
  return folder;
}

/// " of 3.log" for a file call, else nothing.
std::string file_of(const turns::Action& action) {
  std::error_code ignored;
  const std::filesystem::path path =
      action.path != nullptr ? action.path
      : action.file >= 0
          ? std::filesystem::read_symlink(fmt::format("/proc/self/fd/{}", action.file), ignored)
          : std::filesystem::path();
  return path.has_filename() ? " of " + path.filename().string() : std::string();
}

class TurnRuntime final : public Runtime {
 public:
  Time now() override { return Time(turns::now()); }
  Time wall_now() override { return now(); }
  void sleep_until(Time time) override { turns::block({"wake from sleep"}, time.count()); }
  void yield() override { turns::point({"go on"}); }
  void yield_at_start() override {}  // the harness has chosen when the call begins
  std::uint32_t choose(std::uint32_t) override { return 0; }
};

/// A controlled thread that makes the reads or the writes of one session, one after another.
struct Caller {
  struct Job {
    std::uint64_t request = 0;
    Instant hangs_at = turns::kNever;
    std::function<void()> work{};
    Instant began = turns::now();
  };

  static void* work_for_ever(void* self) {
    std::deque<Job>& queue = static_cast<Caller*>(self)->jobs;
    while (true) {
      while (queue.empty()) turns::block({"begin the call", self});
      queue.front().work();
      queue.pop_front();
      turns::wake(&queue);
    }
  }

  std::string client{};
  turns::Thread* thread = nullptr;
  std::deque<Job> jobs{};  // the first one is being done
};

class TurnServer {
 public:
  TurnServer(ThreadLibrary::Open open, ThreadLibrary::Close close, ThreadLibrary::Declared declared,
             bool is_search, std::ostream& out)
      : open_(std::move(open)),
        close_(std::move(close)),
        declared_(std::move(declared)),
        is_search_(is_search),
        out_(out) {}

  /// False after the last line.
  bool take(const std::string& text) {
    const auto line = parse_json_or_throw(text);
    if (line.contains("now_us")) {
      step(line);
    } else if (const ExecRequest request = request_in(line); request.op == "hello") {
      turns::advance_to(line.value("clock_us", Instant{0}) * kNanosecondsPerMicrosecond);
      turns::begin_file_times(folder_);
      greet(request, !line.contains("clock_us"));
    } else if (request.op == "probe") {
      if (run_alone(request, [this, request] { serve_(request); }))
        out_ << take_answers() << std::flush;
    } else {
      // Only a test's teardown needs the store closed, since its folder is thrown away.
      const auto is_idle = [](const auto& caller) { return caller.second.jobs.empty(); };
      if (declared_.closes_at_end && std::ranges::all_of(callers_, is_idle) &&
          !run_alone(request, [this, id = request.call.id] { close_store(id); })) {
        return false;
      }
      out_ << plain_answer(request.call.id) << std::flush;
      return false;
    }
    return lost_.empty();
  }

 private:
  static ExecRequest request_in(const nlohmann::json& line) {
    Attempt<ExecRequest> request = parse_request(dump_json(line));
    if (!request) throw std::invalid_argument(request.error().text);
    return *std::move(request);
  }

  /// Does the `work` of a request outside of any step. False if that was answered with an error.
  bool run_alone(const ExecRequest& request, std::function<void()> work) {
    const Instant opens_by = turns::now() + kOpeningTimeMax;
    const Caller& opener = start(0, false, {request.call.id, turns::kNever, std::move(work)});
    while (lost_.empty() && !opener.jobs.empty()) {
      if (run_each_once()) {
        turns::advance_to(turns::now() + kNanosecondsPerMicrosecond);
      } else if (loses_control_in(idleness())) {
        break;
      } else if (turns::next_timeout() <= opens_by) {
        turns::advance_to(turns::next_timeout());
      } else {
        lost_ = "the store does not finish opening: " + blocked_threads();
      }
    }
    for (int round = 0; round < kSettlingRounds && run_each_once(); ++round) {
    }
    if (turns::has_uncontrolled_thread()) lost_ = kUncontrolledThread;
    if (!lost_.empty()) {
      out_ << error_answer(request.call.id, Error(ErrorCode::kUnavailable, lost_)) << std::flush;
    }
    return lost_.empty();
  }

  void greet(const ExecRequest& hello, bool is_first_process) {
    const auto open = [this, hello, is_first_process] {
      serve_ = request_server(open_(is_first_process), runtime_, answers_);
      serve_(hello);
    };
    if (!run_alone(hello, open)) return;
    nlohmann::json answer = parse_json_or_throw(take_answers());
    answer["folder"] = true;
    answer["closes"] = !answer.contains("api") || !answer["api"].contains("in_memory");
    answer["library"] = program_version();
    answer["served_by"] = {{"language", declared_.by.language}, {"given", declared_.by.given}};
    answer["detects_corruption"] = declared_.detects_corruption;
    answer["lock_step"] = {{"version", 1},
                           {"step_us", 1},
                           {"max_wait_us", 500},
                           {"clock_us", in_microseconds(turns::now())}};
    out_ << dump_json(answer) << '\n' << std::flush;
  }

  /// False if no thread was ready.
  bool run_each_once() {
    bool any = false;
    // By index, since a thread may add others.
    for (std::size_t i = 0; i < turns::threads().size() && lost_.empty(); ++i) {
      if (!turns::threads()[i].is_ready()) continue;
      run(turns::threads()[i]);
      any = true;
    }
    return any;
  }

  void run(turns::Thread& thread) {
    const std::string why = turns::run(thread, is_debugged_);
    if (!why.empty()) lose_control(thread, why);
  }

  void lose_control(const turns::Thread& thread, const std::string& why) {
    lost_ = (thread.number == 0 ? "a call of the store "
                                : "the store's thread " + name_of(thread) + ' ') +
            why;
  }

  /// For a store in which no thread is ready.
  [[nodiscard]] turns::Idleness idleness() const {
    Instant began = turns::kNever;
    for (const auto& [key, caller] : callers_) {
      if (!caller.jobs.empty()) began = std::min(began, caller.jobs.front().began);
    }
    if (began == turns::kNever) return turns::Idleness::kNoCall;
    const Instant timeout = turns::next_timeout();
    if (timeout == turns::kNever) return turns::Idleness::kStall;
    return timeout - began > kLongWait ? turns::Idleness::kLongWait : turns::Idleness::kShortWait;
  }

  /// Whether something that takes no turns may end a wait.
  bool loses_control_in(turns::Idleness idleness) {
    for (const turns::Thread& thread : turns::threads()) {
      if (!thread.is_blocked) continue;
      const std::string waker = turns::outside_waker(thread, idleness, folder_);
      if (waker.empty()) continue;
      lose_control(thread, fmt::format("waits to {}, and {}", thread.next.text, waker));
      return true;
    }
    return false;
  }

  void step(const nlohmann::json& line) {
    if (line.contains("seed")) {
      const std::uint64_t seed = split_mix(std::stoull(line["seed"].get<std::string>()));
      const turns::Points points = seed % 2 == 0 ? turns::Points::kLocks : turns::Points::kMore;
      turns::configure(seed, is_search_ ? turns::Points::kEveryLock : points);
      is_traced_ = line.value("trace", false);
      is_debugged_ = line.value("debug", false);
    }
    if (is_frozen_) {
      out_ << "{\"gates\":[]}\n" << std::flush;
      return;
    }
    turns::advance_to(line["now_us"].get<Instant>() * kNanosecondsPerMicrosecond);
    if (line.contains("request")) submit(request_in(line["request"]), line.value("client", ""));
    if (line.contains("open")) {
      const auto gate = line["open"].get<std::size_t>();
      if (gates_.erase(gate) == 0) throw std::invalid_argument("there is no such gate");
      run(turns::threads()[gate - 1]);
    }
    if (lost_.empty()) out_ << take_answers();
    out_ << (lost_.empty() ? report() : loss_report()) << std::flush;
  }

  void submit(const ExecRequest& request, const std::string& client) {
    const std::uint64_t session = request.call.session;
    const bool closes = request.op == "close";
    const Instant patience =
        std::max(kHangsAfter, request.call.deadline_ms * kHangNanosecondsPerDeadlineMs);
    const auto work = [this, request, session, closes] {
      if (request.op == "shutdown") return close_store(request.call.id);
      // A read that the harness has given up may still use the session.
      const auto reader = callers_.find({session, false});
      while (closes && reader != callers_.end() && !reader->second.jobs.empty()) {
        turns::block({"close the session", &reader->second.jobs});
      }
      serve_(request);
    };
    turns::count_call();
    start(session, closes || request.writes(), {request.call.id, turns::now() + patience, work})
        .client = client;
  }

  /// The harness kills the process once it has the answer.
  void close_store(std::uint64_t request) {
    for (auto& [key, caller] : callers_) {
      while (!caller.jobs.empty() && caller.jobs.front().request != request) {
        turns::block({"close the store", &caller.jobs});
      }
    }
    serve_ = nullptr;  // which ends the sessions
    close_();
    answers_ << plain_answer(request);
  }

  /// Queues `job`. A caller that has nothing else to do runs up to its first point.
  Caller& start(std::uint64_t session, bool writes, Caller::Job job) {
    Caller& caller = callers_[{session, writes}];
    if (caller.thread == nullptr) {
      pthread_t handle{};
      if (turns::create(&handle, nullptr, &Caller::work_for_ever, &caller) != 0) {
        throw std::runtime_error("no thread could be started");
      }
      caller.thread = &turns::threads().back();
    }
    caller.jobs.push_back(std::move(job));
    if (caller.jobs.size() == 1) {
      turns::wake(&caller);
      run(*caller.thread);
    }
    return caller;
  }

  /// An error may quote the folder, whose path is another one in a replay.
  std::string take_answers() {
    return with_replaced(std::move(answers_).str(), folder_, "$CAUSALCHECK_FOLDER").text();
  }

  [[nodiscard]] const Caller* caller_on(const turns::Thread& thread) const {
    for (const auto& [key, caller] : callers_) {
      if (caller.thread == &thread) return &caller;
    }
    return nullptr;
  }

  [[nodiscard]] std::string name_of(const turns::Thread& thread) const {
    const Caller* const caller = caller_on(thread);
    if (caller == nullptr) return fmt::format("T{}", thread.number);
    return caller->client.empty() ? "the harness's call" : caller->client;
  }

  /// "lock mutex #2". Objects are numbered as they are first mentioned.
  std::string text_of(turns::Action action) {
    if (action.object == nullptr) return action.text;
    const std::size_t number =
        objects_.try_emplace(action.object, objects_.size() + 1).first->second;
    return fmt::format("{} #{}", action.text, number);
  }

  std::string blocked_threads() {
    std::vector<std::string> waits;
    for (const turns::Thread& thread : turns::threads()) {
      const Caller* const caller = caller_on(thread);
      if (!thread.is_blocked || (caller != nullptr && caller->jobs.empty())) continue;
      waits.push_back(fmt::format("{} waits to {}", name_of(thread), text_of(thread.next)));
    }
    return fmt::format("{}", fmt::join(waits, ", "));
  }

  std::string gate_of(std::size_t id, const turns::Thread& thread) {
    std::string gate = fmt::format("{{\"id\":{}", id);
    if (const Caller* const caller = caller_on(thread)) {
      gate += fmt::format(",\"request\":{}", caller->jobs.front().request);
      append_member(gate, "client", caller->client);
    } else {
      append_member(gate, "strand", name_of(thread));
    }
    append_member(gate, "text", thread.next.text);
    const std::string detail = text_of(thread.next);
    if (is_traced_) append_member(gate, "detail", detail + file_of(thread.next));
    return gate + '}';
  }

  [[nodiscard]] std::string loss_report() const {
    std::string line = "{\"gates\":[]";
    append_member(line, "lost", lost_);
    return line + "}\n";
  }

  std::string report() {
    Instant hangs_at = turns::kNever;
    for (const auto& [key, caller] : callers_) {
      if (!caller.jobs.empty()) hangs_at = std::min(hangs_at, caller.jobs.front().hangs_at);
    }
    // A thread that wakes now and then must not hide a deadlock. With no gate and no timer from
    // here on, the harness sees one.
    is_frozen_ = turns::now() >= hangs_at;
    if (is_frozen_) return stall_report(fmt::format(",\"closed\":[{}]", fmt::join(gates_, ",")));

    std::vector<std::string> gates;
    std::size_t id = 0;
    for (const turns::Thread& thread : turns::threads()) {
      ++id;
      if (thread.is_ready() && gates_.insert(id).second) gates.push_back(gate_of(id, thread));
    }
    const Instant timeout = turns::next_timeout();
    if (gates_.empty() && timeout == turns::kNever && hangs_at != turns::kNever) {
      return stall_report({});
    }
    if (gates_.empty() && loses_control_in(idleness())) return loss_report();
    std::string line = fmt::format("{{\"gates\":[{}]", fmt::join(gates, ","));
    if (timeout != turns::kNever) line += fmt::format(",\"timer_us\":{}", in_microseconds(timeout));
    return line + "}\n";
  }

  /// A request is open, and no thread is going to answer it.
  std::string stall_report(const std::string& members) {
    if (turns::has_uncontrolled_thread()) {  // which might
      lost_ = kUncontrolledThread;
      return loss_report();
    }
    if (loses_control_in(turns::Idleness::kStall)) return loss_report();
    std::string line = "{\"gates\":[]" + members;
    if (!std::exchange(has_stalled_, true)) {
      line += ",\"notes\":[";
      append_json_string(line, "blocked: " + blocked_threads());
      line += ']';
    }
    return line + "}\n";
  }

  const ThreadLibrary::Open open_;
  const ThreadLibrary::Close close_;
  const ThreadLibrary::Declared declared_;
  const bool is_search_;
  std::ostream& out_;
  const std::string folder_ = folder_of_store();
  std::ostringstream answers_{};
  TurnRuntime runtime_{};
  std::function<void(const ExecRequest&)> serve_{};
  std::map<std::pair<std::uint64_t, bool>, Caller> callers_{};  // by session, and whether it writes
  std::set<std::size_t> gates_{};  // that the harness knows: the places of threads, from 1
  std::map<const void*, std::size_t> objects_{};
  std::string lost_{};
  bool is_traced_ = false;
  bool is_debugged_ = false;
  bool has_stalled_ = false;
  bool is_frozen_ = false;
};

// These sanitizers do not see the turn being passed, and would report the library.
bool can_take_turns() {
  return ::dlsym(RTLD_DEFAULT, "__tsan_init") == nullptr &&
         ::dlsym(RTLD_DEFAULT, "__msan_init") == nullptr;
}

Attempt<void> serve_in_turns(const ThreadLibrary::Open& open, const ThreadLibrary::Close& close,
                             const ThreadLibrary::Declared& declared, bool is_search,
                             std::istream& in, std::ostream& out) {
  turns::begin();
  try {
    static auto* const server =
        new TurnServer(open, close, declared, is_search, out);  // its threads never end
    for (std::string line; std::getline(in, line) && server->take(line);) {
    }
  } catch (...) {
    return Refusal::because(
        fmt::format("threads cannot take turns: {}", text_of_current_exception()));
  }
  return {};
}

}  // namespace

extern "C" const ThreadLibrary* causalcheck_thread_library() {
  static constexpr ThreadLibrary kLibrary{&serve_in_turns};
  return can_take_turns() ? &kLibrary : nullptr;
}

}  // namespace causalcheck
