#pragma once

#include <cstdint>

#include "harness/faults/faulted_client.h"
#include "harness/store/runtime.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

/// How a request ends for the client that made it.
enum class RequestEnd : std::uint8_t {
  kAnswered,
  kRefused,      // nothing was sent
  kRequestLost,  // on its way there
  kRequestLate,  // it arrives when nobody waits for its answer any more
  kAnswerLost,   // on its way back
  kAnswerLate,   // it comes after the deadline
  kReset,        // the connection dies in the middle of the answer
  kCut,          // a part of the answer comes
};

/// What becomes of one request. A plain value, drawn before anything is sent.
struct RequestFate {
  RequestEnd end = RequestEnd::kAnswered;
  const char* told = "";  // to a client that gets no answer
  DrawnFault by{};        // of no kind: nothing strikes it, or what was cut before it came
  Time request_delay{};
  Time answer_delay{};
  bool sent_twice = false;
};

/// What `fault` makes of the request that it strikes.
[[nodiscard]] RequestFate fate_by(const DrawnFault& fault);

}  // namespace causalcheck
