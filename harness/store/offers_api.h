#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "checker/history.h"
#include "checker/invocation.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

class PointChannel;
struct NetworkReport;
struct NetworkStep;

/// Optional power of a Backend: its sessions take Verb::kInvoke (docs/reference/tables.md). An
/// offer says what a store has, in the form of the `api` member of the exec protocol.
class OffersApi {
 public:
  virtual ~OffersApi() = default;
  /// With default options. Constant.
  [[nodiscard]] virtual const Datum& api_offer() const = 0;
  /// With the options of the last reset, if that had RunInfo::api_options.
  [[nodiscard]] virtual const Datum& api_offer_of_run() const = 0;

  /// Makes a stretch of `calls` without sessions, in the order of their starts and ends, and fills
  /// in their replies and the order that came about, counted from 1. Returns how many it made: it
  /// may stop early where no call is open. Only for an offer with `stretches`. The calls of
  /// a burst start in any order and all count as made; the start of one that was left out is 0.
  /// Errors: the adapter exited or hung, so that nothing is known of any call.
  [[nodiscard]] virtual Result<std::size_t> make_calls(std::span<ApiCall> calls) = 0;

  /// Takes the user's model from `state` through `calls`, each with its list of `choices`, and
  /// returns the steps of docs/spec/table-protocol.md. A reference goes on from its last state, or
  /// begins anew at 0. Errors: those of the model.
  [[nodiscard]] virtual Result<Datum> step_model(double state, std::span<const ApiCall> calls,
                                                 const Datum& choices) = 0;

  /// The function and statement of the run's first exception, if the language has raised it and the
  /// adapter tells. Otherwise empty. Histories do not have it, since it changes with the source.
  [[nodiscard]] virtual std::string first_thrown_at() const { return {}; }

  /// Whether the user has declared a store disposable that other jobs or tests may reach too. Its
  /// runs then take turns with theirs.
  [[nodiscard]] virtual bool needs_exclusive_runs() const { return false; }
  /// Called after each run, when nothing more is recorded. It empties such a store.
  virtual void finish_run() {}

  /// Only for an offer with `network`: performs the steps, and fills in the empty `report`.
  /// Errors: as of `make_calls`; `report` then has what RunInfo::journal tells of this request.
  [[nodiscard]] virtual Result<void> run_network(const std::vector<NetworkStep>& /*steps*/,
                                                 NetworkReport& /*report*/) {
    return Error(ErrorCode::kRejected, "the store has no nodes");
  }

  /// Null if the store can have no named points. It is valid until the next reset.
  [[nodiscard]] virtual PointChannel* points() { return nullptr; }

 private:
  friend TableOffer offer_of(const OffersApi* api);
  friend TableOffer offer_of_last_run(const OffersApi& api);
  mutable ParsedOffer parsed_{};
  mutable ParsedOffer parsed_of_run_{};
};

}  // namespace causalcheck
