#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "harness/faults/proxy/stream_fault.h"
#include "harness/faults/proxy/tcp_proxy.h"
#include "harness/support/refusal.h"

namespace causalcheck::cli {

/// What stands on the command line of `proxy`, as it was typed.
struct ProxyArguments {
  std::string listen{};
  std::string to{};
  std::string way = "both";
  std::string delay{};
  std::string jitter{};
  std::string bandwidth{};
  std::string cut_after{};
  std::string reset_after{};
  std::string flip{};
  std::string every{};
  std::string length{};
  bool block = false;
  bool drop = false;
  bool half_open = false;
  bool down = false;
  bool reset = false;
  std::uint64_t seed = 0;
};

/// What the proxy does while its faults act, and when they do.
struct ProxyFaults {
  StreamFault requests{};
  StreamFault answers{};
  LinkState state = LinkState::kUp;
  bool reset = false;
  std::optional<Time> every{};  // none: they always act
  Time length{};
};

/// The faults that `a` asks for. Errors: what is wrong, and what to write instead.
[[nodiscard]] Attempt<ProxyFaults> read_faults(const ProxyArguments& a);

}  // namespace causalcheck::cli
