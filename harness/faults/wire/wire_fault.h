#pragma once

#include "harness/faults/faulted_client.h"
#include "harness/faults/proxy/stream_fault.h"

namespace causalcheck {

/// The kinds that strike the connections of a Proxied backend, and not the calls of its sessions.
inline constexpr FaultSet kOfTheWire{
    FaultKind::kDelay, FaultKind::kDropRequest, FaultKind::kDropAnswer, FaultKind::kRefuse,
    FaultKind::kReset, FaultKind::kTruncate,    FaultKind::kPartition,  FaultKind::kFlip};

/// Of them, those that strike one request, and do to its bytes what a StreamFault can.
inline constexpr FaultSet kOfTheBytes{FaultKind::kDelay, FaultKind::kDropRequest,
                                      FaultKind::kDropAnswer, FaultKind::kReset,
                                      FaultKind::kTruncate};

/// The target of a fault on links that the clients share, which may hit any of their connections.
inline constexpr const char* kAllClients = "a connection";

/// What a fault of one request does to its bytes.
struct WireFault {
  Direction way = Direction::kRequests;
  StreamFault treatment{};
  bool gives_up = false;  // the client does not wait to the end, and what is between is lost
  Time patience{};        // how long it waits then
};

/// `fault` on a real network. REQUIRES: its kind is one of kOfTheBytes.
[[nodiscard]] WireFault wire_fault_of(const DrawnFault& fault);

/// Whether what `kind` asked for happened between `before` and `after`.
[[nodiscard]] bool took_effect(FaultKind kind, const LinkEffects& before, const LinkEffects& after);

}  // namespace causalcheck
