#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/exec/child.h"
#include "adapters/hosts/exec/exec_protocol.h"
#include "harness/store/server_logs.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {

class OutsideFiles;
class RunnerReport;

/// What a child gets beside its command.
struct ChildSetup {
  std::map<std::string, std::string> variables{};
  std::shared_ptr<const TemporaryFolder> home{};  // outlives the child
  std::set<std::string> earlier_ipc_objects{};    // of the machine, before the first child
  /// If set, the child is a test, and its exit status after `stop` is its runner's verdict.
  std::shared_ptr<RunnerReport> runner{};
  bool may_start_slowly = false;  // it waits for servers, so its silence needs no warning
  /// Of the store. Once it has an objection, every request throws AdapterMisuse.
  std::shared_ptr<OutsideFiles> outside{};
};

/// How a child ended.
struct ChildEnd {
  std::string how{};        // "ended with exit code 7"
  std::string words{};      // the end of its standard error
  bool was_killed = false;  // by ExecChannel::kill
  bool hung = false;
  int signal = 0;  // where it ended by itself, like `code`
  std::optional<int> code{};
  std::string cause{};         // its assertion, panic or sanitizer report, if known
  bool lacked_space = false;   // the disk of temporary folders was full
  bool is_deadlocked = false;  // it hung, and none of its threads could ever have gone on

  /// Whether a user, a full disk or the kernel's out-of-memory killer ended the process.
  [[nodiscard]] bool is_from_outside() const;
  /// `how`, and `cause` or the last lines of `words`, on one line.
  [[nodiscard]] std::string in_one_line() const;
};

/// Requests to a child and the answers to them, which may come in any order. From many threads, or
/// from the fibers of an EventLoop.
///
/// Whoever waits for an answer reads for all: one of them at a time, who hands every line that is
/// not his to whom it belongs. So there is no thread in between, and no answer without a limit.
///
/// A line that does not fit ends the child, and makes this call and all that wait throw
/// AdapterMisuse, with the line, what was expected and what came.
class ExecChannel {
 public:
  using Clock = Child::Clock;
  /// So long after a request's deadline an answer is waited for.
  static constexpr std::chrono::milliseconds kGrace{500};
  /// A child that let a request run out of time, and has been silent since, hangs when the request
  /// is so old. Then it is killed: nobody else is to wait for it in vain.
  static constexpr std::chrono::seconds kPatience{15};

  /// `spec` names the child in messages.
  ExecChannel(std::string spec, std::string command, std::chrono::milliseconds patience = kPatience)
      : spec_(std::move(spec)), command_(std::move(command)), patience_(patience) {}
  ~ExecChannel();
  ExecChannel(const ExecChannel&) = delete;
  ExecChannel& operator=(const ExecChannel&) = delete;

  /// The patience, and `wait`, grow as far as `timeout` exceeds the default of RunInfo.
  void set_call_timeout(std::chrono::nanoseconds timeout);
  [[nodiscard]] std::chrono::nanoseconds stretched(std::chrono::nanoseconds wait) const;

  [[nodiscard]] const std::string& spec() const { return spec_; }
  [[nodiscard]] const std::string& command() const { return command_; }

  /// These apply from the next `start` on. No other thread may use this object meanwhile.
  void set_command(std::string command) { command_ = std::move(command); }
  void set_setup(ChildSetup setup) { setup_ = std::move(setup); }
  [[nodiscard]] const ChildSetup& setup() const { return setup_; }

  /// Decides when the requests of sessions may be sent.
  class Gate {
   public:
    virtual ~Gate() = default;
    /// Errors: those of the request, which is then not sent. Otherwise `leave` follows its answer.
    [[nodiscard]] virtual Result<void> enter(std::uint64_t session, Clock::time_point deadline) = 0;
    virtual void leave() = 0;
  };
  /// Runs the function that starts the child.
  using Launch = std::function<void(const std::function<void()>&)>;
  /// From here on the child is a store that the caller restarts and reports on. It hangs when any
  /// one request stays unanswered, and a deadlock is noticed at once. While no request is open.
  void host_store(Gate* gate, Launch launch);
  /// Whether a child with the current command has said so in its hello.
  [[nodiscard]] bool takes_packed_calls() const { return packing_command_ == command_; }
  /// The sessions that were added to this child and not removed.
  [[nodiscard]] std::vector<std::uint64_t> sessions() const;
  /// None while it runs.
  [[nodiscard]] std::optional<ChildEnd> end() const;
  /// `end`, of a store that has crashed, on one line with the frames of its own code.
  [[nodiscard]] std::string crash_line(const ChildEnd& end) const;
  /// Whether the child has exited, or died of a signal that we did not send.
  [[nodiscard]] bool has_exited() const;
  [[nodiscard]] bool has_ended_from_outside() const;
  /// Asks the child to shut down, and waits for its exit. No request is open. Errors: as of `ask`.
  [[nodiscard]] Result<void> shut_down(std::chrono::nanoseconds wait);
  /// If a request ran out of time: waits until it is answered after all, or the child hangs.
  void await_overdue();
  /// After `kill`: waits a while for the other processes of its group to close its output.
  void await_end_of_output();

  /// Starts the child when none runs. True when it did. Errors: kUnavailable.
  [[nodiscard]] Result<bool> start();

  /// Sends what `write` makes of the call, and waits for the answer, which brings what it has to,
  /// until `wait` and kGrace have passed. Errors: kUnavailable when it was not sent, kDeadline,
  /// kConnectionLost when the child ended; an answer whose outcome is not ok is an error too.
  template <class Write>
  [[nodiscard]] Result<ExecFrame> ask(std::uint64_t session, std::chrono::nanoseconds wait,
                                      Write write, ExecBrings brings = ExecBrings::kPlain) {
    ExecCall call{next_id(), session, milliseconds_of(wait)};
    if (carrier_ != nullptr && lines_ > 0) return carrier_->carry(call, write(call), wait, brings);
    if (gate_ != nullptr && session != 0) {
      return exchange_through_gate(call, write(call), Clock::now() + wait, brings);
    }
    return exchange(call, write(call), Clock::now() + wait, brings);
  }

  /// Takes the place of `ask` for every request after hello, on one thread.
  class Carrier {
   public:
    virtual ~Carrier() = default;
    [[nodiscard]] virtual Result<ExecFrame> carry(const ExecCall& call, const std::string& line,
                                                  std::chrono::nanoseconds wait,
                                                  ExecBrings brings) = 0;
  };
  void carry_by(Carrier* carrier) { carrier_ = carrier; }
  /// For a Carrier: writes `line`, and hands each line of the child to `take` until that returns
  /// true. A line that it refuses ends the child and throws AdapterMisuse.
  /// Errors: kUnavailable when it was not sent, kConnectionLost when the child ended or hung.
  [[nodiscard]] Result<void> converse(const std::string& line,
                                      const std::function<Attempt<bool>(const std::string&)>& take);
  /// What `ask` returns for this answer.
  [[nodiscard]] static Result<ExecFrame> result_of(ExecFrame answer);

  /// What was handed over to `session` unasked; waits for it until `wait` has passed.
  [[nodiscard]] Result<std::vector<Delivered>> take_delivered(std::uint64_t session,
                                                              std::chrono::nanoseconds wait);
  void add_session(std::uint64_t session);
  void remove_session(std::uint64_t session);

  /// "; the last it said on standard error:\n  ...", or nothing.
  [[nodiscard]] std::string last_words() const;
  /// "the child ended with exit code 7" and its last words, once it was started and has ended.
  [[nodiscard]] std::optional<std::string> ended() const;
  /// Whether the child was ended because it hung, and has not been started again since.
  [[nodiscard]] bool hung() const;
  /// The first few exits that are not expected are printed on standard error.
  void expect_exits(bool are_expected);
  [[nodiscard]] bool prints_exits() const;
  /// Kills the child without more patience when it has been silent since a request ran out of time.
  void end_if_silent();
  /// Ends the child in its own time, then for good.
  void stop();
  /// Ends the child at once by SIGKILL, with all that it held. Who waits for an answer of it hears
  /// kConnectionLost; `start` begins another one, in the same run as well when the child does not
  /// push. Returns when it is gone.
  void kill();
  void trim_words() {
    if (child_ != nullptr) child_->trim_words();
  }
  /// Between two runs: `log` leaves out what the child has printed until now.
  void begin_log();
  /// Adds a line to the log that says whose output follows.
  void mark_output(std::string_view mark);
  /// The child's command, and what it wrote to standard error since `begin_log` or its start.
  [[nodiscard]] ServerLog log() const;
  /// The first report that a sanitizer has printed in this child or an earlier one, on one line.
  [[nodiscard]] std::optional<std::string> sanitizer_report() const;
  /// If there is a report, forgets it and kills the child: a sanitizer reports an error only once.
  void forget_sanitizer_report();

 private:
  struct Waiting {
    ExecBrings brings = ExecBrings::kPlain;
    const std::string* line = nullptr;  // the request; who waits has it
    Clock::time_point asked{};
    bool answered = false;
    bool lost = false;  // the child that it was asked of is no more
    ExecFrame frame{};
    bool sent = false;
    /// Its place among the requests that were written. Threads do not write in the order of ids.
    std::uint64_t place = UINT64_MAX;
  };

  /// The oldest open request when one ran out of time. None once the child says anything.
  struct Overdue {
    std::string request{};
    Clock::time_point asked{};
  };

  [[nodiscard]] Error loss_error(const std::string& how) const;
  static std::int64_t milliseconds_of(std::chrono::nanoseconds wait);
  std::uint64_t next_id();
  [[nodiscard]] Result<ExecFrame> exchange(const ExecCall& call, const std::string& line,
                                           Clock::time_point deadline, ExecBrings brings);
  template <class Done>
  void read_until(std::unique_lock<std::mutex>& lock, Clock::time_point deadline, Done done);
  [[nodiscard]] bool send(Waiting& request, std::uint64_t child, Clock::time_point deadline);
  /// The unanswered request that the child got first, or null.
  [[nodiscard]] const Waiting* first_open() const;
  [[nodiscard]] Result<ExecFrame> exchange_through_gate(const ExecCall& call,
                                                        const std::string& line,
                                                        Clock::time_point deadline,
                                                        ExecBrings brings);
  [[nodiscard]] static std::string shown_request(const Waiting& waiting);
  [[nodiscard]] bool gives_up_start(const Waiting& request) const;
  void end_if_stuck();
  [[nodiscard]] ChildEnd end_of_child() const;
  [[nodiscard]] std::optional<std::string> find_report() const;
  void take_line(const std::string& line);
  void break_off(const std::string& line, const std::string& why);
  [[nodiscard]] Error lost(const ExecCall& call) const;
  void lose_child();
  void note_overdue();
  [[nodiscard]] bool hangs() const;
  void end_silent_child();
  void note_end(std::string how);
  void lose_waiting();
  [[nodiscard]] std::string why_no_answer() const;
  void throw_if_refused() const;
  void throw_if_broken() const;

  const std::string spec_;
  std::string command_;
  std::optional<std::string> packing_command_{};
  const std::chrono::milliseconds patience_;
  Carrier* carrier_ = nullptr;
  ChildSetup setup_{};
  Gate* gate_ = nullptr;  // set for a store alone
  Launch launch_ = [](const std::function<void()>& start) { start(); };
  std::atomic<double> stretch_{1};
  std::mutex writing_{};       // taken before `mutex_`, never the other way round
  bool fiber_writes_ = false;  // used by the fibers of a loop alone
  mutable std::mutex mutex_{};
  std::condition_variable news_{};
  // Guarded by `mutex_`, but for the child's lines: those belong to the reader or the writer.
  std::unique_ptr<Child> child_{};
  bool alive_ = false;
  std::uint64_t children_ = 0;  // that were started
  bool reading_ = false;
  std::uint64_t ids_ = 0;
  std::uint64_t requests_written_ = 0;
  std::uint64_t lines_ = 0;
  std::map<std::uint64_t, Waiting> waiting_{};
  std::map<std::uint64_t, bool> given_up_{};  // ids whose answer may still come
  std::map<std::uint64_t, std::vector<Delivered>> delivered_{};
  std::optional<Overdue> overdue_{};
  bool hung_ = false;
  bool is_deadlocked_ = false;
  bool has_exited_ = false;  // like `how_`, of the child that ended last
  bool was_killed_ = false;
  bool expects_exits_ = false;
  int exits_printed_ = 0;
  std::string how_{};          // the child ended
  std::string said_at_end_{};  // the last one that ended by itself
  std::string broken_{};
  std::optional<std::string> earlier_report_{};  // of a child that is gone
  /// How much of this child's standard error has no report. None once its report is forgotten.
  mutable std::optional<std::int64_t> clean_bytes_{};
  bool lacked_space_ = false;  // the disk was full when the last child exited
};

}  // namespace causalcheck
