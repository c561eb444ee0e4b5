#include "engine.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>
#include <stdexcept>
#include <system_error>
#include <utility>

namespace example {
namespace {

constexpr std::uint32_t kTombstone = UINT32_MAX;  // as the size of a value
constexpr std::uint64_t kSegmentsPerMerge = 2;
constexpr std::size_t kSmallIndexKeys = 128;

/// A record is this header, the key and the value.
struct Header {
  std::uint32_t checksum = 0;  // of everything after it
  std::uint32_t key_size = 0;
  std::uint32_t value_size = 0;
};

void require(bool succeeded, const std::string& what) {
  if (!succeeded) throw std::system_error(errno, std::generic_category(), what);
}

}  // namespace

std::uint32_t Engine::checksum_of(std::string_view record) const {
  std::uint32_t hash = has(Bug::kNewChecksum) ? 1 : 2166136261U;  // FNV-1a
  for (const char c : record.substr(sizeof(Header::checksum))) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  }
  return hash;
}

std::string Engine::encode(const std::string& key, std::optional<std::string_view> value) const {
  Header header{0, static_cast<std::uint32_t>(key.size()),
                value ? static_cast<std::uint32_t>(value->size()) : kTombstone};
  std::string record(sizeof header, '\0');
  record.append(key).append(value.value_or(""));
  std::memcpy(record.data(), &header, sizeof header);
  header.checksum = checksum_of(record);
  std::memcpy(record.data(), &header, sizeof header);
  return record;
}

class Engine::File {
 public:
  File(const std::string& path, int flags) : fd_(::open(path.c_str(), flags | O_CLOEXEC, 0644)) {
    require(fd_ >= 0, "open " + path);
  }
  ~File() { ::close(fd_); }
  File(const File&) = delete;
  File& operator=(const File&) = delete;

  void lock() const { require(::flock(fd_, LOCK_EX | LOCK_NB) == 0, "the folder is in use"); }
  void sync() const { require(::fsync(fd_) == 0, "fsync"); }
  void truncate(std::uint64_t size) const {
    require(::ftruncate(fd_, static_cast<off_t>(size)) == 0, "ftruncate");
  }
  void append(std::string_view bytes) const {
    require(::write(fd_, bytes.data(), bytes.size()) == std::ssize(bytes), "write");
  }
  [[nodiscard]] std::string read(std::uint64_t offset, std::uint64_t size,
                                 bool may_be_short = false) const {
    std::string bytes(size, '\0');
    const ssize_t got = ::pread(fd_, bytes.data(), size, static_cast<off_t>(offset));
    require(got == std::ssize(bytes) || (may_be_short && got >= 0), "read");
    bytes.resize(static_cast<std::size_t>(got));
    return bytes;
  }

 private:
  const int fd_;
};

Engine::Engine(std::string folder, Options options)
    : folder_(std::move(folder)),
      options_(options),
      directory_(std::make_unique<File>(folder_, O_RDONLY | O_DIRECTORY)) {
  directory_->lock();
  if (has(Bug::kHalfCreated)) check_format();
  if (has(Bug::kUnsyncedGrowth)) grow_history();
  recover();
  compactor_ = std::thread([this] { compact_when_due(); });
}

Engine::~Engine() {
  {
    const std::lock_guard lock(mutex_);
    closing_ = true;
  }
  due_.notify_one();
  compactor_.join();
}

std::string Engine::path_of(std::uint64_t segment) const {
  return folder_ + '/' + std::to_string(segment) + ".log";
}

void Engine::check_format() const {
  const std::string path = folder_ + "/format";
  if (!std::filesystem::exists(path)) {
    const File format(path, O_WRONLY | O_CREAT);
    format.append("1");
    format.sync();
  }
  if (std::filesystem::file_size(path) != 1) throw std::runtime_error("the format is unknown");
}

// The first byte of the file says how long it is, and each open and each segment adds one.
void Engine::grow_history() const {
  const std::string path = folder_ + "/history";
  const File history(path, O_RDWR | O_CREAT);
  if (std::filesystem::file_size(path) == 0) {
    history.truncate(1);
    history.sync();
  }
  const std::uint64_t size = std::filesystem::file_size(path);
  if (static_cast<unsigned char>(history.read(0, 1)[0]) > size) {
    throw std::runtime_error("history is shorter than its header says");
  }
  history.truncate(size + 1);
  history.append(std::string(1, static_cast<char>(size + 1)));
  history.sync();
}

void Engine::recover() {
  std::set<std::uint64_t> segments;
  for (const auto& entry : std::filesystem::directory_iterator(folder_)) {
    if (entry.path().extension() == ".log") segments.insert(std::stoull(entry.path().stem()));
  }
  if (segments.empty()) return start_segment();
  std::uint64_t valid_bytes = 0;
  for (const std::uint64_t segment : segments) {
    active_ = std::make_shared<File>(path_of(segment), O_RDWR | O_APPEND);
    active_segment_ = segment;
    active_bytes_ = std::filesystem::file_size(path_of(segment));
    const std::string log = active_->read(0, active_bytes_, has(Bug::kShortRead));
    for (valid_bytes = 0; log.size() - valid_bytes >= sizeof(Header);) {
      Header header;
      std::memcpy(&header, log.data() + valid_bytes, sizeof header);
      const bool is_tombstone = header.value_size == kTombstone;
      const std::uint32_t size = is_tombstone ? 0 : header.value_size;
      const std::uint64_t value_at = valid_bytes + sizeof header + header.key_size;
      if (value_at + size > log.size()) break;
      const auto record = std::string_view(log).substr(valid_bytes, value_at + size - valid_bytes);
      if (checksum_of(record) != header.checksum && !has(Bug::kNoChecksum)) break;
      index_[std::string(record.substr(sizeof header, header.key_size))] = {
          active_, segment, value_at, size, is_tombstone};
      if (has(Bug::kSmallIndex) && index_.size() > kSmallIndexKeys) index_.erase(index_.begin());
      valid_bytes += record.size();
    }
  }
  first_unmerged_ = active_segment_;
  if (valid_bytes < active_bytes_ && !has(Bug::kTornTail)) {
    active_->truncate(active_bytes_ = valid_bytes);
  }
  // The last process may have been killed before its syncs.
  active_->sync();
  directory_->sync();
}

void Engine::start_segment() {
  if (has(Bug::kUnsyncedGrowth)) grow_history();
  active_ = std::make_shared<File>(path_of(++active_segment_), O_RDWR | O_APPEND | O_CREAT);
  active_bytes_ = 0;
  directory_->sync();
  due_.notify_one();
}

void Engine::sync_active() {
  try {
    active_->sync();
  } catch (const std::system_error&) {
    if (!has(Bug::kRetriedSync)) throw;
    active_->sync();
  }
}

void Engine::append(const std::string& key, std::optional<std::string_view> value) {
  const std::string record = encode(key, value);
  const auto size = static_cast<std::uint32_t>(value.value_or("").size());
  const std::lock_guard lock(mutex_);
  if (has_failed_) throw std::runtime_error("the store is read-only after a disk error");
  has_failed_ = true;  // unless the next steps succeed
  if (active_bytes_ >= options_.segment_bytes) start_segment();
  try {
    active_->append(record);
  } catch (const std::system_error&) {
    if (!has(Bug::kHalfRecord)) throw;
    active_bytes_ = std::filesystem::file_size(path_of(active_segment_));
    has_failed_ = false;
    throw;
  }
  if (!has(Bug::kNoSync)) sync_active();
  has_failed_ = false;
  active_bytes_ += record.size();
  index_[key] = {active_, active_segment_, active_bytes_ - size, size, !value};
  cache_.erase(key);
}

std::optional<std::string> Engine::get(const std::string& key) {
  std::unique_lock lock(mutex_);
  if (const auto cached = cache_.find(key); cached != cache_.end()) return cached->second;
  const auto found = index_.find(key);
  if (found == index_.end() || found->second.is_tombstone) return std::nullopt;
  const Location location = found->second;
  lock.unlock();
  std::string value = location.file->read(location.offset, location.size);
  lock.lock();
  if (found->second == location || has(Bug::kCacheRace)) cache_[key] = value;
  return value;
}

void Engine::compact_when_due() {
  std::unique_lock lock(mutex_);
  while (true) {
    due_.wait(lock, [this] {
      return closing_ || active_segment_ - first_unmerged_ >= kSegmentsPerMerge;
    });
    if (closing_) return;
    try {
      compact(lock);
    } catch (const std::system_error&) {
      lock.lock();  // it makes its file calls without the lock
      has_failed_ = true;
      return;
    }
  }
}

// Replaces the full segments that were not merged yet by one with their live records.
void Engine::compact(std::unique_lock<std::mutex>& lock) {
  const std::uint64_t first = std::exchange(first_unmerged_, active_segment_);
  const std::uint64_t last = active_segment_ - 1;
  std::map<std::string, Location> live;
  for (const auto& [key, location] : index_) {
    if (location.is_tombstone && has(Bug::kDroppedTombstone)) continue;
    if (location.segment >= first && location.segment <= last) live[key] = location;
  }
  lock.unlock();

  const std::string temporary = folder_ + "/merge.tmp";
  const auto merged = std::make_shared<File>(temporary, O_RDWR | O_CREAT | O_TRUNC);
  std::map<std::string, Location> moved;
  std::string records;
  for (const auto& [key, old] : live) {
    const std::string value = old.file->read(old.offset, old.size);
    records +=
        encode(key, old.is_tombstone ? std::nullopt : std::optional<std::string_view>(value));
    moved[key] = {merged, last, records.size() - old.size, old.size, old.is_tombstone};
  }
  merged->append(records);
  merged->sync();
  std::filesystem::rename(temporary, path_of(last));
  if (!has(Bug::kNoDirectorySync)) directory_->sync();
  for (std::uint64_t segment = first; segment < last; ++segment) {
    std::filesystem::remove(path_of(segment));
  }

  lock.lock();
  for (const auto& [key, location] : moved) {
    if (index_[key] == live[key] || has(Bug::kCompactionRace)) index_[key] = location;
  }
}

}  // namespace example
