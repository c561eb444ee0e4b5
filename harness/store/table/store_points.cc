#include "harness/store/table/store_points.h"

#include <functional>
#include <mutex>
#include <set>
#include <utility>

#include "harness/points.h"
#include "harness/store/point_channel.h"

namespace causalcheck {
namespace {

thread_local StorePoints* points_of_thread = nullptr;
std::atomic<StorePoints*> latest_points{nullptr};

// A point that was true for the store of another run would be missing from its history.
StorePoints* points_of_macro() {
  if (points_of_thread != nullptr) return points_of_thread;
  return PointChannel::has_several_runs() ? nullptr : latest_points.load(std::memory_order_acquire);
}

struct SparePoints {
  QuietMutex mutex{};
  std::deque<StorePoints> all{};
  std::vector<StorePoints*> unused{};
};

// Static initializers fill it, in any order.
struct AnnouncedPoints {
  QuietMutex mutex{};
  std::set<std::string> names{};
};

AnnouncedPoints& announced() {
  static AnnouncedPoints& all = *new AnnouncedPoints;
  return all;
}

}  // namespace

Datum announced_points() {
  const std::lock_guard lock(announced().mutex);
  const std::set<std::string>& names = announced().names;
  return names.empty() ? Datum() : Datum::of_list({names.begin(), names.end()});
}

std::shared_ptr<StorePoints> StorePoints::make() {
  static SparePoints& spare = *new SparePoints;
  const std::lock_guard lock(spare.mutex);
  if (spare.unused.empty()) spare.unused.push_back(&spare.all.emplace_back());
  StorePoints* const points = spare.unused.back();
  spare.unused.pop_back();
  static_cast<void>(points->take_reports());
  return {points, [](StorePoints* used) {
            used->disarm();
            const std::lock_guard again(spare.mutex);
            spare.unused.push_back(used);
          }};
}

void StorePoints::enter() {
  points_of_thread = this;
  if (latest_points.load(std::memory_order_relaxed) != this)
    latest_points.store(this, std::memory_order_release);
}

StorePoints::Point* StorePoints::point_named(std::string_view name) {
  for (std::size_t slot = std::hash<std::string_view>()(name);; ++slot) {
    std::atomic<Point*>& place = slots_[slot % slots_.size()];
    if (place.load(std::memory_order_acquire) == nullptr) {
      const std::lock_guard lock(mutex_);
      if (place.load(std::memory_order_relaxed) == nullptr) {
        if (2 * points_.size() >= slots_.size()) return nullptr;
        place.store(&points_.emplace_back(name), std::memory_order_release);
      }
    }
    if (Point* const point = place.load(std::memory_order_acquire); point->name == name)
      return point;
  }
}

void StorePoints::tell(Point& point, bool is_buggify, bool is_true) {
  const auto bit = static_cast<std::uint8_t>(1U << ((is_buggify ? 2U : 0U) + (is_true ? 1U : 0U)));
  if ((point.told.load(std::memory_order_relaxed) & bit) != 0) return;
  const std::lock_guard lock(mutex_);
  point.told.fetch_or(bit, std::memory_order_relaxed);
  reports_.push_back(Datum::of_list(
      {is_buggify ? kBuggifyRow : kSometimesRow, point.name, Datum::of_boolean(is_true)}));
}

bool StorePoints::fires(Point& point) {
  const std::lock_guard lock(mutex_);
  Datum first;
  for (Armed& one : armed_) {
    const bool counts =
        one.point == &point &&
        (!one.node || (network_ != nullptr && *one.node == network_->current_node()));
    if (counts && --one.skip < 0 && first.is_null()) first = one.number;
  }
  if (first.is_null()) return false;
  std::erase_if(armed_, [](const Armed& one) { return one.skip < 0; });
  if (network_ != nullptr) {
    network_->note_fired(first);
  } else {
    reports_.push_back(Datum::of_list({kFiredRow, first}));
  }
  return true;
}

bool StorePoints::buggify(std::string_view name) {
  Point* const point = point_named(name);
  if (point == nullptr) return false;
  const bool is_true = point->is_armed.load(std::memory_order_relaxed) && fires(*point);
  tell(*point, true, is_true);
  return is_true;
}

void StorePoints::sometimes(std::string_view name, bool is_true) {
  if (Point* const point = point_named(name)) tell(*point, false, is_true);
}

void StorePoints::begin_run() {
  const std::lock_guard lock(mutex_);
  for (Point& point : points_) point.told.store(0, std::memory_order_relaxed);
  std::erase_if(reports_, [](const Datum& row) { return row.at(0) == kFiredRow; });
}

void StorePoints::set_network(Network* network) {
  const std::lock_guard lock(mutex_);
  network_ = network;
}

void StorePoints::apply(const Datum& orders) {
  for (const Datum& order : orders.items()) {
    if (!order.is_list()) {
      disarm();
    } else if (Point* const point = point_named(order.at(1).text())) {
      const Datum& node = order.at(3);
      const std::lock_guard lock(mutex_);
      armed_.push_back({order.at(0), point, order.at(2).number(),
                        node.is_number() ? std::optional(node.number()) : std::nullopt});
      point->is_armed.store(true, std::memory_order_relaxed);
    }
  }
}

void StorePoints::disarm() {
  const std::lock_guard lock(mutex_);
  armed_.clear();
  for (Point& point : points_) point.is_armed.store(false, std::memory_order_relaxed);
}

Datum StorePoints::take_reports() {
  const std::lock_guard lock(mutex_);
  return reports_.empty() ? Datum() : Datum::of_list(std::exchange(reports_, {}));
}

}  // namespace causalcheck

int causalcheck_buggify(const char* name) {
  causalcheck::StorePoints* const points = causalcheck::points_of_macro();
  return points != nullptr && points->buggify(name) ? 1 : 0;
}

// Only the name of a plain string literal is known before its point is reached.
extern "C" void causalcheck_announce_point(const char* source) {
  const std::string_view text = source;
  if (!text.starts_with('"') || text.find_first_of("\"\\", 1) != text.size() - 1) return;
  const std::lock_guard lock(causalcheck::announced().mutex);
  causalcheck::announced().names.emplace(text.substr(1, text.size() - 2));
}

void causalcheck_sometimes(const char* name, int is_true) {
  if (causalcheck::StorePoints* const points = causalcheck::points_of_macro())
    points->sometimes(name, is_true != 0);
}
