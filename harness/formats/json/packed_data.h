#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "checker/datum.h"

// A binary form of JSON values, for two processes that both have this library. It has no newline,
// so it fits into a line of the exec protocol. No file has it.

namespace causalcheck {

void pack_count(std::uint64_t count, std::string& out);
/// A byte of a text that is not UTF-8 becomes U+FFFD, and what is nested too deeply a note.
void pack(const Datum& datum, std::string& out);

/// Reads what those two have written. Throws std::invalid_argument at anything else.
class PackedReader {
 public:
  explicit PackedReader(std::string_view bytes) : rest_(bytes) {}

  [[nodiscard]] std::uint64_t count();
  [[nodiscard]] Datum datum() { return datum_at(0); }
  [[nodiscard]] bool is_done() const { return rest_.empty(); }

 private:
  [[nodiscard]] Datum datum_at(int depth);

  std::string_view rest_;
};

}  // namespace causalcheck
