#include "harness/run/agreement.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "checker/checker.h"
#include "checker/judge/key_guarantees.h"
#include "checker/judge/replica_logs.h"
#include "harness/run/interrupted.h"
#include "harness/run/subscriptions.h"
#include "harness/store/offers_api.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/served_store.h"

namespace causalcheck {
namespace {

constexpr Time kFirstAgreementPause = std::chrono::milliseconds(1);

/// Whether the adapter says that each client has a connection of its own.
bool has_own_connections(Backend& backend) {
  if (const OffersApi* const api = powers_of(backend).api) {
    return offer_of(api).connects;
  }
  auto* const checked = dynamic_cast<CheckedBackend*>(&backend);
  const auto* const served =
      dynamic_cast<const ServesStore*>(checked == nullptr ? &backend : &checked->inner());
  return served != nullptr && served->served_store().connects;
}

class Agreement {
 public:
  explicit Agreement(const RunEnd& end) : end_(end), listings_(end.topics.size()) {}

  void reach() {
    for (TopicId topic = 0; topic < listings_.size(); ++topic) list(topic);
    if (const std::set<TopicId> topics = disputed(); !topics.empty()) {
      // After a long fault the nodes are awaited anyway: a rollback may still be under way.
      if ((end_.recorder.has_violation() || is_damaged()) &&
          end_.calls.catch_up() == Time::zero()) {
        end_.recorder.withdraw_claim(Guarantee::kConvergence);
        await_writes_in_flight();
      } else {
        wait(topics);
      }
    }
    if (!end_.calls.methods().subscriptions().empty() && disputed().empty()) {
      await_subscriptions(end_);
    }
    record();
  }

  /// The same for a run whose final reads are not compared.
  void drain() {
    for (TopicId topic = 0; topic < listings_.size(); ++topic) list(topic);
    await_writes_in_flight();
    record();
  }

 private:
  [[nodiscard]] const History& history() const { return end_.recorder.history(); }

  void record() {
    for (TopicId topic = 0; topic < listings_.size(); ++topic) {
      for (std::uint32_t node = 0; node < listings_[topic].size(); ++node) {
        end_.recorder.record_drain(topic, node, listings_[topic][node]);
      }
    }
  }

  // A listing has waited for a declared lag already.
  void await_writes_in_flight() {
    if (is_damaged() || end_.lag_max > Time::zero() || behind_everywhere().empty()) return;
    static_cast<void>(wait_for_agreement(end_, [&] {
      for (TopicId topic = 0; topic < listings_.size(); ++topic) list(topic);
      return behind_everywhere().empty();
    }));
  }

  /// Whether a write that no listing shows may still be on its way.
  [[nodiscard]] bool may_lag() const {
    const Declaration& declared = history().declared;
    if (!is_claimed(declared, Guarantee::kNoLostUpdates)) return true;
    return end_.lag_max == Time::zero() && !is_claimed(declared, Guarantee::kRealTime) &&
           has_own_connections(end_.calls.backend());
  }

  /// The next call of a client would restore the file, and hide what the store has shown.
  [[nodiscard]] bool is_damaged() const {
    return end_.lag_max == Time::zero() && !history().faults.empty() &&
           history().faults.back().kind == to_string(FaultKind::kCorruption);
  }

  void list(TopicId topic) {
    listings_[topic].clear();
    for (std::uint32_t node = 0; node < end_.nodes.size() && end_.lists(topic); ++node) {
      listings_[topic].push_back(end_.calls.list(topic, end_.topics[topic], end_.nodes, node,
                                                 end_.runtime, end_.call_deadline, history()));
    }
  }

  [[nodiscard]] static MessageId shown_by(const Operation& read) {
    return read.is_delete ? kNothing : read.message;
  }

  /// What a node holds in the end. None where the checker does not compare its listing.
  [[nodiscard]] std::optional<MessageId> shown_by(TopicId topic,
                                                  const Result<std::vector<Entry>>& listed) const {
    if (listed.has_error() || std::ranges::any_of(*listed, &Entry::unreadable)) return std::nullopt;
    if (listed->empty()) return kNothing;
    const bool are_siblings = listed->size() > 1 && keeps_only_latest(history().declared) &&
                              !slots_tell_order(history().declared);
    return are_siblings ? std::nullopt : end_.recorder.value_of(topic, listed->back());
  }

  [[nodiscard]] bool is_feed() const { return history().declared.reads == Reads::kFeed; }

  [[nodiscard]] std::vector<OperationIndex> final_reads() const {
    return is_feed() ? std::vector<OperationIndex>() : final_reads_of_clients(history());
  }

  [[nodiscard]] bool logs_differ(TopicId topic) const {
    std::set<std::set<std::string_view>> logs;
    for (const Result<std::vector<Entry>>& listed : listings_[topic]) {
      if (listed.has_error() || std::ranges::any_of(*listed, &Entry::unreadable)) continue;
      std::set<std::string_view> payloads;
      for (const Entry& entry : *listed) payloads.insert(entry.payload);
      logs.insert(std::move(payloads));
    }
    return logs.size() > 1;
  }

  [[nodiscard]] std::set<TopicId> disputed() const {
    std::vector<std::optional<MessageId>> first(listings_.size());
    std::set<TopicId> topics;
    const auto compare = [&](TopicId topic, std::optional<MessageId> shown) {
      if (!shown || (*shown == kNothing && may_forget(history().declared))) return;
      if (!first[topic]) first[topic] = shown;
      if (first[topic] != shown) topics.insert(topic);
    };
    for (const OperationIndex i : final_reads()) {
      compare(history().operations[i].topic, shown_by(history().operations[i]));
    }
    for (TopicId topic = 0; topic < listings_.size(); ++topic) {
      if (replicates_whole_logs(history()) && logs_differ(topic)) topics.insert(topic);
      if (is_feed() || (history().declared.partial_replicas && end_.nodes.size() > 1)) continue;
      for (const auto& listed : listings_[topic]) compare(topic, shown_by(topic, listed));
    }
    return topics.empty() ? behind_everywhere() : topics;
  }

  /// All replicas that were asked may agree, and still lack a write.
  [[nodiscard]] std::set<TopicId> behind_everywhere() const {
    if (!keeps_only_latest(history().declared) || !may_lag()) return {};
    History drained = history();
    Position last = 0;
    for (const Operation& o : drained.operations)
      last = std::max(last, o.end == kNever ? o.start : o.end);
    for (TopicId topic = 0; topic < listings_.size(); ++topic) {
      for (std::uint32_t node = 0; node < listings_[topic].size(); ++node) {
        const Result<std::vector<Entry>>& listed = listings_[topic][node];
        const std::optional<MessageId> shown = shown_by(topic, listed);
        if (!shown) return {};
        last += 2;
        drained.operations.push_back(
            {.start = last - 1,
             .end = last,
             .slot = listed->empty() ? kNoSlot : listed->back().slot.value_or(kNoSlot),
             .topic = topic,
             .message = *shown,
             .node = end_.nodes[node].empty() ? 0 : node + 1});
      }
    }
    std::set<TopicId> topics;
    const Violation lost = check(drained)[Guarantee::kNoLostWrites].violation.value_or(Violation{});
    for (const OperationIndex i : lost.operations) topics.insert(drained.operations[i].topic);
    return topics;
  }

  void wait(std::set<TopicId> topics) {
    static_cast<void>(wait_for_agreement(end_, [&] {
      for (const TopicId topic : topics) list(topic);
      read_again(topics);
      topics = disputed();
      return topics.empty();
    }));
  }

  // A client whose read fails is asked no more, and the checker leaves out its final reads.
  void read_again(const std::set<TopicId>& topics) {
    std::set<ClientId> failed;
    for (const OperationIndex i : final_reads()) {
      const Operation before = history().operations[i];
      if (!topics.contains(before.topic) || failed.contains(before.client)) continue;
      // A client that has caught up is left alone: its next read may go to another replica.
      const auto agrees = [&](const Result<std::vector<Entry>>& listed) {
        return shown_by(before.topic, listed) == shown_by(before);
      };
      if (end_.lists(before.topic) && std::ranges::all_of(listings_[before.topic], agrees))
        continue;
      const FinalReader reader = end_.reader_of(before.client);
      if (reader.session == nullptr) continue;
      const Result<std::optional<Entry>> answer = end_.calls.probe(
          *reader.session, end_.topics[before.topic], reader.runtime->now() + end_.call_deadline);
      if (answer.has_value()) {
        const std::optional<MessageId> shown =
            *answer ? end_.recorder.value_of(before.topic, **answer) : kNothing;
        if (shown == shown_by(before)) continue;
      }
      // No other call was open meanwhile, so the order of the history is true.
      const OperationIndex read = end_.recorder.begin_read(before.client, before.topic);
      if (end_.recorder.complete_read(read, answer).failed) failed.insert(before.client);
    }
  }

  const RunEnd& end_;
  std::vector<std::vector<Result<std::vector<Entry>>>> listings_;  // by topic and node
};

// A client that read a value before its expiry may have cached it without one.
void await_expiry_at_clients(const RunEnd& end) {
  MethodCalls& methods = end.calls.methods();
  for (const auto& [client, topic] : end.recorder.end_expiry()) {
    const FinalReader reader = end.reader_of(client);
    while (reader.session != nullptr) {
      const Result<std::optional<Entry>> found = end.calls.probe(
          *reader.session, end.topics[topic], reader.runtime->now() + end.call_deadline, true);
      if (found.has_error() || !*found || !methods.is_expired(**found)) break;
      if (methods.await_expiry(end.runtime)) continue;
      const OperationIndex read = end.recorder.begin_read(client, topic);
      static_cast<void>(end.recorder.complete_read(read, found));
      return;
    }
  }
}

}  // namespace

bool compares_final_reads(const Plan& plan, const History& history) {
  return plan.converges && (history.declared.reads == Reads::kLatest || history.nodes.size() > 1) &&
         is_claimed(history.declared, Guarantee::kConvergence);
}

bool wait_for_agreement(const RunEnd& end, const std::function<bool()>& agree) {
  return wait_for_agreement(
      end.runtime, {end.calls.convergence_times(), end.lag_max, end.calls.catch_up(), end.patience},
      agree);
}

Time time_to_agree(const AgreementLimits& limits) {
  EndingClock clock{
      .catch_up = limits.catch_up, .lag_max = limits.lag_max, .patience = limits.patience};
  if (limits.seen.timed_out) clock.lag_of_accused = limits.seen.longest;
  return ending_limits(clock).agreement;
}

bool wait_for_agreement(Runtime& runtime, const AgreementLimits& limits,
                        const std::function<bool()>& agree) {
  ConvergenceTimes& seen = limits.seen;
  const Time began = runtime.now();
  const Time until = began + time_to_agree(limits);
  const Time longest =
      limits.patience > Time::zero() ? (until - began) / kTriesInALimit : kLongestAgreementPause;
  for (Time pause = kFirstAgreementPause;; pause = std::min(2 * pause, longest)) {
    runtime.sleep_until(std::min(runtime.now() + pause, until));
    // The runner gives such an interrupted run no verdict.
    const bool is_last =
        runtime.now() >= until || (limits.catch_up > Time::zero() && process_is_interrupted);
    if (agree()) {
      seen.longest = std::max(seen.longest, runtime.now() - began);
      return true;
    }
    if (is_last) {
      seen.timed_out = true;
      return false;
    }
  }
}

void end_run(const Plan& plan, const RunEnd& end) {
  end.calls.begin_drain();
  if (compares_final_reads(plan, end.recorder.history())) {
    Agreement(end).reach();
  } else if (plan.converges && has_own_connections(end.calls.backend())) {
    Agreement(end).drain();
  } else {
    for (TopicId topic = 0; topic < end.topics.size(); ++topic) {
      for (std::uint32_t node = 0; node < end.nodes.size() && end.lists(topic); ++node) {
        end.recorder.record_drain(
            topic, node,
            end.calls.list(topic, end.topics[topic], end.nodes, node, end.runtime,
                           end.call_deadline, end.recorder.history()));
      }
    }
  }
  end.calls.end_drain();
  if (plan.faults.empty() && end.lag_max == Time::zero()) {
    await_expiry_at_clients(end);
  }
}

}  // namespace causalcheck
