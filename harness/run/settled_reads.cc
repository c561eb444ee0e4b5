#include "harness/run/settled_reads.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "checker/explain/call_text.h"
#include "checker/judge/model_report.h"
#include "checker/model/contract.h"
#include "harness/run/retries.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/parsed_offers.h"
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

/// The time between the tries of a call. A simulated program's timers fire meanwhile.
class ClockOfTries final : public Runtime {
 public:
  /// `simulation` is null in real time.
  explicit ClockOfTries(Simulated* simulation) : simulation_(simulation) {}

  Time now() override { return simulation_ == nullptr ? real_.now() : waited_; }
  Time wall_now() override { return now(); }
  void sleep_until(Time time) override {
    if (simulation_ == nullptr) return real_.sleep_until(time);
    const Time pause = std::chrono::ceil<std::chrono::milliseconds>(time - waited_);
    simulation_->wait_between_tries(pause, waited_ == Time::zero());
    waited_ += pause;
  }
  void yield() override {}
  std::uint32_t choose(std::uint32_t) override { return 0; }

 private:
  Simulated* simulation_;
  SteadyRuntime real_{};
  Time waited_{};
};

bool lacks_answer(const ApiCall& call) {
  return !call.reply.is_ok() && call.reply.status != ApiReply::Status::kSkipped;
}

bool reads_node(const ApiCall& call) { return call.invocation.verb == ApiVerb::kGetAt; }

// A connection that has failed may stay broken.
Result<void> renew_connections(const std::set<ClientId>& clients, OffersApi& api) {
  if (!offer_of_last_run(api).takes_tokens.has_value()) return {};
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
  Result<std::vector<ApiCall>> make(const AgreementLimits& limits, Simulated* simulation) && {
    const bool may_lag =
        !model::contract_of(offer_of_last_run(api_), history_.declared).sees_latest();
    const bool is_damaged = std::ranges::count(history_.faults, to_string(FaultKind::kCorruption),
                                               &FaultWindow::kind) > 0;
    const bool compares_nodes = is_claimed(history_.declared, Guarantee::kConvergence) &&
                                std::ranges::any_of(reads_, reads_node);
    awaits_replicas_ = (may_lag || compares_nodes) && !is_damaged;
    awaits_nodes_ = limits.catch_up > Time::zero();
    if (awaits_replicas_ && (!is_claimed(history_.declared, Guarantee::kConvergence) || breaks())) {
      return std::vector<ApiCall>();
    }
    ClockOfTries clock(simulation);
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

/// Makes `calls` as `client`, on a new connection. Errors: of make_calls.
Result<std::vector<ApiCall>> make_anew(ClientId client, std::vector<ApiCall> calls,
                                       OffersApi& api) {
  if (Result<void> renewed = renew_connections({client}, api); !renewed) return renewed.error();
  for (ApiCall& call : calls) call.client = client;
  return make_in_sequence(std::move(calls), api);
}

/// Errors: of make_calls.
Result<bool> is_no_follower(const RequiredCall& required, OffersApi& api) {
  if (required.puts_of_same_keys.empty()) return false;
  if (Result<void> renewed = renew_connections({required.clients.front()}, api); !renewed)
    return renewed.error();
  for (const ApiCall& put : required.puts_of_same_keys) {
    const Result<std::vector<ApiCall>> made = make_in_sequence({put}, api);
    if (made.has_error()) return made.error();
    if (!made->front().reply.is_ok()) return false;
  }
  return true;
}

/// Makes `required` at each of its clients until it works. Returns the first that failed if it
/// never does. Errors: of make_calls.
Result<std::optional<ApiCall>> failure_of(const RequiredCall& required, OffersApi& api) {
  std::optional<ApiCall> failure;
  for (const ClientId client : required.clients) {
    Result<std::vector<ApiCall>> made = make_anew(client, {{required.invocation}}, api);
    if (made.has_error()) return made.error();
    ApiCall& call = made->front();
    if (required.may_reject ? !call.reply.is_unknown() : !lacks_answer(call))
      return std::optional<ApiCall>();
    if (failure) continue;
    failure = std::move(call);
    const Result<bool> is_final = is_no_follower(required, api);
    if (is_final.has_error()) return is_final.error();
    if (*is_final) break;
  }
  return failure;
}

Result<void> probe_table_at(ClientId client, OffersApi& api) {
  const auto made = make_anew(client, probing_calls(offer_of_last_run(api)), api);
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
                                Simulated* simulation) {
  Result<std::vector<ApiCall>> calls =
      SettledReads(entries, api, recorder.history()).make(limits, simulation);
  if (calls.has_error()) return calls.error();
  recorder.add_api_calls(*calls);
  return {};
}

std::optional<std::string> call_that_keeps_failing(const EndingRule& ending, OffersApi& api,
                                                   Simulated* simulation,
                                                   const std::function<bool()>& goes_on) {
  constexpr std::uint64_t kStepsOfALoop = 15'000;
  const auto steps = [simulation] { return simulation == nullptr ? 0 : simulation->work().steps; };
  ClockOfTries clock(simulation);
  RetryPauses retries(clock, ending.limit, ending.limit / kTriesInALimit);
  for (const RequiredCall& required : ending.calls) {
    const std::uint64_t steps_before = steps();
    std::int64_t hangs = 0;
    // One try may hang for the whole limit, and only one that begins after it is the last.
    for (bool is_last = false; goes_on(); is_last = !retries.pause()) {
      const Result<std::optional<ApiCall>> failure = failure_of(required, api);
      if (failure.has_error()) return std::nullopt;  // whoever owns the adapter reports its end
      if (!*failure) break;
      const ApiCall& call = **failure;
      const bool loops = call.end == 0 && ++hangs >= ending.tries_of_a_loop &&
                         steps() - steps_before > kStepsOfALoop;
      if (!is_last && !loops) continue;
      const std::string when =
          loops ? fmt::format("in {} tries", hangs)
                : fmt::format("{:g} s", std::chrono::duration<double>(ending.limit).count());
      const bool connects = offer_of_last_run(api).connects;
      return fmt::format("{} after the last fault has ended, {}{}{}", when,
                         invocation_text(call.invocation),
                         connects ? " of " + client_label(call.client) : "", outcome_text(call));
    }
  }
  return std::nullopt;
}

Result<void> probe_table(OffersApi& api, std::size_t clients) {
  const TableOffer offer = offer_of(&api);
  if (!offer.takes_stretches) return {};
  Result<void> first = probe_table_at(0, api);
  for (ClientId client = 1; first.has_error() && offer.connects && client < clients; ++client) {
    if (probe_table_at(client, api).has_value()) return {};
  }
  return first;
}

}  // namespace causalcheck
