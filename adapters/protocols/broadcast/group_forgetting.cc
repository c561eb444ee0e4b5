// With matrix clocks: who has what, when a broadcast is forgotten, and what latecomers get instead.
#include <algorithm>
#include <utility>

#include "adapters/protocols/broadcast/group.h"

namespace causalcheck {
namespace {

// What a packet carries: a broadcast by its number, or with this bit a snapshot by its own.
constexpr std::uint64_t kSnapshotBit = std::uint64_t{1} << 32U;

}  // namespace

// What a message of `id` says of who has what.
KnownClocks Group::told_by(ProcessId id) const {
  const KnownClocks& known = processes_[id].known;
  return protocol_.passes_clocks_on() ? known : known.only(id);
}

// The sender keeps its broadcast until everybody is known to have it.
void Group::keep(BroadcastId id) {
  Broadcast& broadcast = broadcasts_[id];
  Process& sender = processes_[broadcast.sender];
  sender.known.learn(broadcast.sender, sender.queue->clock());
  broadcast.known = told_by(broadcast.sender);
  sender.kept.push_back(id);
}

// `id` has delivered broadcasts, the first of them its `first`-th: their senders are told. Such a
// report may get lost, since the next one says it all again.
void Group::report(ProcessId id, std::size_t first, Runtime& runtime) {
  Process& process = processes_[id];
  if (first == process.delivered.size()) return;
  process.known.learn(id, process.queue->clock());
  std::vector<ProcessId> senders;
  for (std::size_t i = first; i < process.delivered.size(); ++i) {
    senders.push_back(broadcasts_[process.delivered[i]].sender);
  }
  std::sort(senders.begin(), senders.end());
  senders.erase(std::unique(senders.begin(), senders.end()), senders.end());
  reports_sent_ += senders.size();
  for (const ProcessId to : senders) {
    PacketFate fate;
    if (faults_ != nullptr) fate = faults_->fate(process.label, processes_[to].label, runtime);
    if (fate.lost) continue;
    const Transit transit = network_.link(id, to).transmit(runtime.now() + fate.delay, runtime);
    if (transit.copies == 0) continue;
    reports_.push_back({transit.times[0], ++timers_made_, to, told_by(id)});
    std::push_heap(reports_.begin(), reports_.end(), LaterDue());
  }
  forget_stable(id);
}

// An outbox hears reports itself, whether its client is still there or not.
void Group::hear_report() {
  std::pop_heap(reports_.begin(), reports_.end(), LaterDue());
  const ClockReport heard = std::move(reports_.back());
  reports_.pop_back();
  processes_[heard.to].known.learn(heard.known);
  forget_stable(heard.to);
}

// Drops from the outbox of `id` what all others are known to have delivered. Where nobody is left
// there is nobody who could tell a newcomer of it.
void Group::forget_stable(ProcessId id) {
  Process& process = processes_[id];
  const auto is_live = [](const Process& other) { return other.live; };
  if (std::none_of(processes_.begin(), processes_.end(), is_live)) return;
  while (!process.kept.empty()) {
    const BroadcastId oldest = process.kept.front();
    std::uint32_t lacking = 0;
    for (ProcessId other = 0; other < processes_.size(); ++other) {
      if (other == id || !processes_[other].live) continue;
      if (process.known.delivered(other, id) < broadcasts_[oldest].number) ++lacking;
    }
    if (!protocol_.forgets(lacking)) return;
    process.kept.pop_front();
    ++process.forgotten;
    drop_copy(oldest);
  }
}

void Group::add_copy(BroadcastId id) {
  if (broadcasts_[id].copies++ == 0) ++in_memory_;
}

// The last copy takes the clocks along. Text stays: it is what clients were handed.
void Group::drop_copy(BroadcastId id) {
  Broadcast& broadcast = broadcasts_[id];
  if (--broadcast.copies > 0) return;
  --in_memory_;
  broadcast.clock = std::vector<std::uint32_t>();
  broadcast.known = KnownClocks();
}

// Outboxes cannot send `to` what they have forgotten. It gets that from a member, or from who was
// the last one, with all else that this one has delivered, in its order. Returns by broadcast
// whether it is in there.
std::vector<bool> Group::send_snapshot(ProcessId to, Runtime& runtime) {
  std::vector<bool> sent(broadcasts_.size(), false);
  std::optional<ProcessId> giver = last_gone_;
  for (ProcessId id = 0; id < processes_.size(); ++id) {
    if (id == to || !processes_[id].live) continue;
    giver = id;
    break;
  }
  if (!giver) return sent;
  std::vector<BroadcastId> all;
  const auto add = [&](const std::vector<BroadcastId>& some) {
    for (const BroadcastId broadcast : some) {
      if (!sent[broadcast]) all.push_back(broadcast);
      sent[broadcast] = true;
    }
  };
  // Who waits for a snapshot itself passes the request on. One that was the last to go and comes
  // back may still lack its own.
  const Process& from = processes_[*giver];
  if (from.awaited) add(snapshots_[*from.awaited]);
  if (*giver != to) add(from.delivered);
  if (all.empty()) return sent;
  processes_[to].awaited = snapshots_.size();
  static_cast<void>(network_.send(*giver, to, kSnapshotBit | snapshots_.size(), runtime.now(),
                                  runtime, Passage::kAssured));
  snapshots_.push_back(std::move(all));
  return sent;
}

// Whether `packet` is a snapshot, which `id` then has taken in.
bool Group::take_snapshot(ProcessId id, const Packet& packet, Time now) {
  if ((packet.content & kSnapshotBit) == 0) return false;
  Process& process = processes_[id];
  const std::size_t number = packet.content & ~kSnapshotBit;
  if (!process.live) return true;
  if (process.awaited == number) process.awaited.reset();
  for (const BroadcastId broadcast : std::exchange(snapshots_[number], {})) {
    const Broadcast& told = broadcasts_[broadcast];
    const bool is_known = broadcast < process.received.size() && process.received[broadcast];
    if (told.sender == id || is_known) continue;
    first_time(process, broadcast);
    add_copy(broadcast);
    // What it depends on stands in front of it: its sender's count is enough.
    take(id, broadcast, {told.sender, told.number, {}}, packet.at, now);
  }
  return true;
}

}  // namespace causalcheck
