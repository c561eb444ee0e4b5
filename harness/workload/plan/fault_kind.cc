#include "harness/workload/plan/fault_kind.h"

#include <array>

#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

struct Row {
  std::string_view name;
  std::string_view help;
};
constexpr std::array<Row, kFaultKindCount> kRows{{
    {"delay", "a request or response is delayed, sometimes past the deadline"},
    {"drop-request", "a request never arrives, and the client gives up waiting"},
    {"drop-answer", "a request is applied and its response is lost"},
    {"late-request", "a request is applied after the client gave up and moved on"},
    {"refuse", "a connection is refused before anything was sent"},
    {"reset", "the connection dies in the middle of a response"},
    {"truncate", "the body of a response is truncated; under a cluster file, a request"},
    {"duplicate", "a request or packet arrives twice"},
    {"partition", "a client or a replica is cut off for a while, or in one direction"},
    {"flip", "a client's connection goes up and down on a short period"},
    {"offline", "a client buffers what it publishes and catches up later"},
    {"pause", "a client or a server pauses for a while"},
    {"crash", "a server dies and restarts with what it had made durable"},
    {"power-loss", "a crash that also loses unsynced data"},
    {"skew", "a client's wall clock jumps or steps back, up to a second off"},
    {"restart-client", "a client loses its state and restarts as a new incarnation"},
    {"throttle", "the simulated S3 answers 503 SlowDown"},
    {"conflict", "the simulated S3 answers a write with 409"},
    {"stale-list", "a listing of the simulated S3 lacks the newest writes; only if named"},
    {"io-error", "a file call fails with ENOSPC or EIO, or a write is short"},
    {"corruption",
     "a file is damaged while the store is down; only if named, or if the store detects it"},
    {"upgrade", "the old version stops, and the new one goes on with its files"},
    {"disk-loss", "a node comes back with an empty disk"},
    {"membership", "a node leaves the cluster, and joins it again with an empty disk"},
    {"loss", "a message between nodes never arrives"},
    {"reorder", "a message between nodes arrives after later ones"},
    {"shutdown", "a node is stopped with SIGTERM, and started again"},
    {"slow-disk", "writes and syncs of files are held back, and a crash may come first"},
    {"bad-link", "the connections between nodes are slow, held or reset"},
    {"bad-clock", "the clock of a node jumps or drifts; only if named"},
}};

}  // namespace

FaultSet all_faults() {
  FaultSet all;
  for (std::size_t i = 0; i < kFaultKindCount; ++i) all.insert(static_cast<FaultKind>(i));
  return all;
}

std::string_view to_string(FaultKind kind) { return kRows[static_cast<std::size_t>(kind)].name; }

std::string_view help_of(FaultKind kind) { return kRows[static_cast<std::size_t>(kind)].help; }

std::optional<FaultKind> parse_fault_kind(std::string_view text) {
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    if (kRows[i].name == text) return static_cast<FaultKind>(i);
  }
  return std::nullopt;
}

std::vector<std::string> names_of(FaultSet kinds) {
  std::vector<std::string> names;
  names.reserve(kinds.size());
  for (std::uint32_t i = 0; i < kinds.size(); ++i) names.emplace_back(to_string(kinds.nth(i)));
  return names;
}

std::string to_string(FaultSet kinds) { return listed(names_of(kinds)); }

FaultSet faults_of(const std::vector<std::string>& names) {
  FaultSet kinds;
  for (const std::string& name : names) {
    if (const auto kind = parse_fault_kind(name)) kinds.insert(*kind);
  }
  return kinds;
}

}  // namespace causalcheck
