#include "checker/explain.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "checker/explain/explain_calls.h"
#include "checker/explain/explain_keys.h"
#include "checker/explain/model_counterexample.h"
#include "checker/explain/whole_run.h"
#include "checker/explain/wrong_read.h"
#include "checker/explain_transactions.h"
#include "checker/judge/evidence.h"
#include "checker/judge/fault_overlap.h"
#include "checker/told.h"
#include "checker/views/explain_views.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

using told::client;
using told::message_of;
using told::name;
using told::span;
using told::topic_name;

std::string at_slot(const Operation& o, const History& history) {
  if (o.slot == kNoSlot) return {};
  return (is_of_key_value_store(history) ? " at revision " : " at offset ") +
         std::to_string(o.slot);
}

/// What a client did to write, or to read, in the words of its kind of store.
std::string published(const History& history) {
  return is_of_key_value_store(history) ? "put" : "published";
}
std::string observed(const History& history) {
  return is_of_key_value_store(history) ? "read" : "observed";
}

/// " in transaction 3", or nothing where `o` is on its own.
std::string transaction_of(const Operation& o) {
  return o.transaction == 0 ? "" : " in transaction " + std::to_string(o.transaction);
}

/// "B put(t0, B1)", "A get(t0)", "the final get(t0)"
std::string key_call(const Operation& o, const History& history) {
  const std::string key = visible(history.topics[o.topic]);
  if (o.is_drain()) {
    return "the final get(" + key + ')' +
           (o.node == 0 ? "" : " at " + visible(history.nodes[o.node - 1]));
  }
  const std::string method = method_text(o, history);
  const std::string call = !method.empty() ? method
                           : !o.is_write() ? "get(" + key + ')'
                           : o.is_delete   ? "delete(" + key + ") as " + name(o.message, history)
                                           : "put(" + key + ", " + name(o.message, history) + ')';
  return client(o.client, history) + ' ' + call + condition_of(o, history) + transaction_of(o);
}

/// "B published B1 on chat", "A read chat"
std::string asked(const Operation& o, const History& history) {
  if (is_of_key_value_store(history)) return key_call(o, history);
  const std::string topic = topic_name(o.topic, history);
  const std::string who = client(o.client, history);
  if (o.is_drain() && o.node != 0) {
    return who + " (" + visible(history.nodes[o.node - 1]) + ") found on " + topic;
  }
  if (o.is_drain()) return who + " found on " + topic;
  if (!o.is_write()) return who + " read " + topic + transaction_of(o);
  return who + " published " + name(o.message, history) + (o.is_delete ? " (a delete)" : "") +
         " on " + topic + condition_of(o, history) + transaction_of(o);
}

/// The operations of a violation, by place; a default one where there are fewer.
struct Involved {
  const History& history;
  const Violation& violation;

  [[nodiscard]] const Operation& operator[](std::size_t i) const {
    static const Operation none{};
    return i < violation.operations.size() ? history.operations[violation.operations[i]] : none;
  }
  [[nodiscard]] std::string message(std::size_t i) const { return message_of((*this)[i], history); }
  [[nodiscard]] std::string who(std::size_t i) const { return client((*this)[i].client, history); }
  [[nodiscard]] std::string topic(std::size_t i) const {
    return (*this)[i].topic < history.topics.size() ? topic_name((*this)[i].topic, history)
                                                    : std::string();
  }
  [[nodiscard]] std::string slot(std::size_t i) const { return at_slot((*this)[i], history); }
  /// "B observed A1", "B got A1 from key t0"
  [[nodiscard]] std::string got(std::size_t i) const {
    if (!is_of_key_value_store(history)) return who(i) + " observed " + message(i);
    return who(i) + " got " + message(i) + " from key " + key(i);
  }
  [[nodiscard]] std::string got_nothing(std::size_t i) const {
    return who(i) + (is_of_key_value_store(history) ? " got nothing from key " + key(i)
                                                    : " found nothing on " + topic(i));
  }
  [[nodiscard]] std::string key(std::size_t i) const {
    return (*this)[i].topic < history.topics.size() ? visible(history.topics[(*this)[i].topic])
                                                    : std::string();
  }
  [[nodiscard]] std::size_t size() const { return violation.operations.size(); }

  /// How the later message of a pair is tied to the earlier one.
  [[nodiscard]] std::string tie(const std::string& later, const std::string& earlier) const {
    switch (violation.guarantee) {
      case Guarantee::kFifo:
      case Guarantee::kMonotonicWrites:
        return later + ", which the same client " + published(history) + " after " + earlier;
      case Guarantee::kWritesFollowReads:
        return later + ", whose author had " + observed(history) + ' ' + earlier;
      default:
        return later + ", which depends on " + earlier;
    }
  }
};

std::string against_order(const Involved& ops) {
  if (ops.size() < 2) return ops.got(0) + " too late";
  const Operation& first = ops[0];
  const std::string m = ops.message(1);
  const std::string saw = observed(ops.history);
  if (first.client != ops[1].client) {  // latest, across topics: it never saw the message itself
    return ops.got(1) + ", although what it had " + saw + " before depends on " +
           ops.tie(ops.message(0), m);
  }
  if (first.is_write()) {
    return ops.got(1) + " after its own " + ops.tie(ops.message(0), m) + ", was acknowledged";
  }
  return ops.who(1) + ' ' + saw + ' ' + ops.tie(ops.message(0), m) + ", before " + m;
}

std::string effect_without_cause(const Violation& v, const Involved& ops) {
  const Operation& cause = ops[0];
  const Operation& effect = ops[1];
  const char* const store =
      keeps_only_latest(ops.history.declared) ? "the store" : "the durable log";
  const std::string where = effect.is_drain() ? store : ops.who(1);
  if (effect.is_drain() && !v.chain.empty() &&
      ops.history.operations[v.chain.back().learned_from].message == cause.message) {
    return ops.message(1) + " survived, but not the acknowledged " +
           ops.tie(ops.message(0), ops.message(1));
  }
  if (effect.is_drain() && final_outcome(cause) == Outcome::kInfo) {
    return where + " holds " + ops.tie(ops.message(1), ops.message(0)) + ", but " + ops.message(0) +
           " was rolled back after it had been read";
  }
  return where + (effect.is_drain() ? " holds " : " was given ") +
         ops.tie(ops.message(1), ops.message(0)) + ", but never " + ops.message(0) + " itself";
}

}  // namespace

std::string to_string(const Symbol& symbol, const History& history) {
  return event_symbol(visible(history.clients[symbol.client]), symbol.step);
}

std::string to_string(const Clause& clause, const History& history) {
  return std::string(to_string(clause.why)) + ' ' + to_string(clause.before, history) + " < " +
         to_string(clause.after, history);
}

std::string condition_of(const Operation& o, const History& history) {
  return o.is_conditional() ? " in place of " + name(o.expected, history) : std::string();
}

std::string answer_of(const Operation& o, const History& history) {
  const RecordedCall* const call = call_with(o, history);
  if (call != nullptr && call->is_unexplained) return "error: " + visible(call->error);
  const bool open = o.end == kNever;
  if (o.is_write() && !o.is_drain()) {
    if (open) return "no response";
    if (o.outcome == Outcome::kOk) return "acknowledged" + at_slot(o, history);
    return o.outcome == Outcome::kFail ? "failed" : "outcome unknown";
  }
  if (open || o.outcome == Outcome::kInfo) {
    return (o.undecodable ? "a response that cannot be decoded" : "no response") +
           at_slot(o, history);
  }
  if (o.outcome == Outcome::kFail) return "refused";
  return name(o.message, history) + (o.is_delete ? " (a delete)" : "") + at_slot(o, history);
}

std::string call_of(const Operation& o, const History& history) {
  return asked(o, history) + ' ' + span(o.start, o.end);
}

std::string describe(const Operation& o, const History& history) {
  return asked(o, history) + ": " + answer_of(o, history) + ' ' + span(o.start, o.end);
}

namespace {

std::string sentence_of_operations(const Violation& v, const History& history) {
  const Involved ops{history, v};
  switch (v.reason) {
    case Reason::kObservedAgainstOrder:
      return against_order(ops);
    case Reason::kReadOlder:
    case Reason::kReadSmallerSlot: {
      if (ops.size() > 2) {  // the larger one is known by way of another topic
        return ops.got(2) + ops.slot(2) + " after it knew " +
               ops.tie(ops.message(1), ops.message(0)) + ops.slot(0);
      }
      if (ops[0].message == kNothing) {
        return ops.got(1) + " again, after it had found " + ops.topic(0) + " empty";
      }
      const bool own = ops[0].is_write();
      const std::string before =
          own ? "its own " + ops.message(0) + " was acknowledged" + ops.slot(0)
              : "it had " + observed(history) + ' ' + ops.message(0) + ops.slot(0);
      return ops.got(1) + ops.slot(1) + " after " + before;
    }
    case Reason::kReadNothing:
      if (ops.size() > 2) {
        return ops.got_nothing(2) + " after it knew " + ops.tie(ops.message(1), ops.message(0)) +
               " there";
      }
      if (ops.size() < 2 || (ops[0].is_delete && keeps_only_latest(history.declared))) {
        return ops.got_nothing(ops.size() < 2 ? 0 : 1) +
               ", though it knew of a later write for every delete there";
      }
      return ops.got_nothing(1) + " after " +
             (ops[0].is_write() ? "its own " + ops.message(0) + " was acknowledged there"
                                : "it had " + observed(history) + ' ' + ops.message(0) + " there");
    case Reason::kFirstSlotsAgainstOrder:
      return "in the log, " + ops.tie(ops.message(1), ops.message(0)) + ", comes before it";
    case Reason::kEffectWithoutCause:
      return effect_without_cause(v, ops);
    case Reason::kNoCommonOrder:
      if (is_of_key_value_store(history))
        return "no single order of the puts to a key agrees with what all clients read";
      return "no single order of the topic agrees with what all receivers observed";
    case Reason::kRefutedByRecordedOrder:
      return ops.who(1) + " observed " + ops.message(0) + " before " + ops.message(1) +
             ", which was published earlier in the recorded order";
    case Reason::kMissingAtDrain:
      if (keeps_only_latest(history.declared)) {
        return "the final read of " + ops.topic(0) + " found nothing, though " + ops.message(0) +
               " was acknowledged" + ops.slot(0) + " and no delete explains that";
      }
      return "the acknowledged " + ops.message(0) + ops.slot(0) + " is not in the durable log of " +
             ops.topic(0);
    case Reason::kReplacedAtDrain:
      if (keeps_only_latest(history.declared)) {
        return "the final read of " + ops.topic(0) + " found " + ops.message(1) + ops.slot(1) +
               ", which is older than the acknowledged " + ops.message(0) + ops.slot(0);
      }
      return "the acknowledged " + ops.message(0) + ops.slot(0) + " is not in the durable log of " +
             ops.topic(0) + ", which holds " + ops.message(1) +
             (ops[1].slot == ops[0].slot && ops[0].slot != kNoSlot ? " there"
                                                                   : ops.slot(1) + " instead");
    case Reason::kNeverDelivered:
      return ops.who(1) + " reads " + ops.topic(0) + " and never received the acknowledged " +
             ops.message(0);
    case Reason::kSlotHeldTwoMessages:
      if (is_of_key_value_store(history)) {
        return "revision " + std::to_string(ops[1].slot) + " of key " + ops.key(1) +
               " had two values: " + ops.message(0) + " and " + ops.message(1);
      }
      return "offset " + std::to_string(ops[1].slot) + " of " + ops.topic(1) +
             " held two messages: " + ops.message(0) + " and " + ops.message(1);
    case Reason::kIdStoodForTwoMessages:
      return "the id " + ops.message(0) + " was used for two messages";
    case Reason::kHoleInLog:
      return "the durable log of " + ops.topic(1) + " has a gap between offsets " +
             std::to_string(ops[0].slot) + " and " + std::to_string(ops[1].slot);
    case Reason::kMessageInTwoSlots:
      return ops.message(0) + " is at two offsets, " + std::to_string(ops[0].slot) + " and " +
             std::to_string(ops[1].slot) + ", though no retries were declared";
    case Reason::kFailedIsVisible:
      return ops.message(0) + " was reported as failed, yet " + ops.who(1) + " found it";
    case Reason::kNobodyWrote:
      if (const OperationIndex write = decisive_of(v, history); write != kNoOperation) {
        return ops.who(0) + " read " + ops.topic(0) + " and was given " + ops.message(0) +
               ", which was written to " + topic_name(history.operations[write].topic, history);
      }
      return ops.who(0) + " was given " + ops.message(0) + ", which no client of this run wrote";
    case Reason::kPayloadDiffers:
      return ops.who(1) + " was given " + ops.message(1) +
             " with a different payload from the one written";
    case Reason::kUndecodable: {
      const std::string outage(outage_before(ops[0], history));
      const std::string when = outage.empty() ? ", and no fault was active" : ", after " + outage;
      if (is_of_key_value_store(history)) {
        return (ops[0].is_drain() ? "the final read" : ops.who(0)) + " got a value from key " +
               ops.key(0) + " that nobody put there, or that cannot be decoded" + when;
      }
      return ops.who(0) + " got a response that cannot be decoded" + when;
    }
    case Reason::kAgainstRealTime: {
      const std::string then = ops[1].message == kNothing ? ops.got_nothing(1)
                               : ops[1].is_write() ? ops.who(1) + ' ' + published(history) + ' ' +
                                                         ops.message(1) + ops.slot(1)
                                                   : ops.got(1) + ops.slot(1);
      const std::string before = ops[0].is_write()
                                     ? "'s " + ops.message(0) + " had been acknowledged"
                                     : " had " + observed(history) + ' ' + ops.message(0);
      return then + ", though " + ops.who(0) + before + ops.slot(0) + " before " + ops.who(1) +
             (ops[1].is_write() ? " called" : " asked");
    }
    case Reason::kReplacedTwice: {
      const MessageId expected = ops[0].expected;
      const std::string condition =
          expected == kNothing ? " was empty" : " still held " + name(expected, history);
      return ops.who(0) + "'s " + ops.message(0) + " and " + ops.who(1) + "'s " + ops.message(1) +
             " were both acknowledged on condition that " + ops.topic(0) + condition;
    }
    case Reason::kFracturedRead:
    case Reason::kUnfinishedRead:
    case Reason::kTransactionCycle:
    case Reason::kNothingFits:
      return transaction_sentence(v, history);
    case Reason::kDifferentDeliveries:
    case Reason::kDeliveredInOtherView:
    case Reason::kDeliveredWithoutView:
      return view_sentence(v, history);
    case Reason::kStaleRead:
    case Reason::kNotLinearizable:
    case Reason::kReplicasDiffer:
    case Reason::kReplicaLacksWrite:
    case Reason::kOppositeOrders:
    case Reason::kNoOrderForClient:
    case Reason::kDependencyCycle:
      return key_sentence(v, history);
    case Reason::kAgainstModel:
      return model_sentence(v, history);
    case Reason::kStoreFailed:
      if (const FaultWindow* failure = failure_in(history)) {
        return visible(failure->detail.empty() ? failure->kind : failure->detail);
      }
      break;
  }
  return std::string(to_string(v.reason));
}

}  // namespace

std::string sentence(const Violation& v, const History& history) {
  if (v.failure) return model_sentence(v, history);
  std::string text = sentence_of_operations(v, history);
  const FaultWindow* const crash =
      keeps_only_latest(history.declared) ? crash_within(v, history) : nullptr;
  if (crash != nullptr) {
    const Position written = history.operations[v.operations.front()].end;
    const bool follows_partition = std::ranges::any_of(history.faults, [&](const FaultWindow& one) {
      return one.kind == "partition" && one.end > written && one.start < crash->start;
    });
    text += follows_partition ? ", with a partition and a " : ", with a ";
    text += crash->kind == "crash" ? "crash in between" : "power loss in between";
  }
  return with_methods(std::move(text), v, history);
}

std::string_view class_of(const Violation& v) {
  if (v.contradiction) return "contradiction: no order of these events is possible";
  if (v.broken) return "refuted by the recorded order only: another order might satisfy it";
  return "refuted by the backend's responses";
}

std::string because(const Clause& clause, const History& history) {
  const Operation& o = history.operations[clause.learned_from];
  const std::string who = client(o.client, history);
  switch (clause.why) {
    case Principle::kClientOrder:
      return who + ' ' + (o.is_write() ? published(history) : observed(history)) + ' ' +
             message_of(o, history) + " next";
    case Principle::kSendBeforeReceive:
      return who + ' ' + observed(history) + ' ' + message_of(o, history);
    case Principle::kObservedOrder:
      return who + " saw them in this order";
  }
  return {};
}

namespace {

void add_clause(std::string& text, const Clause& clause, const History& history) {
  std::string line = "    " + to_string(clause, history);
  line.resize(std::max<std::size_t>(line.size() + 2, 22), ' ');
  const Operation& o = history.operations[clause.learned_from];
  text += line + "because " + because(clause, history) + ' ' + span(o.start, o.end) + "\n";
}

/// "B1 lies at slots 0 and 2": what a log shows of a message that was committed twice. A line for
/// each such message among `events`.
std::string copies_among(const std::vector<OperationIndex>& events, const History& history) {
  std::map<MessageId, std::set<Slot>> slots;
  for (const OperationIndex index : events) slots[history.operations[index].message];
  for (const Operation& o : history.operations) {
    const auto of = slots.find(o.message);
    if (o.slot != kNoSlot && of != slots.end()) of->second.insert(o.slot);
  }
  std::string text;
  for (const auto& [message, at] : slots) {
    if (message == kNothing || at.size() < 2) continue;
    text += "  " + name(message, history) + " is at offsets";
    for (const Slot slot : at) {
      text += (slot == *at.begin()    ? " "
               : slot == *at.rbegin() ? " and "
                                      : ", ") +
              std::to_string(slot);
    }
    text += '\n';
  }
  return text;
}

/// "  A~2 is A after a restart" for each such client of these operations.
std::string restarted_among(const std::vector<OperationIndex>& shown, const History& history) {
  std::set<ClientId> clients;
  for (const OperationIndex i : shown) clients.insert(history.operations[i].client);
  std::string lines;
  for (const ClientId id : clients) {
    if (id == kDrainClient) continue;
    const Incarnation who = incarnation_of(history.clients[id]);
    if (who.number < 2) continue;
    lines += "  " + client(id, history) + " is " + visible(who.base) +
             " after a restart that lost its state\n";
  }
  return lines;
}

/// A line for each client that made two of these operations on different connections.
std::string reconnected_among(std::vector<OperationIndex> shown, const History& history) {
  std::ranges::stable_sort(shown, {},
                           [&](OperationIndex i) { return history.operations[i].start; });
  std::map<ClientId, const Operation*> previous;
  std::string lines;
  for (const OperationIndex i : shown) {
    const Operation& o = history.operations[i];
    if (o.is_drain()) continue;
    const Operation* const before = std::exchange(previous[o.client], &o);
    if (before == nullptr || before->session == o.session) continue;
    lines += "  " + client(o.client, history) + " reconnected between " +
             span(before->start, before->end) + " and " + span(o.start, o.end) +
             ": if the store needs a session token, the adapter has to carry it over\n";
  }
  return lines;
}

/// The operations that show `v`, or all of a short run.
std::string operations_text(const Violation& v, const History& history) {
  std::vector<OperationIndex> shown = v.operations;
  if (const OperationIndex i = decisive_of(v, history); i != kNoOperation) shown.push_back(i);
  if (std::string whole = whole_run_text(history, shown); !whole.empty()) return whole;
  std::string text = shown.empty() ? "" : "  operations:\n";
  for (const OperationIndex i : shown)
    text += "    " + describe(history.operations[i], history) + '\n';
  return text;
}

/// The sentence, `others`, which are lines of their own, and the proof.
std::string explain(const Violation& v, const History& history, const std::string& others) {
  if (!history.api_calls.empty()) return to_string(model_counterexample(v, history));
  const std::vector<OperationIndex> evidence = evidence_of(v, history, timeline_of(history));
  std::string text =
      std::string(to_string(v.guarantee)) + " breaks: " + sentence(v, history) + ".\n";
  text += copies_among(evidence, history) + others;
  text += "  " + std::string(class_of(v)) +
          (v.pending ? " (pending: a publish is still open)" : "") + "\n";
  if (v.broken) {
    text += v.contradiction ? "  this order was observed:\n" : "  this clause is false:\n";
    add_clause(text, *v.broken, history);
    if (!v.chain.empty()) text += "  and contradicts:\n";
  } else if (!v.chain.empty()) {
    text += "  the first happens before the second:\n";
  }
  for (const Clause& clause : v.chain) add_clause(text, clause, history);
  text += cycle_lines(v, history);
  text += operations_text(v, history);
  text += installations_of(v, history) + restarted_among(evidence, history) +
          reconnected_among(evidence, history);
  const std::vector<std::string> faults = faults_at_work(v, evidence, history);
  if (!faults.empty()) text += "  faults active at the time:\n";
  for (const std::string& fault : faults) text += "    " + fault + '\n';
  text += "  fingerprint " + fingerprint(v) + '\n';
  return text;
}

}  // namespace

std::string explain(const Violation& v, const History& history) { return explain(v, history, {}); }

std::string explain_violations(const Report& report, const History& history) {
  const std::vector<const Violation*> violations = by_cause(report);
  if (violations.empty()) {
    const RecordedCall* const failed = first_unexplained_error(history);
    return failed == nullptr ? std::string() : '\n' + explain_error(*failed, history);
  }
  const Violation& cause = *main_violation(report, history);
  std::set<std::string> told{sentence(cause, history)};
  std::string others;
  for (const Violation* v : violations) {
    if (v == &cause) continue;
    const std::string other = sentence(*v, history);
    others += std::string(to_string(v->guarantee)) + " breaks, too" +
              (told.insert(other).second ? ": " + other : ", for the same reason") + '\n';
  }
  return '\n' + explain(cause, history, others);
}

std::string how_often(const Judgement& j) {
  const auto times = [](std::uint64_t count) {
    return count == 1 ? std::string("once") : std::to_string(count) + " times";
  };
  if (j.answer == Answer::kBreaks) {
    // What is judged of a run as a whole has no count of its own.
    return j.judged < j.broken
               ? "broken " + times(j.broken)
               : std::to_string(j.broken) + " of " + std::to_string(j.judged) + " times checked";
  }
  return j.judged == 0 ? "nothing in this run could have broken it" : "checked " + times(j.judged);
}

std::string explain(const Report& report, const History& history) {
  std::string text = std::string(to_string(report.verdict));
  if (!report.why.empty()) text += ": " + report.why;
  text += '\n' + explain_violations(report, history) + '\n';
  for (const Guarantee id : all_guarantees()) {
    const Judgement& j = report[id];
    if (goes_without_saying(j.why)) continue;
    std::string line = "  " + std::string(to_string(id));
    const std::size_t column = std::max<std::size_t>(24, line.size() + 2);
    line.resize(column, ' ');
    line += to_string(j.answer);
    line.resize(column + 8, ' ');
    if (j.answer == Answer::kNotApplicable) {
      line += j.why;
      if (!j.claimed && j.judged > 0 && j.broken == 0 && !report.contaminated &&
          id != Guarantee::kTotal) {
        line += "; held without being claimed";
      }
    } else {
      line += how_often(j);
    }
    while (line.back() == ' ') line.pop_back();
    text += line + '\n';
  }
  return text;
}

}  // namespace causalcheck
