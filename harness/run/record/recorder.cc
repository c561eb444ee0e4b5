#include "harness/run/record/recorder.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <charconv>
#include <utility>

#include "harness/run/record/shaped_value.h"

namespace causalcheck {
namespace {

void expect_client(ClientId member, const History& history) {
  if (member < history.clients.size()) return;
  throw AdapterMisuse("member " + std::to_string(member) + " of the group is no ClientInfo::id");
}

}  // namespace

void Recorder::begin(const RecordedRun& run, Checker* checker, HoldReporter* holds,
                     ViewReporter* views) {
  const auto lock = guard();
  // Kept, the buffers of large values would add up over the runs.
  for (const auto& [operation, value] : unusual_values_) {
    std::string().swap(payloads_[history_.operations[operation].message]);
  }
  unusual_values_.clear();
  variants_.clear();
  other_calls_.clear();
  details_.clear();
  odd_replies_.clear();
  saw_expiring_.clear();
  has_expired_values_ = has_unexplained_errors_ = false;
  history_.calls.clear();
  history_.api_calls.clear();
  history_.network_events.clear();
  history_.is_scripted = run.is_scripted;
  history_.clients = run.clients;
  history_.topics = run.topics;
  history_.nodes = run.nodes;
  history_.messages.clear();
  history_.payloads.clear();
  history_.operations.clear();
  history_.faults.clear();
  faults_.clear();
  history_.leaves.clear();
  history_.views.clear();
  history_.sent_in.clear();
  history_.stalls.clear();
  history_.declared = run.declared;
  history_.has_header = true;
  history_.payloads_checked = true;
  history_.faults_asked = run.faults_asked;
  tag_ = RunTag(run.id);
  filler_bytes_ = run.filler_bytes;
  slots_ = run.declared.slots != Slots::kNone;
  feed_ = run.declared.reads == Reads::kFeed;
  next_ = 1;
  transactions_ = 0;
  events_ = 0;
  touched_the_past_ = false;
  unnumbered_.clear();
  messages_.clear();
  clients_.assign(run.clients.size(), {});
  for (auto& sights : sights_) sights.clear();
  if (sights_.size() < run.clients.size()) sights_.resize(run.clients.size());
  held_.assign(run.clients.size() * run.topics.size(), {});
  checker_ = checker;
  reporter_ = holds;
  group_ = views;
  holds_.clear();
  if (checker_ != nullptr) checker_->begin(history_);
}

ClientId Recorder::add_client(std::string label) {
  const auto lock = guard();
  history_.clients.push_back(std::move(label));
  clients_.emplace_back();
  if (sights_.size() < clients_.size()) sights_.emplace_back();
  held_.resize(clients_.size() * history_.topics.size());
  return static_cast<ClientId>(clients_.size() - 1);
}

void Recorder::new_session(ClientId client) {
  const auto lock = guard();
  ++clients_[client].session;
}

void Recorder::leave(ClientId client) {
  const auto lock = guard();
  history_.leaves.push_back({client, next_++});
}

std::size_t Recorder::begin_fault(std::string kind, std::string target, Position call) {
  const auto lock = guard();
  faults_.push_back(history_.faults.size());
  history_.faults.push_back({std::move(kind), std::move(target), next_++, kNever, call});
  return faults_.size() - 1;
}

Position Recorder::start_of_fault(std::size_t fault) {
  const auto lock = guard();
  return history_.faults[faults_[fault]].start;
}

void Recorder::end_fault(std::size_t fault) {
  const auto lock = guard();
  history_.faults[faults_[fault]].end = next_++;
}

void Recorder::describe_fault(std::size_t fault, std::string detail) {
  const auto lock = guard();
  history_.faults[faults_[fault]].detail = std::move(detail);
}

void Recorder::record_failure(std::string kind, std::string detail) {
  const auto lock = guard();
  history_.faults.push_back({std::move(kind), {}, next_++, kNever, 0, std::move(detail), true});
}

void Recorder::take_back_fault(std::size_t fault) {
  const auto lock = guard();
  history_.faults.erase(history_.faults.begin() + static_cast<std::ptrdiff_t>(faults_[fault]));
  for (std::size_t later = fault + 1; later < faults_.size(); ++later) --faults_[later];
}

OperationIndex Recorder::call(const Operation& operation) {
  const auto index = static_cast<OperationIndex>(history_.operations.size());
  history_.operations.push_back(operation);
  if (checker_ != nullptr) checker_->invoked(index);
  return index;
}

void Recorder::finish(OperationIndex operation) {
  history_.operations[operation].end = next_++;
  if (checker_ != nullptr) checker_->completed(operation);
}

void Recorder::append_returned(const Operation& operation) { finish(call(operation)); }

void Recorder::collect_holds() {
  if (reporter_ == nullptr) return;
  for (HoldEvent& event : reporter_->take_hold_events()) {
    holds_.push_back({std::move(event), next_ - 1});
  }
}

// A view stands between the messages of its client where its process installed it, however late the
// client comes to receive them.
void Recorder::collect_views(ClientId client) {
  if (group_ == nullptr) return;
  for (GroupView& view : group_->take_views(client, clients_[client].received)) {
    for (const ClientId member : view.members) expect_client(member, history_);
    history_.views.push_back({client, next_++, view.number, std::move(view.members)});
  }
}

void Recorder::collect_end_of_group() {
  if (group_ == nullptr) return;
  for (const GroupSend& sent : group_->take_sends()) {
    const std::optional<std::uint32_t> message = claimed_number(sent.payload);
    if (!message || *message >= messages_.size()) {
      throw AdapterMisuse("take_sends tells of a payload that nobody committed");
    }
    history_.sent_in.push_back({*message, sent.view});
  }
  if (!history_.stalls.empty()) return;
  for (const ClientId client : group_->stalled_members()) {
    expect_client(client, history_);
    history_.stalls.push_back({client, next_++});
  }
}

std::vector<std::string> Recorder::hold_lines() const {
  std::vector<std::string> lines;
  lines.reserve(holds_.size());
  for (const HoldAt& hold : holds_) lines.push_back(hold_line(hold.event, hold.position));
  return lines;
}

Held Recorder::held(ClientId client, TopicId topic) {
  const auto lock = guard();
  return held_by(client, topic);
}

WriteCall Recorder::begin_write(ClientId client, TopicId topic, bool is_delete,
                                const Held& condition, ValueShape value) {
  const auto lock = guard();
  collect_views(client);
  if (is_delete || !can_identify(topic, value)) value = {};
  const OperationIndex index = write(client, topic, is_delete, condition, 0, value);
  const MessageId message = history_.operations[index].message;
  WriteCall made{index, topic, is_delete, payloads_[message], condition.message, {}, value};
  if (condition.message < message) made.expected = entry_of(condition);
  return made;
}

Entry Recorder::entry_of(const Held& held) const {
  return {payloads_[held.message], held.slot == kNoSlot ? std::nullopt : std::optional(held.slot),
          history_.operations[messages_[held.message].write].is_delete};
}

bool Recorder::can_identify(TopicId topic, ValueShape value) const {
  if (tells_its_number(value.kind)) return true;
  if (reporter_ != nullptr || group_ != nullptr) return false;  // they name messages by payload
  return !is_literal(value.kind) || !unnumbered_.contains({shaped_value(tag_, {}, value), topic});
}

// Records the call of a write, with a message and a payload of its own.
OperationIndex Recorder::write(ClientId client, TopicId topic, bool is_delete,
                               const Held& condition, std::uint32_t transaction, ValueShape value,
                               std::string_view text) {
  ClientState& state = clients_[client];
  const std::uint32_t step = state.steps.publish();
  ++events_;

  const auto message = static_cast<MessageId>(messages_.size());
  const std::string& label = history_.clients[client];
  history_.messages.push_back(event_symbol(label, step));
  if (payloads_.size() <= message) payloads_.resize(std::size_t{message} + 1);
  std::string& payload = payloads_[message];
  payload.clear();
  if (text.data() != nullptr && reporter_ == nullptr && group_ == nullptr) {
    payload = text;
    unnumbered_[{payload, topic}] = message;
  } else if (value.is_ordinary()) {
    append_payload(payload, tag_, {message, label, step, is_delete}, filler_bytes_);
  } else {
    payload = shaped_value(tag_, {message, label, step, is_delete}, value);
    unusual_values_.emplace_back(static_cast<OperationIndex>(history_.operations.size()), value);
    if (!tells_its_number(value.kind)) unnumbered_[{payload, topic}] = message;
  }

  Operation operation;
  operation.start = next_++;
  operation.client = client;
  operation.topic = topic;
  operation.message = message;
  operation.session = state.session;
  operation.transaction = transaction;
  operation.kind = OperationKind::kWrite;
  operation.outcome = Outcome::kInfo;
  operation.is_delete = is_delete;
  operation.expected = condition.message;
  messages_.push_back(
      {static_cast<OperationIndex>(history_.operations.size()), client, topic, true, false});
  return call(operation);
}

void Recorder::complete_write(OperationIndex index, const Result<Ack>& answer) {
  const auto lock = guard();
  collect_views(history_.operations[index].client);
  if (answer.has_value()) {
    written(index, nullptr, &*answer);
  } else {
    const Error error = answer.error();
    written(index, &error, nullptr);
  }
  collect_holds();
}

// A write returned: with an error, or with what acknowledges it.
void Recorder::written(OperationIndex index, const Error* error, const Ack* ack) {
  Operation& operation = history_.operations[index];
  assert(operation.end == kNever && operation.is_write());
  if (error == nullptr) {
    operation.outcome = Outcome::kOk;
    operation.slot = ack->slot.value_or(kNoSlot);
    Held& held = held_by(operation.client, operation.topic);
    held = {operation.message, operation.slot};
    if (operation.is_delete && deletes_read_as_nothing(history_.declared)) {
      // Where it is not declared a mark may stay.
      held = {history_.declared.deletes == Deletes::kLeaveNothing ? kNothing : kNoCondition};
    }
  } else {
    operation.outcome = outcome_of(error->code);
    operation.undecodable = error->code == ErrorCode::kUndecodable;
    messages_[operation.message].failed = operation.outcome == Outcome::kFail;
  }
  finish(index);
}

Operation Recorder::read_of(ClientId client, TopicId topic, Position start) const {
  Operation operation;
  operation.start = start;
  operation.client = client;
  operation.topic = topic;
  operation.session = clients_[client].session;
  operation.kind = OperationKind::kRead;
  operation.outcome = Outcome::kInfo;
  return operation;
}

OperationIndex Recorder::begin_read(ClientId client, TopicId topic) {
  const auto lock = guard();
  return call(read_of(client, topic, next_++));
}

Observed Recorder::complete_read(OperationIndex index, const Result<std::optional<Entry>>& answer) {
  const auto lock = guard();
  if (answer.has_value())
    return answered(index, nullptr, answer->has_value() ? &**answer : nullptr);
  return answered(index, &details_[history_.operations[index].start].error.emplace(answer.error()),
                  nullptr);
}

// A read returned: with an error, with what it found, or with nothing.
Observed Recorder::answered(OperationIndex index, const Error* error, const Entry* found) {
  // A reference stays good: `fill` adds to other tables only.
  Operation& operation = history_.operations[index];
  assert(operation.end == kNever && !operation.is_write());
  Observed observed;
  if (error != nullptr) {
    operation.outcome = outcome_of(error->code);
    operation.undecodable = error->code == ErrorCode::kUndecodable;
    observed.failed = true;
    observed.unknown = operation.outcome == Outcome::kInfo;
  } else {
    operation.outcome = Outcome::kOk;
    if (found != nullptr && has_expired_values_ && found->payload == kExpiredPayload) {
      saw_expiring_.emplace(operation.client, operation.topic);
      note_odd_reply(operation, *found);
    } else if (found != nullptr) {
      fill(operation, *found);
    }
    observed.slot = operation.slot;
    // What is not as it was written cannot be asked for again.
    const bool is_known =
        operation.outcome == Outcome::kOk && !operation.foreign && operation.payload == 0;
    held_by(operation.client, operation.topic) =
        is_known ? Held{operation.message, operation.slot} : Held{};
  }
  finish(index);
  observe(operation, observed);
  return observed;
}

ReadCalls Recorder::begin_reads(ClientId client, const std::vector<TopicId>& topics) {
  const auto lock = guard();
  const Position start = next_++;
  const ReadCalls calls{static_cast<OperationIndex>(history_.operations.size()), topics.size()};
  for (const TopicId topic : topics) call(read_of(client, topic, start));
  return calls;
}

std::vector<Observed> Recorder::complete_reads(
    const ReadCalls& calls, const Result<std::vector<std::optional<Entry>>>& answer) {
  const auto lock = guard();
  const Error error = answer.error();
  std::vector<Observed> all;
  for (std::size_t i = 0; i < calls.count; ++i) {
    const auto index = static_cast<OperationIndex>(calls.first + i);
    const bool has_found = answer.has_value() && (*answer)[i].has_value();
    all.push_back(answered(index, answer.has_error() ? &error : nullptr,
                           has_found ? &*(*answer)[i] : nullptr));
  }
  return all;
}

ReceiveCall Recorder::begin_receive(ClientId client) {
  const auto lock = guard();
  collect_views(client);
  // Which topic it will be of is not known yet, and does not matter to the call of a feed's read.
  return {call(read_of(client, 0, next_++))};
}

Observed Recorder::complete_receive(const ReceiveCall& receive,
                                    const Result<std::vector<Delivered>>& answer) {
  const auto lock = guard();
  const ClientId client = history_.operations[receive.operation].client;
  collect_views(client);
  if (answer.has_error() || answer->empty()) return complete_empty(receive.operation, answer);
  Observed observed;
  observed.handed_over = static_cast<std::uint32_t>(answer->size());
  OperationIndex index = receive.operation;
  for (const Delivered& delivered : *answer) {
    if (&delivered != answer->data()) index = call(read_of(client, 0, next_++));
    Operation& operation = history_.operations[index];
    const auto topic = std::find(history_.topics.begin(), history_.topics.end(), delivered.topic);
    if (topic == history_.topics.end()) {  // misuse; CheckedBackend says so
      operation.undecodable = true;
    } else {
      operation.topic = static_cast<TopicId>(topic - history_.topics.begin());
      operation.outcome = Outcome::kOk;
      fill(operation, delivered.entry);
    }
    finish(index);
    observe(history_.operations[index], observed);
    ++clients_[client].received;
    collect_views(client);
  }
  collect_holds();
  return observed;
}

// A receive that brought nothing or failed.
Observed Recorder::complete_empty(OperationIndex first,
                                  const Result<std::vector<Delivered>>& answer) {
  Observed observed;
  Operation& operation = history_.operations[first];
  if (answer.has_error()) {
    details_[operation.start].error = answer.error();
    operation.outcome = outcome_of(answer.error().code);
    operation.undecodable = answer.error().code == ErrorCode::kUndecodable;
    observed.failed = true;
    observed.unknown = operation.outcome == Outcome::kInfo;
  } else {
    operation.outcome = Outcome::kOk;
  }
  Operation other = operation;
  finish(first);
  for (other.topic = 1; other.topic < history_.topics.size(); ++other.topic) append_returned(other);
  collect_holds();
  return observed;
}

void Recorder::record_drain(TopicId topic, std::uint32_t node,
                            const Result<std::vector<Entry>>& entries) {
  const auto lock = guard();
  collect_end_of_group();
  Operation line;
  line.topic = topic;
  line.node = history_.nodes[node].empty() ? 0 : node + 1;
  const auto append = [&](Operation operation) {
    operation.start = next_++;
    append_returned(operation);
  };
  if (entries.has_error()) {
    line.outcome = Outcome::kInfo;
    CallDetail& detail = details_[next_];
    detail.error = entries.error();
    detail.is_unexplained = history_.faults.empty() && detail.error->code != ErrorCode::kDeadline;
    has_unexplained_errors_ = has_unexplained_errors_ || detail.is_unexplained;
    return append(line);
  }
  if (entries->empty()) return append(line);
  for (const Entry& entry : *entries) {
    Operation operation = line;
    if (entry.unreadable) {
      operation.outcome = Outcome::kInfo;
      operation.undecodable = true;
      operation.slot = entry.slot.value_or(kNoSlot);
    } else {
      fill(operation, entry);
    }
    append(operation);
  }
}

// Writes into `operation`, a read that ended ok, what `entry` says.
void Recorder::fill(Operation& operation, const Entry& entry) {
  operation.slot = entry.slot.value_or(kNoSlot);
  operation.is_delete = entry.is_delete;
  operation.message = identify(operation, entry);
}

// The message that `entry` is, byte for byte: the usual case, and more than the checksum could
// prove. Of several with one value it is that of `topic`.
std::optional<MessageId> Recorder::written_as(TopicId topic, const Entry& entry) const {
  const std::optional<std::uint32_t> number = claimed_number(entry.payload);
  const bool known = number && *number < messages_.size() && messages_[*number].written;
  if (known && payloads_[*number] == entry.payload &&
      history_.operations[messages_[*number].write].is_delete == entry.is_delete) {
    return number;
  }
  if (entry.is_delete) return std::nullopt;
  auto found = unnumbered_.find({entry.payload, topic});
  if (found == unnumbered_.end()) found = unnumbered_.lower_bound({entry.payload, 0});
  if (found == unnumbered_.end() || found->first.first != entry.payload) return std::nullopt;
  return found->second;
}

std::optional<MessageId> Recorder::value_of(TopicId topic, const Entry& entry) const {
  return entry.is_delete ? kNothing : written_as(topic, entry);
}

bool Recorder::has_violation() {
  const Violation* const first = checker_ == nullptr ? nullptr : checker_->first_violation();
  return first != nullptr && !first->pending;
}

// The message that `entry` shows. A payload that is not as it was written is taken apart.
MessageId Recorder::identify(Operation& operation, const Entry& entry) {
  if (const std::optional<MessageId> same = written_as(operation.topic, entry)) return *same;
  note_odd_reply(operation, entry);
  const DecodedPayload decoded = decode_payload(entry.payload, tag_);
  if (decoded.origin == PayloadOrigin::kUndecodable) {
    operation.outcome = Outcome::kInfo;
    operation.undecodable = true;
    operation.is_delete = false;
    return kNothing;
  }
  std::string name = event_symbol(decoded.fields.label, decoded.fields.step);
  if (decoded.origin == PayloadOrigin::kForeign) {
    operation.foreign = true;
    return message_named(name + " of run " + std::string(decoded.run));
  }
  const MessageId message = message_named(std::move(name));
  operation.payload = digest_index(payload_digest(entry.payload, entry.is_delete));
  if (messages_[message].written) {
    Operation& write = history_.operations[messages_[message].write];
    if (write.payload == 0) {
      write.payload = digest_index(payload_digest(payloads_[message], write.is_delete));
      touched_the_past_ = true;
    }
  }
  return message;
}

MessageId Recorder::message_named(std::string name) {
  const auto at = std::find(history_.messages.begin(), history_.messages.end(), name);
  if (at != history_.messages.end()) {
    return static_cast<MessageId>(at - history_.messages.begin());
  }
  history_.messages.push_back(std::move(name));
  messages_.emplace_back();
  return static_cast<MessageId>(messages_.size() - 1);
}

std::uint32_t Recorder::digest_index(std::string digest) {
  const auto at = std::find(history_.payloads.begin(), history_.payloads.end(), digest);
  const auto index = static_cast<std::uint32_t>(at - history_.payloads.begin());
  if (at == history_.payloads.end()) history_.payloads.push_back(std::move(digest));
  return index + 1;
}

// Counts the event, if it is one: the rules of docs/spec/semantics.md, "What counts as seen".
void Recorder::observe(const Operation& operation, Observed& observed) {
  if (operation.outcome != Outcome::kOk || operation.message == kNothing || operation.foreign) {
    if (operation.undecodable) observed.failed = observed.unknown = true;
    return;
  }
  const MessageState& message = messages_[operation.message];
  if ((slots_ && operation.slot == kNoSlot) || !message.written || message.failed ||
      message.topic != operation.topic) {
    return;
  }
  ClientState& state = clients_[operation.client];
  const Reads reads = feed_ ? Reads::kFeed : Reads::kLatest;
  if (!state.steps.observe(reads, operation.topic, operation.message, operation.slot)) return;
  ++events_;
  if (!first_sight(operation.client, operation.message)) return;
  if (message.sender == operation.client) {
    ++observed.own;
  } else {
    ++observed.news;
  }
}

bool Recorder::first_sight(ClientId client, MessageId message) {
  std::vector<std::uint8_t>& sights = sights_[client];
  if (sights.size() <= message) sights.resize(2 * messages_.size(), 0);
  return std::exchange(sights[message], std::uint8_t{1}) == 0;
}

}  // namespace causalcheck
