// Calls of any verb: their operations for the checkers, and what History::calls says of them.
#include <algorithm>
#include <utility>

#include "checker/model/error_class.h"
#include "checker/model/table_offer.h"
#include "checker/visible.h"
#include "harness/run/record/call_groups.h"
#include "harness/run/record/call_session.h"
#include "harness/run/record/listed_names.h"
#include "harness/run/record/recorded_value.h"
#include "harness/run/record/recorder.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

constexpr std::size_t kErrorBytesMax = 500;
constexpr std::size_t kListedNamesMax = 1000;

/// What follows the first line is logs, which the artifact has in files of their own.
std::string first_line_of(const std::string& error) {
  const std::string line = scrub_secrets(error.substr(0, error.find('\n')));
  std::string text;
  for (std::string_view rest = line; !rest.empty() && text.size() < kErrorBytesMax;) {
    const std::size_t length = utf8_length(rest);
    text += length == 0 ? "?" : rest.substr(0, length);
    rest.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return text.empty() ? "an error without a text" : text;
}

}  // namespace

void Recorder::begin_call(ClientCall& made) {
  const auto lock = guard();
  const VerbEffect effect = row_of(made.call.verb).effect;
  if (effect == VerbEffect::kWrite || effect == VerbEffect::kMessages) collect_views(made.client);
  made.first = static_cast<OperationIndex>(history_.operations.size());
  made.start = next_;
  if (made.variant != CallVariant{}) variants_.emplace_back(made.first, made.variant);
  if (effect == VerbEffect::kMessages) {
    // Which topic it will be of is not known yet, and does not matter to the call of a feed's read.
    call(read_of(made.client, 0, next_++));
    return;
  }
  const std::uint32_t transaction = effect == VerbEffect::kAtomic ? ++transactions_ : 0;
  if (effect == VerbEffect::kReads) ++next_;
  for (CallStep& step : made.call.steps) {
    step.topic = history_.topics[step.topic_id];
    if (step.action != StepAction::kGet) {
      begin_step(made, step, transaction);
    } else if (effect != VerbEffect::kNone) {
      Operation read = read_of(made.client, step.topic_id, transaction == 0 ? made.start : next_++);
      read.transaction = transaction;
      call(read);
    }
  }
  if (effect == VerbEffect::kNone) begin_other_call(made);
}

void Recorder::begin_step(ClientCall& made, CallStep& step, std::uint32_t transaction) {
  const bool is_delete = step.action == StepAction::kDelete;
  if (is_delete || !can_identify(step.topic_id, made.value)) made.value = {};
  const OperationIndex index = write(made.client, step.topic_id, is_delete, made.condition,
                                     transaction, made.value, step.payload);
  const MessageId message = history_.operations[index].message;
  step.payload = payloads_[message];
  if (made.condition.message < message) {
    made.expected = std::make_unique<Entry>(entry_of(made.condition));
    made.call.expected = made.expected.get();
  }
  if (made.call.verb != Verb::kPutExpiring) return;
  made.call.ttl = is_delete ? kShortTtl : kLongTtl;
  if (!is_delete) return;
  has_expired_values_ = true;
  step.action = StepAction::kPut;
  step.payload = kExpiredPayload;
}

void Recorder::begin_other_call(ClientCall& made) {
  if (made.call.invocation != nullptr) {
    made.first = static_cast<OperationIndex>(history_.api_calls.size());
    history_.api_calls.push_back({*made.call.invocation, {}, made.client, next_++});
    ++events_;
    return;
  }
  made.first = static_cast<OperationIndex>(other_calls_.size());
  RecordedCall& recorded = other_calls_.emplace_back();
  recorded.method = row_of(made.call.verb).name;
  recorded.client = history_.clients[made.client];
  recorded.start = next_++;
  for (const CallStep& step : made.call.steps) {
    recorded.steps.push_back({step.action, std::string(step.topic)});
  }
}

Observed Recorder::complete_call(const ClientCall& made, Result<Reply>& reply,
                                 std::vector<Observed>* each) {
  const VerbEffect effect = row_of(made.call.verb).effect;
  if (effect == VerbEffect::kMessages) {
    return complete_receive({made.first}, as_messages(std::move(reply)));
  }
  const auto lock = guard();
  if (made.call.invocation != nullptr) {
    complete_api_call(made, reply);
    return {};
  }
  if (effect == VerbEffect::kWrite) collect_views(made.client);
  const Error* const error =
      reply.has_error() ? &details_[made.start].error.emplace(reply.error()) : nullptr;
  if (effect == VerbEffect::kNone) {
    RecordedCall& recorded = other_calls_[made.first];
    recorded.end = next_++;
    if (error != nullptr) recorded.error = first_line_of(error->text);
    return {};
  }
  const auto complete_step = [&](std::size_t i) -> Observed {
    const auto index = static_cast<OperationIndex>(made.first + i);
    const ReplyItem* const item = error == nullptr ? &reply->items[i] : nullptr;
    if (made.call.steps[i].action != StepAction::kGet) {
      written(index, error, item == nullptr ? nullptr : &item->ack);
      return {};
    }
    if (item != nullptr && !item->entry && reply->topics) {
      return answered_by_name(index, *reply->topics);
    }
    return answered(index, error, item != nullptr && item->entry ? &*item->entry : nullptr);
  };
  // The usual read. Its result is built in place, because copying it is slow.
  if (effect == VerbEffect::kReads && made.call.steps.size() == 1 && each == nullptr &&
      error == nullptr && !reply->topics) {
    return complete_step(0);
  }
  Observed first;
  for (std::size_t i = 0; i < made.call.steps.size(); ++i) {
    const Observed observed = complete_step(i);
    if (i == 0) first = observed;
    if (each != nullptr) each->push_back(observed);
  }
  if (error == nullptr && reply->topics) details_[made.start].listed = std::move(reply->topics);
  if (effect != VerbEffect::kReads) collect_holds();
  return first;
}

void Recorder::complete_api_call(const ClientCall& made, Result<Reply>& reply) {
  ApiCall& call = history_.api_calls[made.first];
  call.end = next_++;
  if (reply.has_value() && reply->invoked != nullptr) {
    call.reply = std::move(*reply->invoked);
    return;
  }
  const Error error =
      reply.has_error() ? reply.error() : Error(ErrorCode::kUndecodable, "no reply");
  const bool was_sent = error.code != ErrorCode::kUnavailable;
  call.reply = {was_sent ? ApiReply::Status::kFailed : ApiReply::Status::kRejected,
                first_line_of(error.text)};
  call.reply.fatal = error.fatal;
  call.reply.facts = error.facts;
}

const Error* Recorder::first_bug() const {
  for (const auto& [start, detail] : details_) {
    if (!detail.error || !detail.error->facts) continue;
    const model::ErrorClass found = model::class_of_error(*detail.error->facts);
    if (found == model::ErrorClass::kEnvironment) break;
    const bool counts =
        detail.is_unexplained || detail.error->facts->kind != ErrorFacts::Kind::kError;
    if (found == model::ErrorClass::kMistake && counts) return &*detail.error;
  }
  return nullptr;
}

void Recorder::add_api_calls(std::span<ApiCall> calls) {
  const auto lock = guard();
  const Position before = next_ - 1;
  for (ApiCall& call : calls) {
    call.start += before;
    if (call.end != 0) call.end += before;
    next_ = std::max({next_, call.start + 1, call.end + 1});
    if (!row_of(call.invocation.verb).is_record() &&
        call.reply.status != ApiReply::Status::kSkipped) {
      ++events_;
    }
    if (history_.api_calls.empty()) parsed(call.reply.result, history_.offer);
    history_.api_calls.push_back(std::move(call));
  }
}

void Recorder::adopt(History history) {
  const auto lock = guard();
  history_ = std::move(history);
  events_ = 0;
  for (const ApiCall& call : history_.api_calls) {
    next_ = std::max({next_, call.start + 1, call.end + 1});
    if (!row_of(call.invocation.verb).is_record() &&
        call.reply.status != ApiReply::Status::kSkipped)
      ++events_;
  }
  for (const FaultWindow& fault : history_.faults) next_ = std::max(next_, fault.start + 1);
  if (!history_.network_events.empty())
    next_ = std::max(next_, history_.network_events.back().at + 1);
}

bool Recorder::retract_api_call() {
  const auto lock = guard();
  const ApiCall& last = history_.api_calls.back();
  if (last.end != last.start + 1 || next_ != last.end + 1) return false;
  next_ = last.start;
  --events_;
  history_.api_calls.pop_back();
  return true;
}

void Recorder::note_repeated(bool outlasted_lag) {
  const auto lock = guard();
  history_.api_calls.back().was_repeated = true;
  history_.api_calls.back().outlasted_lag = outlasted_lag;
}

void Recorder::note_kept_connection(const ClientCall& made) {
  const auto lock = guard();
  std::vector<ApiCall>& calls = history_.api_calls;
  const auto call = std::ranges::find(calls.rbegin(), calls.rend(), made.start, &ApiCall::start);
  if (call != calls.rend()) call->kept_connection = true;
}

// A listing returned `names`, and no value for the key of `read`.
Observed Recorder::answered_by_name(OperationIndex read, const std::vector<std::string>& names) {
  const Operation listing = history_.operations[read];
  const bool is_named = std::ranges::contains(names, history_.topics[listing.topic]);
  if (!is_named) return answered(read, nullptr, nullptr);
  const NamedKey named = what_name_shows(listing, history_, variants_);
  if (named.is_allowed) return answered(read, nullptr, nullptr);
  const Entry shown = named.deleted_put == nullptr
                          ? Entry{}
                          : entry_of({named.deleted_put->message, named.deleted_put->slot});
  const Observed observed = answered(read, nullptr, &shown);
  odd_replies_[{listing.start, listing.topic}].reset();
  return observed;
}

void Recorder::note_node(Position call, std::string node) {
  const auto lock = guard();
  details_[call].node = std::move(node);
}

void Recorder::note_unexplained(const ApiCall& call) {
  note_unexplained(call.start);
  const auto lock = guard();
  RecordedCall& recorded = other_calls_.emplace_back();
  recorded.method = call.invocation.method();
  recorded.client = client_label(call.client);
  recorded.start = call.start;
  recorded.end = call.end;
  recorded.error = first_line_of(call.reply.result.text());
}

void Recorder::note_unexplained(Position call) {
  const auto lock = guard();
  details_[call].is_unexplained = true;
  has_unexplained_errors_ = true;
}

void Recorder::note_odd_reply(const Operation& read, const Entry& entry) {
  // A line of the final read has no position yet.
  odd_replies_[{read.start == 0 ? next_ : read.start, read.topic}] =
      recorded_value(scrub_secrets(entry.payload));
}

std::optional<RecordedValue> Recorder::value_in(const Operation& o) const {
  if (const auto odd = odd_replies_.find({o.start, o.topic}); odd != odd_replies_.end()) {
    if (action_of(o) == StepAction::kGet) return odd->second;
  }
  if (o.message >= messages_.size() || !messages_[o.message].written) return std::nullopt;
  if (action_of(o) == StepAction::kDelete) return std::nullopt;
  return value_of_message(o.message);
}

RecordedValue Recorder::value_of_message(MessageId message) const {
  const OperationIndex index = messages_[message].write;
  const auto unusual = std::ranges::lower_bound(unusual_values_, index, {},
                                                &std::pair<OperationIndex, ValueShape>::first);
  const bool is_unusual = unusual != unusual_values_.end() && unusual->first == index;
  const bool has_filler = payloads_[message].size() > kWholeValueBytesMax && filler_bytes_ > 0;
  return recorded_value(payloads_[message], is_unusual   ? to_string(unusual->second.kind)
                                            : has_filler ? kFillerShape
                                                         : "");
}

RecordedCall Recorder::describe_call(const std::vector<OperationIndex>& group, Via via) const {
  const Operation& first = history_.operations[group.front()];
  const Position end = history_.operations[group.back()].end;
  RecordedCall made{.start = first.start, .end = end == kNever ? 0 : end};
  const Verb verb = first.is_drain() ? Verb::kGet : verb_of(group, via, history_);
  made.method = first.is_drain() ? kFinalReadName : row_of(verb).name;
  if (!first.is_drain()) made.client = history_.clients[first.client];
  if (first.node != 0) made.node = history_.nodes[first.node - 1];
  for (const OperationIndex i : group) {
    const Operation& o = history_.operations[i];
    RecordedStep step{action_of(o), history_.topics[o.topic], value_in(o)};
    if (verb != Verb::kReceive || step.value) made.steps.push_back(std::move(step));
  }
  if (verb == Verb::kPutIf && first.expected != kNothing) {
    made.expected = value_of_message(first.expected);
  }
  if (verb == Verb::kPutExpiring) {
    made.ttl_ms = static_cast<std::uint64_t>((first.is_delete ? kShortTtl : kLongTtl).count());
    if (first.is_delete) {
      made.steps[0] = {StepAction::kPut, made.steps[0].key, recorded_value(kExpiredPayload)};
    }
  }
  return made;
}

void Recorder::describe_calls(const std::string& key_prefix,
                              const std::function<void(std::string&)>& edit_error) {
  const auto lock = guard();
  const std::map<OperationIndex, CallVariant> variants(variants_.begin(), variants_.end());
  std::vector<RecordedCall>& calls = history_.calls;
  calls.clear();
  for (const CallGroup& group : group_by_call(history_)) {
    const auto variant = variants.find(group.front());
    RecordedCall& made = calls.emplace_back(
        describe_call(group, variant == variants.end() ? Via::kPlain : variant->second.via));
    const auto detail = details_.find(made.start);
    if (detail == details_.end()) continue;
    if (detail->second.error) made.error = first_line_of(detail->second.error->text);
    made.listed = detail->second.listed;
    if (!made.listed) continue;
    made.listed->resize(std::min(made.listed->size(), kListedNamesMax));
    for (std::string& name : *made.listed) name = key_prefix + first_line_of(name);
  }
  calls.insert(calls.end(), other_calls_.begin(), other_calls_.end());
  // Without positions of its own, another call stands before the operation that has its start.
  std::ranges::stable_sort(calls, {}, [](const RecordedCall& one) {
    return std::pair(one.start, one.end != one.start);
  });
  for (RecordedCall& made : calls) {
    for (RecordedStep& step : made.steps) step.key.insert(0, key_prefix);
    if (!made.error.empty()) edit_error(made.error);
    const auto detail = details_.find(made.start);
    if (detail == details_.end()) continue;
    if (!detail->second.node.empty()) made.node = first_line_of(detail->second.node);
    made.is_unexplained = detail->second.is_unexplained && !made.error.empty();
  }
}

}  // namespace causalcheck
