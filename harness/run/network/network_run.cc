#include "harness/run/network/network_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "checker/explain/call_text.h"
#include "checker/judge/failure_cause.h"
#include "checker/judge/model_report.h"
#include "checker/model/map_state.h"
#include "checker/model/model.h"
#include "checker/model/replicas.h"
#include "harness/run/inconclusive.h"
#include "harness/run/network/network_driver.h"
#include "harness/run/network/network_ending.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/queue_drain.h"

namespace causalcheck {
namespace {

// Longer chains of messages, each sent on receipt of the one before, are watched, and then a
// failure.
constexpr std::uint32_t kWatchedDepth = 24;
constexpr std::uint32_t kEndlessDepth = 2000;
constexpr std::int64_t kWatchMs = 40;

class NetworkScript {
 public:
  NetworkScript(OffersApi& api, History opened, const NetworkRunOptions& options)
      : driver_(api, std::move(opened), options.is_stepwise, options.is_traced,
                options.on_progress),
        lag_ms_(std::max<std::int64_t>(
            std::chrono::ceil<std::chrono::milliseconds>(options.lag_max).count(),
            static_cast<std::int64_t>(driver_.contract().lag_ms))),
        awaits_burst_(options.awaits_burst),
        events_max_(options.events_max) {}

  NetworkRun run(const CallScript& script) && {
    calls().reserve(script.size() + 1);
    const std::size_t settle = settle_in(script);
    if (settle < script.size())
      ending_.emplace(driver_, std::span(script).subspan(settle), lag_ms_);
    has_older_ending_ = !ending_ || script[settle].awaits == ScriptEntry::Await::kNo;
    std::multimap<Position, const ScriptEntry*> spans;  // by their ends
    for (const ScriptEntry& entry : std::span(script).first(std::min(settle + 1, script.size()))) {
      if (is_cut_off(entry)) continue;
      for (; !spans.empty() && (entry.start == 0 || spans.begin()->first < entry.start);
           spans.erase(spans.begin())) {
        driver_.await(client_of(*spans.begin()->second), patience_of(*spans.begin()->second));
      }
      if (make(entry) && entry.start != 0) spans.emplace(entry.end, &entry);
    }
    for (const auto& [end, entry] : spans) driver_.await(client_of(*entry), patience_of(*entry));
    if (ending_) {
      report_ = std::move(*ending_).run();
    } else {
      driver_.wait_for({});
    }
    if (awaits_burst_) driver_.idle(kWatchMs);
    if (driver_.flush()) check_depth();
    const bool has_lost_request = driver_.error().has_value();
    if (failure_in(driver_.history()) != nullptr || has_lost_request) report_.reset();
    History history = driver_.finish();
    const std::string& outside_end = driver_.report().outside_end;
    if (!outside_end.empty()) {
      // The replicas have not had their time to converge.
      history.api_calls.resize(model::settle_in(history));
      report_ = judge_against_model(history);
      cut_off_by(outside_end, *report_);
    } else if (driver_.has_backlog()) {
      report_ = judge_against_model(history);
      cut_off_by(
          "a million messages have piled up behind a fault; make the nodes repeat them less often",
          *report_);
    }
    return {std::move(history), std::move(report_), has_lost_request,
            driver_.report().storm && !driver_.has_backlog(), driver_.needs_trace()};
  }

 private:
  [[nodiscard]] std::vector<ApiCall>& calls() { return driver_.history().api_calls; }
  [[nodiscard]] std::int64_t now() const { return driver_.report().now.ms; }

  /// A run that has had its events makes only what its ending needs.
  bool is_cut_off(const ScriptEntry& entry) {
    constexpr std::size_t kEntriesPerLook = 8;
    if (events_max_ == 0) return false;
    if (++entries_ % kEntriesPerLook == 0 && driver_.flush())
      is_spent_ = driver_.report().now.tick > events_max_;
    const ApiVerb verb = entry.invocation.verb;
    return is_spent_ && verb != ApiVerb::kDrain && verb != ApiVerb::kSettle;
  }

  /// Returns whether it is a call that may still be open.
  bool make(const ScriptEntry& entry) {
    driver_.arm(entry.points);
    const bool is_change = entry.kind == ScriptEntry::Kind::kNetwork;
    const ApiVerb verb = entry.invocation.verb;
    if (entry.timing.trigger == NetworkTiming::Trigger::kOwnCall) {
      driver_.await(client_of(entry), entry.timing.after_ms);
    } else {
      driver_.wait_for(entry.timing, is_change ? &entry.change : nullptr);
    }
    if (entry.change.target == NetworkChange::Target::kLag) {
      if (ending_) ending_->outlast_lag();
    } else if (entry.change.target == NetworkChange::Target::kEnding) {
      if (ending_) ending_->plan_outage(entry.change);
    } else if (is_change) {
      driver_.change(entry.change);
    } else if (verb == ApiVerb::kWait) {
      let_time_pass(entry);
    } else if (verb == ApiVerb::kDrain) {
      drain(client_of(entry), patience_of(entry));
    } else if (verb == ApiVerb::kSettle) {
      return false;
    } else if (entry.awaits != ScriptEntry::Await::kNo) {
      has_older_ending_ ? repeat(entry) : ending_->await_write(entry);
    } else {
      driver_.call(entry.invocation, client_of(entry), entry.start == 0 ? patience_of(entry) : 0,
                   entry.timing.tries_once);
      return true;
    }
    return false;
  }

  /// With `awaits`, the longest timer fires too, unless the shortest makes that too costly.
  void let_time_pass(const ScriptEntry& entry) {
    auto ms = static_cast<std::int64_t>(
        std::min<double>(entry.invocation.arguments.at(0).number(), kNetworkWaitMsMax));
    if (entry.awaits != ScriptEntry::Await::kNo && driver_.flush()) {
      const NetworkReport& seen = driver_.report();
      if (can_outlast(static_cast<double>(seen.shortest_timer),
                      static_cast<double>(seen.longest_timer)))
        ms = std::max(ms, seen.longest_timer + 1);
    }
    driver_.idle(ms);
  }

  /// Until it succeeds, and a get until it finds a value.
  void repeat(const ScriptEntry& entry) {
    if (!driver_.flush()) return;
    for (const std::int64_t began = now();;) {
      const std::int64_t spent = now() - began;
      // Each operation that is given up doubles the work of the checker.
      const bool is_own = entry.invocation.verb == ApiVerb::kOperation;
      driver_.call(entry.invocation, client_of(entry),
                   std::max<std::int64_t>(2 * kCallPatienceMs, is_own ? 4 * spent : spent / 2));
      if (!driver_.flush()) return;
      ApiCall& call = calls().back();
      const bool is_missing =
          call.invocation.verb == ApiVerb::kGet && driver_.contract().is_absent(call.reply.result);
      if (call.reply.is_ok() && !is_missing) return;
      const bool is_storm =
          driver_.report().depth > kEndlessDepth && !driver_.contract().has_endless_messages;
      if (is_storm) return;  // the end of the run tells whether it goes on
      if (now() - began >= patience_of(entry)) {
        call.outlasted_lag = call.reply.is_ok();
        return;
      }
      driver_.idle(1 + spent / 6);
    }
  }

  /// The recorded wait tells the checker that messages without an ack have to come again.
  void await_redelivery(std::int64_t patience_ms) {
    const model::Contract& contract = driver_.contract();
    if (contract.redelivery_ms == 0) return;
    driver_.mark(ApiVerb::kWait, patience_ms);
    if (!driver_.flush()) return;
    const double ms = 2 * (contract.redelivery_ms + model::kExpirySlackMs) + contract.skew_ms;
    calls().back().invocation.arguments =
        Datum::of_list({Datum::of_number(ms), Datum::of_boolean(false)});
    // A store may look for such messages only now and then.
    const auto least = static_cast<std::int64_t>(ms);
    driver_.idle(least + std::min(driver_.report().longest_timer, 30 * least));
  }

  /// Heals the network first, since a queue that is cut off would seem to have lost its messages.
  void drain(ClientId client, std::int64_t patience_ms) {
    driver_.change({});
    if (!driver_.flush()) return;
    driver_.idle(2 * patience_ms);
    await_redelivery(patience_ms);
    driver_.mark(ApiVerb::kSettle, patience_ms);
    if (!driver_.flush()) return;
    // The line stands for all the calls that are retracted behind it.
    const std::size_t line = calls().size() - 1;
    ApiCall whole{{ApiVerb::kDrain}, {}, client, 1, 2};
    TableOffer offer = driver_.offer();
    offer.takes_drain = false;
    const Result<std::size_t> made =
        send_or_drain({&whole, 1}, offer, [&](std::span<ApiCall> one) -> Result<std::size_t> {
          const Invocation& call = one.front().invocation;
          if (call.verb == ApiVerb::kWait) {
            driver_.idle(static_cast<std::int64_t>(call.arguments.at(0).number()));
          } else {
            driver_.call(call, client, patience_ms);
          }
          if (!driver_.flush()) return Error(ErrorCode::kConnectionLost, "");
          driver_.give_up_calls();
          one.front().reply =
              call.verb == ApiVerb::kWait ? ApiReply{ApiReply::Status::kOk} : calls().back().reply;
          driver_.retract_from(line + 1);
          return std::size_t{1};
        });
    ApiCall& recorded = calls()[line];
    whole.reply.called_ms = recorded.reply.called_ms;
    whole.reply.returned_ms = static_cast<double>(now());
    if (made.has_error()) whole.reply.result = "";
    recorded = {whole.invocation, whole.reply, client, recorded.start, recorded.end};
  }

  void check_depth() {
    if (driver_.contract().has_endless_messages) return;
    // A long chain that a fault has caused may have ended since.
    const std::uint32_t limit = driver_.report().depth + kEndlessDepth;
    while (driver_.report().depth > watched_depth_) {
      const std::uint32_t before = watched_depth_ = driver_.report().depth;
      if (before > limit) {
        return driver_.record_failure(
            kMessageStorm,
            fmt::format("the nodes send messages without end: each of {} in a row caused the next",
                        grouped(kEndlessDepth)));
      }
      driver_.idle(std::clamp<std::int64_t>(before / 2, kWatchMs, kEndlessDepth / 4));
      if (!driver_.flush()) return;
    }
  }

  NetworkDriver driver_;
  const std::int64_t lag_ms_;
  const bool awaits_burst_;
  const Position events_max_;
  std::size_t entries_ = 0;
  bool is_spent_ = false;
  std::uint32_t watched_depth_ = kWatchedDepth;
  std::optional<NetworkEnding> ending_{};
  bool has_older_ending_ = false;
  std::optional<Report> report_{};
};

}  // namespace

NetworkRun run_on_network(const CallScript& script, OffersApi& api, History opened,
                          const NetworkRunOptions& options) {
  return NetworkScript(api, std::move(opened), options).run(script);
}

bool lacks_journal(const History& history) {
  return std::ranges::any_of(history.api_calls, [](const ApiCall& call) {
    return call.reply.fatal != FatalEnd::kNone && !call.node;
  });
}

bool can_outlast(double shortest_timer_ms, double longest_timer_ms) {
  constexpr double kIdleTicksMax = 400'000;
  return longest_timer_ms < kNetworkWaitMsMax &&
         longest_timer_ms <= kIdleTicksMax * shortest_timer_ms;
}

std::string unrepeatable_node(const History& first, const History& second) {
  // A process that ends while its nodes start leaves no calls, not even the opening.
  if (first.api_calls.empty() || second.api_calls.empty()) return {};
  const auto sends_of = [](const History& history) {
    std::vector<NetworkEvent> sends = history.network_events;
    std::erase_if(
        sends, [](const NetworkEvent& event) { return event.kind != NetworkEvent::Kind::kSend; });
    return sends;
  };
  const std::vector<NetworkEvent> sends = sends_of(first);
  const std::vector<NetworkEvent> others = sends_of(second);
  const auto [send, other_send] = std::ranges::mismatch(sends, others);
  const auto [call, other_call] = std::ranges::mismatch(std::span(first.api_calls).subspan(1),
                                                        std::span(second.api_calls).subspan(1));
  // The steps of a reference come last, and a later run already knows some of them. So does the
  // end of the process, whose time only a traced run knows.
  const bool calls_differ = call != std::span(first.api_calls).end() &&
                            other_call != std::span(second.api_calls).end() &&
                            call->invocation.verb != ApiVerb::kModel &&
                            !(model::is_fatal(*call) && model::is_fatal(*other_call));
  const NetworkEvent* earlier = send == sends.end() ? nullptr : &*send;
  if (other_send != others.end() && (earlier == nullptr || other_send->ms < earlier->ms))
    earlier = &*other_send;
  if (earlier != nullptr && !sends.empty() && !others.empty() &&
      (!calls_differ || earlier->at < call->end)) {
    return fmt::format("{} does not repeat: at {} ms it sent {} in only one of two runs of a plan",
                       node_name(earlier->from), earlier->ms, earlier->text);
  }
  if (!calls_differ) return {};
  return fmt::format("{} does not repeat: its {} went differently in two runs of a plan",
                     node_name(call->node.value_or(0)), invocation_text(call->invocation));
}

}  // namespace causalcheck
