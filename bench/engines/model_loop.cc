// One thread makes random calls, and compares every result with a std::map. Phases that mostly put
// alternate with phases that mostly delete, so that the engine grows and shrinks.

#include <algorithm>
#include <list>

#include "bench/engines/loops.h"

namespace engines {
namespace {

constexpr std::size_t kCalls = 20'000;
constexpr std::size_t kCallsBetweenFullCompares = 1'000;
constexpr std::size_t kOpenViews = 4;

using Model = std::map<std::string, std::string>;

Value model_get(const Model& model, const std::string& key) {
  const auto found = model.find(key);
  return found == model.end() ? Value() : found->second;
}

class ModelLoop {
 public:
  ModelLoop(const Kind& kind, const Setup& setup, Random& random)
      : kind_(kind),
        setup_(setup),
        random_(random),
        keys_(random.among({100, 300, 1'000, 3'000})),
        key_padding_(random.among({0, 10, 100})),
        value_size_(random.among({10, 100, 500})),
        engine_(kind.open(setup)) {}

  void run() {
    for (call_ = 1; call_ <= kCalls; ++call_) {
      if (random_.one_in(1'000)) put_percent_ = random_.among({5, 50, 70, 95});
      random_.one_in(3) ? read(*engine_, model_) : write();
      if (kind_.has_snapshots) use_views();
      if (kind_.has_maintain && random_.one_in(3'000)) engine_->maintain();
      if (kind_.is_persistent && random_.one_in(4'000)) reopen();
      if (call_ % kCallsBetweenFullCompares == 0) compare_all(*engine_, model_);
    }
  }

 private:
  /// A snapshot and an iterator, which stay open until the call `end`.
  struct View {
    std::shared_ptr<Reader> snapshot;
    Model model;
    Iterator iterator;
    Rows rows;
    std::size_t end;
    std::size_t rows_read = 0;
  };

  [[nodiscard]] std::string key_at(std::size_t index) const {
    return std::to_string(100'000 + index) + std::string(key_padding_, 'k');
  }
  std::string any_key() { return key_at(random_.below(keys_)); }

  Value value_or_delete() {
    if (random_.below(100) >= put_percent_) return std::nullopt;
    const std::size_t size = random_.below(random_.one_in(200) ? 10'000 : value_size_);
    std::string value = std::to_string(++values_made_);
    while (value.size() < size) value += std::to_string(random_.below(SIZE_MAX));
    return value;
  }

  Range narrow_range() {
    const std::size_t first = random_.below(keys_);
    return {key_at(first), key_at(first + 1 + random_.below(random_.one_in(10) ? keys_ / 4 : 20))};
  }

  Range range_to_read() {
    Range range = narrow_range();
    range.reverse = random_.one_in(2);
    if (random_.one_in(4)) range.limit = 1 + random_.below(10);
    if (random_.one_in(50)) range.from.clear();
    if (random_.one_in(50)) range.to.reset();
    return range;
  }

  void remember(const std::string& key, const Value& value) {
    if (value) {
      model_[key] = *value;
    } else {
      model_.erase(key);
    }
  }

  void write() {
    if (random_.one_in(15)) return write_batch();
    if (kind_.has_erase_range && random_.one_in(200)) return erase_range();
    if (kind_.has_updates && random_.one_in(10)) return update();
    const std::string key = any_key();
    const Value value = value_or_delete();
    value ? engine_->put(key, *value) : engine_->erase(key);
    remember(key, value);
  }

  void write_batch() {
    const bool is_adjacent = random_.one_in(2);
    const std::size_t first = random_.below(keys_);
    std::vector<Write> writes(1 + random_.below(random_.one_in(10) ? 200 : 20));
    for (std::size_t i = 0; i < writes.size(); ++i) {
      writes[i] = {is_adjacent ? key_at((first + i) % keys_) : any_key(), value_or_delete()};
      remember(writes[i].key, writes[i].value);
    }
    engine_->batch(writes);
  }

  void erase_range() {
    const Range range = narrow_range();
    engine_->erase_range(range);
    for (const Row& row : rows_in(model_, range)) model_.erase(row.first);
  }

  void update() {
    if (random_.one_in(2)) {
      const std::string key = "counter" + std::to_string(random_.below(10));
      const int amount = static_cast<int>(random_.below(20)) - 5;
      const std::int64_t sum = number_in(model_get(model_, key)) + amount;
      require(engine_->increment(key, amount) == sum, "increment differs from the model");
      return remember(key, std::to_string(sum));
    }
    const std::string key = any_key();
    const Value old = model_get(model_, key), value = value_or_delete();
    const Value expected = random_.one_in(2) ? old : value_or_delete();
    require(engine_->put_if(key, value, expected) == (expected == old),
            "put_if differs from the model");
    if (expected == old) remember(key, value);
  }

  void read(Reader& reader, const Model& model) {
    if (random_.one_in(8)) {
      const Range range = range_to_read();
      require(reader.scan(range) == rows_in(model, range), "scan differs from the model");
    } else if (random_.one_in(10)) {
      const std::string a = any_key(), b = any_key();
      require(reader.get_many({a, b}) == std::vector{model_get(model, a), model_get(model, b)},
              "get_many differs from the model");
    } else {
      const std::string key = any_key();
      require(reader.get(key) == model_get(model, key), "get differs from the model");
    }
  }

  void compare_all(Reader& reader, const Model& model) {
    const Range all{.reverse = random_.one_in(2)};
    require(reader.scan(all) == rows_in(model, all), "a full scan differs from the model");
    for (std::size_t index = 0; index < keys_; ++index) {
      const std::string key = key_at(index);
      require(reader.get(key) == model_get(model, key), "get differs from the model");
    }
  }

  void use_views() {
    if (views_.size() < kOpenViews && random_.one_in(1'000)) {
      const Range range = range_to_read();
      views_.push_back({engine_->snapshot(), model_, engine_->iterate(range),
                        rows_in(model_, range), call_ + random_.among({20, 500, 3'000})});
    }
    for (View& view : views_) {
      if (random_.one_in(20)) read(*view.snapshot, view.model);
      if (view.rows_read <= view.rows.size() && random_.one_in(50)) {
        const std::size_t i = view.rows_read++;
        require(view.iterator() == (i < view.rows.size() ? view.rows[i] : std::optional<Row>()),
                "an iterator differs from the model");
      }
      if (view.end == call_) compare_all(*view.snapshot, view.model);
    }
    views_.remove_if([&](const View& view) { return view.end == call_; });
  }

  void reopen() {
    for (const View& view : views_) compare_all(*view.snapshot, view.model);
    views_.clear();
    engine_.reset();
    engine_ = kind_.open(setup_);
    compare_all(*engine_, model_);
  }

  const Kind& kind_;
  const Setup& setup_;
  Random& random_;
  std::size_t keys_;
  std::size_t key_padding_;
  std::size_t value_size_;
  std::size_t put_percent_ = 95;
  std::size_t call_ = 0;
  std::size_t values_made_ = 0;
  Model model_;
  std::shared_ptr<Engine> engine_;
  std::list<View> views_;
};

}  // namespace

void run_model_loop(const Kind& kind, const Setup& setup, Random& random) {
  ModelLoop(kind, setup, random).run();
}

}  // namespace engines
