// The interface through which a table, a model loop and a stress loop drive the same engines.
// scripts/engine-benchmark compares the three.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace engines {

using Value = std::optional<std::string>;
using Row = std::pair<std::string, std::string>;
using Rows = std::vector<Row>;

/// A put, or without a value a delete.
struct Write {
  std::string key{};
  Value value{};
};

/// The keys from `from` up to, but not including, `to`.
struct Range {
  std::string from{};
  std::optional<std::string> to{};
  bool reverse = false;
  std::size_t limit = std::numeric_limits<std::size_t>::max();

  [[nodiscard]] bool ends_after(const std::string& key) const { return !to || key < *to; }
  [[nodiscard]] bool contains(const std::string& key) const {
    return key >= from && ends_after(key);
  }
};

/// The least key that is greater than `key`.
inline std::string successor(const std::string& key) { return key + '\0'; }

/// Applies the direction and the limit of `range` to its rows, given in ascending order.
Rows arranged(Rows rows, const Range& range);
Rows rows_in(const std::map<std::string, std::string>& all, const Range& range);

/// A missing value counts as zero.
inline std::int64_t number_in(const Value& value) { return value ? std::stoll(*value) : 0; }

/// Returns the next row at each call, and nothing at the end.
using Iterator = std::function<std::optional<Row>()>;

class Reader {
 public:
  virtual ~Reader() = default;
  virtual Value get(const std::string& key) = 0;
  virtual Rows scan(const Range& range) = 0;
  /// A thread-safe engine overrides this, to read all keys at one moment.
  virtual std::vector<Value> get_many(const std::vector<std::string>& keys);
};

/// Every call is atomic, and the destructor closes the engine. Errors are exceptions. `Kind` says
/// which of the optional calls an engine has.
class Engine : public Reader {
 public:
  virtual void batch(const std::vector<Write>& writes) = 0;
  virtual void put(const std::string& key, const std::string& value) { batch({{key, value}}); }
  virtual void erase(const std::string& key) { batch({{key, std::nullopt}}); }

  virtual void erase_range(const Range& range);
  virtual std::shared_ptr<Reader> snapshot();
  /// Shows the engine as it was at this call.
  virtual Iterator iterate(const Range& range);
  virtual void maintain();
  virtual bool put_if(const std::string& key, const Value& value, const Value& expected);
  virtual std::int64_t increment(const std::string& key, int amount);
};

struct Option {
  std::string name;
  std::vector<std::size_t> choices;  // the default first, the smallest last
};

/// What an engine is opened with.
struct Setup {
  std::string folder{};
  std::map<std::string, std::size_t> options{};
  std::string bug{};   // empty for the control
  bool syncs = false;  // RocksDB and LMDB then make each write durable
};

/// `engine`, whose plain reads and writes are added to the Counters.
std::shared_ptr<Engine> counted(std::shared_ptr<Engine> engine);

/// Counting would change the timing of a planted race.
template <class Concrete>
std::shared_ptr<Engine> open_as(const Setup& setup) {
  const std::shared_ptr<Engine> engine = std::make_shared<Concrete>(setup);
  return setup.bug.empty() ? counted(engine) : engine;
}

struct Kind {
  std::string name;
  std::shared_ptr<Engine> (*open)(const Setup&);
  std::vector<Option> options{};
  std::vector<std::string> bugs{};
  bool is_persistent = false;  // in Setup::folder
  bool is_thread_safe = false;
  bool has_erase_range = false;
  bool has_snapshots = false;  // and iterate
  bool has_maintain = false;
  bool has_updates = false;  // put_if and increment
};

Kind rocksdb_kind();
Kind lmdb_kind();
Kind lsm_kind();
Kind btree_kind();
Kind striped_kind();
Kind map_kind();
std::vector<Kind> all_kinds();

/// An engine with at most one planted bug.
struct Subject {
  Kind kind;
  std::string bug;
};

/// `name` is ENGINE or ENGINE/BUG. Throws std::invalid_argument for an unknown one.
Subject subject_named(const std::string& name);

}  // namespace engines
