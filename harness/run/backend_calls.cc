#include "harness/run/backend_calls.h"

#include "harness/run/record/call_session.h"

namespace causalcheck {
namespace {

CallType type_of(const ClientCall& made) {
  if (made.call.verb == Verb::kTransact && !made.call.writes()) return CallType::kReadTransaction;
  const bool expires_at_once = made.call.ttl == kShortTtl;
  return expires_at_once ? CallType::kDelete : row_of(made.call.verb).type;
}

}  // namespace

Result<Reply> BackendCalls::perform(Session& session, SessionPowers powers, const ClientCall& made,
                                    Time until, Runtime* runtime) {
  const Call& call = made.call;
  const VerbRow& row = row_of(call.verb);
  const bool writes = call.writes();
  const std::uint64_t called = writes ? ++commits_counted_ : 0;
  if (call.verb == Verb::kPutExpiring) ++expiring_writes_;
  if (call.ttl == kShortTtl) methods_.expect_expired_values();
  tell(made.first);
  const TimedCall kind = writes                        ? TimedCall::kCommit
                         : call.verb == Verb::kReceive ? TimedCall::kReceive
                                                       : TimedCall::kPoll;
  const char* const topic = row.takes == VerbTakes::kKey ? call.steps[0].topic.data() : "";
  Result<Reply> reply = timed(
      kind, {CallKind::kOperation, row.what, topic, until},
      [&] {
        Result<Reply> answer = causalcheck::perform(session, powers, call, until);
        if (made.variant.via == Via::kAwaitedExpiry) {
          runtime->sleep_until(runtime->now() + kShortTtl + kShortTtl / 2);
        }
        return answer;
      },
      row.may_conflict ? Refusals::kOrdinary : Refusals::kErrors);
  if (threads_ != nullptr && recorder_ != nullptr) {
    if (std::string node = threads_->take_node(); !node.empty()) {
      recorder_->note_node(made.start, std::move(node));
    }
  }
  if (made.value.is_ordinary() || !count_value(made, reply)) {
    count(made, reply);
    if (writes) count_write(made, reply, called);
  }
  return reply;
}

void BackendCalls::count(const ClientCall& made, const Result<Reply>& reply) {
  if (reply.has_value()) {
    note_progress();
    if (monitor_ != nullptr) monitor_->succeeded(type_of(made), made.first);
    return;
  }
  const Error error = reply.error();
  const bool is_refused = row_of(made.call.verb).may_conflict && error.code == ErrorCode::kRejected;
  if (is_refused) note_progress();
  // Nobody is to wait for the recovery of a store that has failed.
  if (monitor_ == nullptr || has_failed()) return;
  if (is_refused) return monitor_->refused(type_of(made), made.first, error);
  monitor_->failed(type_of(made), made.first, error, scheduler_.now());
  if (monitor_->was_unexplained()) note_unexplained(made.start, error);
}

void BackendCalls::count_write(const ClientCall& made, const Result<Reply>& reply,
                               std::uint64_t called) {
  if (reply.has_value()) {
    acknowledged_ = true;
    if (lag_ <= Time::zero()) return;
    for (const CallStep& step : made.call.steps) {
      if (step.action == StepAction::kGet) continue;
      await(step.topic_id, step.payload,
            step.action == StepAction::kDelete || made.call.ttl == kShortTtl, called);
    }
    return;
  }
  const bool lost_race =
      made.call.verb == Verb::kPutIf && reply.error().code == ErrorCode::kRejected;
  if (lost_race || made.call.verb == Verb::kTransact) return;
  if (++commits_failed_ == 1) first_failed_commit_ = reply.error().text;
}

// Counts the write of an unusual value. True if its error may show a limit of the store.
bool BackendCalls::count_value(const ClientCall& made, const Result<Reply>& reply) {
  const std::string_view payload = made.call.steps[0].payload;
  if (reply.has_value()) {
    values_[static_cast<std::size_t>(made.value.kind)].merge(
        {.accepted = 1, .longest_accepted = payload.size()});
    return false;
  }
  const Error error = reply.error();
  const CallType type = type_of(made);
  const bool lost_race = type == CallType::kCompareAndSet && error.code == ErrorCode::kRejected;
  if (lost_race || error.code == ErrorCode::kDeadline || monitor_ == nullptr ||
      !monitor_->is_unexplained(type, made.first, scheduler_.now())) {
    return false;
  }
  refused_writes_.push_back({type, made.first, made.value.kind, std::string(payload), error});
  return true;
}

void BackendCalls::count_error(const RefusedWrite& write) {
  if (monitor_ != nullptr) monitor_->count_apart(write.type, &write.error);
  if (recorder_ == nullptr) return;
  note_unexplained(recorder_->history().operations[write.operation].start, write.error);
}

// A call that merely took too long is no counterexample.
void BackendCalls::note_unexplained(Position call, const Error& error) {
  if (recorder_ != nullptr && error.code != ErrorCode::kDeadline) recorder_->note_unexplained(call);
}

}  // namespace causalcheck
