#include "adapters/folder/folder_store.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <sstream>
#include <streambuf>
#include <string_view>
#include <utility>

#include "adapters/folder/debugged_replay.h"
#include "adapters/folder/diagnostics.h"
#include "adapters/folder/table_process.h"
#include "adapters/folder/thread_library.h"
#include "adapters/hosts/exec/exec_backend.h"
#include "adapters/hosts/exec/exec_requests.h"
#include "adapters/hosts/exec/exec_server.h"
#include "adapters/hosts/exec/folder_cuts.h"
#include "adapters/hosts/exec/s3_launch.h"
#include "adapters/hosts/exec/skip_answer.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/store/table/api_backend.h"
#include "harness/store/takes_turns.h"
#include "harness/support/current_exception.h"
#include "harness/support/files/files.h"

namespace causalcheck {
namespace {

// Set in the child of `folder_store_maker`, which talks on these descriptors.
constexpr const char* kChildVariable = "CAUSALCHECK_STORE_CHILD";
constexpr int kChildAnswers = 3;
constexpr int kChildRequests = 4;

class RequestBuffer final : public std::streambuf {
 public:
  explicit RequestBuffer(int file) : file_(file) {}

 private:
  int_type underflow() override {
    ssize_t got = 0;
    do {
      got = ::read(file_, bytes_.data(), bytes_.size());
    } while (got < 0 && errno == EINTR);
    if (got <= 0) return traits_type::eof();
    setg(bytes_.data(), bytes_.data(), bytes_.data() + got);
    return traits_type::to_int_type(bytes_[0]);
  }

  const int file_;
  std::array<char, 1U << 16U> bytes_{};
};

class AnswerBuffer final : public std::stringbuf {
 public:
  explicit AnswerBuffer(int file) : file_(file) {}

 private:
  int sync() override {
    const int error = write_all(file_, view());
    str({});
    return error == 0 ? 0 : -1;
  }

  const int file_;
};

/// Skips the destructors of static objects, which the store's threads may still use.
[[noreturn]] void end_child(int code, const std::string& why = {}) {
  std::cout.flush();
  std::fflush(stdout);
  if (!why.empty()) fmt::print(stderr, "{}\n", why);
  std::fflush(stderr);
  ::_exit(code);
}

Result<std::unique_ptr<KeyValueStore>> try_to_open(const OpenStore& open,
                                                   const std::string& folder) {
  try {
    Result<std::unique_ptr<KeyValueStore>> store = open(folder);
    if (store.has_error() || *store != nullptr) return store;
    return Error(ErrorCode::kRejected, "the function that opens the store returned null");
  } catch (...) {
    return Error(ErrorCode::kRejected, text_of_current_exception());
  }
}

std::unique_ptr<KeyValueStore> open_or_end(const OpenStore& open, const std::string& folder) {
  Result<std::unique_ptr<KeyValueStore>> store = try_to_open(open, folder);
  if (store.has_error()) end_child(EXIT_FAILURE, store.error().text);
  return *std::move(store);
}

std::string threads_mode() {
  const char* const variable = std::getenv(kThreadsVariable);
  return variable == nullptr ? "" : variable;
}

bool offers_turns() { return threads_mode().empty() && thread_library() != nullptr; }

/// False if the threads are to be plain.
bool serve_in_turns_if_asked(const ThreadLibrary::Open& open, const ThreadLibrary::Close& close,
                             const ThreadLibrary::Declared& declared, std::istream& in,
                             std::ostream& out) {
  const std::string mode = threads_mode();
  if (mode.empty() || mode == kPlainThreads) return false;
  if (mode != kThreadsInTurns && mode != kThreadsInSearch) {
    end_child(EXIT_FAILURE, fmt::format("{} is '{}'; expected {}, {} or {}", kThreadsVariable, mode,
                                        kPlainThreads, kThreadsInTurns, kThreadsInSearch));
  }
  if (thread_library() == nullptr) {
    end_child(EXIT_FAILURE,
              fmt::format("{}={} needs a program that links causalcheck::threads and has no thread "
                          "or memory sanitizer; see docs/reference/simulation.md#threads-in-turns",
                          kThreadsVariable, mode));
  }
  const Attempt<void> served =
      thread_library()->serve(open, close, declared, mode == kThreadsInSearch, in, out);
  if (!served) end_child(EXIT_FAILURE, served.error().text);
  return true;
}

using ServeStreams = std::function<Attempt<void>(const char* folder, std::istream&, std::ostream&)>;

/// Responds to hello without a store.
Attempt<void> ask_for_guard(std::istream& in, std::ostream& out) {
  std::string line;
  std::getline(in, line);
  const Attempt<ExecRequest> hello = parse_request(line);
  if (!hello) return hello.error();
  out << R"({"id":)" << hello->call.id << R"(,"outcome":"ok","api":{"needs_guard":true}})" << '\n'
      << std::flush;
  std::getline(in, line);
  return {};
}

/// Gives `serve` the folder and the streams of this process.
void serve_streams(int answers, const ServeStreams& serve) {
  const char* const folder = std::getenv("CAUSALCHECK_FOLDER");
  if (folder == nullptr) {
    end_child(EXIT_FAILURE,
              "CAUSALCHECK_FOLDER is not set: run this program by causalcheck fuzz exec:PROGRAM");
  }
  // The answers move to descriptor 0: the store cannot print into them there, and writes to the
  // standard descriptors do not wait for the harness to look at them.
  std::cout.flush();
  std::fflush(stdout);
  const bool is_child = answers == kChildAnswers;
  const int requests =
      ::fcntl(is_child ? kChildRequests : STDIN_FILENO, F_DUPFD_CLOEXEC, kChildRequests);
  if (requests < 0 || ::dup2(answers, STDIN_FILENO) < 0 ||
      ::dup2(STDERR_FILENO, STDOUT_FILENO) < 0) {
    end_child(EXIT_FAILURE, "the standard streams of the store's process cannot be set up");
  }
  if (is_child) {
    ::close(kChildAnswers);
    ::close(kChildRequests);
  }
  RequestBuffer request_buffer(requests);
  AnswerBuffer answer_buffer(STDIN_FILENO);
  std::istream in(&request_buffer);
  std::ostream out(&answer_buffer);
  try {
    const char* const unguarded = std::getenv(kUnguardedVariable);
    const bool waits = !is_child && unguarded != nullptr && *unguarded != '\0';
    const Attempt<void> served = waits ? ask_for_guard(in, out) : serve(folder, in, out);
    if (!served) end_child(EXIT_FAILURE, served.error().text);
  } catch (const std::exception&) {
    throw;
  } catch (...) {  // the test framework would not name it
    end_child(EXIT_FAILURE, text_of_current_exception());
  }
}

[[noreturn]] void serve_process(int answers, const ServeStreams& serve) {
  serve_streams(answers, serve);
  write_last_coverage();
  end_child(EXIT_SUCCESS);
}

Attempt<void> serve_store(const OpenStore& open, FolderStoreOptions options, const char* folder,
                          std::istream& in, std::ostream& out) {
  std::unique_ptr<KeyValueBackend> backend;
  const ServedStore by{.language = "c++", .given = "folder"};
  KeyValueStore* in_turns = nullptr;
  const auto open_in_turns = [&](bool) -> Backend& {
    std::unique_ptr<KeyValueStore> opened = open_or_end(open, folder);
    in_turns = opened.get();
    backend = std::make_unique<KeyValueBackend>(std::move(opened), KeyValueOptions{});
    return *backend;
  };
  if (serve_in_turns_if_asked(
          open_in_turns, [&] { std::default_delete<KeyValueStore>()(in_turns); },
          {by, options.detects_corruption}, in, out)) {
    end_child(EXIT_SUCCESS);
  }

  print_stack_at_fatal_signals();
  const auto serve = [&backend](std::unique_ptr<KeyValueStore> store) {
    backend = std::make_unique<KeyValueBackend>(std::move(store),
                                                KeyValueOptions{.execution = Execution::kThreads});
    return backend.get();
  };
  const auto mount = [&](const std::string& place) -> Result<Backend*> {
    Result<std::unique_ptr<KeyValueStore>> store = try_to_open(open, place);
    if (store.has_error()) return store.error();
    return serve(*std::move(store));
  };
  const auto close = [&backend] {
    if (backend != nullptr) backend->keep_keys();
    backend.reset();
    write_coverage();
  };
  Attempt<void> served =
      serve_mounted(*serve(open_or_end(open, folder)),
                    {mount, close, offers_turns(), options.detects_corruption, by}, in, out);
  close();
  report_leaks();
  return served;
}

/// `make`, which looks for leaks of the last store before it opens another.
MakeApiTable with_leak_checks(const MakeApiTable& make) {
  return [make, has_opened = std::make_shared<bool>(false)](ApiEnvironment& environment) {
    if (std::exchange(*has_opened, true)) report_leaks();
    return make(environment);
  };
}

Attempt<void> serve_tables(const MakeApiTable& make, const TableProcess& process,
                           const char* folder, std::istream& in, std::ostream& out) {
  ServedTable table{
      .claims = process.claims, .is_in_folder = process.is_in_folder, .lag_max = process.lag_max};
  // Only a request closes it, since its threads may stand anywhere when the last one is over.
  static Backend* in_turns = nullptr;
  const auto open_in_turns = [&](bool is_first_process) -> Backend& {
    table.is_offer_known = !is_first_process;
    in_turns = api_backend_in(folder, make, table).release();
    return *in_turns;
  };
  if (serve_in_turns_if_asked(
          open_in_turns,
          [] {
            std::default_delete<Backend>()(in_turns);
            in_turns = nullptr;
          },
          {process.served_by, process.detects_corruption, process.runner != nullptr}, in, out)) {
    if (in_turns == nullptr) return {};
    write_last_coverage();
    end_child(EXIT_SUCCESS);
  }

  print_stack_at_fatal_signals();
  if (!process.is_in_folder) return serve_exec(*api_backend_in({}, make, table), in, out);
  std::unique_ptr<Backend> backend;
  const auto close = [&backend] {
    backend.reset();
    write_coverage();
  };
  const auto mount = [&](const std::string& place) {
    backend = api_backend_in(place, with_leak_checks(make), table);
    return backend.get();
  };
  return serve_mounted(
      *mount(folder), {mount, close, offers_turns(), process.detects_corruption, process.served_by},
      in, out);
}

std::string child_script(const std::string& command, int store) {
  const std::string debugger = debugger_of_child();
  // Until the child serves, what it prints is a test framework's, and of no interest.
  const std::string streams = debugger.empty() ? "</dev/null >/dev/null"
                                               : R"(<"${CAUSALCHECK_DEBUG_INPUT:-/dev/null}" >&2)";
  return fmt::format("{}export {}={}; exec {} {} {}>&1 {}<&0 {}", kUnsetGoogleTestVariables,
                     kChildVariable, store, debugger, command, kChildAnswers, kChildRequests,
                     streams);
}

/// What `make` makes, with the promises of a store in a folder.
MakeApiTable as_folder_store(const MakeApiTable& make) {
  return [make](ApiEnvironment& environment) {
    ApiTable table = make(environment);
    table.disposable = true;
    table.contract = table.contract.with("persistent", Datum::of_boolean(true));
    return table;
  };
}

std::function<Result<std::unique_ptr<Backend>>()> child_maker(const std::string& command,
                                                              const TableProcess& process = {}) {
  return [command, process]() -> Result<std::unique_ptr<Backend>> {
    ChildSetup setup = setup_with_folder();
    if (!process.threads.empty()) setup.variables[kThreadsVariable] = process.threads;
    setup.runner = process.runner;
    const std::string script = child_script(command, process.number);
    if (process.is_in_folder) guard_outside_files(script, setup);
    try {
      const auto start = process.is_over_s3 ? &start_over_s3 : &ExecBackend::start;
      auto backend = start("the store", script, std::move(setup));
      if (backend.has_error()) return backend.error();
      return std::unique_ptr<Backend>(*std::move(backend));
    } catch (const AdapterMisuse& misuse) {
      return Error(ErrorCode::kUnavailable, misuse.what());
    }
  };
}

}  // namespace

bool is_store_child() { return store_of_child() != 0; }

int store_of_child() {
  const char* const number = std::getenv(kChildVariable);
  return number == nullptr ? 0 : std::max(1, static_cast<int>(std::strtol(number, nullptr, 10)));
}

void serve_as_child(const MakeApiTable& make, const TableProcess& process) {
  const int output = ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
  serve_streams(kChildAnswers, std::bind_front(&serve_tables, make, process));
  std::cout.flush();
  std::fflush(stdout);
  ::dup2(output, STDOUT_FILENO);
  ::close(output);
}

void skip_as_child(const std::string& reason) {
  serve_streams(kChildAnswers,
                [&reason](const char*, std::istream& in, std::ostream& out) -> Attempt<void> {
                  std::string line;
                  std::getline(in, line);
                  const Attempt<ExecRequest> request = parse_request(line);
                  if (!request) return request.error();
                  if (request->op != "hello")
                    return Refusal::because("the test skipped itself: " + reason);
                  out << skip_answer(request->call.id, reason) << std::flush;
                  return {};
                });
}

void serve_folder_store(const OpenStore& open) { serve_folder_store(open, {}); }

void serve_folder_store(const OpenStore& open, FolderStoreOptions options) {
  serve_process(STDOUT_FILENO, std::bind_front(&serve_store, open, options));
}

void serve_folder_api(const MakeApiTable& make) { serve_folder_api(make, {}); }

void serve_folder_api(const MakeApiTable& make, FolderStoreOptions options) {
  const TableProcess process{.detects_corruption = options.detects_corruption,
                             .served_by = {.language = "c++", .given = "api"}};
  serve_process(STDOUT_FILENO, std::bind_front(&serve_tables, make, process));
}

std::function<Result<std::unique_ptr<Backend>>()> folder_store_maker(const OpenStore& open,
                                                                     const std::string& command) {
  if (!is_store_child()) return child_maker(command);
  serve_process(kChildAnswers, std::bind_front(&serve_store, open, FolderStoreOptions{}));
}

std::function<Result<std::unique_ptr<Backend>>()> folder_api_maker(const MakeApiTable& make,
                                                                   const std::string& command) {
  return table_process_maker(make, {}, command);
}

std::function<Result<std::unique_ptr<Backend>>()> table_process_maker(const MakeApiTable& make,
                                                                      const TableProcess& process,
                                                                      const std::string& command) {
  if (is_store_child()) {
    serve_process(kChildAnswers, std::bind_front(&serve_tables, make, process));
  }
  if (!replays_in_debugged_process() || !process.is_in_folder) return child_maker(command, process);
  return
      [make, claims = process.claims] { return make_api_backend(as_folder_store(make), claims); };
}

}  // namespace causalcheck
