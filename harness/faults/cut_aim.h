#pragma once

#include <cstdint>

// The first choice of a crash or power loss in a folder says where it falls. Unless that is after
// the call's answer, the second one counts file calls. The rest say what is lost.
namespace causalcheck::cut_aim {

/// Of the usual aims there are several copies, and plans saved by earlier versions have only the
/// first.
enum Aim : std::uint8_t {
  kAfterAnswer,
  kAlone,
  kAloneToo,
  kAloneLate,
  kAmongOthers,
  kAtRename,
  kAims
};
inline constexpr std::uint32_t kAimExactly = 16 * kAims;
inline constexpr std::uint32_t kAimAtFirstOpen = kAimExactly + 1;
/// One recovery in so many is killed again.
inline constexpr std::uint32_t kOneRecoveryIn = 4;

}  // namespace causalcheck::cut_aim
