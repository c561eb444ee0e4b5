#include "checker/explain/counterexample.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "checker/explain.h"
#include "checker/explain/chain_story.h"
#include "checker/explain/explain_calls.h"
#include "checker/explain/explain_keys.h"
#include "checker/explain/model_counterexample.h"
#include "checker/explain/whole_run.h"
#include "checker/explain/wrong_read.h"
#include "checker/judge/failure_cause.h"
#include "checker/model/call_errors.h"
#include "checker/model/table_offer.h"
#include "checker/told.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::string_view kIdMark = "causalcheck ";  // in each value that the harness draws
constexpr std::string_view kWriterMark = " w ";
constexpr std::size_t kValueBytesShown = 32;
constexpr std::size_t kDamagedValueBytesShown = 256;
constexpr std::size_t kKeysShown = 6;  // of one call
constexpr std::size_t kLinesOfAScript = 30;
constexpr std::size_t kLinesOfARun = 12;
constexpr std::size_t kFaultsOfARun = 3;

std::string in_quotes(std::string_view text) { return visible(Datum(std::string(text)).json()); }

/// An argument or result that is printed as `text`.
Datum shown_as(std::string text) { return Datum::of_object({{"$", std::move(text)}}); }

/// The part of a drawn value that names its writer and its number, or else its start.
std::string drawn_literal(std::string_view text) {
  const std::size_t mark = text.find(kWriterMark);
  if (mark == text.npos) return in_quotes(utf8_start(text, kValueBytesShown)) + "...";
  text.remove_prefix(mark + kWriterMark.size());
  return in_quotes(".." + std::string(text.substr(0, text.find(' ', text.find(' ') + 1))) + "..");
}

std::string value_literal(const RecordedValue& value, std::size_t bytes_max) {
  std::string_view text = value.text;
  if (value.digest.empty() && text.size() <= bytes_max) return in_quotes(text);
  return in_quotes(utf8_start(text, bytes_max)) + "... (#" +
         fingerprint({text, value.digest}).substr(2) + ", " + std::to_string(value.bytes) +
         " bytes)";
}

std::string joined_by(const std::vector<std::string>& parts, std::string_view separator) {
  std::string text;
  for (const std::string& part : parts) {
    if (&part != &parts.front()) text += separator;
    text += part;
  }
  return text;
}

class CounterexampleMaker {
 public:
  CounterexampleMaker(const Violation* violation, const History& history)
      : violation_(violation), history_(history), named_(history) {
    if (violation != nullptr) wrong_ = wrong_read_of(*violation, history);
    if (wrong_ && violation->cycle.empty()) chain_ = chain_of(*violation, *wrong_, history);
    group_operations();
    name_values();
  }

  Counterexample make() {
    Counterexample made;
    for (const std::vector<OperationIndex>& group : groups_) add_call(group);
    add_other_calls();
    add_faults();
    std::ranges::stable_sort(calls_, {}, &ShownCall::start);
    made.calls = those_that_matter();
    if (has_drawn_values_)
      made.advice.emplace_back("values are cut at the dots; history.jsonl has them whole");
    if (violation_ == nullptr) {
      const RecordedCall& failed = *first_unexplained_error(history_);
      made.heading = "error";
      made.sentence = without_prefix(error_sentence(failed, history_));
      made.fingerprint = error_fingerprint(failed);
      return made;
    }
    made.heading = heading_of_violation(*violation_);
    made.sentence = sentence_of_violation();
    made.cycle = cycle_lines(*violation_, named_);
    if (!chain_.empty()) add_chain_story(chain_calls(), made);
    made.fingerprint = fingerprint(*violation_);
    if (wrong_ && made.calls.size() < calls_.size()) {
      made.advice.push_back(describe(at(*wrong_), named_) + " is that read in the history");
    }
    if (const std::string client = reconnected_client(); !client.empty()) {
      made.advice.push_back(client +
                            " reconnected in between: if the store needs a session token, the "
                            "adapter has to carry it over");
    }
    return made;
  }

 private:
  [[nodiscard]] const Operation& at(OperationIndex i) const { return history_.operations[i]; }
  [[nodiscard]] std::string key_of(const Operation& o) const {
    return in_quotes(history_.topics[o.topic]);
  }
  [[nodiscard]] bool is_named_by_violation(OperationIndex i) const {
    if (violation_ == nullptr) return false;
    // Where no single read is wrong, the failure is in the order of several.
    const bool is_in_chain =
        !wrong_ && std::ranges::count(violation_->chain, i, &Clause::learned_from) > 0;
    return wrong_ == i || is_in_chain || std::ranges::count(chain_, i) > 0 ||
           std::ranges::count(violation_->operations, i) > 0;
  }
  /// Whether the bytes of this key's values are what went wrong.
  [[nodiscard]] bool is_damaged(const Operation& o) const {
    return wrong_ && violation_->guarantee == Guarantee::kIntegrity && at(*wrong_).topic == o.topic;
  }

  // The steps of a transaction, and the reads of one request, are one call.
  void group_operations() {
    std::map<std::tuple<ClientId, std::uint32_t, Position>, std::size_t> places;
    steps_.resize(history_.operations.size());
    for (OperationIndex i = 0; i < history_.operations.size(); ++i) {
      const Operation& o = at(i);
      const Position start = o.is_drain() ? i : o.transaction == 0 ? o.start : 0;
      const auto [place, is_new] =
          places.try_emplace({o.client, o.transaction, start}, groups_.size());
      if (is_new) groups_.emplace_back();
      groups_[place->second].push_back(i);
    }
    for (const std::vector<OperationIndex>& group : groups_) {
      const RecordedCall* const call = call_with(at(group.front()), history_);
      if (call == nullptr || call->steps.size() != group.size()) continue;
      for (std::size_t i = 0; i < group.size(); ++i) steps_[group[i]] = &call->steps[i];
      const std::string& key = call->steps.front().key;
      const std::string& topic = history_.topics[at(group.front()).topic];
      if (key.ends_with(topic)) prefix_ = key.substr(0, key.size() - topic.size());
    }
  }

  void name_values() {
    for (OperationIndex i = 0; i < history_.operations.size(); ++i) {
      const Operation& o = at(i);
      if (!o.is_write() || steps_[i] == nullptr || o.message == kNothing) continue;
      std::string& name = named_.messages[o.message];
      const std::optional<RecordedValue>& value = steps_[i]->value;
      if (!value) name = "delete(" + key_of(o) + ')';
      if (!value || o.is_delete) continue;
      const bool is_drawn = value->text.contains(kIdMark) && !is_damaged(o);
      name = is_drawn ? drawn_literal(value->text) : literal_for(o, *value);
      has_drawn_values_ = has_drawn_values_ || is_drawn;
    }
  }

  [[nodiscard]] std::string literal_for(const Operation& o, const RecordedValue& value) const {
    return value_literal(value, is_damaged(o) ? kDamagedValueBytesShown : kValueBytesShown);
  }

  [[nodiscard]] std::string without_prefix(std::string text) const {
    for (std::size_t found = 0; !prefix_.empty() && (found = text.find(prefix_)) != text.npos;) {
      text.erase(found, prefix_.size());
    }
    return text;
  }

  /// What the operation wrote or returned.
  [[nodiscard]] std::string value_at(OperationIndex i) const {
    const Operation& o = at(i);
    if (const RecordedStep* const step = steps_[i]) {
      if (!step->value) return "nothing";
      if (o.message == kNothing || o.is_delete || o.foreign || is_damaged(o)) {
        return literal_for(o, *step->value);
      }
    }
    return o.is_delete ? "nothing" : told::name(o.message, named_);
  }

  [[nodiscard]] static bool has_result(const Operation& o) {
    return o.end != kNever && o.outcome == Outcome::kOk;
  }

  /// One operation as the call of a table. `call` is null for a step of a transaction.
  [[nodiscard]] Invocation raised(OperationIndex i, const RecordedCall* call) const {
    using enum ApiVerb;
    const Operation& o = at(i);
    const auto with = [&](ApiVerb verb, std::vector<Datum> arguments) {
      arguments.emplace(arguments.begin(), history_.topics[o.topic]);
      return Invocation{verb, verb == kOperation ? "notified" : "",
                        Datum::of_list(std::move(arguments))};
    };
    if (!o.is_write())
      return with(call != nullptr && call->method == "notified" ? kOperation : kGet, {});
    const Datum value = shown_as(value_at(i));
    if (call != nullptr && call->ttl_ms > 0) {
      return with(kPutExpiring, {value, Datum::of_number(static_cast<double>(call->ttl_ms))});
    }
    if (o.is_conditional()) return with(kPutIf, {value, shown_as(told::name(o.expected, named_))});
    return o.is_delete ? with(kDelete, {}) : with(kPut, {value});
  }

  /// A listing or a getMany. Of many keys, those that the violation names come first.
  [[nodiscard]] ApiCall raised(std::vector<OperationIndex> group, const RecordedCall* call) const {
    const bool lists = call != nullptr && call->method == "list";
    const auto is_absent = [this](OperationIndex i) { return value_at(i) == "nothing"; };
    std::erase_if(group, [&](OperationIndex i) {
      return lists && is_absent(i) &&
             !(call->listed && steps_[i] != nullptr &&
               std::ranges::count(*call->listed, steps_[i]->key) > 0);
    });
    if (group.size() > kKeysShown) {
      std::stable_partition(group.begin(), group.end(),
                            [this](OperationIndex i) { return is_named_by_violation(i); });
    }
    std::vector<Datum> keys;
    std::vector<Datum> rows;
    for (const OperationIndex i : group) {
      const Datum& key = keys.emplace_back(history_.topics[at(i).topic]);
      const Datum value = shown_as(value_at(i));
      rows.push_back(!lists ? value : is_absent(i) ? key : Datum::of_list({key, value}));
    }
    return {{lists ? ApiVerb::kList : ApiVerb::kGetMany,
             {},
             Datum::of_list({lists ? Datum("") : Datum::of_list(keys)})},
            {ApiReply::Status::kOk, Datum::of_list(rows)}};
  }

  /// Only the outcome of the call that `o` belongs to.
  [[nodiscard]] ApiCall raised_outcome(const Operation& o, const RecordedCall* call) const {
    using enum ApiReply::Status;
    const std::string error = call == nullptr ? "" : without_prefix(call->error);
    if (error.empty() && o.end == kNever) return {};
    const bool is_ok = error.empty() && (o.outcome == Outcome::kOk || o.undecodable);
    return {.reply = {o.outcome == Outcome::kFail ? kRejected
                      : is_ok                     ? kOk
                                                  : kFailed,
                      error},
            .end = kNever};
  }

  [[nodiscard]] std::string step_text(OperationIndex i, const RecordedCall* call) const {
    const bool has_value = has_result(at(i)) || (steps_[i] != nullptr && steps_[i]->value);
    if (at(i).is_write() || !has_value) return invocation_text(raised(i, call));
    return call_text({raised(i, call), {ApiReply::Status::kOk, shown_as(value_at(i))}});
  }

  [[nodiscard]] std::string several_text(const std::vector<OperationIndex>& group,
                                         const RecordedCall* call) const {
    const bool has_results =
        std::ranges::any_of(group, [this](OperationIndex i) { return has_result(at(i)); }) ||
        at(group.front()).undecodable;
    const ApiCall made = raised(group, call);
    return has_results ? call_text(made) : invocation_text(made.invocation);
  }

  [[nodiscard]] std::vector<ChainCall> chain_calls() const {
    std::vector<ChainCall> chain;
    for (const OperationIndex i : chain_) {
      const auto shown = std::ranges::find_if(
          calls_, [i](const ShownCall& one) { return std::ranges::count(one.operations, i) > 0; });
      const RecordedCall* const call = call_with(at(i), history_);
      const bool is_several =
          call != nullptr && (call->method == "list" || call->method == "getMany");
      const Invocation made =
          is_several ? raised(shown->operations, call).invocation : raised(i, call);
      chain.push_back({shown->client, invocation_text(made), shown->start});
    }
    return chain;
  }

  [[nodiscard]] std::string expected_text(bool names_key) const {
    const Operation& read = at(*wrong_);
    std::vector<std::string> values;
    const std::vector<const Operation*> latest = latest_writes_for(read, history_);
    for (const Operation* const write : latest) {
      const std::string value =
          write == nullptr || write->is_delete ? "nothing" : told::name(write->message, named_);
      const bool is_returned = value == value_at(*wrong_) && write != nullptr && !write->is_delete;
      const bool is_also_missing =
          value == "nothing" && read.message == kNothing && has_result(read);
      if (is_returned || is_also_missing || std::ranges::count(values, value) > 0) continue;
      values.push_back(value);
    }
    if (values.empty()) return {};
    // The write that the sentence names is the least that the store owed.
    const Operation& known = at(violation_->operations.front());
    const bool is_certain =
        latest.size() == 1 && latest[0] != nullptr && latest[0]->client == read.client;
    if (!is_certain && known.is_write() && known.topic == read.topic &&
        known.message != read.message) {
      const std::string least = known.is_delete ? "nothing" : told::name(known.message, named_);
      const bool has_later = std::ranges::any_of(latest, [&](const Operation* write) {
        return write != nullptr && write != &known && write->message != read.message &&
               write->end > known.start;
      });
      values = {least};
      if (has_later) values.emplace_back("a later value");
    }
    if (values.size() > 2) values = {values[0], "another recent value"};
    return joined_by(values, " or ") + (names_key ? " at " + key_of(read) : "");
  }

  void add_call(const std::vector<OperationIndex>& group) {
    const Operation& first = at(group.front());
    const RecordedCall* const call = call_with(first, history_);
    ShownCall shown{.start = first.start, .operations = group};
    for (const OperationIndex i : group) {
      shown.start = std::min(shown.start, at(i).start);
      shown.end = std::max(shown.end, at(i).end);
      shown.is_involved = shown.is_involved || is_named_by_violation(i);
    }
    if (violation_ == nullptr) shown.is_involved = call == first_unexplained_error(history_);
    const bool is_several = group.size() > 1 || (call != nullptr && call->method == "list");
    if (first.transaction != 0) {
      for (const OperationIndex i : group) shown.steps.push_back(step_text(i, nullptr));
      shown.text =
          "transaction " + std::to_string(first.transaction) + ": " + joined_by(shown.steps, "; ");
    } else {
      shown.text = is_several ? several_text(group, call) : step_text(group.front(), call);
    }
    const std::string outcome = outcome_text(raised_outcome(first, call));
    const bool has_revision = outcome.empty() && first.slot != kNoSlot && first.transaction == 0;
    shown.text += has_revision ? " at revision " + std::to_string(first.slot) : outcome;
    const std::string node = call != nullptr && !call->node.empty() ? call->node
                             : first.node != 0                      ? history_.nodes[first.node - 1]
                                                                    : "";
    if (!node.empty()) shown.text += " on " + visible(node);
    if (wrong_ && std::ranges::count(group, *wrong_) > 0)
      shown.expected = expected_text(is_several);
    if (first.is_drain()) {
      if (!shown.is_involved && !history_.is_scripted) return;
      shown.kind = ShownCall::Kind::kFinalRead;
    } else {
      shown.client = visible(history_.clients[first.client]);
      std::uint32_t& session = sessions_.try_emplace(first.client, first.session).first->second;
      if (std::exchange(session, first.session) != first.session) {
        shown.text = "reconnects; " + shown.text;
      }
    }
    calls_.push_back(std::move(shown));
  }

  void add_other_calls() {
    for (const RecordedCall& call : history_.calls) {
      if (has_operations(call)) continue;
      std::vector<Datum> keys;
      for (const RecordedStep& step : call.steps) {
        if (keys.size() < kKeysShown) keys.emplace_back(without_prefix(step.key));
      }
      if (call.steps.size() > kKeysShown) keys.push_back(shown_as("..."));
      const ApiCall made{.invocation = {ApiVerb::kOperation, call.method, Datum::of_list(keys)},
                         .reply = {.result = without_prefix(call.error)},
                         .end = kNever};
      calls_.push_back({
          .client = visible(call.client),
          .text = call.error.empty() ? invocation_text(made.invocation) : call_text(made),
          .start = call.start,
          .end = call.end == 0 ? kNever : call.end,
          .is_involved = violation_ == nullptr && &call == first_unexplained_error(history_),
      });
    }
  }

  void add_faults() {
    const FaultWindow* const crash =
        violation_ == nullptr ? nullptr : crash_within(*violation_, history_);
    for (const FaultWindow& fault : history_.faults) {
      calls_.push_back(shown_fault(fault));
      if (&fault == crash) calls_.back().is_involved = true;
    }
  }

  /// Whether `call`, which the violation does not name, may have had a part in it.
  [[nodiscard]] bool is_near(const ShownCall& call, const std::set<std::size_t>& kept,
                             const std::set<TopicId>& keys, Position from, Position to) const {
    const bool says_what_it_did = call.kind == ShownCall::Kind::kFault && from == to;
    if (call.start > to || (call.end < from && !says_what_it_did)) return false;
    if (call.operations.empty()) return true;
    const auto overlaps = [&](std::size_t i) {
      return calls_[i].is_involved && calls_[i].start < call.end && call.start < calls_[i].end;
    };
    return std::ranges::any_of(call.operations, [&](OperationIndex i) {
      return keys.contains(at(i).topic) &&
             (at(i).is_write() || std::ranges::any_of(kept, overlaps));
    });
  }

  [[nodiscard]] std::vector<ShownCall> those_that_matter() const {
    if (calls_.size() <= (history_.is_scripted ? kLinesOfAScript : kLinesOfARun)) return calls_;
    std::set<std::size_t> kept;
    std::set<TopicId> keys;
    Position from = kNever;
    Position to = 0;
    const auto latest =
        wrong_ ? latest_writes_for(at(*wrong_), history_) : std::vector<const Operation*>{nullptr};
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      const auto is_latest = [&](OperationIndex o) { return &at(o) == latest.front(); };
      if (!calls_[i].is_involved && std::ranges::none_of(calls_[i].operations, is_latest)) continue;
      kept.insert(i);
      for (const OperationIndex o : calls_[i].operations) {
        if (violation_ == nullptr || is_named_by_violation(o)) keys.insert(at(o).topic);
      }
      from = std::min(from, calls_[i].start);
      to =
          std::max(to, calls_[i].kind == ShownCall::Kind::kFault ? calls_[i].start : calls_[i].end);
    }
    // The faults come first, or the calls that they made fail would crowd them out.
    std::size_t faults = 0;
    for (std::size_t i = calls_.size(); i-- > 0 && faults < kFaultsOfARun;) {
      if (calls_[i].kind != ShownCall::Kind::kFault) continue;
      if (is_near(calls_[i], kept, keys, from, to) && kept.insert(i).second) ++faults;
    }
    for (std::size_t i = calls_.size(); i-- > 0 && kept.size() < kLinesOfARun * 2 / 3;) {
      if (is_near(calls_[i], kept, keys, from, to)) kept.insert(i);
    }
    return excerpt_of(calls_, kept);
  }

  [[nodiscard]] std::string sentence_of_violation() const {
    const std::string general = sentence(*violation_, named_);
    const bool has_odd_value = wrong_ && steps_[*wrong_] != nullptr && steps_[*wrong_]->value &&
                               (violation_->reason == Reason::kUndecodable ||
                                violation_->reason == Reason::kPayloadDiffers);
    if (!has_odd_value || has_outlived_expiry(at(*wrong_), history_)) return general;
    const Operation& read = at(*wrong_);
    return told::client(read.client, history_) + " got " +
           value_literal(*steps_[*wrong_]->value, kValueBytesShown) + " from key " +
           visible(history_.topics[read.topic]) + ", which nobody put there";
  }

  /// A client with a new connection between two calls of the violation, and no crash to blame.
  [[nodiscard]] std::string reconnected_client() const {
    if (!wrong_ || at(*wrong_).is_drain() || crash_within(*violation_, history_) != nullptr) {
      return {};
    }
    const Operation& read = at(*wrong_);
    const bool has_reconnected = std::ranges::any_of(violation_->operations, [&](OperationIndex i) {
      return at(i).client == read.client && at(i).session != read.session;
    });
    return has_reconnected ? told::client(read.client, history_) : std::string();
  }

  const Violation* const violation_;
  const History& history_;
  History named_;  // with each value in place of its message's name
  std::optional<OperationIndex> wrong_{};
  std::vector<OperationIndex> chain_{};  // from the write that `wrong_` misses
  std::vector<std::vector<OperationIndex>> groups_{};
  std::vector<const RecordedStep*> steps_{};  // by operation; null if its call is not recorded
  std::string prefix_{};                      // of the run's keys, which is not shown
  std::map<ClientId, std::uint32_t> sessions_{};
  std::vector<ShownCall> calls_{};
  bool has_drawn_values_ = false;
};

/// A power loss of several nodes lists dozens of files.
std::string shortened(const std::string& detail) {
  constexpr std::size_t kWholeMax = 480;
  constexpr std::size_t kStartMax = 200;
  const std::size_t end = detail.rfind(", ", kStartMax);
  if (detail.size() <= kWholeMax || end == std::string::npos) return detail;
  return detail.substr(0, end) + ", and more in history.jsonl";
}

}  // namespace

std::string heading_of_violation(const Violation& violation) {
  if (violation.reason == Reason::kStoreFailed && violation.anomaly == kBrokenInvariant)
    return "an invariant breaks";
  const bool is_crash =
      violation.reason == Reason::kStoreFailed && violation.anomaly == "store-crash";
  return std::string(is_crash ? "the run" : to_string(violation.guarantee)) + " breaks";
}

ShownCall shown_fault(const FaultWindow& fault) {
  std::string text = fault.is_failure ? "the store fails: " : "fault: ";
  if (fault.kind == model::kBuggifyFault && !fault.target.empty()) {
    text += visible(fault.detail) + " in " + visible(fault.target) + "'s next call";
  } else {
    text += visible(fault.kind) + (fault.target.empty() ? "" : " of " + visible(fault.target));
    if (!fault.detail.empty()) text += ": " + visible(shortened(fault.detail));
  }
  return {.kind = ShownCall::Kind::kFault,
          .text = std::move(text),
          .start = fault.start,
          .end = fault.end,
          .is_involved = fault.is_failure};
}

std::optional<Counterexample> counterexample_of(const Violation* violation,
                                                const History& history) {
  if (violation != nullptr && !history.api_calls.empty()) {
    return model_counterexample(*violation, history);
  }
  const bool applies = violation == nullptr ? first_unexplained_error(history) != nullptr
                                            : is_of_key_value_store(history) ||
                                                  violation->reason == Reason::kDependencyCycle;
  if (!applies) return std::nullopt;
  if (!history.api_calls.empty())
    return model_counterexample(*first_unexplained_error(history), history);
  return CounterexampleMaker(violation, history).make();
}

namespace {

std::string headline_of(const Counterexample& counterexample, std::vector<std::string>& frames) {
  std::string headline = counterexample.heading + ": " + counterexample.sentence;
  frames = take_frames(headline);
  return counterexample.heading == "error" ? headline : headline + '.';
}

std::string text_before_fingerprint(const Counterexample& counterexample) {
  std::vector<std::string> frames;
  std::string text = headline_of(counterexample, frames) + "\n\n" +
                     calls_text(counterexample.calls) + '\n' + counterexample.cycle;
  for (const std::string& frame : frames) text += "  at " + frame + '\n';
  for (const std::string& advice : counterexample.advice) text += "  " + advice + '\n';
  return text;
}

}  // namespace

std::string to_string(const Counterexample& counterexample) {
  return text_before_fingerprint(counterexample) + "  fingerprint " + counterexample.fingerprint +
         '\n';
}

std::string failure_text(const Report& report, const History& history) {
  const Violation* const violation = main_violation(report, history);
  if (const auto calls = counterexample_of(violation, history)) return to_string(*calls);
  return violation == nullptr ? std::string() : explain(*violation, history);
}

std::string replayed_failure_text(const Report& report, const History& history) {
  const Violation* const violation = main_violation(report, history);
  const TableOffer offer = offer_in(history);
  // A campaign tells these apart by their cause, or by the faults that they need.
  const bool has_finer_one = violation != nullptr &&
                             fingerprint(*violation) == kind_fingerprint(*violation) &&
                             (violation->guarantee == Guarantee::kModel ||
                              (offer.network ? !offer.network->is_real_time
                                             : offer.is_in_folder && !history.faults.empty()));
  const auto calls = has_finer_one ? counterexample_of(violation, history) : std::nullopt;
  if (!calls) return failure_text(report, history);
  return text_before_fingerprint(*calls) + "  kind of failure " + calls->fingerprint +
         " (other bugs share this fingerprint, so it is not the one to list as known)\n";
}

std::string failure_headline(const Report& report, const History& history) {
  const Violation* const violation = main_violation(report, history);
  std::vector<std::string> frames;
  if (const auto calls = counterexample_of(violation, history)) return headline_of(*calls, frames);
  if (violation == nullptr) return {};
  return std::string(to_string(violation->guarantee)) +
         " breaks: " + sentence(*violation, history) + '.';
}

}  // namespace causalcheck
