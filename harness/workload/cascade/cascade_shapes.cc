// Which key a write goes to, and what its value looks like, in a plan whose shape was drawn.
// A knob that is 0 draws nothing, so the choices of other plans keep their meaning.
#include <algorithm>
#include <bit>
#include <utility>

#include "harness/workload/cascade/cascade.h"

namespace causalcheck {
namespace {

constexpr std::uint32_t kColdRewritePermille = 200;
constexpr std::uint32_t kColdReadPermille = 150;
constexpr std::uint32_t kBurstPermille = 100;
constexpr std::uint32_t kSmallestSizeBits = 7;
constexpr std::uint32_t kReadBackPermille = 700;
// The recorder keeps every value until the run is over.
constexpr std::uint64_t kSizedBytesOfARunMax = std::uint64_t{4} << 20U;

// Each power of two is as likely as another, and limits lie at them more often than between them.
std::uint32_t draw_size(Choices& choices, std::uint32_t most) {
  const auto bits =
      std::max(static_cast<std::uint32_t>(std::bit_width(most)) - 1U, kSmallestSizeBits);
  const std::uint32_t power =
      1U << (kSmallestSizeBits + choices.next(bits - kSmallestSizeBits + 1));
  const bool is_near = choices.next(4) == 0;
  const std::uint32_t size = is_near ? power - 1 + choices.next(3) : power + choices.next(power);
  return std::min(size, most);
}

// Its only writer works like a sequential program: it writes, mostly reads that back, and goes on.
bool has_one_writer(const Plan& plan) {
  return plan.workload.burst_max > 0 && plan.workload.only_read + 1 == plan.clients;
}

}  // namespace

std::uint32_t Cascade::hot_topics() const {
  const std::uint32_t hot = plan_->workload.hot_topics;
  return hot == 0 ? plan_->topics : std::min(hot, plan_->topics);
}

TopicId Cascade::draw_topic(Client& client) {
  const std::uint32_t hot = hot_topics();
  const std::uint32_t cold = plan_->topics - hot;
  if (cold == 0 || !client.choices->chance(plan_->workload.cold_permille)) {
    return client.choices->next(hot);
  }
  if (cold_written_ == cold ||
      (cold_written_ > 0 && client.choices->chance(kColdRewritePermille))) {
    return hot + client.choices->next(cold_written_);
  }
  return hot + cold_written_++;
}

ValueShape Cascade::draw_value(Client& client) {
  const Workload& workload = plan_->workload;
  ValueShape value;
  if (client.choices->chance(workload.awkward_permille)) {
    value.kind = static_cast<ValueKind>(1 + client.choices->next(kValueKindNames.size() - 1));
  }
  if (is_literal(value.kind) || workload.size_max == 0) return value;
  if (sized_bytes_ < kSizedBytesOfARunMax && client.choices->chance(workload.sized_permille)) {
    value.bytes = draw_size(*client.choices, workload.size_max);
    sized_bytes_ += value.bytes;
  }
  return value;
}

// Whether the client writes again at once, and nobody is told to look at `topic`: the write is
// cold, or part of a burst, whose last write leaves the readers a backlog.
bool Cascade::writes_on(Client& client, TopicId topic) {
  if (topic >= hot_topics()) return true;
  if (has_one_writer(*plan_)) {
    if (!client.reads || !client.choices->chance(kReadBackPermille)) return true;
    client.views[topic].looks = true;
    client.burst_left = 1;
    rouse(client.main);
    return false;
  }
  if (client.burst_left > 0) return --client.burst_left > 0;
  const std::uint32_t most = plan_->workload.burst_max;
  if (most == 0 || !client.choices->chance(kBurstPermille)) return false;
  client.burst_left = 1 + client.choices->next(most);
  return true;
}

// After a read, the only writer goes on. Now and then a reader looks at a cold topic: one written
// long ago, or the next one to be written.
void Cascade::go_on_after_read(Client& client) {
  if (has_one_writer(*plan_) && std::exchange(client.burst_left, 0) > 0) owe(client, 1);
  const std::uint32_t hot = hot_topics();
  if (hot == plan_->topics || !client.choices->chance(kColdReadPermille)) return;
  client.views[hot + client.choices->next(topics_in_use() - hot)].looks = true;
}

void Cascade::look_at_hot_topics(Client& client) const {
  for (TopicId topic = 0; topic < hot_topics(); ++topic) client.views[topic].looks = true;
}

void Cascade::forget_views(Client& client) const {
  client.views.assign(plan_->topics, {.looks = false});
  look_at_hot_topics(client);
}

// The hot topics, the cold ones that were written, and one more.
std::uint32_t Cascade::topics_in_use() const {
  return std::min(plan_->topics, hot_topics() + cold_written_ + 1);
}

}  // namespace causalcheck
