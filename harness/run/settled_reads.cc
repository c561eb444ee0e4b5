#include "harness/run/settled_reads.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "checker/judge/model_report.h"
#include "checker/model/contract.h"
#include "harness/run/failed_calls.h"
#include "harness/run/retries.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/probing_calls.h"

namespace causalcheck {
namespace {

void number_from(Position next, std::span<ApiCall> calls) {
  for (ApiCall& call : calls) {
    call.start = next++;
    call.end = call.reply.fatal == FatalEnd::kHang ? 0 : next++;
  }
}

/// The virtual clock of a simulated store, which moves only in its calls.
class ClockOfStore final : public Runtime {
 public:
  /// The error of a wait goes to `outcome`.
  ClockOfStore(OffersApi& api, Result<void>& outcome) : api_(api), outcome_(outcome) {}

  Time now() override { return now_; }
  Time wall_now() override { return now_; }
  void sleep_until(Time time) override {
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(time - now_);
    const Datum arguments = Datum::of_list(
        {Datum::of_number(static_cast<double>(ms.count())), Datum::of_boolean(false)});
    const auto waited = make_in_sequence({ApiCall{{ApiVerb::kWait, {}, arguments}}}, api_);
    if (waited.has_error()) outcome_ = waited.error();
    now_ += ms;
  }
  void yield() override {}
  std::uint32_t choose(std::uint32_t) override { return 0; }

 private:
  OffersApi& api_;
  Result<void>& outcome_;
  Time now_{};
};

bool lacks_answer(const ApiCall& call) {
  return !call.reply.is_ok() && call.reply.status != ApiReply::Status::kSkipped;
}

bool reads_node(const ApiCall& call) { return call.invocation.verb == ApiVerb::kGetAt; }

// A connection that has failed may stay broken.
Result<void> renew_connections(const std::set<ClientId>& clients, OffersApi& api) {
  if (!TableOffer(api.api_offer_of_run()).takes_tokens.has_value()) return {};
  std::vector<ApiCall> calls;
  for (const ClientId client : clients) {
    calls.push_back(
        {{ApiVerb::kReconnect, {}, Datum::of_list({client_label(client)})}, {}, client});
  }
  const Result<std::vector<ApiCall>> made = make_in_sequence(std::move(calls), api);
  return made.has_error() ? Result<void>(made.error()) : Result<void>();
}

class SettledReads {
 public:
  SettledReads(std::span<const ScriptEntry> entries, OffersApi& api, const History& history)
      : api_(api), history_(history) {
    for (const ScriptEntry& entry : entries.subspan(1)) {
      reads_.push_back({entry.invocation, {}, client_index(entry.client).value_or(0)});
    }
  }

  /// The calls to record, numbered from 1.
  Result<std::vector<ApiCall>> make(const AgreementLimits& limits, bool is_simulated) && {
    const bool may_lag =
        !model::contract_of(TableOffer(api_.api_offer_of_run()), history_.declared).sees_latest();
    const bool is_damaged = std::ranges::count(history_.faults, to_string(FaultKind::kCorruption),
                                               &FaultWindow::kind) > 0;
    const bool compares_nodes = is_claimed(history_.declared, Guarantee::kConvergence) &&
                                std::ranges::any_of(reads_, reads_node);
    awaits_replicas_ = (may_lag || compares_nodes) && !is_damaged;
    awaits_nodes_ = limits.catch_up > Time::zero();
    if (awaits_replicas_ && (!is_claimed(history_.declared, Guarantee::kConvergence) || breaks())) {
      return std::vector<ApiCall>();
    }
    SteadyRuntime real;
    ClockOfStore simulated(api_, outcome_);
    Runtime& clock = is_simulated ? static_cast<Runtime&>(simulated) : real;
    if (!read_again()) {
      static_cast<void>(wait_for_agreement(clock, limits, [this] { return read_again(); }));
    }
    if (outcome_.has_error()) return outcome_.error();
    number_from(1, round_);
    return std::move(round_);
  }

 private:
  /// Whether this round is the last.
  bool read_again() {
    std::set<ClientId> failed;
    for (const ApiCall& call : round_.empty() ? history_.api_calls : round_) {
      if (round_.empty()) failed.erase(call.client);  // it has reconnected since
      if (call.reply.is_unknown() && !reads_node(call)) failed.insert(call.client);
    }
    if (outcome_.has_value()) outcome_ = renew_connections(failed, api_);
    if (outcome_.has_error()) return true;
    Result<std::vector<ApiCall>> made = make_in_sequence(reads_, api_);
    if (made.has_error()) {
      outcome_ = made.error();
      return true;
    }
    round_ = *std::move(made);
    round_.insert(round_.begin(), {{ApiVerb::kSettle}, {ApiReply::Status::kOk}});
    const auto is_awaited = [this](const ApiCall& call) {
      return lacks_answer(call) &&
             (awaits_nodes_ || (reads_node(call) && !history_.faults.empty()));
    };
    if (std::ranges::any_of(round_, is_awaited)) return false;
    return !awaits_replicas_ || !breaks();
  }

  /// Whether the history breaks if the last round is added to it.
  [[nodiscard]] bool breaks() {
    History whole = history_;
    Position last = 0;
    for (const ApiCall& call : whole.api_calls) last = std::max({last, call.start, call.end});
    for (const FaultWindow& fault : whole.faults) last = std::max(last, fault.start);
    number_from(last + 1, round_);
    whole.api_calls.insert(whole.api_calls.end(), round_.begin(), round_.end());
    return judge_against_model(whole).verdict == Verdict::kBreaks;
  }

  OffersApi& api_;
  const History& history_;
  bool awaits_replicas_ = false;
  bool awaits_nodes_ = false;
  std::vector<ApiCall> reads_{};
  std::vector<ApiCall> round_{};
  Result<void> outcome_{};
};

}  // namespace

Result<std::vector<ApiCall>> make_in_sequence(std::vector<ApiCall> calls, OffersApi& api) {
  number_from(1, calls);
  for (std::size_t done = 0; done < calls.size();) {
    const Result<std::size_t> made = api.make_calls(std::span(calls).subspan(done));
    if (made.has_error()) return made.error();
    done += *made;
    if (calls[done - 1].end == 0) calls.resize(done);
  }
  return calls;
}

Result<void> make_settled_reads(std::span<const ScriptEntry> entries, OffersApi& api,
                                Recorder& recorder, const AgreementLimits& limits,
                                bool is_simulated) {
  Result<std::vector<ApiCall>> calls =
      SettledReads(entries, api, recorder.history()).make(limits, is_simulated);
  if (calls.has_error()) return calls.error();
  recorder.add_api_calls(*calls);
  return {};
}

std::optional<ApiCall> call_that_keeps_failing(const History& history, OffersApi& api, Time limit,
                                               bool may_be_down,
                                               const std::function<bool()>& goes_on) {
  std::vector<ApiCall> calls = failed_calls(history);
  SteadyRuntime clock;
  for (RetryPauses retries(clock, limit); !calls.empty() && goes_on();) {
    std::set<ClientId> clients;
    // After a failover, the node of another client may no longer take writes.
    for (ApiCall& call : calls) {
      call = {call.invocation, {}, may_be_down ? 0 : call.client};
      clients.insert(call.client);
    }
    // The adapter's exit or hang is reported by whoever owns it.
    if (renew_connections(clients, api).has_error()) break;
    Result<std::vector<ApiCall>> made = make_in_sequence(calls, api);
    if (made.has_error() || made->back().end == 0) break;
    calls = *std::move(made);
    std::erase_if(calls, [](const ApiCall& call) { return !call.reply.is_unknown(); });
    if (calls.empty() || (may_be_down && probe_table(api).has_error())) break;
    // That write may have given the key of an update a value of another type.
    if (may_be_down)
      std::erase_if(calls, [&](const ApiCall& call) {
        return row_of(call.invocation.verb).group == ApiGroup::kUpdate &&
               call.invocation.arguments.at(0) ==
                   probing_calls(offer_in(history)).front().invocation.arguments.at(0);
      });
    if (!calls.empty() && !retries.pause()) return calls.front();
  }
  return std::nullopt;
}

Result<void> probe_table(OffersApi& api) {
  if (!TableOffer(api.api_offer()).takes_stretches) return {};
  if (Result<void> renewed = renew_connections({0}, api); renewed.has_error()) return renewed;
  const auto made = make_in_sequence(probing_calls(TableOffer(api.api_offer_of_run())), api);
  if (made.has_error()) return made.error();
  for (const ApiCall& call : *made) {
    // An operation of the user's may be refused for its arguments.
    if (call.invocation.verb == ApiVerb::kOperation ? call.reply.is_unknown()
                                                    : lacks_answer(call)) {
      return Error(ErrorCode::kUnavailable,
                   call.invocation.method() + " failed: " + call.reply.result.text());
    }
  }
  return {};
}

}  // namespace causalcheck
