#pragma once

// The safety properties of "In Search of an Understandable Consensus Algorithm" (Ongaro and
// Ousterhout, 2014), over all states of one run. A state shows only the ends of a log, so the
// rules about entries are checked at the commit index and at the last index.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/store/network_steps.h"

namespace causalcheck {

class RaftRules {
 public:
  /// The names of the members of `state` that it needs, as a list.
  [[nodiscard]] static const Datum& fields();

  /// With `changes_members`, a node may join again with an empty disk. Unless reports are
  /// `traced`, they have no sends, and a node is taken to send in each state that it shows.
  RaftRules(std::uint32_t nodes, bool changes_members, bool is_traced)
      : nodes_(nodes), changes_members_(changes_members), is_traced_(is_traced) {}

  /// Follows one request. Returns the first state that breaks a rule, and a sentence on it.
  /// Throws AdapterMisuse for a state that lacks a member.
  [[nodiscard]] std::optional<std::pair<NetworkReport::Watched, std::string>> check(
      const std::vector<NetworkStep>& steps, const NetworkReport& report);

  /// Whether the broken rule rests on such a guess, so that only a traced run can decide it.
  [[nodiscard]] bool needs_trace() const { return needs_trace_; }

 private:
  struct Vote {
    double term = 0;
    std::optional<double> candidate{};
    bool operator==(const Vote&) const = default;
  };
  struct Entry {
    double index = 0;
    double term = 0;
  };
  struct State {
    bool leads = false;
    Vote vote{};
    Entry committed{};
    Entry last{};
  };
  struct Sent {
    Vote vote{};
    std::int64_t since_ms = 0;  // as in Node
  };
  struct Node {
    std::optional<Vote> vote{};  // of this life
    Vote saved{};                // it has sent in this one, and has had time to make it durable
    std::deque<Sent> unsaved{};  // the later ones in which it has sent, the oldest first
    std::int64_t since_ms = 0;   // of `vote`, or of the end of a pause
    std::int64_t sent_ms = -1;   // of its last send
    std::int64_t sync_ms = 1;    // the longest
    bool is_paused = false;
    bool has_failed_point = false;  // in this life, so a write of its vote may have failed
  };

  [[nodiscard]] static State state_of(const NetworkReport::Watched& watched);
  void note_step(const NetworkStep& step, std::int64_t ms);
  static void note_sent_vote(Node& node);
  void note_time(Node& node, std::int64_t ms) const;
  // Each returns its sentence, or nothing.
  [[nodiscard]] std::string check_vote(std::uint32_t id, const State& state, std::int64_t ms);
  [[nodiscard]] std::string check_commit(std::uint32_t id, const State& state);
  [[nodiscard]] std::string check_leader(std::uint32_t id, const State& state);

  std::vector<Node> nodes_;
  const bool changes_members_;
  const bool is_traced_;
  bool needs_trace_ = false;
  std::int64_t shortest_timer_ms_ = 0;
  std::map<double, std::pair<std::uint32_t, Vote>> leaders_{};      // by term
  std::map<double, std::pair<std::uint32_t, double>> committed_{};  // by index: a node, the term
  std::map<double, Entry> known_in_term_{};  // the last that a node in that term knew as committed
};

}  // namespace causalcheck
