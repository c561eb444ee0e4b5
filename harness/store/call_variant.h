#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string_view>

namespace causalcheck {

/// The method through which a read or a write is made.
enum class Via : std::uint8_t {
  kPlain,
  kListing,
  kSubscription,  // the last notification, after the subscription had its time to catch up
  kLongExpiry,    // a put that outlives the run
  // A delete that is a put which expires at once. The client's next call meets a pending timer, or
  // an expired value.
  kShortExpiry,
  kAwaitedExpiry,
};
/// By Via, as plan files have them.
inline constexpr std::array<std::string_view, 6> kViaNames{
    "plain", "listing", "subscription", "long-expiry", "short-expiry", "awaited-expiry"};

inline constexpr std::chrono::milliseconds kShortTtl{2};
inline constexpr std::chrono::milliseconds kLongTtl = std::chrono::hours(1);
/// What a put with kShortTtl writes. A read that still finds it counts as one that finds nothing.
inline constexpr std::string_view kExpiredPayload = "causalcheck: a value past its expiry";

/// How a call uses the optional methods of a store. The history shows an ordinary read or write.
struct CallVariant {
  Via via = Via::kPlain;
  bool operator==(const CallVariant&) const = default;
};

}  // namespace causalcheck
