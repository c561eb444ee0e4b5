// Inside a view: causal broadcast.
#include "adapters/protocols/vsync/view_group.h"

#include <algorithm>

namespace causalcheck {

ViewGroup::ViewGroup(const VsyncSettings& settings, VsyncRules* rules)
    : rules_(rules == nullptr ? own_rules_ : *rules),
      connections_(settings.links, settings.suspect_after) {}

ProcessId ViewGroup::join(std::string label) {
  members_.emplace_back();
  return connections_.add(std::move(label));
}

void ViewGroup::advance(Runtime& runtime) {
  while (const std::optional<Connections::News> news = connections_.next(runtime)) {
    if (!news->packet) {
      on_trust(news->to, runtime);
      continue;
    }
    const std::uint32_t subject = news->packet->subject;
    switch (news->packet->kind) {
      case GroupPacket::Kind::kMessage:
        on_message(news->to, subject, runtime);
        break;
      case GroupPacket::Kind::kPropose:
        on_propose(news->to, subject, runtime);
        break;
      case GroupPacket::Kind::kAnswer:
        on_answer(news->to, news->from, subject, runtime);
        break;
      case GroupPacket::Kind::kInstall:
        on_install(news->to, subject, runtime);
        break;
      case GroupPacket::Kind::kAsk:
        on_ask(news->to, news->from, subject, runtime);
        break;
      case GroupPacket::Kind::kKeepAlive:
        break;
    }
  }
}

ViewGroup::MulticastId ViewGroup::multicast(ProcessId sender, const Message& message,
                                            Runtime& runtime) {
  const auto id = static_cast<MulticastId>(multicasts_.size());
  multicasts_.push_back(
      {sender,
       {std::string(message.topic), {std::string(message.payload), {}, message.is_delete}}});
  Member& member = members_[sender];
  if (!member.view || !member.unsent.empty() ||
      (member.flushing && rules_.stops_sending(runtime))) {
    member.unsent.push_back(id);
  } else {
    send(id, runtime);
  }
  return id;
}

void ViewGroup::send(MulticastId id, Runtime& runtime) {
  Multicast& message = multicasts_[id];
  const ProcessId sender = message.sender;
  Member& member = members_[sender];
  message.view = member.view;
  message.clock.assign(member.queue->clock().begin(), member.queue->clock().end());
  if (message.clock.size() <= sender) message.clock.resize(sender + std::size_t{1});
  member.queue->count(sender, ++message.clock[sender]);
  member.has.insert(id);
  ++metrics_.delivered;
  deeds_.push_back({Deed::Kind::kSends, sender, id});
  for (const ProcessId to : proposals_[*member.view].members) {
    if (to != sender) connections_.send(sender, to, {GroupPacket::Kind::kMessage, id}, runtime);
  }
}

void ViewGroup::on_message(ProcessId at, MulticastId id, Runtime& runtime) {
  Member& member = members_[at];
  const ProposalId view = *multicasts_[id].view;
  if (view == member.view) {
    // After its answer a member takes only what the flush brings: the others may lack the rest.
    if (member.has.contains(id)) {
      ++metrics_.duplicates;
    } else if (!member.flushing) {
      take_in(at, id);
    }
  } else if (!member.view || proposals_[view].number > proposals_[*member.view].number) {
    if (rules_.keeps_early(runtime)) member.early.push_back(id);
  } else if (!rules_.drops_old(runtime)) {
    deeds_.push_back({Deed::Kind::kDelivers, at, id});
  }
}

void ViewGroup::take_in(ProcessId at, MulticastId id) {
  Member& member = members_[at];
  const Multicast& message = multicasts_[id];
  member.has.insert(id);
  const Stamp stamp{message.sender, message.clock[message.sender], message.clock};
  if (const std::optional<Missing> missing = member.queue->add({id, stamp})) {
    holds_.push_back({.payload = message.content.entry.payload,
                      .at = connections_.label(at),
                      .from = connections_.label(message.sender),
                      .needs_process = connections_.label(missing->process),
                      .needs = missing->needs,
                      .has = missing->has,
                      .since = connections_.now(),
                      .when = connections_.now()});
    member.held[id] = holds_.back();
    ++metrics_.held;
    metrics_.depth_max = std::max(metrics_.depth_max, member.held.size());
  }
  while (const std::optional<Delivery> delivery = member.queue->next()) {
    if (delivery->was_held) release(at, delivery->message, delivery->released_by);
    ++metrics_.delivered;
    deeds_.push_back({Deed::Kind::kDelivers, at, delivery->message});
  }
}

// `by` is kNoBroadcast when the message is given up.
void ViewGroup::release(ProcessId at, MulticastId id, MulticastId by) {
  HoldEvent& event = holds_.emplace_back(std::move(members_[at].held.extract(id).mapped()));
  event.kind = HoldEvent::Kind::kReleased;
  event.when = connections_.now();
  if (by != kNoBroadcast) event.released_by = multicasts_[by].content.entry.payload;
  metrics_.age_max = std::max(metrics_.age_max, event.when - event.since);
}

std::vector<HoldEvent> ViewGroup::held() const {
  std::vector<HoldEvent> all;
  for (ProcessId at = 0; at < members_.size(); ++at) {
    if (!connections_.is_live(at)) continue;
    for (const auto& [id, event] : members_[at].held) all.push_back(event);
  }
  return all;
}

HoldMetrics ViewGroup::metrics() const {
  HoldMetrics all = metrics_;
  all.retransmitted = connections_.retransmitted();
  for (const HoldEvent& event : held()) {
    all.age_max = std::max(all.age_max, connections_.now() - event.since);
  }
  return all;
}

}  // namespace causalcheck
