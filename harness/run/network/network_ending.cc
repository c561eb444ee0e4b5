#include "harness/run/network/network_ending.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <functional>
#include <string>
#include <utility>

#include "checker/explain/call_text.h"
#include "checker/judge/failure_cause.h"
#include "checker/judge/model_report.h"
#include "checker/model/call_errors.h"
#include "harness/run/awaited_read.h"
#include "harness/run/inconclusive.h"
#include "harness/run/network/change_text.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/network/network_offer.h"
#include "harness/workload/table/probing_calls.h"

namespace causalcheck {
namespace {

/// Whether it never had an answer, not even an error.
bool is_silent(const ApiCall& call) {
  return call.reply.is_unknown() && call.reply.result.text().empty();
}

NodeMask node_named_by(const Invocation& way) {
  return 1U << static_cast<std::uint32_t>(way.arguments.at(0).number());
}

/// Whether more time could change its verdict.
bool may_only_lag(const Report& report) {
  return report.verdict == Verdict::kBreaks &&
         std::ranges::all_of(all_violations(report), [](const Violation* one) {
           return one->guarantee == Guarantee::kConvergence ||
                  one->guarantee == Guarantee::kNoLostWrites ||
                  one->guarantee == Guarantee::kNoLostUpdates;
         });
}

}  // namespace

NetworkEnding::NetworkEnding(NetworkDriver& driver, std::span<const ScriptEntry> entries,
                             std::int64_t lag_ms)
    : driver_(driver),
      patience_(entries.front().awaits),
      failover_ms_(patience_of(entries.front())),
      reads_(entries.begin() + 1, entries.end()),
      lag_ms_(lag_ms) {}

bool NetworkEnding::is_absent(const ApiCall& call) const {
  return call.node && (absent_ >> *call.node & 1U) != 0;
}

bool NetworkEnding::has_finished(const ApiCall& call) const {
  return !call.reply.is_unknown() || is_absent(call);
}

bool NetworkEnding::is_refused(const ApiCall& call) const {
  // An operation of the user's may be refused for its arguments.
  return is_absent(call) ? !call.reply.is_ok() || outage_
                         : call.reply.status == ApiReply::Status::kRejected &&
                               call.invocation.verb != ApiVerb::kOperation;
}

/// Maintenance may need every node, except the one that it removes.
bool NetworkEnding::may_need_absent_node(const Invocation& call) const {
  const NodeMask removed = driver_.contract().removes_node(call) ? node_named_by(call) : 0;
  return call.verb == ApiVerb::kMaintain && (absent_ & ~removed) != 0;
}

void NetworkEnding::plan_outage(const NetworkChange& outage) {
  const NodeMask victims = outage.to & ((1U << driver_.offer().network->nodes) - 1);
  if (victims == 0 || std::popcount(victims) > driver_.contract().tolerates ||
      !why_not_on_network(*outage.fault, driver_.offer()).empty())
    return;
  outage_ = {.fault = outage.fault,
             .to = victims,
             .both_ways = true,
             .stays_down = true,
             .target = outage.target};
}

// A later call may have added the node again, but no result shows that it is a member by now.
void NetworkEnding::excuse_removed_nodes() {
  for (const ApiCall& call : calls()) {
    if (!driver_.contract().removes_node(call.invocation) ||
        call.reply.status == ApiReply::Status::kRejected)
      continue;
    absent_ |= node_named_by(call.invocation);
    outage_.reset();  // a smaller group tolerates less
  }
}

void NetworkEnding::begin_outage() {
  driver_.change(*outage_);
  driver_.record_fact("outage", Datum::of_boolean(true));
  absent_ = outage_->to;
}

NetworkLimits NetworkEnding::limits_after(std::int64_t outage_ms) const {
  const EndingClock clock{
      .is_virtual = !driver_.offer().network->is_real_time,
      .patience = patience_ == ScriptEntry::Await::kLag ? kVirtualPatience : Time::zero(),
      .network = {.nodes = driver_.offer().network->nodes,
                  .shortest_timer = driver_.report().shortest_timer,
                  .longest_timer = driver_.report().longest_timer,
                  .failover = failover_ms_,
                  .lag_max = lag_ms_,
                  .outage = outage_ms}};
  return ending_limits(clock).network;
}

void NetworkEnding::await_write(const ScriptEntry& entry) {
  const auto lacks_write = [&] {
    driver_.call(entry.invocation, client_of(entry), patience_of(entry));
    if (!driver_.flush()) return false;
    driver_.give_up_calls();
    return lacks_latest_write(driver_.history(), driver_.contract(), false);
  };
  if (!lacks_write()) return;
  limits_ = limits_after(0);
  // One write without an effect is enough to report, and read-your-writes needs no wait for that.
  const bool is_lag = !has_outlasted_lag_ && !driver_.contract().reads_own_writes &&
                      driver_.is_healed() && needs_whole_lag(entry.awaits, driver_.history());
  for (const std::int64_t began = now();
       now() - began < (is_lag ? limits_.whole : 8 * limits_.first_pause);) {
    driver_.retract_from(calls().size() - 1);
    driver_.idle(1 + (now() - began) / 2);
    if (!lacks_write()) return;
  }
  calls().back().was_repeated = true;
  calls().back().outlasted_lag = is_lag;
  has_outlasted_lag_ = has_outlasted_lag_ || is_lag;
}

void NetworkEnding::outlast_lag() {
  driver_.change({});
  driver_.mark(ApiVerb::kWait, kCallPatienceMs + failover_ms_);
  if (!driver_.flush()) return;
  limits_ = limits_after(driver_.history().faults.empty() ? 0 : now());
  const double ms = static_cast<double>(limits_.whole) + driver_.contract().skew_ms;
  calls().back().invocation.arguments =
      Datum::of_list({Datum::of_number(ms), Datum::of_boolean(false)});
  calls().back().outlasted_lag = ms <= kNetworkWaitMsMax;
  driver_.idle(static_cast<std::int64_t>(ms));
}

/// Calls `round(patience, is_last)` until it returns true. The round may clear `is_last`.
template <class Round>
void NetworkEnding::repeat_rounds(const Round& round) {
  constexpr std::int64_t kLimitsOfRest = 4;
  rounds_began_ = now();
  has_finished_.clear();
  was_served_ = false;
  const std::int64_t starved_before = driver_.report().starved_ms;
  for (std::int64_t pause = limits_.first_pause; !has_given_up_;) {
    const std::size_t first = calls().size();
    round_began_ = now();
    starved_before_round_ = driver_.report().starved_ms;
    const std::int64_t starved = starved_before_round_ - starved_before;
    const std::int64_t spent = now() - rounds_began_ - starved;
    bool is_last = spent >= limits_.whole;
    // The calls that earlier rounds have given up may be what starves the others.
    if (is_last && std::ranges::count(has_finished_, false) > 0 &&
        !driver_.offer().network->is_real_time) {
      driver_.idle(kLimitsOfRest * limits_.expected);
    }
    if (round(2 * pause, is_last) || is_last || !driver_.flush()) return;
    driver_.retract_from(first);
    if (driver_.offer().network->is_real_time) {
      has_given_up_ = starved > 2 * limits_.whole;
      driver_.idle(std::clamp<std::int64_t>(limits_.whole - spent, 1, pause));
      if (pause < limits_.whole / 3) pause += pause / 2;
    } else if (spent < limits_.expected) {
      driver_.idle(pause);
      pause += pause / 2;
    } else {
      driver_.idle(std::min(spent, limits_.whole - spent));
      if (!driver_.flush()) return;
    }
  }
}

bool NetworkEnding::was_round_starved() {
  if (!driver_.offer().network->is_real_time) return false;
  driver_.idle(kStarvationLagMs);
  return !driver_.flush() ||
         is_starved(driver_.report().starved_ms - starved_before_round_, now() - round_began_);
}

/// Whether each call from `first` on has finished in some round, and not all were refused. In the
/// last round, anything else is a failure.
bool NetworkEnding::have_finished(std::size_t first, bool is_last) {
  driver_.give_up_calls();
  const auto round = std::span(calls()).subspan(first);
  has_finished_.resize(round.size());
  for (std::size_t i = 0; i < round.size(); ++i) {
    if (!has_finished(round[i])) continue;
    has_finished_[i] = true;
    was_served_ = was_served_ || !is_refused(round[i]);
  }
  auto stuck = round.begin() + (std::ranges::find(has_finished_, false) - has_finished_.begin());
  if (stuck == round.end() && !was_served_) {
    stuck = std::ranges::min_element(round, {},
                                     [this](const ApiCall& call) { return is_absent(call); });
  }
  if (stuck == round.end()) return true;
  if (!is_last) return false;
  const std::string outcome = is_absent(*stuck)   ? " is not served"
                              : is_silent(*stuck) ? " does not finish"
                                                  : outcome_text(*stuck);
  const std::string where = is_refused(*stuck) ? "every node" : node_name(stuck->node.value_or(0));
  const std::string limit = grouped(static_cast<std::uint64_t>(limits_.whole));
  const std::string when =
      outage_ && absent_ != 0
          ? fmt::format("after more than {} ms without {}, which the contract tolerates", limit,
                        nodes_text(absent_, driver_.offer().network->nodes))
          : limit + " ms after the last fault has ended";
  driver_.record_failure(
      kNoProgress,
      fmt::format("{}, {} at {}{}", when, invocation_text(stuck->invocation), where, outcome));
  return false;
}

/// Whether equal reads from `first` on have equal results, which is faster than the checker.
bool NetworkEnding::seem_to_agree(std::size_t first) {
  const auto round = std::span(calls()).subspan(first);
  return std::ranges::all_of(round, [&](const ApiCall& call) {
    if (call.invocation.verb != ApiVerb::kGet || !call.reply.is_ok()) return true;
    const auto earliest = std::ranges::find_if(round, [&](const ApiCall& other) {
      return other.reply.is_ok() && other.invocation == call.invocation;
    });
    return earliest->reply.result == call.reply.result;
  });
}

/// Whether a replica that served reads before the faults has rejected one from `first` on, and may
/// still be catching up. One that never does is a gap, since it may have left the group.
bool NetworkEnding::awaits_replica(std::size_t first) {
  if (now() - rounds_began_ >= limits_.catch_up) return false;
  for (std::size_t i = 0; i < reads_.size() && first + i < calls().size(); ++i) {
    const ApiCall& read = calls()[first + i];
    if (reads_[i].awaits != ScriptEntry::Await::kNo && read.invocation.verb == ApiVerb::kGet &&
        is_refused(read) && !is_absent(read))
      return true;
  }
  return false;
}

// The few reads of a shrunk script could all end at an absent node, whatever the others would do.
void NetworkEnding::add_missing_readers() {
  const ClientId nodes = driver_.offer().network->nodes;
  for (ClientId node = 0; node < nodes; ++node) {
    const auto is_at_node = [&](const ScriptEntry& read) {
      return client_of(read) % nodes == node;
    };
    if (std::ranges::any_of(reads_, is_at_node)) continue;
    reads_.push_back(reads_.front());
    reads_.back().client = client_label(node);
  }
}

void NetworkEnding::read_until_agreed() {
  if (absent_ != 0) add_missing_readers();
  constexpr std::uint32_t kRoundsUnchecked = 4;
  const bool may_lag = !driver_.contract().sees_latest();
  if (may_lag && !is_claimed(driver_.history().declared, Guarantee::kConvergence)) return;
  std::uint32_t rounds = 0;
  repeat_rounds([&](std::int64_t patience_ms, bool& is_last) {
    const std::size_t first = calls().size();
    for (const ScriptEntry& read : reads_)
      driver_.call(read.invocation, client_of(read), patience_ms);
    is_last = is_last && !was_round_starved();
    if (!driver_.flush() || !have_finished(first, is_last)) return false;
    const auto round = std::span(calls()).subspan(first);
    if (!is_last &&
        (!std::ranges::all_of(round, std::bind_front(&NetworkEnding::has_finished, this)) ||
         std::ranges::all_of(round, std::bind_front(&NetworkEnding::is_refused, this)) ||
         awaits_replica(first)))
      return false;
    if (may_lag && absent_ != 0) {
      const auto begin = calls().begin() + static_cast<std::ptrdiff_t>(first);
      calls().erase(
          std::remove_if(begin, calls().end(), std::bind_front(&NetworkEnding::is_absent, this)),
          calls().end());
    }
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
std::vector<Invocation> NetworkEnding::unanswered_methods() {
  std::vector<Invocation> methods;
  for (const ApiCall& call : calls()) {
    if (!is_silent(call)) continue;
    Invocation made = call.invocation;
    if (made.verb == ApiVerb::kDrain) made = {ApiVerb::kDequeue};
    const bool is_other = (row_of(made.verb).is_on_map() || made.verb == ApiVerb::kDequeue) &&
                          made.on.is_null() && made.verb != ApiVerb::kPut &&
                          made.verb != ApiVerb::kGet;
    const auto is_alike = [&made](const Invocation& one) { return one.method() == made.method(); };
    if (is_other && std::ranges::none_of(methods, is_alike)) {
      methods.push_back(made);
    }
  }
  return methods;
}

// No later read could show these writes, so they are recorded only if they fail.
void NetworkEnding::call_everywhere(const std::vector<Invocation>& probes, bool may_all_reject) {
  if (probes.empty() || !driver_.flush()) return;
  const ClientId nodes = driver_.offer().network->nodes;
  repeat_rounds([&](std::int64_t patience_ms, bool& is_last) {
    const std::size_t first = calls().size();
    // A failure then shows the response of each node, and not only that of the last one tried.
    const bool tries_once =
        is_last && patience_ != ScriptEntry::Await::kNo && !driver_.contract().has_tokens;
    for (const Invocation& probe : probes) {
      for (ClientId client = 0; client < nodes; ++client)
        driver_.call(probe, client, patience_ms, tries_once);
    }
    is_last = is_last && !was_round_starved();
    if (!driver_.flush()) return false;
    driver_.give_up_calls();
    was_served_ = was_served_ || may_all_reject;
    has_finished_.resize(calls().size() - first);
    for (std::size_t i = 0; i < has_finished_.size(); ++i) {
      const ApiCall& call = calls()[first + i];
      const bool is_enough = patience_ == ScriptEntry::Await::kNo
                                 ? i >= nodes && !is_silent(call)
                                 : model::may_refuse(first + i, driver_.history()) ||
                                       (row_of(call.invocation.verb).group == ApiGroup::kUpkeep &&
                                        call.reply.status != ApiReply::Status::kThrew);
      if (is_enough) has_finished_[i] = true;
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

// Replicas need not agree while one is away, so this follows their final reads.
void NetworkEnding::probe_during_outage(const Invocation& write) {
  if (!driver_.flush()) return;
  begin_outage();
  if (write.verb == ApiVerb::kPut) {
    call_everywhere({{ApiVerb::kGet, {}, Datum::of_list({write.arguments.at(0)})}}, false);
  }
}

std::optional<Report> NetworkEnding::run() && {
  const bool is_older = patience_ == ScriptEntry::Await::kNo;
  if (!driver_.contract().removing_ways.is_null() && driver_.flush()) excuse_removed_nodes();
  driver_.change({});
  if (outage_ && driver_.contract().sees_latest()) begin_outage();
  driver_.idle(2);  // what was held arrives
  driver_.mark(ApiVerb::kSettle, kCallPatienceMs + failover_ms_);
  if (!driver_.flush()) return std::nullopt;
  limits_ = limits_after(is_older || !driver_.history().faults.empty() ? now() : 0);
  if (!reads_.empty()) read_until_agreed();
  if (report_ && report_->verdict == Verdict::kBreaks) return std::move(report_);
  std::vector<Invocation> probes;
  std::vector<Invocation> changes_of_members;
  if (is_older) {
    probes = unanswered_methods();
  } else {
    // These come first, since the write may give their key a value of another type.
    for (EndingRule ending = ending_of(driver_.history(), {}); RequiredCall & call : ending.calls) {
      if (driver_.contract().takes_node(call.invocation)) {
        changes_of_members.push_back(std::move(call.invocation));
      } else if (!may_need_absent_node(call.invocation)) {
        probes.push_back(std::move(call.invocation));
      }
    }
    call_everywhere(std::exchange(probes, {}), true);
  }
  probes.insert(probes.begin(), probing_calls(driver_.offer()).front().invocation);
  if (outage_ && absent_ == 0) probe_during_outage(probes.front());
  call_everywhere(probes, !is_older && model::may_be_full(calls().size() - 1, driver_.history()));
  // These come last, since they change who has to serve.
  for (const Invocation& change : changes_of_members) {
    if (!may_need_absent_node(change)) call_everywhere({change}, true);
  }
  if (has_given_up_ || driver_.report().has_starved_call) {
    report_ = judge_against_model(driver_.history());
    cut_off_by("the nodes were starved of processor time; use --jobs 1 or a less busy machine",
               *report_);
  }
  return std::move(report_);
}

}  // namespace causalcheck
