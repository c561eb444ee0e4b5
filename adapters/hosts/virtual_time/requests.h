#pragma once

#include <unistd.h>

#include <cstdint>
#include <string>

// How the harness, as the first process of a simulation, controls it.
namespace causalcheck::virtual_time {

/// A program that the harness starts with this variable runs on the host of that number, and so do
/// its descendants. Each host has an address, a clock and a source of random bytes.
inline constexpr const char* kHostVariable = "CAUSALCHECK_HOST";
inline constexpr int kHarnessHost = -1;  // it sees the real /proc, and may listen on any address
inline constexpr int kClientHost = 0;    // nodes count from 1
inline constexpr int kLastHost = 255;

/// 10.77.0.1 for the clients and the harness, 10.77.1.2 for the first node, and so on.
constexpr std::uint32_t address_of_host(int host) {
  constexpr std::uint32_t kNetwork = 10U << 24U | 77U << 16U;
  return kNetwork | (host <= kClientHost ? 1U : static_cast<std::uint32_t>(host) << 8U | 2U);
}

/// Each has its arguments beside it. A link leads from one host to another.
enum class Request : std::uint8_t {
  kListens,     // host, IPv4 address, port: 1 if a connection there would be accepted
  kDivert,      // IPv4 address, port: the clients reach the harness there; 0, 0 ends all that
  kCutLink,     // from, to: nothing passes until as many kHealLink have come
  kHealLink,    // from, to
  kSlowLink,    // from, to, nanoseconds
  kHoldLink,    // from, to: about half of its connections stand still, and new ones work
  kResetLink,   // from, to: its connections are reset now, and later ones in mid-message
  kMendLink,    // from, to: ends the last three
  kJumpClock,   // host, nanoseconds: of its wall clock
  kDriftClock,  // host, the speed of all its clocks in thousandths
  kMendClock,   // host
  kNote,        // the address of a C string, for the log
  kPowerOff,    // host, before its processes are killed: other nodes hear nothing of that
  kPowerOn,     // host: now they find their connections reset, and its ports are free
  kFreePorts,   // a new cluster begins, so no port of any host is in TIME_WAIT
};

/// No system call of Linux has this number.
inline constexpr long kRequestCall = 0xCCC;

inline long ask(Request request, std::int64_t first, std::int64_t second = 0,
                std::int64_t third = 0) {
  return ::syscall(kRequestCall, static_cast<long>(request), first, second, third);
}

inline void note_in_log(const std::string& text) {
  ask(Request::kNote, reinterpret_cast<std::intptr_t>(text.c_str()));
}

}  // namespace causalcheck::virtual_time
