// A thread-safe hash map in memory. Each lock guards a stripe of buckets, and a resize takes all
// locks. The map grows and shrinks with its size.
//
// Planted bugs. Every access is locked or atomic, and nothing sleeps or yields in a window.
//   half-batch      a batch locks one key at a time
//   resize-copy     a resize copies one stripe at a time, and loses writes to those that are done
//   lost-increment  increment releases the lock between its read and its write
//   check-then-act  put_if releases the lock between its comparison and its write
//   overwrite-gap   put deletes the old value, and takes the lock again to insert the new one
//   stale-bucket    get chooses its bucket before it has the lock, so a resize can move the key

#include <algorithm>
#include <atomic>
#include <mutex>

#include "bench/engines/engine.h"

namespace engines {
namespace {

using Lock = std::unique_lock<std::mutex>;

std::size_t hash_of(const std::string& key) { return std::hash<std::string>()(key); }

Rows::iterator find_key(Rows& bucket, const std::string& key) {
  return std::find_if(bucket.begin(), bucket.end(),
                      [&](const Row& row) { return row.first == key; });
}

Value value_in(Rows& bucket, const std::string& key) {
  const auto found = find_key(bucket, key);
  return found == bucket.end() ? Value() : found->second;
}

class Striped : public Engine {
 public:
  explicit Striped(const Setup& setup)
      : half_batch_(setup.bug == "half-batch"),
        resize_copy_(setup.bug == "resize-copy"),
        lost_increment_(setup.bug == "lost-increment"),
        check_then_act_(setup.bug == "check-then-act"),
        overwrite_gap_(setup.bug == "overwrite-gap"),
        stale_bucket_(setup.bug == "stale-bucket"),
        stripes_(setup.options.at("stripes")),
        least_buckets_(stripes_.size() * setup.options.at("buckets_per_stripe")),
        buckets_(least_buckets_),
        bucket_count_(least_buckets_) {}

  Value get(const std::string& key) override {
    const std::size_t hash = hash_of(key), early_count = bucket_count_;
    const Lock lock(stripes_[hash % stripes_.size()]);
    const std::size_t count = stale_bucket_ ? early_count : buckets_.size();
    return value_in(buckets_[hash % count % buckets_.size()], key);
  }

  std::vector<Value> get_many(const std::vector<std::string>& keys) override {
    const std::vector<Lock> locks = lock_all();
    std::vector<Value> values;
    for (const std::string& key : keys) values.push_back(value_in(bucket_of(key), key));
    return values;
  }

  Rows scan(const Range& range) override {
    Rows rows;
    const std::vector<Lock> locks = lock_all();
    for (const Rows& bucket : buckets_) {
      std::copy_if(bucket.begin(), bucket.end(), std::back_inserter(rows),
                   [&](const Row& row) { return range.contains(row.first); });
    }
    std::sort(rows.begin(), rows.end());
    return arranged(std::move(rows), range);
  }

  void put(const std::string& key, const std::string& value) override {
    Lock lock = lock_of(key);
    if (overwrite_gap_) {
      store(key, std::nullopt);
      release_briefly(lock);
    }
    finish(std::move(lock), key, value);
  }

  void erase(const std::string& key) override { finish(lock_of(key), key, std::nullopt); }

  void batch(const std::vector<Write>& writes) override {
    if (half_batch_) {
      for (const auto& [key, value] : writes) finish(lock_of(key), key, value);
      return;
    }
    std::vector<Lock> locks = lock_all();
    for (const auto& [key, value] : writes) store(key, value);
    locks.clear();
    resize_if_needed();
  }

  bool put_if(const std::string& key, const Value& value, const Value& expected) override {
    Lock lock = lock_of(key);
    if (value_in(bucket_of(key), key) != expected) return false;
    if (check_then_act_) release_briefly(lock);
    finish(std::move(lock), key, value);
    return true;
  }

  std::int64_t increment(const std::string& key, int amount) override {
    Lock lock = lock_of(key);
    const Value old = value_in(bucket_of(key), key);
    if (lost_increment_) lock.unlock();
    const std::int64_t sum = number_in(old) + amount;
    const std::string digits = std::to_string(sum);
    if (lost_increment_) lock.lock();
    finish(std::move(lock), key, digits);
    return sum;
  }

 private:
  static void release_briefly(Lock& lock) {
    lock.unlock();
    lock.lock();
  }

  Lock lock_of(const std::string& key) { return Lock(stripes_[hash_of(key) % stripes_.size()]); }
  std::vector<Lock> lock_all() { return {stripes_.begin(), stripes_.end()}; }

  // These two need the key's lock.
  Rows& bucket_of(const std::string& key) { return buckets_[hash_of(key) % buckets_.size()]; }
  void store(const std::string& key, const Value& value) {
    Rows& bucket = bucket_of(key);
    const auto found = find_key(bucket, key);
    if (found != bucket.end() && value) {
      found->second = *value;
    } else if (found != bucket.end()) {
      bucket.erase(found);
      --size_;
    } else if (value) {
      bucket.emplace_back(key, *value);
      ++size_;
    }
  }

  void finish(Lock lock, const std::string& key, const Value& value) {
    store(key, value);
    lock.unlock();
    resize_if_needed();
  }

  /// Always a multiple of the number of stripes, so a key never changes its stripe.
  [[nodiscard]] std::size_t wanted_buckets() const {
    const std::size_t size = size_, count = bucket_count_;
    if (size > 2 * count) return 2 * count;
    return size < count / 2 && count > least_buckets_ ? count / 2 : count;
  }

  void resize_if_needed() {
    if (wanted_buckets() == bucket_count_) return;
    const Lock only_resizer(resizing_);
    std::vector<Rows> resized(wanted_buckets());
    if (resized.size() == bucket_count_) return;
    std::vector<Lock> locks;
    if (!resize_copy_) locks = lock_all();
    for (std::size_t stripe = 0; stripe < stripes_.size(); ++stripe) {
      const Lock lock = resize_copy_ ? Lock(stripes_[stripe]) : Lock();
      for (std::size_t i = stripe; i < buckets_.size(); i += stripes_.size()) {
        for (const Row& row : buckets_[i]) {
          resized[hash_of(row.first) % resized.size()].push_back(row);
        }
      }
    }
    if (resize_copy_) locks = lock_all();
    buckets_.swap(resized);
    bucket_count_ = buckets_.size();
    std::size_t size = 0;
    for (const Rows& bucket : buckets_) size += bucket.size();
    size_ = size;
  }

  bool half_batch_, resize_copy_, lost_increment_, check_then_act_, overwrite_gap_, stale_bucket_;
  std::mutex resizing_;
  std::vector<std::mutex> stripes_;
  std::size_t least_buckets_;
  std::vector<Rows> buckets_;
  std::atomic<std::size_t> bucket_count_;
  std::atomic<std::size_t> size_ = 0;
};

}  // namespace

Kind striped_kind() {
  return {.name = "striped",
          .open = open_as<Striped>,
          .options = {{"stripes", {16, 4, 2}}, {"buckets_per_stripe", {8, 1}}},
          .bugs = {"half-batch", "resize-copy", "lost-increment", "check-then-act", "overwrite-gap",
                   "stale-bucket"},
          .is_thread_safe = true,
          .has_updates = true};
}

}  // namespace engines
