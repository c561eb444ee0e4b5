#include "adapters/hosts/exec/exec_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>

#include "adapters/hosts/exec/exec_requests.h"
#include "adapters/hosts/exec/network_frames.h"
#include "adapters/hosts/exec/skip_answer.h"
#include "harness/run/record/session_powers.h"
#include "harness/run/schedule/manual_runtime.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/offers_api.h"
#include "harness/store/output_marks.h"
#include "harness/store/point_channel.h"
#include "harness/store/table/api_backend.h"
#include "harness/store/table/user_code.h"
#include "harness/support/current_exception.h"

namespace causalcheck {
namespace {

// Of the time of those that are served in turn.
constexpr std::chrono::milliseconds kOneRequest{1};
constexpr std::chrono::milliseconds kOneLook{20};

/// Where answers go, from any thread, a whole line at a time.
class Answers {
 public:
  Answers(std::ostream& out, bool locks) : out_(out), locks_(locks) {}
  void give(const std::string& line) {
    const auto one = locks_ ? std::unique_lock(mutex_) : std::unique_lock<std::mutex>();
    out_ << line << std::flush;
  }

 private:
  std::ostream& out_;
  const bool locks_;
  std::mutex mutex_{};
};

/// A thread that does its jobs one after another. Ends when all that it was given is done.
class Lane {
 public:
  Lane() : thread_([this] { work(); }) {}
  ~Lane() {
    {
      const std::lock_guard lock(mutex_);
      ends_ = true;
    }
    news_.notify_one();
    thread_.join();
  }
  Lane(const Lane&) = delete;
  Lane& operator=(const Lane&) = delete;

  void add(std::function<void()> job) {
    {
      const std::lock_guard lock(mutex_);
      jobs_.push_back(std::move(job));
    }
    news_.notify_one();
  }

 private:
  void work() {
    std::unique_lock lock(mutex_);
    while (true) {
      news_.wait(lock, [this] { return ends_ || !jobs_.empty(); });
      if (jobs_.empty()) return;
      const std::function<void()> job = std::move(jobs_.front());
      jobs_.pop_front();
      lock.unlock();
      job();
      lock.lock();
    }
  }

  std::mutex mutex_{};
  std::condition_variable news_{};
  std::deque<std::function<void()>> jobs_{};
  bool ends_ = false;
  std::thread thread_;  // begins when all else is there
};

/// A session of the backend, and who calls it. The lanes end before it.
struct OpenSession {
  std::unique_ptr<Session> session{};
  SessionPowers powers{};
  std::unique_ptr<Lane> commits{};
  std::unique_ptr<Lane> reads{};
};

Error no_such_session(std::uint64_t number) {
  // It may be one of a child that was killed: who asks opens a new one.
  return Error(ErrorCode::kConnectionLost, fmt::format("session {} is not open here", number));
}

class Server {
 public:
  /// With `callers`, the runtime of those who call `take`, it starts no threads.
  Server(Backend& backend, std::ostream& out, ExecHello hello, Runtime* callers = nullptr)
      : backend_(backend),
        answers_(out, callers == nullptr),
        on_threads_(callers == nullptr && backend.declare().execution == Execution::kThreads),
        callers_(callers),
        hello_(std::move(hello)) {}

  void take_guarded(const ExecRequest& request) {
    guarded(request.call.id, [&] { take(request); });
  }

  /// False: it was the last one.
  bool take(ExecRequest request) {
    const std::uint64_t id = request.call.id;
    turn_time_.set(turn_time_.now() + kOneRequest);
    if (request.op == "hello") {
      hello_.nodes = backend_.nodes();
      if (dynamic_cast<PrefixesKeys*>(&backend_) != nullptr) hello_.key_separator = "/";
      hello_.in_turn = !on_threads_ && callers_ == nullptr;
      hello_.takes_packed_calls = api_ != nullptr && callers_ == nullptr;
      guarded(id, [&] {
        try {
          if (api_ != nullptr) hello_.api = api_->api_offer();
        } catch (const TestSkipped& skip) {
          return answers_.give(skip_answer(id, skip.what()));
        }
        hello_.declared = backend_.declare();  // which may follow from the offer
        answers_.give(hello_answer(id, hello_));
      });
    } else if (request.op == "probe") {
      guarded(id, [&] {
        const bool are_apart = dynamic_cast<ProbesStores&>(backend_).makes_separate_stores();
        answers_.give(api_answer(id, Datum::of_object({{"apart", Datum::of_boolean(are_apart)}})));
      });
    } else if (request.op == "reset") {
      sessions_.clear();
      real_time_.emplace();
      turn_time_.set(kOneRequest);
      guarded(id, [&] { reset(request); });
    } else if (is_of_api(request) && request.call.session == 0) {
      guarded(id, [&] { serve_api(request, request.calls); });
    } else if (request.op == "open") {
      open(request);
    } else if (request.op == "close") {
      close(request);
    } else if (request.op == "drain") {
      guarded(id, [&] { drain(request); });
    } else if (request.op == "unmount" && api_ != nullptr) {
      sessions_.clear();
      guarded(id, [&] {
        api_->finish_run();
        answers_.give(plain_answer(id));
      });
    } else if (request.op == "shutdown") {
      sessions_.clear();
      answers_.give(plain_answer(id));
      return false;
    } else {
      call(std::move(request));
    }
    return true;
  }

 private:
  [[nodiscard]] Runtime& runtime() {
    if (callers_ != nullptr) return *callers_;
    return on_threads_ ? static_cast<Runtime&>(*real_time_) : turn_time_;
  }

  template <class T, class Write>
  void give(std::uint64_t id, const Result<T>& result, Write write) {
    if (result.has_error()) return answers_.give(error_answer(id, result.error()));
    if constexpr (std::is_void_v<T>) {
      answers_.give(write());
    } else {
      answers_.give(write(*result));
    }
  }

  /// An exception of the store is an error of this one request, with an unknown outcome.
  void guarded(std::uint64_t id, const std::function<void()>& answer) {
    try {
      answer();
    } catch (...) {
      answers_.give(
          error_answer(id, Error(ErrorCode::kConnectionLost, text_of_current_exception())));
    }
  }

  void reset(const ExecRequest& request) {
    const std::uint64_t id = request.call.id;
    RunInfo run{request.run, request.topics};
    if (api_ != nullptr) run.api_options = request.options;
    run.network_seed = request.network_seed;
    run.traces_messages = request.traces_messages;
    run.burst_max = request.burst_max;
    run.journal = request.journal;
    output_is_marked = request.marks_output;
    if (request.marks_output) {
      // Only now: the fingerprint of an abort has the last lines that reached the file.
      static std::array<char, BUFSIZ> buffer;
      std::fflush(stdout);
      std::setvbuf(stdout, buffer.data(), _IOLBF, buffer.size());
    }
    give(id, backend_.reset(run), [&] {
      return api_ != nullptr && run.api_options ? api_answer(id, api_->api_offer_of_run())
                                                : plain_answer(id);
    });
  }

  [[nodiscard]] bool is_of_api(const ExecRequest& request) const {
    return api_ != nullptr &&
           (request.op == "calls" || request.op == "model" || request.op == "network");
  }

  [[nodiscard]] Datum take_points() {
    std::vector<Datum> rows =
        api_->points() == nullptr ? std::vector<Datum>() : api_->points()->take_reports();
    return rows.empty() ? Datum() : Datum::of_list(std::move(rows));
  }

  /// `calls` are those of `request`, and get their replies.
  void serve_api(const ExecRequest& request, std::span<ApiCall> calls) {
    const std::uint64_t id = request.call.id;
    if (request.stops) std::raise(SIGTRAP);
    if (request.op == "model") {
      return give(id, api_->step_model(request.state, calls, request.choices),
                  [id](const Datum& steps) {
                    return api_answer(id, Datum::of_object({{"steps", steps}}));
                  });
    }
    if (request.op == "network") {
      std::deque<Invocation> invocations;
      NetworkReport report;
      return give(
          id, api_->run_network(read_network_steps(request.network_steps, invocations), report),
          [&] {
            return api_answer(id, network_report_json(report).with("points", take_points()));
          });
    }
    if (PointChannel* const points = api_->points()) {
      for (const Datum& order : request.points.items()) points->post(order);
    }
    give(id, api_->make_calls(calls), [&](std::size_t made) {
      return calls_answer(id, calls.first(made), take_points(), request.is_packed);
    });
  }

  void open(const ExecRequest& request) {
    const std::uint64_t id = request.call.id;
    const ClientInfo client{0, request.client, request.incarnation};
    std::optional<ResumeToken> token;
    if (request.resume) token = ResumeToken{*request.resume};
    Result<std::unique_ptr<Session>> session =
        backend_.open(client, runtime(), token ? &*token : nullptr);
    if (session.has_error()) return answers_.give(error_answer(id, session.error()));
    OpenSession& served = sessions_[request.call.session];
    served.session = *std::move(session);
    served.powers = powers_of(*served.session);
    if (on_threads_) {
      served.commits = std::make_unique<Lane>();
      served.reads = std::make_unique<Lane>();
    }
    ExecSessionPowers powers{served.powers.conditional_writes != nullptr,
                             served.powers.reads_many != nullptr};
    if (served.powers.transactions != nullptr) {
      powers.transactions = served.powers.transactions->kinds();
    }
    if (served.powers.methods != nullptr) powers.methods = served.powers.methods->methods();
    answers_.give(open_answer(id, powers));
  }

  void close(const ExecRequest& request) {
    const std::uint64_t id = request.call.id;
    const auto found = sessions_.find(request.call.session);
    if (found == sessions_.end()) {
      return answers_.give(error_answer(id, no_such_session(request.call.session)));
    }
    found->second.commits.reset();
    found->second.reads.reset();
    const Result<ResumeToken> token = found->second.session->close();
    sessions_.erase(found);
    give(id, token, [id](const ResumeToken& t) { return close_answer(id, t); });
  }

  void drain(const ExecRequest& request) {
    const std::uint64_t id = request.call.id;
    const Result<std::vector<Entry>> entries =
        backend_.drain(request.topic, request.node, runtime());
    give(id, entries, [id](const std::vector<Entry>& e) { return drain_answer(id, e); });
  }

  // What a session does.
  void call(ExecRequest request) {
    const auto found = sessions_.find(request.call.session);
    if (found == sessions_.end()) {
      return answers_.give(error_answer(request.call.id, no_such_session(request.call.session)));
    }
    OpenSession& served = found->second;
    const Time deadline = runtime().now() + std::chrono::milliseconds(std::max<std::int64_t>(
                                                0, request.call.deadline_ms));
    if (!on_threads_) return serve(served, request, deadline);
    Lane& lane = request.writes() ? *served.commits : *served.reads;
    lane.add([this, &served, request = std::move(request), deadline] {
      guarded(request.call.id, [&] { serve(served, request, deadline); });
    });
  }

  void serve(const OpenSession& served, const ExecRequest& request, Time deadline) {
    if (is_of_api(request)) {
      std::vector<ApiCall> calls = request.calls;
      return serve_api(request, calls);
    }
    const std::uint64_t id = request.call.id;
    const std::optional<Call> asked = request.as_call();
    if (!asked || !served.powers.offers(asked->verb)) {
      return answers_.give(error_answer(
          id, Error(ErrorCode::kRejected, fmt::format("there is no '{}' here", request.op))));
    }
    // Whoever works in turn must not wait: nobody else could bring what is waited for.
    if (asked->verb == Verb::kReceive && !on_threads_) {
      deadline = std::min(deadline, runtime().now() + Time(kOneLook));
    }
    Result<Reply> reply = perform(*served.session, served.powers, *asked, deadline);
    answers_.give(reply.has_error() ? error_answer(id, reply.error())
                                    : call_answer(id, *asked, *std::move(reply)));
  }

  Backend& backend_;
  OffersApi* const api_ = dynamic_cast<OffersApi*>(&backend_);  // or null
  Answers answers_;
  const bool on_threads_;
  Runtime* const callers_;
  // Each run begins at 0.
  std::optional<SteadyRuntime> real_time_{std::in_place};
  // Passes with each request and each sleep: nobody has to wait.
  ManualRuntime turn_time_{};
  ExecHello hello_;
  std::map<std::uint64_t, OpenSession> sessions_{};
};

/// Hands each request to `take` until that returns false.
Attempt<void> take_requests(std::istream& in, const std::function<bool(ExecRequest)>& take) {
  std::uint64_t number = 0;
  for (std::string line; std::getline(in, line);) {
    ++number;
    if (line.empty()) continue;
    Attempt<ExecRequest> request = parse_request(line);
    if (!request) {
      return Refusal::because(
          fmt::format("line {} is not a request: {}", number, request.error().text));
    }
    if (!take(*std::move(request))) break;
  }
  return {};
}

}  // namespace

std::function<void(const ExecRequest&)> request_server(Backend& backend, Runtime& runtime,
                                                       std::ostream& out) {
  const auto server = std::make_shared<Server>(
      backend, out, ExecHello{.served_by = {.language = "c++", .given = "folder"}}, &runtime);
  return [server](const ExecRequest& request) { server->take_guarded(request); };
}

Attempt<void> serve_exec(Backend& backend, std::istream& in, std::ostream& out, bool in_folder,
                         bool can_take_turns) {
  Server server(backend, out,
                {.in_folder = in_folder, .closes = in_folder, .can_take_turns = can_take_turns});
  return take_requests(in,
                       [&server](ExecRequest request) { return server.take(std::move(request)); });
}

Attempt<void> serve_mounted(Backend& first, const MountedStore& store, std::istream& in,
                            std::ostream& out) {
  const ExecHello hello{.in_folder = true,
                        .closes = true,
                        .can_take_turns = store.can_take_turns,
                        .served_by = store.served_by,
                        .remounts = true,
                        .detects_corruption = store.detects_corruption};
  auto server = std::make_unique<Server>(first, out, hello);
  return take_requests(in, [&](ExecRequest request) {
    const bool remounts = request.op == "mount" || request.op == "unmount";
    if (server != nullptr && !remounts) return server->take(std::move(request));
    server.reset();
    store.close();
    Result<Backend*> opened = Error(ErrorCode::kRejected, "no store is mounted");
    if (request.op == "mount") opened = store.open(request.folder);
    if (opened.has_value()) server = std::make_unique<Server>(**opened, out, hello);
    const bool is_done = opened.has_value() || request.op == "unmount" || request.op == "shutdown";
    out << (is_done ? plain_answer(request.call.id) : error_answer(request.call.id, opened.error()))
        << std::flush;
    return request.op != "shutdown";
  });
}

}  // namespace causalcheck
