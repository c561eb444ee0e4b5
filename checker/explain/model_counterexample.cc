#include "checker/explain/model_counterexample.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "checker/error_facts.h"
#include "checker/explain/chain_story.h"
#include "checker/explain/explain_calls.h"
#include "checker/explain/failure_slice.h"
#include "checker/explain/network_story.h"
#include "checker/judge/model_report.h"
#include "checker/model/call_errors.h"
#include "checker/model/model.h"
#include "checker/model/models.h"
#include "checker/model/replicas.h"
#include "checker/model/table_offer.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::size_t kRacingCallsWhole = 20;
constexpr std::size_t kRacingCallsKept = 12;
constexpr std::size_t kFillCallsMin = 12;

const char* how_it_failed(const ApiReply& reply) {
  const ErrorFacts::Kind kind = reply.facts ? reply.facts->kind : ErrorFacts::Kind::kError;
  if (kind == ErrorFacts::Kind::kAssertion) return " failed an assertion: ";
  if (kind == ErrorFacts::Kind::kUnhandled) return " left an unhandled error: ";
  return kind == ErrorFacts::Kind::kPanic ? " panicked: " : " threw ";
}

std::vector<std::string> frame_lines(std::vector<std::string> frames) {
  for (std::string& frame : frames) frame = "at " + visible(frame);
  return frames;
}

/// Where a long text departs from the right one, if that is behind the start that is shown.
std::string hidden_difference(const Datum& result, const model::Mismatch& why) {
  if (!why.right || !result.is_text() || !why.right->value.is_text() || !has_long_text(result) ||
      !has_long_text(why.right->value))
    return {};
  const auto differs = std::ranges::mismatch(result.text(), why.right->value.text()).in1;
  if (!has_long_text(std::string(result.text().begin(), differs) + ' ')) return {};
  return "; they first differ at offset " + std::to_string(differs - result.text().begin());
}

std::string sentence_of_failure(const model::Failure& failure, const History& history) {
  const ApiCall& call = history.api_calls[failure.call];
  const std::string made = invocation_text(call.invocation);
  if (call.reply.status == ApiReply::Status::kRejected)
    return made + outcome_text(call) + ", but its model returns " + failure.mismatch.expected;
  if (!call.reply.is_ok())
    return made + how_it_failed(call.reply) + visible(call.reply.result.text());
  if (!failure.of_watch.empty()) return failure.mismatch.detail;
  const std::string returned = made + " returned " + result_text(call);
  const model::Mismatch& why = failure.mismatch;
  const std::string client =
      call.invocation.verb == ApiVerb::kGetAt ? "" : client_label(call.client) + "'s ";
  if (!failure.chain.empty())
    return client + returned + ", " + missed_cause_clause(chain_of(failure, history).front());
  if (!failure.related.empty()) return client + returned + ", but " + why.detail;
  if (!failure.race.empty()) {
    return returned + ", and no order of the overlapping calls explains their results";
  }
  if (why.detail.empty())
    return returned + " instead of " + why.expected + hidden_difference(call.reply.result, why);
  return returned + ", but " + why.detail;
}

/// Whether the rejected result is the value of the putExpiring that it contradicts.
bool shows_expiring_put(const model::Failure& failure, const History& history) {
  if (!failure.mismatch.cause) return false;
  const Invocation& cause = history.api_calls[*failure.mismatch.cause].invocation;
  return cause.verb == ApiVerb::kPutExpiring &&
         history.api_calls[failure.call].reply.result == cause.arguments.at(1);
}

/// What no check of this history can confirm, but may explain its failure.
std::vector<std::string> advice_on(const model::Failure& failure, const History& history) {
  const ApiCall& call = history.api_calls[failure.call];
  const ContractTerms contract = offer_in(history).contract;
  const ApiVerbRow& row = row_of(call.invocation.verb);
  std::vector<std::string> advice;
  if (call.reply.is_ok() && model::meets_closed_store(failure.call, history)) {
    return {
        "under concurrent_close, a call that meets a closed store has to work or to raise an "
        "error"};
  }
  if (call.reply.result["timed_out"].is_true() && contract.lag_ms == 0 &&
      (failure.of_watch == "complete" || failure.of_watch == "latest")) {
    advice.emplace_back(
        "if notifications may take longer than that, declare lag_ms in the contract");
  }
  if (call.reply.result["timed_out"].is_true() && model::is_of_log(history))
    return {"if a subscriber may take longer than that, declare lag_ms in the contract"};
  if (call.reply.status == ApiReply::Status::kRejected)
    return {"if the store may refuse this call, let its model or reference throw Rejected too"};
  if (!call.reply.is_ok()) {
    if (call.reply.facts) advice = frame_lines(call.reply.facts->stack);
    if (!is_defect(call.reply))
      advice.emplace_back("if the store may refuse this call, let the adapter throw Rejected");
    if (!is_defect(call.reply) && row.names_keys() && !offer_in(history).is_owned) {
      advice.emplace_back(
          "the store is not disposable, so it got each key behind a prefix of up to 29 bytes");
    }
  } else if (shows_expiring_put(failure, history)) {
    advice.emplace_back(
        "expiry may be a second late; if the store sweeps less often, shorten that for the test");
  }
  return advice;
}

std::string advice_on_level(Guarantee broken, const History& history) {
  if (is_of_transactions(broken))
    return "docs/spec/keys.md defines " + std::string(to_string(broken));
  const bool may_lag = (broken == Guarantee::kConvergence || broken == Guarantee::kNoLostWrites) &&
                       !(model::is_of_log(history) &&
                         model::contract_of(offer_in(history), history.declared).sees_latest());
  return may_lag ? "if replicas may take longer to converge, declare lag_ms"
                 : "docs/reference/guarantees.md defines " + std::string(to_string(broken));
}

/// The calls that follow one of their client which a fault has left without an answer, each with
/// whether the client has kept its connection.
std::map<std::size_t, bool> calls_after_errors(const History& history) {
  std::map<std::size_t, bool> calls;
  if (history.faults.empty() || !offer_in(history).connects || is_on_network(history)) return calls;
  std::map<ClientId, const ApiCall*> failed;
  std::set<ClientId> keeping;
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    const ApiVerb verb = call.invocation.verb;
    if (call.reply.status == ApiReply::Status::kSkipped || verb == ApiVerb::kSettle) continue;
    if (const auto last = failed.find(call.client);
        last != failed.end() && last->second->end < call.start) {
      calls[i] = last->second->kept_connection;
      failed.erase(last);
    }
    const bool ends_kept = !call.reply.is_ok() && keeping.erase(call.client) > 0;
    if (call.reply.status == ApiReply::Status::kFailed || ends_kept) failed[call.client] = &call;
    if (call.kept_connection) keeping.insert(call.client);
  }
  return calls;
}

/// Those of them that lie between two calls of one client which `failure` involves.
std::map<std::size_t, bool> reconnects_inside(const model::Failure& failure,
                                              const History& history) {
  std::map<std::size_t, bool> calls = calls_after_errors(history);
  std::map<ClientId, std::pair<std::size_t, std::size_t>> spans;
  for (std::size_t i = 1; i < history.api_calls.size() && !calls.empty(); ++i) {
    if (!failure.involves(i) || history.api_calls[i].invocation.verb == ApiVerb::kSettle) continue;
    spans.try_emplace(history.api_calls[i].client, i, i).first->second.second = i;
  }
  // The model blames the latest write, which may be another client's or the one that failed.
  if (failure.chain.empty() && failure.related.empty()) {
    spans[history.api_calls[failure.call].client].first = 0;
  }
  std::erase_if(calls, [&](const auto& call) {
    const auto [i, is_kept] = call;
    const auto [first, last] = spans[history.api_calls[i].client];
    // What the error has left in a kept connection may be the cause, whichever calls show it.
    return is_kept ? i > failure.call : i <= first || i > last;
  });
  return calls;
}

bool is_legal_with_siblings(const model::Failure& failure, History history) {
  Datum& offer = history.api_calls.front().reply.result;
  offer = offer.with("contract", offer["contract"].with("siblings", Datum::of_boolean(true)));
  const std::optional<model::Failure> left =
      model::failure_or_error(judge_against_model(history), history);
  return !left || left->call > failure.call;
}

/// What may be missing from the adapter of a replicated store.
std::vector<std::string> advice_on_sessions(Guarantee broken, const model::Failure& failure,
                                            const History& history) {
  std::vector<std::string> advice;
  if (broken == Guarantee::kMonotonicReads && is_legal_with_siblings(failure, history)) {
    advice.emplace_back(
        "if the store keeps concurrent values, and shows one again when another is replaced, "
        "declare siblings: true");
  }
  // No token explains a write that is lost in a restart, or that every new client has to see.
  if (is_claimed(history.declared, Guarantee::kRealTime) ||
      std::ranges::any_of(history.faults, &model::restarts_store))
    return advice;
  std::map<std::size_t, bool> calls = reconnects_inside(failure, history);
  std::erase_if(calls, [](const auto& call) { return call.second; });
  if (!calls.empty()) {
    advice.push_back(client_label(history.api_calls[calls.rbegin()->first].client) +
                     " reconnected in between: if the store needs a session token, close has to "
                     "return it and connect has to use it "
                     "(docs/reference/guarantees.md#session-tokens-and-revisions)");
  }
  return advice;
}

/// Such a row gets a line of its own, which would otherwise hide how many keys there are.
bool begins_row_of_one_key(std::size_t first, const std::vector<ApiCall>& all) {
  constexpr std::size_t kCallsMin = 32;
  const Invocation& like = all[first].invocation;
  return all.size() - first >= kCallsMin &&
         std::ranges::all_of(std::span(all).subspan(first, kCallsMin), [&](const ApiCall& call) {
           return call.invocation.verb == like.verb &&
                  call.invocation.arguments.at(0) == like.arguments.at(0);
         });
}

/// The last call of the row of like calls that begins at `first` and ends before `until`. `first`
/// itself if they are few. Only a row of puts or deletes may hide a call that `failure` involves.
std::size_t end_of_fill(std::size_t first, Position until,
                        const std::optional<model::Failure>& failure, const History& history) {
  const std::vector<ApiCall>& all = history.api_calls;
  const Invocation& like = all[first].invocation;
  if (like.handle != 0) return first;
  const bool hides_any = !failure || like.verb == ApiVerb::kPut || like.verb == ApiVerb::kDelete;
  for (const FaultWindow& fault : history.faults) {
    if (fault.start > all[first].start) until = std::min(until, fault.start);
  }
  const bool is_of_one_key = begins_row_of_one_key(first, all);
  std::size_t end = first;
  for (; end < all.size() && all[end].reply.is_ok() && all[end].end < until; ++end) {
    const Invocation& call = all[end].invocation;
    const bool is_alike = call.verb == like.verb && call.way == like.way && call.on == like.on;
    if (!is_alike || all[end].client != all[first].client) break;
    if (!hides_any && failure->involves(end)) break;
    if (is_of_one_key ? call.arguments.at(0) != like.arguments.at(0)
                      : begins_row_of_one_key(end, all))
      break;
  }
  return end - first < kFillCallsMin ? first : end - 1;
}

/// The calls of the race of `failure`. In a burst, hundreds overlap one after another, and the last
/// ones that began before `until` stand for them.
std::set<std::size_t> racing_calls(const model::Failure& failure, Position until,
                                   const History& history) {
  std::set<std::size_t> calls(failure.race.begin(), failure.race.end());
  if (calls.size() <= kRacingCallsWhole) return calls;
  std::erase_if(calls, [&](std::size_t i) { return history.api_calls[i].start > until; });
  while (calls.size() > kRacingCallsKept) calls.erase(calls.begin());
  return calls;
}

std::vector<ShownCall> calls_up_to(const std::optional<model::Failure>& failure,
                                   const History& history) {
  constexpr std::size_t kReconnectsShown = 4;
  const std::vector<ApiCall>& all = history.api_calls;
  Position last = failure && all[failure->call].end != 0 ? all[failure->call].end : kNever;
  // Without real time, a later transaction may be what rules an order out.
  if (failure && !failure->race.empty() && all[failure->call].invocation.verb == ApiVerb::kTransact)
    last = kNever;
  const bool stores_null = offer_in(history).contract.stores_null;
  auto reconnects = failure ? reconnects_inside(*failure, history) : std::map<std::size_t, bool>();
  // A long fault makes a client connect again for each call.
  while (reconnects.size() > kReconnectsShown) reconnects.erase(reconnects.begin());
  const std::set<std::size_t> race =
      failure ? racing_calls(*failure, last, history) : std::set<std::size_t>();
  const Bearings bearings(failure, history);
  std::vector<ShownCall> calls;
  if (const Datum& options = all.front().invocation.arguments.at(0); !options.members().empty()) {
    calls.push_back({.kind = ShownCall::Kind::kGap, .text = "options: " + brief_text(options)});
  }
  for (std::size_t i = 0; i < all.size() && all[i].start < last; ++i) {
    const ApiCall& call = all[i];
    if (call.reply.status == ApiReply::Status::kSkipped ||
        row_of(call.invocation.verb).is_record()) {
      continue;
    }
    if (reconnects.contains(i)) {
      calls.push_back({.kind = ShownCall::Kind::kGap,
                       .text = client_label(call.client) +
                               (reconnects[i] ? " keeps its connection" : " gets a new connection"),
                       .start = call.start,
                       .is_involved = true});
      if (i != reconnects.rbegin()->first) calls.back().bearing = ShownCall::Bearing::kNone;
    }
    const bool is_wrong = failure && failure->call == i;
    const bool is_its_handle =
        failure && all[failure->call].invocation.on == Datum::of_number(call.invocation.handle);
    calls.push_back(
        {.kind = call.invocation.verb == ApiVerb::kSettle ? ShownCall::Kind::kGap
                                                          : ShownCall::Kind::kCall,
         .client = client_label(call.client),
         .text = call_text(call, stores_null),
         .expected = is_wrong && failure->race.empty() ? failure->mismatch.expected : "",
         .start = call.start,
         .end = call.end == 0 ? kNever : call.end,
         .is_involved = is_wrong || is_its_handle || race.contains(i) ||
                        call.invocation.closes_while_busy() || (failure && failure->involves(i)),
         .method = std::string(call.invocation.method())});
    if (!calls.back().is_involved) calls.back().bearing = bearings.of(call);
    // A proof links single calls.
    const bool has_proof =
        call.node || (failure && !(failure->chain.empty() && failure->race.empty()));
    if (const std::size_t end = has_proof ? i : end_of_fill(i, last, failure, history); end > i) {
      ShownCall& fill = calls.back();
      fill.count = end - i + 1;
      fill.text += " ... " + invocation_text(all[end].invocation) + ": " +
                   std::to_string(fill.count) + " calls";
      fill.end = all[end].end;
      for (; i < end; ++i) fill.is_involved |= failure && failure->involves(i + 1);
    }
  }
  if (is_on_network(history)) {
    add_network_faults(history, last, calls);
    return calls;
  }
  for (const FaultWindow& fault : history.faults) {
    if (fault.start >= last) continue;
    calls.push_back(shown_fault(fault));
    calls.back().bearing = bearings.of(fault);
  }
  std::ranges::stable_sort(calls, {}, &ShownCall::start);
  return calls;
}

/// Says once why the store failed, and shows its calls up to the fatal one.
void show_store_failure(const FaultWindow& failure, const History& history, Counterexample& made) {
  made.sentence = visible(failure.detail.empty() ? failure.kind : failure.detail);
  std::vector<ShownCall> calls = calls_up_to(std::nullopt, history);
  Position died = kNever;
  for (const ApiCall& call : history.api_calls) {
    if (call.reply.is_ok() && call.start > died) died = kNever;  // it was started again
    if (call.reply.fatal != FatalEnd::kExit || failure.kind != "store-crash") continue;
    died = std::min(died, call.end);
    const auto line = std::ranges::find(calls, call.start, &ShownCall::start);
    if (line == calls.end()) continue;
    line->text = invocation_text(call.invocation) + " crashes";
    line->is_involved = true;
  }
  std::erase_if(calls, [died](const ShownCall& call) { return call.start > died; });
  made.calls = failure_slice(std::move(calls));
}

/// Adds what the store has printed before `until`. Of many lines, the first and the last are kept.
void add_output_lines(const History& history, Position until, std::vector<ShownCall>& calls) {
  constexpr std::size_t kFirstLines = 20;
  constexpr std::size_t kLastLines = 80;
  constexpr std::size_t kLineBytes = 240;
  const auto count = static_cast<std::size_t>(std::ranges::count_if(
      history.output, [until](const OutputLine& line) { return line.after < until; }));
  for (std::size_t i = 0; i < count; ++i) {
    const OutputLine& line = history.output[i];
    std::string text = (line.node ? 'n' + std::to_string(*line.node) + " | " : "| ") +
                       visible(utf8_start(line.text, kLineBytes)) +
                       (line.text.size() > kLineBytes ? "..." : "");
    if (i == kFirstLines && count > kFirstLines + kLastLines) {
      text = "... " + std::to_string(count - kFirstLines - kLastLines) + " more lines of output";
      i = count - kLastLines - 1;
    }
    const auto later = std::ranges::upper_bound(calls, line.after, {}, &ShownCall::start);
    calls.insert(later, {.kind = ShownCall::Kind::kOutput,
                         .text = std::move(text),
                         .start = line.after,
                         .end = line.after,
                         .ms = line.ms});
  }
}

std::optional<model::Failure> failure_shown_by(const Violation* violation) {
  if (violation == nullptr || !violation->failure) return std::nullopt;
  return *violation->failure;
}

/// The model rejects a read that misses a write of its own client, and the checks of replicas are
/// then not made. If one of them blames the same read, it has the better name, and the chain.
Violation with_named_guarantee(Violation violation, const History& history) {
  if (violation.guarantee != Guarantee::kModel || !violation.failure) return violation;
  const model::Failure& failure = *violation.failure;
  const std::optional<std::size_t> cause = failure.mismatch.cause;
  if (!cause || !failure.race.empty() ||
      history.api_calls[*cause].client != history.api_calls[failure.call].client)
    return violation;
  const model::Contract contract = model::contract_of(offer_in(history), history.declared);
  if (contract.sees_latest() || model::has_own_model(history)) return violation;
  const std::optional<model::Failure> own =
      model::check_replicas(history)[Guarantee::kReadYourWrites].failure;
  if (!own || own->call != failure.call || own->chain.empty()) return violation;
  violation.guarantee = Guarantee::kReadYourWrites;
  violation.failure = {std::make_shared<const model::Failure>(*own)};
  return violation;
}

}  // namespace

std::vector<ShownCall> calls_of_table(const Violation* violation, const History& history) {
  return calls_up_to(failure_shown_by(violation), history);
}

Counterexample model_counterexample(const Violation& found, const History& history) {
  const Violation violation = with_named_guarantee(found, history);
  const std::optional<model::Failure> failure = failure_shown_by(&violation);
  Counterexample made{.heading = heading_of_violation(violation),
                      .calls = failure_slice(calls_up_to(failure, history)),
                      .fingerprint = fingerprint(found)};
  if (failure) {
    made.sentence = sentence_of_failure(*failure, history);
    made.advice = violation.guarantee == Guarantee::kModel
                      ? advice_on(*failure, history)
                      : std::vector{advice_on_level(violation.guarantee, history)};
    const auto first = advice_on_sessions(violation.guarantee, *failure, history);
    made.advice.insert(made.advice.begin(), first.begin(), first.end());
    if (!failure->chain.empty()) add_chain_story(chain_of(*failure, history), made);
  } else if (const FaultWindow* const failed = failure_in(history)) {
    show_store_failure(*failed, history, made);
  }
  const Position end = failure ? history.api_calls[failure->call].end : 0;
  if (is_on_network(history)) {
    const std::vector<std::string> advice = advice_on_network(history);
    // Of a wrong result, only the frames of an error say more.
    if ((!advice.empty() || !history.faults.empty()) && end != 0 &&
        history.api_calls[failure->call].reply.is_ok())
      made.advice.clear();
    made.advice.insert(made.advice.end(), advice.begin(), advice.end());
    add_network_messages(history, end == 0 ? kNever : end, failure, made);
  }
  add_output_lines(history, end == 0 ? kNever : end, made.calls);
  return made;
}

std::string model_sentence(const Violation& violation, const History& history) {
  return violation.failure ? sentence_of_failure(*violation.failure, history)
                           : model_counterexample(violation, history).sentence;
}

Counterexample model_counterexample(const RecordedCall& error, const History& history) {
  Counterexample made{
      .heading = "error",
      .sentence = error_sentence(error, history),
      .calls = failure_slice(calls_up_to(model::unexplained_error(history), history)),
      .fingerprint = error_fingerprint(error)};
  const ApiCall* const call = model::first_unexplained(history);
  if (call != nullptr && model::has_hung(*call)) {
    made.sentence = invocation_text(call->invocation) + " did not return";
    made.advice.emplace_back("if the call is only slow, --call-timeout gives it longer");
  } else if (call != nullptr && model::is_fatal(*call)) {
    made.sentence = "during " + invocation_text(call->invocation) + ", " + visible(error.error);
  } else if (call != nullptr && call->reply.facts) {
    made.advice = frame_lines(call->reply.facts->stack);
  }
  add_output_lines(history, call == nullptr || call->end == 0 ? kNever : call->end, made.calls);
  return made;
}

}  // namespace causalcheck
