// The format of the LSM tree's log and tables: a sequence of entries.
#pragma once

#include <cstdint>
#include <fstream>
#include <string>
#include <vector>

#include "bench/engines/engine.h"

namespace engines {

/// A version of a key. Without a value it is a tombstone.
struct Entry {
  std::string key{};
  std::uint64_t sequence = 0;
  Value value{};

  /// By key, and the newest version first.
  bool operator<(const Entry& other) const {
    const int order = key.compare(other.key);
    return order != 0 ? order < 0 : sequence > other.sequence;
  }
};

inline std::ofstream open_for_writing(const std::string& path,
                                      std::ios::openmode mode = std::ios::trunc) {
  std::ofstream file;
  file.exceptions(std::ios::failbit | std::ios::badbit);
  file.open(path, mode | std::ios::binary);
  return file;
}

inline void write_entries(std::ostream& file, const std::vector<Entry>& entries) {
  for (const auto& [key, sequence, value] : entries) {
    file << sequence << ' ' << value.has_value() << ' ' << key.size() << ' '
         << (value ? value->size() : 0) << ' ' << key << value.value_or("");
  }
  file.flush();
}

/// A missing file has no entries.
inline std::vector<Entry> read_entries(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  const auto text = [&](std::size_t size) {
    std::string bytes(size, '\0');
    file.read(bytes.data(), static_cast<std::streamsize>(size));
    return bytes;
  };
  std::vector<Entry> entries;
  std::uint64_t sequence = 0;
  bool has_value = false;
  std::size_t key_size = 0, value_size = 0;
  while (file >> sequence >> has_value >> key_size >> value_size && file.ignore()) {
    entries.push_back({text(key_size), sequence, has_value ? Value(text(value_size)) : Value()});
  }
  return entries;
}

}  // namespace engines
