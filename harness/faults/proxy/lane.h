#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "harness/faults/proxy/stream_fault.h"

namespace causalcheck {

/// One direction of one connection through a link: what arrived and has not gone on, and when it
/// may.
///
/// Knows no sockets and no clock: times are those of whoever calls. Chance comes from the seed
/// alone. Which bytes are flipped does not hang on the pieces in which they arrive; the jitter of
/// each piece does.
class Lane {
 public:
  explicit Lane(std::uint64_t seed, const StreamFault& fault = {});

  /// From here on; what waits is let go no later than the new fault would let it. `cut_after`
  /// counts from here.
  void treat(const StreamFault& fault, Time now);
  /// Bytes arrived.
  void take(std::string_view bytes, Time now);

  /// A piece that goes on, in order.
  struct Piece {
    std::string bytes{};
    Time due{};
    bool ends = false;  // the connection ends here; then there are no bytes
  };
  /// The next piece, if one may go on at `now`.
  [[nodiscard]] const Piece* ready(Time now) const;
  /// When to ask again, if time alone is what the next piece waits for.
  [[nodiscard]] std::optional<Time> next_due() const;
  /// The next piece went on.
  void pop();

  [[nodiscard]] bool empty() const { return queue_.empty(); }
  [[nodiscard]] bool held() const { return fault_.held; }
  [[nodiscard]] std::size_t bytes_waiting() const { return waiting_; }
  [[nodiscard]] Ending ending() const { return ending_; }
  [[nodiscard]] const StreamEffects& effects() const { return effects_; }

 private:
  std::uint64_t chance();
  void draw_next_flip();
  void flip(std::string& bytes);
  void schedule(Piece& piece);

  StreamFault fault_{};
  std::uint64_t chance_ = 0;
  std::uint64_t to_flip_ = 0;  // bytes before the next one that is flipped
  std::uint64_t since_ = 0;    // bytes let on since the fault began
  bool cut_ = false;           // nothing that arrives now goes on
  Ending ending_ = Ending::kClose;
  Time last_due_{};
  Time line_free_{};
  std::deque<Piece> queue_{};
  std::size_t waiting_ = 0;
  StreamEffects effects_{};
};

}  // namespace causalcheck
