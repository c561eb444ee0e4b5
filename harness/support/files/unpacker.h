#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "harness/support/refusal.h"

namespace causalcheck {

/// Undoes one way of packing a file, piece by piece.
class Unpacker {
 public:
  Unpacker() = default;
  Unpacker(const Unpacker&) = delete;
  Unpacker& operator=(const Unpacker&) = delete;
  virtual ~Unpacker() = default;

  /// Takes what it can from the front of `packed` and writes at most `room` bytes to `into`; how
  /// many, which may be none while it still takes something.
  /// Errors: what is wrong with the packed bytes, as "is cut off ...".
  [[nodiscard]] virtual Attempt<std::size_t> unpack(std::string_view& packed, char* into,
                                                    std::size_t room) = 0;

  /// Whether a file may end behind what was taken so far.
  [[nodiscard]] virtual bool may_end() const = 0;
};

/// How many bytes of a file tell how it is packed.
inline constexpr std::size_t kPackedMarkBytes = 6;

/// What unpacks a file that begins with `bytes`, by its mark and not by its name: gzip or zstd;
/// null when the file is not packed. Errors: packed in a way that is not read.
[[nodiscard]] Attempt<std::unique_ptr<Unpacker>> unpacker_for(std::string_view bytes);

}  // namespace causalcheck
