#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "adapters/exec/exec_channel.h"
#include "harness/json/json_writer.h"
#include "harness/offers_api.h"

namespace causalcheck {

/// The requests of the whole API to one adapter program (docs/exec-protocol.md).
class ExecApi final : public OffersApi {
 public:
  /// `channel` outlives this object. `offer` is null if the program has none.
  ExecApi(ExecChannel& channel, Datum offer) : channel_(channel), offer_(std::move(offer)) {}

  [[nodiscard]] const Datum& api_offer() const override { return offer_; }
  [[nodiscard]] const Datum& api_offer_of_run() const override { return offer_of_run_; }
  [[nodiscard]] Result<std::size_t> make_calls(std::span<ApiCall> calls) override;
  [[nodiscard]] Result<Datum> step_model(double state, std::span<const ApiCall> calls) override;

  /// Sends `reset`, and notes the offer in its response. Errors: those of the request.
  [[nodiscard]] Result<void> reset(const RunInfo& run, std::chrono::nanoseconds wait);
  /// One call of a session. Errors: it has ApiReply::Status::kFailed, or no answer.
  [[nodiscard]] Result<ApiReply> make_call(std::uint64_t session, ClientId client,
                                           const Invocation& call, Time wait);

  /// See SpeaksExec::Expected::kHang. It applies from the next reset on.
  void expect_hang(bool is_expected) { expects_hang_ = is_expected; }
  /// Whether a call of the last run hung, and the store has no keys that need deleting.
  [[nodiscard]] bool needs_new_process() const { return has_hung_ && prefix_.empty(); }

 private:
  [[nodiscard]] Result<std::size_t> send(std::uint64_t session, std::span<ApiCall> calls,
                                         Time wait);
  void write_api_call(JsonWriter& out, const ApiCall& call) const;

  ExecChannel& channel_;
  const Datum offer_;
  Datum offer_of_run_{};
  Datum as_sent_{};       // the last offer, before the harness's additions
  std::string prefix_{};  // of the run's keys; empty if the run has the store to itself
  Time call_timeout_{};
  bool has_warned_ = false;
  bool expects_hang_ = false;
  bool has_lost_stretch_ = false;
  bool repeats_lost_stretch_ = false;  // call by call, to see which one it was
  std::atomic<bool> has_hung_{false};
};

}  // namespace causalcheck
