#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/doctor/advice.h"
#include "harness/doctor/doctor.h"
#include "harness/run/record/checked_backend.h"
#include "harness/run/schedule/scheduler.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/workload/plan/choices.h"

namespace causalcheck {

class AwaitedWrites;

/// Thrown by checks: what was seen, which is not what is expected.
struct CheckFailed {
  std::string came{};
  bool refused = false;  // a call that has to succeed ended in an error
  std::string add{};     // the line that mends it, if one does
};

/// Thrown by checks: why this one says nothing of this backend.
struct CheckSkipped {
  std::string why{};
};

/// A commit that was acknowledged.
struct Committed {
  std::string payload{};
  std::optional<Slot> slot{};
  bool operator==(const Committed&) const = default;
};

/// A payload as a failure shows it: shortened, and without anything a terminal might obey.
[[nodiscard]] std::string shown_payload(std::string_view payload);

/// Payloads that something between here and the disk might trip over.
[[nodiscard]] std::vector<std::string> awkward_payloads();

/// The backend under examination and what checks do with it. All waits are bounded: under the
/// deterministic scheduler by its steps, on threads by the deadline of each call.
class ExaminedBackend {
 public:
  /// Of a call that has all the time it may need.
  static constexpr Time kLimit = std::chrono::seconds(20);
  static constexpr std::uint32_t kRacers = 4;
  // Few: each commit of some adapters is a sync of the disk.
  static constexpr std::uint64_t kSeeds = 5;
  /// What was acknowledged and does not show is looked for so long, whatever the adapter declares:
  /// late is not lost, and `writes-show-in-time` is the one check that tells.
  static constexpr Time kLate = std::chrono::seconds(3);

  /// One client at work: its runtime, and the calls, each of which must succeed.
  class Client {
   public:
    Client(ExaminedBackend& examined, ClientInfo info, Runtime& runtime)
        : examined_(examined), info_(std::move(info)), runtime_(runtime) {}

    /// Opens its session; the one before is gone.
    Client& open(const ResumeToken* resume = nullptr);
    Committed commit(std::string payload, std::string_view topic = "x");
    /// What it reads next of `topic`: the freshest, or the first of what comes soon.
    std::optional<Entry> read(std::string_view topic = "x");
    /// The same of a feed, where something may come within `patience`.
    std::optional<Entry> read_feed(std::string_view topic, Time patience);
    /// What it reads of `topic` once that is `payload`, or when patience is over: reads may lag,
    /// and whether they may is for the checker to judge.
    std::optional<Entry> read_until(std::string_view payload, std::string_view topic = "x");
    /// What it reads of `topic` once that is not `payload` any more, or when patience is over.
    std::optional<Entry> read_gone(std::string_view payload, std::string_view topic = "x");
    /// What a feed hands over within `patience`.
    std::vector<Delivered> receive(Time patience);
    ResumeToken close();

    [[nodiscard]] Session& session() { return *session_; }
    [[nodiscard]] Runtime& runtime() { return runtime_; }
    [[nodiscard]] const std::string& label() const { return info_.label; }
    [[nodiscard]] Time soon() { return runtime_.now() + kLimit; }

   private:
    template <class IsRight>
    std::optional<Entry> read_patiently(std::string_view topic, IsRight is_right);

    ExaminedBackend& examined_;
    ClientInfo info_;
    Runtime& runtime_;
    std::unique_ptr<Session> session_{};
  };

  /// Errors: CheckFailed when there is no backend.
  explicit ExaminedBackend(const MakeBackend& make, const SettingsOverride& settings = {});
  ~ExaminedBackend();

  /// Another backend of the same kind takes the place of this one.
  void replace();
  [[nodiscard]] std::unique_ptr<Backend> make() const;
  /// Begins a run, and its clock, which then goes on from one `together` to the next. `run` is only
  /// the beginning of its name: who keeps data knows no run of that name yet.
  void reset(const std::string& run, std::vector<std::string> topics = {"x", "y"});
  /// The name that the last reset gave.
  [[nodiscard]] const std::string& run() const { return run_; }

  /// Runs `body` for each of `count` clients, all at once: as fibers under the scheduler with
  /// `seed`, or as threads. What a body throws is thrown again. Clients are not opened yet.
  void together(std::uint32_t count, std::uint64_t seed,
                const std::function<void(std::uint32_t, Client&)>& body);
  /// Runs `body` with nobody beside it.
  void alone(const std::function<void(Runtime&)>& body);
  /// A client at work, its session opened; its label is that of `id`.
  [[nodiscard]] Client open(ClientId id, Runtime& runtime) {
    return open({id, client_label(id), 1}, runtime);
  }
  [[nodiscard]] Client open(ClientInfo info, Runtime& runtime) {
    Client opened(*this, std::move(info), runtime);
    opened.open();
    return opened;
  }

  /// What the log holds once the payloads `awaited` show, or when patience is over.
  [[nodiscard]] std::vector<Entry> drain(Runtime& runtime, std::string_view topic = "x",
                                         const std::vector<std::string>& awaited = {});
  /// The listing of the node that has `writes`, or else the longest. Errors: the first of any node.
  [[nodiscard]] Result<std::vector<Entry>> best_listing(Runtime& runtime, std::string_view topic,
                                                        const AwaitedWrites& writes);
  /// The drain must show these, in the order of their slots, or the newest where only that is kept.
  void expect_drained(Runtime& runtime, std::vector<Committed> commits,
                      std::string_view topic = "x");
  /// What people should know of a check that passed: how little it could see.
  void remark(std::string what) { remark_ = std::move(what); }
  [[nodiscard]] const std::string& remark() const { return remark_; }
  /// Nothing that broke the rules of harness/backend.h was noticed.
  void expect_no_misuse() const;

  /// Why it went down by itself, if it did and knows it.
  [[nodiscard]] std::optional<std::string> went_down() const;
  /// The backend, for somebody else. The last call.
  [[nodiscard]] std::unique_ptr<Backend> release();

  [[nodiscard]] CheckedBackend& backend() { return *backend_; }
  [[nodiscard]] Backend& inner() { return *inner_; }
  /// Skips a check that wants a client to be handed what was sent while it was no member.
  void skip_if_group() const;
  [[nodiscard]] const BackendDeclaration& declared() const { return declared_; }
  [[nodiscard]] bool is_feed() const { return declared_.promises.reads == Reads::kFeed; }
  [[nodiscard]] bool has_slots() const { return declared_.promises.slots != Slots::kNone; }
  [[nodiscard]] bool keeps_latest() const { return keeps_only_latest(declared_.promises); }
  [[nodiscard]] bool on_threads() const { return declared_.execution == Execution::kThreads; }
  [[nodiscard]] DeterministicScheduler& scheduler() { return scheduler_; }
  /// The words in which the adapter's author is spoken to.
  [[nodiscard]] const Advice& advice() const { return *advice_; }
  [[nodiscard]] std::string said(const Error& error) const { return advice_->describe(error); }
  /// A text of ours, with "key" in place of "topic" for a key-value store.
  [[nodiscard]] std::string worded(std::string text) const;
  /// "topic 'x'", or "key 'x'".
  [[nodiscard]] std::string named(std::string_view topic) const;

 private:
  // More than any check needs: what spins for ever comes to an end here.
  static constexpr std::uint64_t kStepsMax = 1'000'000;

  void begin_clock();

  const MakeBackend& make_;
  std::unique_ptr<Backend> inner_{};
  std::unique_ptr<CheckedBackend> backend_{};
  std::optional<Advice> advice_{};
  BackendDeclaration declared_{};
  std::string run_{};
  std::string remark_{};
  std::optional<SteadyRuntime> steady_{};
  Choices choices_{0};
  const Strategy strategy_{};
  DeterministicScheduler scheduler_{};
};

/// Throws CheckFailed with `came` unless `holds`. `came` is made either way: it may use only what
/// is there when `holds`.
void expect(bool holds, const std::string& came);

}  // namespace causalcheck
