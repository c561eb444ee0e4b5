#include "adapters/sync/reference_engine.h"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include "checker/documents/edits.h"

namespace causalcheck::documents {
namespace {

constexpr std::size_t kLogRecordsMax = 2;
constexpr char kUpdateMark = 'u';  // begins the message of an exported update
constexpr std::int64_t kNoStamp = std::numeric_limits<std::int64_t>::min();

using Position = std::vector<std::uint64_t>;

/// A position behind `low` and before `high`; an empty one is no bound. It ends in `serial`, which
/// is not 0, so that no two are equal and there is room before each.
Position between(const Position& low, const Position& high, std::uint64_t serial) {
  constexpr std::uint64_t kEnd = std::uint64_t{1} << 32U;
  Position position;
  for (bool bounded = true;;) {
    const std::size_t at = position.size();
    const std::uint64_t from = at < low.size() ? low[at] : 0;
    const std::uint64_t to = bounded && at < high.size() ? high[at] : kEnd;
    position.push_back((from + to) / 2);
    if (position.back() > from) break;
    bounded = bounded && from == to;
  }
  position.push_back(serial);
  return position;
}

bool is_later(const Record& one, const Record& other) {
  return std::tie(one.stamp, one.serial) > std::tie(other.stamp, other.serial);
}

bool is_news(const Records& records, const Record& record) {
  const auto there = records.find(record.id);
  return there == records.end() || is_later(record, there->second);
}

bool is_refused(const Record& record) {
  return record.entry.key.starts_with(kRefusedMark) || record.entry.value.starts_with(kRefusedMark);
}

using Alive = std::vector<const Record*>;

/// The entries of the container that the write `parent` made.
Alive in_order(Alive alive, std::uint64_t parent) {
  std::erase_if(alive, [&](const Record* record) { return record->parent != parent; });
  std::sort(alive.begin(), alive.end(), [](const Record* one, const Record* other) {
    return std::tie(one->position, one->entry.key) < std::tie(other->position, other->entry.key);
  });
  return alive;
}

View view_of(const Alive& alive, std::uint64_t parent) {
  View view;
  std::int64_t sum = 0;
  for (const Record* const record : in_order(alive, parent)) {
    sum += record->by;
    if (record->act == Act::kIncrement) continue;
    view.push_back(record->entry);
    if (record->entry.container) view.back().inside = view_of(alive, record->serial);
  }
  return view.empty() ? counter_view(sum) : view;
}

struct Disk {
  Records snapshot{};
  std::vector<Record> log{};
  std::vector<Record> outbox{};

  [[nodiscard]] Records load() const { return Rules().compacted(snapshot, log); }
};

/// All that outlives a replica.
struct World {
  bool has_server = false;
  const Rules* rules = nullptr;
  const WallClock* server_clock = nullptr;
  bool transacts = true;
  Records server{};
  std::map<std::string, Disk> disks{};
  /// What each replica had stored when it last synced with the server.
  std::map<std::string, Records> acknowledged{};
  /// Every write, by its serial less one. A message between peers is such an index.
  std::vector<Record> writes{};

  /// A tombstone is needed until every replica has stored it, and has nothing older to push.
  void collect_tombstones() {
    std::erase_if(server, [&](const auto& kept) {
      const Record& record = kept.second;
      if (record.act != Act::kDelete) return false;
      const bool needed = std::any_of(disks.begin(), disks.end(), [&](const auto& disk) {
        return is_news(acknowledged[disk.first], record);
      });
      return rules->forgets(server_clock->ms - record.stamp, needed);
    });
  }
};

class ReferenceReplica final : public Replica {
 public:
  ReferenceReplica(World& world, const std::string& name, const WallClock& clock)
      : world_(world),
        disk_(world.disks[name]),
        acknowledged_(world.acknowledged[name]),
        clock_(clock),
        records_(disk_.load()),
        outbox_(disk_.outbox),
        stamp_(world.rules->clock_after_load(with_outbox())) {
    for (auto& [id, record] : records_) record = world.rules->loaded(record);
  }

  Attempt<void> write(const Write& write) override { return transact({write}); }

  bool has(Extra extra) const override { return extra != Extra::kTransact || world_.transacts; }

  Attempt<void> transact(const std::vector<Write>& writes) override {
    for (std::size_t earlier = 0; earlier < writes.size(); ++earlier) {
      Write write = writes[earlier];
      std::size_t at = world_.rules->index_of(write, earlier);
      const bool is_text = write.container == Shape::kText;
      for (const Entry& entry : is_text ? text_view(write.entry.key) : View{write.entry}) {
        write.entry = entry;
        write_entry(write, at++);
      }
    }
    return {};
  }

  Attempt<View> read() override {
    View view = view_of(alive_in(records_), 0);
    if (!std::exchange(was_read_, true)) return view;
    by_events_ = view;
    if (unannounced_.empty()) return view;
    Records announced = std::exchange(unannounced_, {});
    announced.insert(records_.begin(), records_.end());
    by_events_ = view_of(alive_in(announced), 0);
    return view;
  }

  std::optional<View> by_events() const override { return by_events_; }

  Attempt<void> flush() override {
    disk_.log.insert(disk_.log.end(), unsaved_.begin(), unsaved_.end());
    unsaved_.clear();
    disk_.outbox = outbox_;
    if (disk_.log.size() > kLogRecordsMax) {
      disk_.snapshot = world_.rules->compacted(std::move(disk_.snapshot), disk_.log);
      disk_.log.clear();
    }
    return {};
  }

  Attempt<void> close() override { return flush(); }

  Attempt<void> sync(std::optional<std::uint32_t> partly) override {
    world_.collect_tombstones();
    // Partly: the beginning of the push arrives, and no answer.
    const std::size_t arriving = partly ? *partly % (outbox_.size() + 1) : outbox_.size();
    for (std::size_t at = 0; at < arriving; ++at) {
      const Record& record = outbox_[at];
      if (!is_refused(record)) {
        world_.rules->take_push(world_.server, record);
      } else if (!partly && !world_.rules->rolls_back()) {
        learn(record);
      }
    }
    if (partly) return {};
    outbox_.clear();
    for (const auto& [id, record] : world_.server) learn(record);
    acknowledged_ = disk_.load();
    return {};
  }

  Attempt<Messages> connect(const std::string& /*peer*/, bool /*partly*/) override {
    Messages messages;
    for (const auto& [id, record] : records_) messages.push_back(std::to_string(record.serial - 1));
    return messages;
  }

  Attempt<Messages> receive(const Messages& messages) override {
    for (const std::string& message : messages) {
      const bool is_update = message.starts_with(kUpdateMark);
      std::optional<Record> record =
          world_.writes.at(std::stoul(message.substr(is_update ? 1 : 0)));
      if (is_update) record = world_.rules->imported(*record, records_);
      if (!record) continue;
      const auto old = records_.find(record->id);
      if (old != records_.end() && !world_.rules->announces(*record)) unannounced_.insert(*old);
      learn(*record);
    }
    return Messages();
  }

  /// Its updates are its records, and the writes that those replaced.
  Attempt<Messages> exported(Route route) override {
    Messages messages;
    for (const Record& write : world_.writes) {
      if (is_news(records_, write) || is_refused(write)) continue;
      const std::string index = std::to_string(write.serial - 1);
      if (route == Route::kUpdates) {
        messages.push_back(kUpdateMark + index);
      } else if (records_.at(write.id).serial == write.serial && world_.rules->exports(write)) {
        messages.push_back(index);
      }
    }
    return messages;
  }

 private:
  /// Makes a write to one entry, which in a text is one character.
  void write_entry(const Write& write, std::size_t at) {
    const Alive shown = alive_in(records_);
    std::uint64_t parent = 0;
    for (const auto& part : write.path) {
      const Alive entries = in_order(shown, parent);
      const std::string* const key = std::get_if<std::string>(&part);
      const auto has_key = [&](const Record* one) { return one->entry.key == *key; };
      parent = key == nullptr ? entries.at(std::get<std::size_t>(part))->serial
                              : (*std::find_if(entries.begin(), entries.end(), has_key))->serial;
    }
    stamp_ = std::max(stamp_ + 1, clock_.ms);
    const std::uint64_t serial = world_.writes.size() + 1;
    std::string id = write.act == Act::kIncrement ? std::to_string(serial) : write.entry.key;
    if (parent != 0) id += " in " + std::to_string(parent);
    Record record{id, write.entry, write.act, {}, stamp_, serial, parent, write.by};
    if (places(write.act)) {
      Alive others = in_order(shown, parent);
      std::erase_if(others, [&](const Record* one) { return one->entry == write.entry; });
      at = std::min(at, others.size());
      record.position = between(at > 0 ? others[at - 1]->position : Position(),
                                at < others.size() ? others[at]->position : Position(), serial);
    }
    record = world_.rules->recorded(std::move(record), view_of(shown, parent));
    world_.writes.push_back(record);
    if (world_.has_server) return outbox_.push_back(record);
    learn(record);
  }

  void learn(const Record& record) {
    stamp_ = std::max(stamp_, record.stamp);
    if (!is_news(records_, record)) return;
    records_[record.id] = record;
    unsaved_.push_back(record);
  }

  [[nodiscard]] Records with_outbox() const {
    Records all = records_;
    for (const Record& record : outbox_) merge(all, record);
    return all;
  }

  /// What is left of `records` and the outbox without deleted and replaced writes.
  [[nodiscard]] Alive alive_in(const Records& records) const {
    Alive alive;
    for (const auto& [id, record] : records) alive.push_back(&record);
    for (const Record& pending : outbox_) {
      const auto same = std::find_if(alive.begin(), alive.end(),
                                     [&](const Record* one) { return one->id == pending.id; });
      if (same == alive.end()) {
        alive.push_back(&pending);
      } else if (is_later(pending, **same)) {
        *same = &pending;
      }
    }
    std::erase_if(alive, [](const Record* record) { return record->act == Act::kDelete; });
    return alive;
  }

  World& world_;
  Disk& disk_;
  Records& acknowledged_;
  const WallClock& clock_;
  Records records_;
  std::vector<Record> outbox_;
  std::int64_t stamp_;
  std::vector<Record> unsaved_{};
  Records unannounced_{};  // what changed since the last read without an event, as it was before
  bool was_read_ = false;
  std::optional<View> by_events_{};
};

class ReferenceEngine final : public Engine {
 public:
  ReferenceEngine(Abilities can, std::unique_ptr<Rules> rules, bool transacts)
      : can_(std::move(can)), rules_(std::move(rules)), transacts_(transacts) {}

  const Abilities& abilities() const override { return can_; }

  Attempt<void> begin(Shape /*shape*/, const WallClock& server_clock) override {
    world_ = {can_.has_server, rules_.get(), &server_clock, transacts_};
    return {};
  }

  Attempt<std::unique_ptr<Replica>> open(const std::string& name, const WallClock& clock) override {
    return std::make_unique<ReferenceReplica>(world_, name, clock);
  }

 private:
  Abilities can_;
  std::unique_ptr<Rules> rules_;
  bool transacts_;
  World world_{};
};

}  // namespace

void merge(Records& records, const Record& record) {
  if (is_news(records, record)) records[record.id] = record;
}

std::int64_t Rules::clock_after_load(const Records& records) const {
  std::int64_t latest = kNoStamp;
  for (const auto& [id, record] : records) latest = std::max(latest, record.stamp);
  return latest;
}

Records Rules::compacted(Records snapshot, const std::vector<Record>& log) const {
  for (const Record& record : log) merge(snapshot, record);
  return snapshot;
}

std::unique_ptr<Engine> reference_engine(std::set<Shape> shapes, bool has_server,
                                         std::unique_ptr<Rules> rules, bool transacts) {
  shapes.erase(Shape::kCustom);
  Abilities can{.shapes = std::move(shapes),
                .has_server = has_server,
                .moves = true,
                .faults = {Fault::kPartialSync, Fault::kCrash, Fault::kClockBack},
                .deterministic = true,
                .nests = {Shape::kList, Shape::kMap, Shape::kText, Shape::kCounter}};
  if (has_server) {
    can.faults.insert(Fault::kRefusal);
    can.promises.claims = {Guarantee::kCausal};
  } else {
    can.promises = {{Guarantee::kReadYourWrites, Guarantee::kMonotonicReads}, true};
  }
  if (can.shapes.contains(Shape::kList)) can.promises.claims.insert(Guarantee::kMoves);
  return std::make_unique<ReferenceEngine>(std::move(can), std::move(rules), transacts);
}

}  // namespace causalcheck::documents
