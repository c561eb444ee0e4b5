#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/sync/engine.h"

namespace causalcheck::documents {

/// A write as the reference engine keeps it. Of two with one id the later stamp wins.
struct Record {
  std::string id{};
  Entry entry{};
  Act act = Act::kInsert;                 // a delete stays, as a tombstone
  std::vector<std::uint64_t> position{};  // in a list; there is always room between two
  std::int64_t stamp = 0;                 // of a hybrid logical clock
  std::uint64_t serial = 0;               // no other write has it
  std::uint64_t parent = 0;  // the serial of the write that made its container; 0: the document
  std::int64_t by = 0;       // of an increment
};
using Records = std::map<std::string, Record>;

/// Keeps `record` unless a later one is there.
void merge(Records& records, const Record& record);

/// The decisions in which sync engines go wrong, made rightly. A planted bug overrides one.
class Rules {
 public:
  virtual ~Rules() = default;

  /// The stamp above which a replica goes on that has just loaded `records`.
  [[nodiscard]] virtual std::int64_t clock_after_load(const Records& records) const;
  /// The snapshot that takes the place of `snapshot` and `log`.
  [[nodiscard]] virtual Records compacted(Records snapshot, const std::vector<Record>& log) const;
  /// What the server does with a record that is pushed, maybe not for the first time.
  virtual void take_push(Records& server, const Record& record) const { merge(server, record); }
  /// Whether the server drops a tombstone.
  [[nodiscard]] virtual bool forgets(std::int64_t /*age_ms*/, bool needed) const { return !needed; }
  /// Whether a replica takes back a write that the server refused.
  [[nodiscard]] virtual bool rolls_back() const { return true; }
  /// The index at which `write` inserts, after `earlier` writes of its transaction.
  [[nodiscard]] virtual std::size_t index_of(const Write& write, std::size_t /*earlier*/) const {
    return write.at;
  }
  /// The record that is kept of a write to a container that showed `before`.
  [[nodiscard]] virtual Record recorded(Record record, const View& /*before*/) const {
    return record;
  }
  /// A stored record as it is after loading.
  [[nodiscard]] virtual Record loaded(Record record) const { return record; }
  /// What a replica with `records` takes of an exported update.
  [[nodiscard]] virtual std::optional<Record> imported(Record update,
                                                       const Records& /*records*/) const {
    return update;
  }
  /// Whether an exported snapshot has `record`.
  [[nodiscard]] virtual bool exports(const Record& /*record*/) const { return true; }
  /// Whether a replica emits a change event when a peer's record replaces one that it has.
  [[nodiscard]] virtual bool announces(const Record& /*record*/) const { return true; }
};

/// A deterministic engine in this process: the last writer wins, a replica stores a snapshot and a
/// log, and with a server it shows its outbox on top of what the server confirmed.
[[nodiscard]] std::unique_ptr<Engine> reference_engine(
    std::set<Shape> shapes, bool has_server,
    std::unique_ptr<Rules> rules = std::make_unique<Rules>(), bool transacts = true);

}  // namespace causalcheck::documents
