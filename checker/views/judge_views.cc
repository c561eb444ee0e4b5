#include "checker/views/judge_views.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "checker/checker.h"
#include "checker/timeline.h"
#include "checker/views/explain_views.h"
#include "checker/views/membership.h"
#include "checker/views/view_part.h"

namespace causalcheck {
namespace {

class ViewJudge {
 public:
  ViewJudge(const History& history, Report& report)
      : history_(history),
        report_(report),
        membership_(history),
        facts_(message_facts(history)),
        messages_(history.messages.size()),
        views_(history.views.size()),
        last_reads_(history.clients.size()) {}

  void judge(Grounding grounding) {
    sort_operations();
    sort_members();
    for (MessageId id = 0; id < messages_.size(); ++id) place(id);
    const std::optional<ClientId> stalled = first_stalled();
    Checker checker(grounding);
    for (View& view : views_) {
      if (view.messages.empty()) continue;
      for (const MessageId id : view.messages) {
        for (const auto& [next, together] : view.going) judge_together(id, together);
        if (!stalled) judge_staying(id, view.staying);
      }
      judge_inside(ViewPart(history_, std::move(view.operations)), checker);
    }
    if (!stalled) return;
    report_.cut_off = true;
    report_.why = stall_sentence(*stalled, membership_.at(*stalled, kNever), history_);
  }

 private:
  struct Sent {
    std::optional<std::uint64_t> borne{};          // the number of its view
    std::vector<OperationIndex> deliveries{};      // in any view, by their ends
    std::map<ClientId, OperationIndex> in_view{};  // each client's first one in the right view
  };
  /// Two installations of one client that follow on each other.
  struct Change {
    ViewIndex from = kNoView;
    ViewIndex to = kNoView;
  };
  struct View {
    std::vector<MessageId> messages{};
    std::vector<OperationIndex> operations{};
    std::map<ViewIndex, std::vector<Change>> going{};  // by the next view
    std::vector<ClientId> staying{};                   // live, and in it to the end
    Position first_left = kNever;                      // for another view
  };

  [[nodiscard]] const Operation& op(OperationIndex i) const { return history_.operations[i]; }
  [[nodiscard]] ViewIndex view_at(ClientId client, Position position) const {
    return membership_.view_of(membership_.at(client, position));
  }

  void sort_operations() {
    for (const SentInView& sent : history_.sent_in) messages_[sent.message].borne = sent.number;
    for (OperationIndex i = 0; i < history_.operations.size(); ++i) {
      const Operation& o = op(i);
      if (o.is_drain() || o.end == kNever) continue;
      if (o.is_write()) last_write_ = std::max(last_write_, o.end);
      if (o.is_write() || o.outcome != Outcome::kOk) continue;
      OperationIndex& last = last_reads_[o.client].try_emplace(o.topic, i).first->second;
      if (op(last).end < o.end) last = i;
      if (is_observation(history_, facts_, o)) messages_[o.message].deliveries.push_back(i);
      const ViewIndex view = view_at(o.client, o.end);
      if (o.message == kNothing && view != kNoView) views_[view].operations.push_back(i);
    }
  }

  void sort_members() {
    for (ClientId client = 0; client < history_.clients.size(); ++client) {
      const std::span<const ViewIndex> own = membership_.of(client);
      for (std::size_t i = 0; i < own.size(); ++i) {
        View& view = views_[membership_.view_of(own[i])];
        if (i + 1 < own.size()) {
          view.going[membership_.view_of(own[i + 1])].push_back({own[i], own[i + 1]});
          view.first_left = std::min(view.first_left, history_.views[own[i + 1]].at);
        } else if (membership_.is_live(client)) {
          view.staying.push_back(client);
        }
      }
    }
  }

  /// By when a message that bears no view was sent.
  [[nodiscard]] Position sent_by(MessageId id) const {
    return facts_[id].ok ? op(facts_[id].send).end : kNever;
  }

  /// The view of a message, where its sender's lines leave no choice.
  [[nodiscard]] ViewIndex certain_view(MessageId id) const {
    const Operation& write = op(facts_[id].send);
    if (const auto& borne = messages_[id].borne) {
      return membership_.view_of(membership_.numbered(write.client, *borne));
    }
    const ViewIndex first = view_at(write.client, write.start);
    return first == view_at(write.client, sent_by(id)) ? first : kNoView;
  }

  [[nodiscard]] bool may_be_sent_in(MessageId id, ViewIndex view) const {
    const Operation& write = op(facts_[id].send);
    const InstalledView& there = history_.views[view];
    if (const auto& borne = messages_[id].borne) {
      return there.number == *borne &&
             std::count(there.members.begin(), there.members.end(), write.client) > 0;
    }
    const ViewIndex own = membership_.numbered(write.client, there.number);
    if (membership_.view_of(own) != view) return false;
    const Position since = history_.views[own].at;
    return own == membership_.at(write.client, write.start) ||
           (since >= write.start && since < sent_by(id));
  }

  /// Finds the view of a message, and judges where it was delivered.
  void place(MessageId id) {
    const OperationIndex send = facts_[id].send;
    if (send == kNoOperation || facts_[id].conflicted) return;
    Sent& sent = messages_[id];
    std::stable_sort(sent.deliveries.begin(), sent.deliveries.end(),
                     [&](OperationIndex a, OperationIndex b) { return op(a).end < op(b).end; });
    ViewIndex view = certain_view(id);
    for (const OperationIndex i : sent.deliveries) {
      const ViewIndex installed = membership_.at(op(i).client, op(i).end);
      const ViewIndex there = membership_.view_of(installed);
      ++report_[Guarantee::kVirtualSynchrony].judged;
      if (there == kNoView) {
        found(Guarantee::kVirtualSynchrony, Reason::kDeliveredWithoutView, {send, i}, {});
        continue;
      }
      if (view == kNoView && may_be_sent_in(id, there)) view = there;
      if (there == view) {
        sent.in_view.try_emplace(op(i).client, i);
        views_[view].operations.push_back(i);
      } else {
        found(Guarantee::kVirtualSynchrony, Reason::kDeliveredInOtherView, {send, i},
              view == kNoView ? std::vector{installed} : std::vector{installed, view});
      }
    }
    if (view == kNoView) return;
    views_[view].messages.push_back(id);
    views_[view].operations.push_back(send);
  }

  /// What one of those has who go on together, all of them have.
  void judge_together(MessageId id, const std::vector<Change>& together) {
    if (together.size() < 2) return;
    const OperationIndex send = facts_[id].send;
    const std::map<ClientId, OperationIndex>& delivered = messages_[id].in_view;
    const Change* has = nullptr;
    const Change* lacks = nullptr;
    for (const Change& change : together) {
      const ClientId client = history_.views[change.from].client;
      const bool is_sender = client == op(send).client;
      if (delivered.contains(client) || (is_sender && facts_[id].ok)) {
        has = &change;
      } else if (!is_sender) {
        lacks = &change;
      }
    }
    if (has == nullptr) return;
    ++report_[Guarantee::kVirtualSynchrony].judged;
    if (lacks == nullptr) return;
    const auto read = delivered.find(history_.views[has->from].client);
    found(Guarantee::kVirtualSynchrony, Reason::kDifferentDeliveries,
          read == delivered.end() ? std::vector{send} : std::vector{send, read->second},
          {lacks->from, lacks->to, has->to});
  }

  [[nodiscard]] bool found_nothing_after(OperationIndex read, Position position) const {
    return op(read).message == kNothing && op(read).start > std::max(position, last_write_);
  }

  /// Those who stay in a view with the sender get its message in the end.
  void judge_staying(MessageId id, const std::vector<ClientId>& staying) {
    const Operation& write = op(facts_[id].send);
    if (!facts_[id].ok || !std::binary_search(staying.begin(), staying.end(), write.client)) return;
    for (const ClientId client : staying) {
      if (client == write.client || messages_[id].in_view.contains(client)) continue;
      const auto last = last_reads_[client].find(write.topic);
      if (last == last_reads_[client].end() || !found_nothing_after(last->second, 0)) continue;
      if (op(last->second).end <= history_.views[membership_.of(client).back()].at) continue;
      found(Guarantee::kDelivery, Reason::kNeverDelivered, {facts_[id].send, last->second}, {});
    }
  }

  [[nodiscard]] std::optional<ClientId> first_stalled() const {
    if (!history_.stalls.empty()) return history_.stalls.front().client;
    for (const View& view : views_) {
      for (const ClientId client : view.staying) {
        for (const auto& [topic, last] : last_reads_[client]) {
          if (found_nothing_after(last, view.first_left)) return client;
        }
      }
    }
    return std::nullopt;
  }

  void judge_inside(const ViewPart& part, Checker& checker) {
    const Report inside = checker.check_whole(part.history());
    for (const Guarantee id : all_guarantees()) {
      Judgement& all = report_[id];
      if (!kInsideViews.contains(id) || all.answer == Answer::kNotApplicable) continue;
      all.judged += inside[id].judged;
      all.broken += inside[id].broken;
      if (inside[id].answer != Answer::kBreaks) continue;
      all.answer = Answer::kBreaks;
      add_violation(all, part.in_whole(*inside[id].violation));
      for (const Violation& other : inside[id].others) add_violation(all, part.in_whole(other));
    }
  }

  void found(Guarantee id, Reason reason, std::vector<OperationIndex> operations,
             std::vector<ViewIndex> views) {
    Judgement& judgement = report_[id];
    ++judgement.broken;
    if (judgement.answer == Answer::kNotApplicable) return;
    judgement.answer = Answer::kBreaks;
    add_violation(judgement, Violation{.guarantee = id,
                                       .reason = reason,
                                       .operations = std::move(operations),
                                       .views = std::move(views)});
  }

  const History& history_;
  Report& report_;
  const Membership membership_;
  const std::vector<MessageFacts> facts_;
  std::vector<Sent> messages_;
  std::vector<View> views_;
  std::vector<std::map<TopicId, OperationIndex>> last_reads_;  // by client, of those that ended ok
  Position last_write_ = 0;                                    // its end
};

}  // namespace

void judge_views(const History& history, Grounding grounding, Report& report) {
  ViewJudge(history, report).judge(grounding);
}

}  // namespace causalcheck
