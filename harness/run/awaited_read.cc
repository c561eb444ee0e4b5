#include "harness/run/awaited_read.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "checker/model/log_topics.h"
#include "checker/model/model.h"
#include "checker/model/replaced_versions.h"

namespace causalcheck {
namespace {

constexpr Time kUnmeasuredLinkWait = std::chrono::seconds(1);
constexpr Time kShortestLinkWait = std::chrono::milliseconds(30);
constexpr Time kShortestLinkPause = std::chrono::microseconds(200);
// Some replicas catch up by being called, and need no time.
constexpr std::uint32_t kPollsWithoutPause = 16;

/// Whether the last read returned the same when it was last made, and had waited then too.
bool has_waited_in_vain(const std::vector<ApiCall>& calls) {
  const auto before = std::find_if(calls.rbegin() + 1, calls.rend(), [&](const ApiCall& call) {
    return call.invocation == calls.back().invocation;
  });
  return before != calls.rend() && before->was_repeated &&
         before->reply.result == calls.back().reply.result;
}

// A write that has lost to a concurrent one never shows. Once that has happened, the limit follows
// the lag that was measured.
Time time_for_link(const AgreementLimits& limits) {
  const Time measured = kShortestLinkWait + 2 * limits.seen.longest;
  if (limits.seen.link_timed_out) return measured;
  const bool is_declared = limits.lag_max > Time::zero();
  return std::max(measured,
                  is_declared ? std::min(limits.lag_max, kUndeclaredLag) : kUnmeasuredLinkWait);
}

}  // namespace

bool lacks_latest_write(const History& history, const model::Contract& contract, bool is_link) {
  if (model::is_of_log(history)) return model::lacks_latest_record(history, contract);
  const model::Accesses accesses = model::project(history, contract);
  const model::CallAccesses& last = accesses.calls.back();
  const auto writer = std::find_if(accesses.calls.rbegin(), accesses.calls.rend(),
                                   [](const auto& call) { return !call.writes.empty(); });
  if (writer == accesses.calls.rend() || !last.writes.empty()) return false;
  const auto lacks = [&](const model::KeyRead& read) {
    const auto found =
        std::find_if(writer->writes.rbegin(), writer->writes.rend(),
                     [&](std::size_t i) { return accesses.writes[i].key == read.key; });
    if (found == writer->writes.rend()) return false;
    const model::KeyWrite& write = accesses.writes[*found];
    // A take that has found nothing is no link for another client, but its key has to be empty.
    const ApiCall& call = history.api_calls[write.call];
    const bool is_own = call.client == history.api_calls.back().client &&
                        write.leaves == model::KeyWrite::Leaves::kNothing;
    const bool is_due = is_link && !is_own ? write.is_certain : call.reply.is_ok();
    return is_due && !model::may_result_from(read, write, accesses);
  };
  // A cache may miss for ever, which is not worth the whole lag.
  return std::ranges::any_of(last.reads, lacks) ||
         (is_link && std::ranges::any_of(last.misses, [&](std::size_t i) { return lacks({i}); }));
}

// Without a claim of convergence, no time says that the replicas agree. And a write that has had no
// effect only once may have lost a race, which is not worth the whole lag.
bool needs_whole_lag(ScriptEntry::Await how, const History& history) {
  return how == ScriptEntry::Await::kLag && is_claimed(history.declared, Guarantee::kConvergence) &&
         has_waited_in_vain(history.api_calls);
}

void await_latest_write(ScriptEntry::Await how, const AgreementLimits& limits, Runtime& runtime,
                        Recorder& recorder, const std::function<bool()>& read_again) {
  const History& history = recorder.history();
  const model::Contract contract = model::contract_of(offer_in(history), history.declared);
  if (contract.sees_latest()) return;
  const bool is_link = !history.faults.empty() || !needs_whole_lag(how, history);
  const Time limit = is_link ? time_for_link(limits) : time_to_agree(limits);
  const Time began = runtime.now();
  Time waited{};  // before the last try
  for (std::uint32_t polls = 0; lacks_latest_write(history, contract, is_link); ++polls) {
    if (waited >= limit) {
      limits.seen.link_timed_out = true;
      return recorder.note_repeated(!is_link);
    }
    if (!recorder.retract_api_call()) return;
    // Short pauses let the reader go on before a cause that lags behind has arrived.
    if (polls >= kPollsWithoutPause) {
      runtime.sleep_until(runtime.now() + kShortestLinkPause + waited / 8);
      waited = runtime.now() - began;
    }
    if (!read_again()) return;
    recorder.note_repeated(false);
  }
  limits.seen.longest = std::max(limits.seen.longest, waited);
}

}  // namespace causalcheck
