#include "bench/engines/counters.h"
#include "bench/engines/engine.h"

namespace engines {
namespace {

void count_call(std::size_t rows = 1) {
  counters().calls.fetch_add(1, std::memory_order_relaxed);
  counters().rows.fetch_add(rows, std::memory_order_relaxed);
}

class CountedEngine final : public Engine {
 public:
  explicit CountedEngine(std::shared_ptr<Engine> engine) : engine_(std::move(engine)) {}

  Value get(const std::string& key) override {
    count_call();
    return engine_->get(key);
  }
  Rows scan(const Range& range) override {
    Rows rows = engine_->scan(range);
    count_call(rows.size());
    return rows;
  }
  std::vector<Value> get_many(const std::vector<std::string>& keys) override {
    count_call(keys.size());
    return engine_->get_many(keys);
  }
  void batch(const std::vector<Write>& writes) override {
    count_call(writes.size());
    engine_->batch(writes);
  }
  void put(const std::string& key, const std::string& value) override {
    count_call();
    engine_->put(key, value);
  }
  void erase(const std::string& key) override {
    count_call();
    engine_->erase(key);
  }

  void erase_range(const Range& range) override { engine_->erase_range(range); }
  std::shared_ptr<Reader> snapshot() override { return engine_->snapshot(); }
  Iterator iterate(const Range& range) override { return engine_->iterate(range); }
  void maintain() override { engine_->maintain(); }
  bool put_if(const std::string& key, const Value& value, const Value& expected) override {
    return engine_->put_if(key, value, expected);
  }
  std::int64_t increment(const std::string& key, int amount) override {
    return engine_->increment(key, amount);
  }

 private:
  std::shared_ptr<Engine> engine_;
};

}  // namespace

std::shared_ptr<Engine> counted(std::shared_ptr<Engine> engine) {
  return std::make_shared<CountedEngine>(std::move(engine));
}

}  // namespace engines
