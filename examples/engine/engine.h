#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

namespace example {

/// Classic mistakes of storage engines. Each is a line or two in engine.cc.
enum class Bug : std::uint8_t {
  kNone,
  kNoSync,            // a write is acknowledged before it is synced
  kNoDirectorySync,   // the directory is not synced after a rename
  kTornTail,          // recovery leaves half a record at the end of the log
  kCompactionRace,    // compaction overwrites the index entry of a concurrent write
  kCacheRace,         // a read caches a value that a concurrent write has replaced
  kDroppedTombstone,  // compaction drops a delete whose key is still in an older segment
  kHalfRecord,        // writes go on after one that the disk has cut short
  kRetriedSync,       // a failed sync is repeated, and the write acknowledged
  kNoChecksum,        // recovery does not verify records
  kHalfCreated,       // a new store makes a file in two steps, and cannot open without the second
  kNewChecksum,       // this version cannot read the records of the others
  kShortRead,         // recovery takes a short read for the end of the file
  kUnsyncedGrowth,    // a file's header gets its new size before that size is durable
  kSmallIndex,        // recovery has room for only so many keys
};

/// A log-structured key-value store in the manner of Bitcask. It knows nothing of CausalCheck.
///
/// Writes are appended to the newest of several numbered segment files. An index in memory says
/// where each key's last record is, and a background thread merges full segments. All calls are
/// thread-safe, and throw std::system_error when a file call fails. After a failed write the engine
/// is read-only until it is opened again.
class Engine {
 public:
  struct Options {
    std::uint64_t segment_bytes = 4 << 20;
    Bug bug = Bug::kNone;
  };

  Engine(std::string folder, Options options);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  void put(const std::string& key, std::string_view value) { append(key, value); }
  void erase(const std::string& key) { append(key, std::nullopt); }
  std::optional<std::string> get(const std::string& key);

 private:
  class File;
  struct Location {
    std::shared_ptr<File> file{};
    std::uint64_t segment = 0;
    std::uint64_t offset = 0;  // of the value
    std::uint32_t size = 0;
    bool is_tombstone = false;
    bool operator==(const Location&) const = default;
  };

  [[nodiscard]] bool has(Bug bug) const { return options_.bug == bug; }
  [[nodiscard]] std::uint32_t checksum_of(std::string_view record) const;
  [[nodiscard]] std::string encode(const std::string& key,
                                   std::optional<std::string_view> value) const;
  [[nodiscard]] std::string path_of(std::uint64_t segment) const;
  void check_format() const;
  void grow_history() const;
  void recover();
  void sync_active();
  void start_segment();
  void append(const std::string& key, std::optional<std::string_view> value);
  void compact_when_due();
  void compact(std::unique_lock<std::mutex>& lock);

  const std::string folder_;
  const Options options_;
  const std::unique_ptr<File> directory_;  // locked, so that only one process uses it

  std::mutex mutex_{};  // guards the rest
  std::condition_variable due_{};
  std::map<std::string, Location> index_{};
  std::map<std::string, std::string> cache_{};
  std::shared_ptr<File> active_{};
  std::uint64_t active_segment_ = 0;
  std::uint64_t active_bytes_ = 0;
  std::uint64_t first_unmerged_ = 1;
  bool closing_ = false;
  bool has_failed_ = false;
  std::thread compactor_{};
};

}  // namespace example
