#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "adapters/hosts/exec/exec_channel.h"
#include "harness/formats/json/json_writer.h"
#include "harness/store/offers_api.h"

namespace causalcheck {

class StoreGuard;

/// The requests of the whole API to one adapter program (docs/spec/exec-protocol.md).
class ExecApi final : public OffersApi {
 public:
  /// `channel` outlives this object. `offer` is null if the program has none.
  ExecApi(ExecChannel& channel, Datum offer);

  [[nodiscard]] const Datum& api_offer() const override { return offer_; }
  [[nodiscard]] const Datum& api_offer_of_run() const override;
  [[nodiscard]] Result<std::size_t> make_calls(std::span<ApiCall> calls) override;
  [[nodiscard]] Result<Datum> step_model(double state, std::span<const ApiCall> calls,
                                         const Datum& choices) override;
  [[nodiscard]] Result<void> run_network(const std::vector<NetworkStep>& steps,
                                         NetworkReport& report) override;
  [[nodiscard]] std::string first_thrown_at() const override {
    return has_thrown_ ? thrown_at_ : "";
  }

  [[nodiscard]] PointChannel* points() override { return points_.get(); }
  [[nodiscard]] bool needs_exclusive_runs() const override;
  void finish_run() override;
  /// Whether a shared disposable store may still hold something of an earlier run.
  [[nodiscard]] bool needs_new_store() const;

  /// Sends `reset`, and notes the offer in its response. Errors: those of the request.
  [[nodiscard]] Result<void> reset(const RunInfo& run, std::chrono::nanoseconds wait);
  /// `hook` is called before each request that opens a store. A `reset` that probes has two.
  void before_each_open(std::function<void()> hook) { before_open_ = std::move(hook); }
  /// `hook` makes the reopening kInNewProcess. Without it, that is a plain reopening.
  void reopen_by(std::function<Result<void>()> hook) { reopen_ = std::move(hook); }
  /// `hook` makes each `wait` of more than a day, which no call of the program could outlast.
  void pass_days_by(std::function<void(Time)> hook) { pass_days_ = std::move(hook); }
  /// `hook` returns the connection to the process of a client, which then gets its `make_calls`.
  void route_by(std::function<Result<ExecApi*>(ClientId)> hook) { route_ = std::move(hook); }
  /// The program's own names for TableOffer::nodes, which may contain passwords.
  void name_nodes(std::vector<std::string> names) { nodes_ = std::move(names); }
  /// One call of a session. Errors: it has ApiReply::Status::kFailed, or no answer.
  [[nodiscard]] Result<ApiReply> make_call(std::uint64_t session, ClientId client,
                                           const Invocation& call, Time wait);

  /// See SpeaksExec::Expected::kHang. It applies from the next reset on.
  void expect_hang(bool is_expected) { expects_hang_ = is_expected; }
  /// Whether a call hung in a store that nothing else uses, or one outside a run got no answer.
  [[nodiscard]] bool needs_new_process() const;
  [[nodiscard]] bool has_hung() const { return has_hung_; }

  /// For the store of a cluster that the harness has started.
  void declare_disposable();
  /// For one that may hold data of others, for this reason.
  void veto_disposable(std::string why);
  /// As the methods of StoreGuard.
  [[nodiscard]] Result<void> probe_folder(
      const RunInfo& run,
      const std::function<Result<void>(bool in_new_process)>& reset_in_new_folder,
      const std::function<void()>& close);
  [[nodiscard]] bool keeps_data_elsewhere() const;
  /// Makes calls on the open store exactly as given, outside any run.
  [[nodiscard]] Result<std::size_t> send_between_runs(std::span<ApiCall> calls);
  /// Makes this the connection to one more process on the stores of `first`.
  void share_store_of(const ExecApi& first) {
    guard_ = first.guard_;
    points_ = first.points_;
  }
  /// Whether runs have left keys in a store that is the user's.
  [[nodiscard]] bool has_left_keys() const;
  /// Whether other runs or programs are known to use the store.
  [[nodiscard]] bool is_shared() const;
  /// Removes the keys of the runs so far, if their store is still open. Warns if that fails.
  void remove_keys();

 private:
  [[nodiscard]] Result<Datum> open_store(const RunInfo& run, const std::string& prefix,
                                         std::chrono::nanoseconds wait);
  [[nodiscard]] Result<std::size_t> send(std::uint64_t session, std::span<ApiCall> calls, Time wait,
                                         bool stops = false);
  [[nodiscard]] Result<std::size_t> send_guarded(std::uint64_t session, std::span<ApiCall> calls,
                                                 Time wait);
  void warn_once(const std::string& text);
  [[nodiscard]] bool replaces_process(const Invocation& call) const;
  [[nodiscard]] ApiCall as_program_takes(ApiCall call) const;

  ExecChannel& channel_;
  const Datum offer_;
  std::shared_ptr<StoreGuard> guard_;  // null without an offer
  std::shared_ptr<PointChannel> points_;
  std::uint64_t armed_in_ = 0;  // guarded by that
  Datum as_sent_{};             // what the last options changed in the offer
  Datum offer_of_options_{};
  std::function<void()> before_open_{};
  std::function<Result<void>()> reopen_{};
  std::function<void(Time)> pass_days_{};
  std::function<Result<ExecApi*>(ClientId)> route_{};
  std::vector<std::string> nodes_{};
  std::string journal_{};  // as in RunInfo
  bool is_open_ = false;   // for calls of the whole API
  bool is_in_cluster_ = false;
  std::optional<RunInfo> cascade_{};  // the current run, if it is no script
  bool has_failed_between_runs_ = false;
  bool has_given_up_removal_ = false;
  Time full_call_timeout_{};
  Time call_timeout_{};
  Time longest_stretch_{};  // of those that were answered
  bool has_silent_stretch_ = false;
  bool has_warned_ = false;
  bool expects_hang_ = false;
  bool has_lost_stretch_ = false;
  bool repeats_lost_stretch_ = false;  // call by call, to see which one it was
  std::atomic<bool> has_hung_{false};
  std::atomic<bool> has_thrown_{false};
  std::string thrown_at_{};  // written by whoever sets that, and read after the run
};

}  // namespace causalcheck
