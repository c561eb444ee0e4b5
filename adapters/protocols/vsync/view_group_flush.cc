// From one view to the next.
//
// No flush has a time limit. A member promises to its coordinator alone, and asks each new one for
// a proposal; a coordinator proposes whenever it trusts others than before. So once all trust each
// other, the oldest one makes a proposal that nobody passes over.
#include <algorithm>
#include <iterator>

#include "adapters/protocols/vsync/view_group.h"

namespace causalcheck {

void ViewGroup::found(const std::vector<std::string>& labels, Runtime& runtime) {
  Proposal& first = proposals_.emplace_back(Proposal{1});
  for (const std::string& label : labels) first.members.push_back(join(label));
  for (const ProcessId id : first.members) {
    Member& member = members_[id];
    member.trusted = first.members;
    member.promised = member.highest = first.number;
    if (id == 0) member.leads = 0;
    on_install(id, 0, runtime);
  }
}

void ViewGroup::on_trust(ProcessId at, Runtime& runtime) {
  Member& member = members_[at];
  const std::vector<ProcessId> before = std::exchange(member.trusted, connections_.trusted_by(at));
  if (before == member.trusted) return;
  const ProcessId coordinator = member.trusted.front();
  if (coordinator == at) {
    const bool is_busy = member.leads && !proposals_[*member.leads].awaited.empty();
    if (!is_busy || rules_.starts_over(runtime)) propose(at, runtime);
  } else if (!before.empty() && before.front() != coordinator) {
    member.leads.reset();
    connections_.send(at, coordinator, {GroupPacket::Kind::kAsk, member.promised}, runtime);
  }
}

void ViewGroup::on_ask(ProcessId at, ProcessId from, std::uint32_t promised, Runtime& runtime) {
  Member& member = members_[at];
  member.highest = std::max(member.highest, promised);
  if (!member.leads || !std::binary_search(member.trusted.begin(), member.trusted.end(), from))
    return;
  const Proposal& last = proposals_[*member.leads];
  if (last.number <= promised) return propose(at, runtime);
  // It may have passed this one over while it followed somebody else.
  if (last.awaited.contains(from)) {
    connections_.send(at, from, {GroupPacket::Kind::kPropose, *member.leads}, runtime);
  }
}

void ViewGroup::propose(ProcessId at, Runtime& runtime) {
  Member& member = members_[at];
  const auto id = static_cast<ProposalId>(proposals_.size());
  proposals_.push_back(
      {++member.highest, member.trusted, {member.trusted.begin(), member.trusted.end()}});
  member.leads = id;
  deeds_.push_back({Deed::Kind::kProposes, at, id});
  for (const ProcessId to : member.trusted) {
    connections_.send(at, to, {GroupPacket::Kind::kPropose, id}, runtime);
  }
}

void ViewGroup::on_propose(ProcessId at, ProposalId id, Runtime& runtime) {
  Member& member = members_[at];
  Proposal& next = proposals_[id];
  const ProcessId coordinator = next.members.front();
  member.highest = std::max(member.highest, next.number);
  if (coordinator != member.trusted.front() || next.number <= member.promised) return;
  member.promised = next.number;
  member.flushing = true;
  if (member.view) next.unions[*member.view].insert(member.has.begin(), member.has.end());
  deeds_.push_back({Deed::Kind::kPromises, at, id});
  connections_.send(at, coordinator, {GroupPacket::Kind::kAnswer, id}, runtime);
}

void ViewGroup::on_answer(ProcessId at, ProcessId from, ProposalId id, Runtime& runtime) {
  Proposal& next = proposals_[id];
  if (members_[at].leads != id || next.awaited.erase(from) == 0 || !next.awaited.empty()) return;
  for (const ProcessId to : next.members) {
    connections_.send(at, to, {GroupPacket::Kind::kInstall, id}, runtime);
  }
}

void ViewGroup::on_install(ProcessId at, ProposalId id, Runtime& runtime) {
  Member& member = members_[at];
  const Proposal& next = proposals_[id];
  if (!member.flushing || member.promised != next.number) return;
  if (member.view) {
    const std::set<MulticastId>& all = next.unions.at(*member.view);
    std::vector<MulticastId> lacking;
    std::set_difference(all.begin(), all.end(), member.has.begin(), member.has.end(),
                        std::back_inserter(lacking));
    if (!lacking.empty() && rules_.flushes(runtime)) {
      for (const MulticastId message : lacking) take_in(at, message);
    }
    // Nobody who goes along has what these wait for.
    while (!member.held.empty()) release(at, member.held.begin()->first, kNoBroadcast);
  }
  member.view = id;
  member.flushing = false;
  member.has.clear();
  member.queue = std::make_unique<HoldBackQueue>(order_);
  deeds_.push_back({Deed::Kind::kInstalls, at, id});
  for (const MulticastId message : std::exchange(member.unsent, {})) send(message, runtime);
  for (const MulticastId message : std::exchange(member.early, {}))
    on_message(at, message, runtime);
}

}  // namespace causalcheck
