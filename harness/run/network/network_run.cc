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
#include "harness/run/network/network_driver.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/probing_calls.h"
#include "harness/workload/table/queue_drain.h"

namespace causalcheck {
namespace {

constexpr std::int64_t kDefaultCallWaitMs = 1000;
// Longer chains of messages, each sent on receipt of the one before, are watched, and then a
// failure.
constexpr std::uint32_t kWatchedDepth = 24;
constexpr std::uint32_t kEndlessDepth = 2000;

ClientId client_of(const ScriptEntry& entry) { return client_index(entry.client).value_or(0); }

bool has_finished(const ApiCall& call) { return !call.reply.is_unknown(); }

/// Whether it never had an answer, not even an error.
bool is_silent(const ApiCall& call) {
  return call.reply.is_unknown() && call.reply.result.text().empty();
}

class NetworkScript {
 public:
  NetworkScript(OffersApi& api, History opened, const NetworkRunOptions& options)
      : driver_(api, std::move(opened), options.is_stepwise, options.on_progress),
        lag_ms_(std::max<std::int64_t>(
            std::chrono::ceil<std::chrono::milliseconds>(options.lag_max).count(),
            static_cast<std::int64_t>(driver_.contract().lag_ms))) {}

  NetworkRun run(const CallScript& script) && {
    const std::size_t settle = settle_in(script);
    std::multimap<Position, const ScriptEntry*> spans;  // by their ends
    for (const ScriptEntry& entry : std::span(script).first(std::min(settle + 1, script.size()))) {
      for (; !spans.empty() && (entry.start == 0 || spans.begin()->first < entry.start);
           spans.erase(spans.begin())) {
        driver_.await(client_of(*spans.begin()->second), patience_of(*spans.begin()->second));
      }
      if (make(entry) && entry.start != 0) spans.emplace(entry.end, &entry);
    }
    for (const auto& [end, entry] : spans) driver_.await(client_of(*entry), patience_of(*entry));
    if (settle < script.size()) {
      this->settle(script[settle], std::span(script).subspan(settle + 1));
    } else {
      driver_.wait_for({});
    }
    if (driver_.flush()) check_depth();
    const bool has_lost_request = driver_.error().has_value();
    if (failure_in(driver_.history()) != nullptr || has_lost_request) report_.reset();
    return {driver_.finish(), std::move(report_), has_lost_request};
  }

 private:
  [[nodiscard]] static std::int64_t patience_of(const ScriptEntry& entry) {
    return entry.timing.wait_ms.value_or(kDefaultCallWaitMs);
  }
  [[nodiscard]] std::vector<ApiCall>& calls() { return driver_.history().api_calls; }
  [[nodiscard]] std::int64_t now() const { return driver_.report().now.ms; }
  void wait(std::int64_t ms) {
    driver_.wait_for(
        {.after_ms = static_cast<std::uint32_t>(std::min<std::int64_t>(ms, kNetworkWaitMsMax))});
  }

  /// Returns whether it is a call that may still be open.
  bool make(const ScriptEntry& entry) {
    const bool is_change = entry.kind == ScriptEntry::Kind::kNetwork;
    const ApiVerb verb = entry.invocation.verb;
    driver_.wait_for(entry.timing, is_change ? &entry.change : nullptr);
    if (is_change) {
      driver_.change(entry.change);
    } else if (verb == ApiVerb::kWait) {
      wait(static_cast<std::int64_t>(
          std::min<double>(entry.invocation.arguments.at(0).number(), kNetworkWaitMsMax)));
    } else if (verb == ApiVerb::kDrain) {
      drain(client_of(entry), patience_of(entry));
    } else if (entry.awaits != ScriptEntry::Await::kNo) {
      repeat(entry);
    } else if (verb != ApiVerb::kSettle) {
      driver_.call(entry.invocation, client_of(entry), entry.start == 0 ? patience_of(entry) : 0);
      return true;
    }
    return false;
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
      wait(1 + spent / 6);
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
    wait(least + std::min(driver_.report().longest_timer, 30 * least));
  }

  /// Heals the network first, since a queue that is cut off would seem to have lost its messages.
  void drain(ClientId client, std::int64_t patience_ms) {
    driver_.change({});
    if (!driver_.flush()) return;
    wait(2 * patience_ms);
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
            wait(static_cast<std::int64_t>(call.arguments.at(0).number()));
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

  /// How long a correct store may need. Gossip may reach each peer by chance, and a backoff grows
  /// with the outage.
  [[nodiscard]] std::int64_t time_to_recover(std::int64_t failover_ms) const {
    if (driver_.offer().network->is_real_time) return std::max(lag_ms_, 5 * failover_ms);
    const std::int64_t rounds = std::int64_t{20} * driver_.offer().network->nodes;
    const std::int64_t tick = driver_.report().shortest_timer;
    const std::int64_t longest = driver_.report().longest_timer;
    return std::max({lag_ms_, std::int64_t{10'000}, 1000 * tick, rounds * failover_ms, 2 * now(),
                     std::min(rounds * longest, std::max(10 * longest, 20'000 * tick))});
  }

  void settle(const ScriptEntry& entry, std::span<const ScriptEntry> reads) {
    const std::int64_t failover_ms = patience_of(entry);
    driver_.change({});
    wait(2);  // what was held arrives
    driver_.mark(ApiVerb::kSettle, kCallPatienceMs + failover_ms);
    if (!driver_.flush()) return;
    first_pause_ = std::max(
        {kCallPatienceMs + std::int64_t{0}, failover_ms / 2, driver_.report().shortest_timer});
    limit_ms_ = time_to_recover(failover_ms);
    if (!reads.empty()) read_until_agreed(reads);
    if (!driver_.flush() || (report_ && report_->verdict == Verdict::kBreaks)) return;
    write_everywhere();
  }

  /// Calls `round(patience, is_last)` until it returns true.
  template <class Round>
  void repeat_rounds(const Round& round) {
    constexpr std::int64_t kLimitsOfRest = 4;
    const std::int64_t began = now();
    has_finished_.clear();
    was_served_ = false;
    for (std::int64_t pause = first_pause_;; pause += pause / 2) {
      const std::size_t first = calls().size();
      const bool is_last = now() - began >= limit_ms_;
      // The calls that earlier rounds have given up may be what starves the others.
      if (is_last && std::ranges::count(has_finished_, false) > 0 &&
          !driver_.offer().network->is_real_time) {
        wait(kLimitsOfRest * limit_ms_);
      }
      if (round(2 * pause, is_last) || is_last || !driver_.flush()) return;
      driver_.retract_from(first);
      wait(pause);
    }
  }

  [[nodiscard]] static bool is_refused(const ApiCall& call) {
    // An operation of the user's may be refused for its arguments.
    return call.reply.status == ApiReply::Status::kRejected &&
           call.invocation.verb != ApiVerb::kOperation;
  }

  /// Whether each call from `first` on has finished in some round, and not all were refused. In the
  /// last round, anything else is a failure.
  bool have_finished(std::size_t first, bool is_last) {
    driver_.give_up_calls();
    const auto round = std::span(calls()).subspan(first);
    has_finished_.resize(round.size());
    for (std::size_t i = 0; i < round.size(); ++i) {
      if (!has_finished(round[i])) continue;
      has_finished_[i] = true;
      was_served_ = was_served_ || !is_refused(round[i]);
    }
    auto stuck = round.begin() + (std::ranges::find(has_finished_, false) - has_finished_.begin());
    if (stuck == round.end() && !was_served_) stuck = round.begin();
    if (stuck == round.end()) return true;
    if (!is_last) return false;
    const std::string outcome = stuck->reply.result.text().empty() && !is_refused(*stuck)
                                    ? " does not finish"
                                    : outcome_text(*stuck);
    const std::string where =
        is_refused(*stuck) ? "every node" : node_name(stuck->node.value_or(0));
    driver_.record_failure(kNoProgress,
                           fmt::format("{} ms after the last fault has ended, {} at {}{}",
                                       grouped(static_cast<std::uint64_t>(limit_ms_)),
                                       invocation_text(stuck->invocation), where, outcome));
    return false;
  }

  /// Whether equal reads from `first` on have equal results, which is faster than the checker.
  bool seem_to_agree(std::size_t first) {
    const auto round = std::span(calls()).subspan(first);
    return std::ranges::all_of(round, [&](const ApiCall& call) {
      if (call.invocation.verb != ApiVerb::kGet || !call.reply.is_ok()) return true;
      const auto earliest = std::ranges::find_if(round, [&](const ApiCall& other) {
        return other.reply.is_ok() && other.invocation == call.invocation;
      });
      return earliest->reply.result == call.reply.result;
    });
  }

  /// Whether more time could change its verdict.
  [[nodiscard]] static bool may_only_lag(const Report& report) {
    return report.verdict == Verdict::kBreaks &&
           std::ranges::all_of(all_violations(report), [](const Violation* one) {
             return one->guarantee == Guarantee::kConvergence ||
                    one->guarantee == Guarantee::kNoLostWrites ||
                    one->guarantee == Guarantee::kNoLostUpdates;
           });
  }

  void read_until_agreed(std::span<const ScriptEntry> reads) {
    constexpr std::uint32_t kRoundsUnchecked = 4;
    const bool may_lag = !driver_.contract().sees_latest();
    if (may_lag && !is_claimed(driver_.history().declared, Guarantee::kConvergence)) return;
    std::uint32_t rounds = 0;
    repeat_rounds([&](std::int64_t patience_ms, bool is_last) {
      const std::size_t first = calls().size();
      for (const ScriptEntry& read : reads)
        driver_.call(read.invocation, client_of(read), patience_ms);
      if (!driver_.flush() || !have_finished(first, is_last)) return false;
      const auto round = std::span(calls()).subspan(first);
      if (!is_last &&
          (!std::ranges::all_of(round, &has_finished) || std::ranges::all_of(round, &is_refused)))
        return false;
      if (may_lag && !is_last && ++rounds != kRoundsUnchecked && !seem_to_agree(first) &&
          !driver_.contract().evicts)
        return false;
      Report report = judge_against_model(driver_.history());
      if (may_lag && !is_last && may_only_lag(report)) return false;
      report_ = std::move(report);
      return true;
    });
  }

  /// One call of each other method of a map or a queue that has been left without an answer.
  std::vector<Invocation> unanswered_methods() {
    std::vector<Invocation> methods;
    for (const ApiCall& call : calls()) {
      if (!is_silent(call)) continue;
      Invocation made = call.invocation;
      if (made.verb == ApiVerb::kDrain) made = {ApiVerb::kDequeue};
      const bool is_other = (row_of(made.verb).is_on_map() || made.verb == ApiVerb::kDequeue) &&
                            made.on.is_null() && made.verb != ApiVerb::kPut &&
                            made.verb != ApiVerb::kGet;
      const auto is_alike = [&made](const Invocation& one) {
        return one.method() == made.method();
      };
      if (is_other && std::ranges::none_of(methods, is_alike)) {
        methods.push_back(made);
      }
    }
    return methods;
  }

  // No later read could show these writes, so they are recorded only if they fail.
  void write_everywhere() {
    std::vector<Invocation> probes = unanswered_methods();
    probes.insert(probes.begin(), probing_calls(driver_.offer()).front().invocation);
    const ClientId nodes = driver_.offer().network->nodes;
    repeat_rounds([&](std::int64_t patience_ms, bool is_last) {
      const std::size_t first = calls().size();
      for (const Invocation& probe : probes) {
        for (ClientId client = 0; client < nodes; ++client)
          driver_.call(probe, client, patience_ms);
      }
      if (!driver_.flush()) return false;
      driver_.give_up_calls();
      // The other methods may fail for their arguments, so any answer will do.
      has_finished_.resize(calls().size() - first);
      for (std::size_t i = nodes; i < has_finished_.size(); ++i) {
        if (!is_silent(calls()[first + i])) has_finished_[i] = true;
      }
      const bool has_passed = have_finished(first, is_last);
      const auto is_hidden = [has_passed](const ApiCall& call) {
        return has_passed || call.reply.is_ok();
      };
      const auto round = calls().begin() + static_cast<std::ptrdiff_t>(first);
      calls().erase(std::remove_if(round, calls().end(), is_hidden), calls().end());
      return has_passed;
    });
  }

  void check_depth() {
    constexpr std::int64_t kWatchMs = 40;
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
      wait(std::clamp<std::int64_t>(before / 2, kWatchMs, kEndlessDepth / 4));
      if (!driver_.flush()) return;
    }
  }

  NetworkDriver driver_;
  const std::int64_t lag_ms_;
  std::uint32_t watched_depth_ = kWatchedDepth;
  std::vector<bool> has_finished_{};  // in some round, by the place of a call in its round
  bool was_served_ = false;
  std::int64_t first_pause_ = 0;
  std::int64_t limit_ms_ = 0;
  std::optional<Report> report_{};
};

}  // namespace

NetworkRun run_on_network(const CallScript& script, OffersApi& api, History opened,
                          const NetworkRunOptions& options) {
  return NetworkScript(api, std::move(opened), options).run(script);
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
  // The steps of a reference come last, and a later run already knows some of them.
  const bool calls_differ = call != std::span(first.api_calls).end() &&
                            other_call != std::span(second.api_calls).end() &&
                            call->invocation.verb != ApiVerb::kModel;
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
