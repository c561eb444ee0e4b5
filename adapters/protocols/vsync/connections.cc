#include "adapters/protocols/vsync/connections.h"

#include <algorithm>
#include <utility>

namespace causalcheck {

Connections::Connections(const LinkSettings& links, std::uint32_t suspect_after)
    : network_(links), suspect_after_(suspect_after) {}

NodeId Connections::add(std::string label) {
  const NodeId id = size();
  network_.grow(id + 1);
  ends_.push_back({std::move(label), std::vector<Pair>(id + std::size_t{1})});
  for (NodeId other = 0; other <= id; ++other) {
    if (!is_live(other)) ++pair_of({id, other}).doubts;
    schedule({{id, other}}, Step::kArrives, now_);
  }
  return id;
}

void Connections::crash(NodeId process) {
  if (!std::exchange(ends_[process].live, false)) return;
  for (NodeId other = 0; other < size(); ++other) {
    if (!is_live(other)) continue;
    schedule({{process, other}}, Step::kMissed,
             now_ + suspect_after_ * link(process, other).round_trip());
  }
}

void Connections::cut(NodeId process, Runtime& runtime) {
  ends_[process].cut = true;
  change_sides(process, runtime);
}

void Connections::heal(NodeId process, Runtime& runtime) {
  ends_[process].cut = false;
  change_sides(process, runtime);
}

// Of all keep-alives only those are simulated that can make a difference.
void Connections::change_sides(NodeId process, Runtime& runtime) {
  for (const Event& event : std::exchange(behind_cut_, {})) schedule(event, Step::kTimesOut, now_);
  for (NodeId other = 0; other < size(); ++other) {
    if (ends_[other].cut != ends_[process].cut) send(process, other, {}, runtime);
  }
}

std::vector<NodeId> Connections::trusted_by(NodeId process) const {
  std::vector<NodeId> trusted;
  for (NodeId other = 0; other < size(); ++other) {
    const auto [older, younger] = std::minmax(process, other);
    if (ends_[younger].with_older[older].doubts == 0) trusted.push_back(other);
  }
  return trusted;
}

Connections::Pair& Connections::pair_of(const News& news) {
  const auto [older, younger] = std::minmax(news.from, news.to);
  return ends_[younger].with_older[older];
}

void Connections::schedule(Event event, Step step, Time due) {
  event.step = step;
  event.due = due;
  event.order = ++scheduled_;
  events_.push(event);
}

void Connections::tell_both(const News& news) {
  schedule({{news.from, news.to}}, Step::kArrives, now_);
  schedule({{news.to, news.from}}, Step::kArrives, now_);
}

void Connections::send(NodeId from, NodeId to, GroupPacket packet, Runtime& runtime) {
  const Event event{{from, to, packet}};
  if (from == to) return schedule(event, Step::kArrives, now_);
  if (packet.kind == GroupPacket::Kind::kMessage &&
      std::erase(ends_[to].loses, packet.subject) > 0) {
    link(from, to).lose_next(1);
  }
  if (is_live(to)) transmit(event, runtime);
}

void Connections::transmit(Event event, Runtime& runtime) {
  const End& from = ends_[event.news.from];
  const End& to = ends_[event.news.to];
  Link& way = link(event.news.from, event.news.to);
  const Passage passage = event.losses + 1 >= kAssuredTry ? Passage::kAssured : Passage::kAtRisk;
  PacketFate fate;
  if (from.cut != to.cut) {
    if (event.overdue) return behind_cut_.push_back(event);
    fate.lost = true;
  } else if (faults_ != nullptr && passage == Passage::kAtRisk) {
    fate = faults_->fate(from.label, to.label, runtime);
  }
  if (event.losses > 0) ++retransmitted_;
  const Transit transit = fate.lost ? Transit() : way.transmit(now_ + fate.delay, runtime, passage);
  if (transit.copies == 0) return schedule(event, Step::kTimesOut, now_ + way.round_trip());
  for (const Time at : transit.arrivals()) {
    schedule(event, Step::kArrives, at);
    event.overdue = false;  // one copy ends the doubt
  }
  if (fate.twice || fate.answer_lost) {
    schedule(event, Step::kArrives, transit.times[0] + way.round_trip());
  }
}

void Connections::time_out(Event event, Runtime& runtime) {
  if (!is_live(event.news.from) || !is_live(event.news.to)) return;
  Pair& pair = pair_of(event.news);
  // With a fixed limit, each change of view over bad links would set off the next one.
  const bool is_message = event.news.packet->kind == GroupPacket::Kind::kMessage;
  const std::uint32_t limit = suspect_after_ + (is_message ? 0 : pair.mistakes);
  if (++event.losses >= limit && !event.overdue) {
    event.overdue = true;
    ++pair.doubts;
    tell_both(event.news);
  }
  transmit(event, runtime);
}

std::optional<Connections::News> Connections::next(Runtime& runtime) {
  const Time until = runtime.now();
  while (next_event() <= until) {
    const Event event = events_.top();
    events_.pop();
    now_ = event.due;
    if (event.step == Step::kTimesOut) {
      time_out(event, runtime);
      continue;
    }
    Pair& pair = pair_of(event.news);
    if (event.step == Step::kMissed) ++pair.doubts;
    if (event.overdue) {
      --pair.doubts;
      if (event.news.packet->kind != GroupPacket::Kind::kMessage) ++pair.mistakes;
      tell_both(event.news);
    }
    if (is_live(event.news.to)) return event.news;
  }
  now_ = until;
  return std::nullopt;
}

}  // namespace causalcheck
