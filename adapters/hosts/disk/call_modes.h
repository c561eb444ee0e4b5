#pragma once

#include <cstdint>
#include <string>

#include "adapters/hosts/disk/file_call.h"

namespace causalcheck {

/// What the flags of a write or of fallocate, or the request of an ioctl, make of that call.
enum class CallMode : std::uint8_t {
  kPlain,
  kRewrites,           // gives a range other content without writing it: a hole, zeros, a clone
  kShifts,             // removes or inserts a range, and moves the data behind it
  kUnknown,            // the model is right only if it leaves the file as it was
  kChangesDurability,  // in a way that the model lacks
};

/// Each mode that is not listed as known is kUnknown.
[[nodiscard]] CallMode mode_of(const FileCall& call);

/// "ioctl 0x40305829", "fallocate with the flags 0x100"
[[nodiscard]] std::string mode_text(const FileCall& call);

}  // namespace causalcheck
