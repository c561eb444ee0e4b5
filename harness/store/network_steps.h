#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "checker/history.h"
#include "checker/invocation.h"

// What the harness asks of the event loop of a set of nodes, and what that reports.
// docs/spec/network-protocol.md defines both.
namespace causalcheck {

struct NetworkStep {
  enum class Kind : std::uint8_t {
    kRun,
    kCall,
    kLink,
    kHeal,
    kCrash,
    kStart,
    kPause,
    kResume,
    kSkew,
    kConnect,
    kDisk,
    kCheck,
    kPoints,
    kWatch
  };
  enum class Until : std::uint8_t { kTime, kCall, kSend, kReceipt, kCrash };
  enum class Mode : std::uint8_t { kDrop, kDelay, kReorder, kCopy };

  Kind kind = Kind::kRun;
  std::uint32_t node = 0;  // the home of a call, the start of a link, or the call of Until::kCall
  std::uint32_t peer = 0;
  std::int64_t ms = 0;
  std::uint32_t count = 0;  // of messages, or the tries of a call
  Until until = Until::kTime;
  Mode mode = Mode::kDrop;
  std::uint32_t fault = 0;
  bool keeps_messages = false;
  ClientId client = 0;
  const Invocation* call = nullptr;  // it is valid until the step has been performed
  bool is_synced = false;            // a start gets only what was durable
  /// The orders of kPoints, the names of kWatch, or the delays that a link takes in turn. It is
  /// valid as long as `call`.
  const Datum* list = nullptr;
};

struct NetworkMoment {
  Position tick = 0;
  std::int64_t ms = 0;
};

struct NetworkReport {
  struct Ended {
    std::uint32_t call = 0;
    NetworkMoment at{};
    std::uint32_t node = 0;
    ApiReply reply{};
  };
  struct Send {
    NetworkMoment at{};
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::uint32_t fault = 0;
    std::string text{};
  };
  struct Receipt {
    NetworkMoment at{};
    Position sent = 0;
  };
  /// A rejected call has gone on to `node`.
  struct Passed {
    std::uint32_t call = 0;
    Position tick = 0;
    std::uint32_t node = 0;
  };
  /// A new state of a node, or the start or the end of its sync.
  struct Note {
    NetworkMoment at{};
    std::uint32_t node = 0;
    NetworkEvent::Kind kind = NetworkEvent::Kind::kState;
    std::string text{};
  };
  /// The armed point with this number was true.
  struct Fired {
    NetworkMoment at{};
    std::uint32_t node = 0;
    std::uint32_t number = 0;
  };
  /// The members of a state that the step `watch` has named, whenever they have changed.
  struct Watched {
    NetworkMoment at{};
    std::uint32_t node = 0;
    Datum fields{};
  };
  struct BrokenInvariant {
    std::uint32_t node = 0;
    std::string text{};
  };
  struct Failure {
    std::uint32_t node = 0;
    ApiReply error{};
  };

  std::vector<NetworkMoment> at{};  // of each step but Kind::kRun
  std::vector<Ended> ended{};
  std::vector<std::uint32_t> hits{};
  NetworkMoment now{};
  std::int64_t shortest_timer = 0;
  std::int64_t longest_timer = 0;
  std::uint32_t depth = 0;
  std::vector<Send> sends{};
  std::vector<Receipt> receipts{};
  std::optional<Failure> failure{};
  std::optional<std::uint32_t> storm{};
  std::vector<Passed> passed{};
  std::vector<Note> notes{};
  std::optional<BrokenInvariant> broken{};
  bool has_syncs = false;
  bool has_full_queue = false;  // that is the limit which the storm has reached
  /// How much of the run's time processes have spent starved of processor time.
  std::int64_t starved_ms = 0;
  bool has_starved_call = false;  // a call that had to succeed has failed in that time
  std::string outside_end{};      // how the process of a node was ended from outside, if one was
  /// Of a request without a response: the node whose code ran last, if the journal tells.
  std::optional<std::uint32_t> last_node{};
  std::vector<Fired> fired{};
  std::vector<Watched> watched{};

  /// No further event or step runs.
  [[nodiscard]] bool is_over() const { return failure || storm || broken; }
};

/// Messages of a smaller depth are a storm only if they fill the queue.
inline constexpr std::uint32_t kStormDepth = 8;

/// Starvation shows in a report within this time.
inline constexpr std::int64_t kStarvationLagMs = 200;

/// Whether so much starvation within `ms` may be why a call has failed.
[[nodiscard]] constexpr bool is_starved(std::int64_t starved_ms, std::int64_t ms) {
  return 10 * starved_ms > ms;
}

/// "n0"
[[nodiscard]] inline std::string node_name(std::uint32_t node) {
  return 'n' + std::to_string(node);
}

}  // namespace causalcheck
