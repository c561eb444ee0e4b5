// A write-ahead log in segments, each named by the offset of its first record. It stops at a disk
// error. With the variable NO_SYNC_AT_ROLL, it begins a segment without syncing the one before.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

class Wal {
 public:
  using Records = std::vector<std::string>;

  Wal(std::filesystem::path folder, std::size_t segment_records)
      : folder_(std::move(folder)), segment_records_(segment_records) {
    for (const auto& file : std::filesystem::directory_iterator(folder_)) {
      if (file.path().extension() == ".log") segments_[std::stoll(file.path().stem())] = load(file);
    }
    if (segments_.empty()) segments_[0];
    rewrite_last();  // it may be torn, or hold what a failed sync has not written
  }
  Wal(const Wal&) = delete;
  Wal& operator=(const Wal&) = delete;
  ~Wal() { ::close(file_); }

  /// Returns the offset of the first record.
  std::int64_t append(const Records& records) {
    const std::int64_t offset = segments_.rbegin()->first + std::ssize(last());
    if (last().size() >= segment_records_) {
      if (std::getenv("NO_SYNC_AT_ROLL") == nullptr) sync();
      segments_[offset];
      rewrite_last();
    }
    write_frame(records);
    last().append_range(records);
    return offset;
  }

  void sync() const { require(::fsync(file_) == 0); }

  [[nodiscard]] std::map<std::int64_t, std::string> read(std::int64_t from) const {
    std::map<std::int64_t, std::string> found;
    for (const auto& [first, records] : segments_) {
      for (std::int64_t offset = first; const std::string& record : records)
        found[offset++] = record;
    }
    found.erase(found.begin(), found.lower_bound(from));
    return found;
  }

  /// Drops the segments that end before `offset`.
  void trim(std::int64_t offset) {
    while (segments_.size() > 1 && std::next(segments_.begin())->first <= offset)
      remove(segments_.begin()->first);
  }

  /// Drops the records from `offset` on.
  void truncate(std::int64_t offset) {
    while (segments_.size() > 1 && segments_.rbegin()->first > offset)
      remove(segments_.rbegin()->first);
    while (!last().empty() && segments_.rbegin()->first + std::ssize(last()) > offset)
      last().pop_back();
    rewrite_last();
  }

 private:
  static void require(bool has_worked) {
    if (!has_worked) std::abort();
  }

  /// The records before the first frame that is not whole.
  static Records load(const std::filesystem::path& path) {
    Records records;
    std::ifstream in(path);
    std::string frame;
    for (std::size_t sum = 0;
         in >> sum >> std::quoted(frame) && sum == std::hash<std::string>()(frame);) {
      std::istringstream batch(frame);
      for (std::string record; batch >> std::quoted(record);) records.push_back(record);
    }
    require(in.is_open() && !in.bad());
    return records;
  }

  Records& last() { return segments_.rbegin()->second; }
  [[nodiscard]] std::filesystem::path path_of(std::int64_t first) const {
    return folder_ / (std::to_string(first) + ".log");
  }

  void write_frame(const Records& records) const {
    std::ostringstream batch;
    for (const std::string& record : records) batch << std::quoted(record);
    std::ostringstream frame;
    frame << std::hash<std::string>()(batch.str()) << std::quoted(batch.str());
    require(::write(file_, frame.view().data(), frame.view().size()) == std::ssize(frame.view()));
  }

  void sync_folder() const {
    const int folder = ::open(folder_.c_str(), O_RDONLY | O_CLOEXEC);
    require(::fsync(folder) == 0);
    ::close(folder);
  }

  void rewrite_last() {
    if (file_ >= 0) ::close(file_);
    file_ = ::open((folder_ / "new").c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    write_frame(last());
    sync();
    require(::rename((folder_ / "new").c_str(), path_of(segments_.rbegin()->first).c_str()) == 0);
    sync_folder();
  }

  void remove(std::int64_t first) {
    require(::unlink(path_of(first).c_str()) == 0);
    sync_folder();
    segments_.erase(first);
  }

  std::filesystem::path folder_;
  std::size_t segment_records_;
  std::map<std::int64_t, Records> segments_{};
  int file_ = -1;  // the last segment
};
