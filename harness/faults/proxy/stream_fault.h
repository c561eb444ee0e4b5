#pragma once

#include <cstdint>
#include <optional>

#include "harness/store/runtime.h"

namespace causalcheck {

/// Where bytes go through a link: from the client to the server, or back.
enum class Direction : std::uint8_t { kRequests, kAnswers };
inline constexpr Direction kDirections[] = {Direction::kRequests, Direction::kAnswers};

/// How a connection is ended: after what was sent, or by a reset that may overtake it.
enum class Ending : std::uint8_t { kClose, kReset };

/// What a link does to the bytes that go one way. Without anything set it is transparent. A value.
///
/// The order of bytes is kept whatever is set: this is a stream. What cannot be kept in a stream
/// once bytes are gone is up to whoever asked for it: a connection that lost some is best ended.
struct StreamFault {
  Time delay{};                        // before they go on
  Time jitter{};                       // up to so much more, drawn anew for what arrives at once
  std::uint64_t bytes_per_second = 0;  // 0: as fast as it goes
  bool held = false;                   // they wait until this changes
  bool swallowed = false;              // they are read and thrown away
  // Of each connection: so many bytes go on, and where the next one would the connection ends.
  std::optional<std::uint64_t> cut_after{};
  Ending ending = Ending::kClose;  // by that
  bool cut_once = false;           // one connection of the link only: the first
  std::uint64_t flip_one_in = 0;   // about one byte in so many has a bit flipped; 0: none
  bool operator==(const StreamFault&) const = default;
};

/// What took effect on the bytes that went one way. Asked for is not happened.
struct StreamEffects {
  std::uint64_t bytes = 0;      // that went on
  std::uint64_t delayed = 0;    // pieces that had to wait for their time
  std::uint64_t held = 0;       // pieces that arrived while they were held
  std::uint64_t swallowed = 0;  // bytes
  std::uint64_t flipped = 0;    // bits
  std::uint64_t cut = 0;        // connections that ended after their bytes
  void add(const StreamEffects& other) {
    bytes += other.bytes;
    delayed += other.delayed;
    held += other.held;
    swallowed += other.swallowed;
    flipped += other.flipped;
    cut += other.cut;
  }
  bool operator==(const StreamEffects&) const = default;
};

/// What took effect on a link, or on one connection of it.
struct LinkEffects {
  StreamEffects requests{};
  StreamEffects answers{};
  std::uint64_t connections = 0;  // accepted
  std::uint64_t unreachable = 0;  // of them, those for which the server was not there
  std::uint64_t half_open = 0;    // of them, those that led nowhere
  std::uint64_t dropped = 0;      // of them, those that the link ended itself
  [[nodiscard]] StreamEffects& of(Direction direction) {
    return direction == Direction::kRequests ? requests : answers;
  }
  void add(const LinkEffects& other) {
    requests.add(other.requests);
    answers.add(other.answers);
    connections += other.connections;
    unreachable += other.unreachable;
    half_open += other.half_open;
    dropped += other.dropped;
  }
  bool operator==(const LinkEffects&) const = default;
};

// For programs outside: what these are called there.
using Way = Direction;
using Treatment = StreamFault;
using WayEffects = StreamEffects;
inline constexpr const Direction (&kWays)[2] = kDirections;

}  // namespace causalcheck
