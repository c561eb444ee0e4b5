#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "checker/keys/appends/appends.h"
#include "checker/keys/isolation/dependency_graph.h"
#include "checker/keys/reads/sources.h"
#include "checker/keys/reads/writes_by_value.h"
#include "checker/keys/versions.h"

namespace causalcheck::keys {

/// A history and the indexes from which its isolation levels are judged.
struct IndexedHistory {
  const KeyedHistory& history;
  const Sources& sources;
  const WritesByValue& writes;
  const Appends& appends;
  const Versions& versions;
};

/// Which order of transactions a level adds to their dependencies.
enum class Ordered : std::uint8_t { kNot, kBySession, kByRealTime };

/// Which edges a graph gets. It always has the ww edges.
struct GraphShape {
  bool atomic = false;  // serializability; else snapshot isolation
  Ordered ordered = Ordered::kNot;
  bool write_read = true;
  bool read_write = true;
};

/// What is certain about the order of each key's versions at snapshot isolation and above.
///
/// A transaction that reads a key and writes it, appends to it or writes it on a condition installs
/// the very next version. So the versions of a key fall into chains: one starts at the initial
/// state, and one at each blind write. Only the order of the chains is open.
class VersionChains {
 public:
  /// The source that is assumed for reads that have several: a write or source::kInitialState.
  using Bindings = std::map<OperationIndex, OperationIndex>;
  /// Whether a write that may be retried takes effect once, or is left out with all reads of it.
  enum class Retried : std::uint8_t { kOnce, kLeftOut };

  struct Chain {
    KeyIndex key = 0;
    OperationIndex first = source::kInitialState;
    OperationIndex last = source::kInitialState;
  };

  VersionChains(const IndexedHistory& indexed, const Bindings& bindings, Retried retried);

  /// A violation that needs no cycle. If there is one, nothing else here is complete.
  [[nodiscard]] const std::optional<Finding>& fault() const { return fault_; }
  /// Two transactions that replaced the same version.
  [[nodiscard]] const std::optional<Finding>& lost_update() const { return lost_update_; }
  /// By transaction: it committed, or its outcome is unknown and something shows its writes.
  [[nodiscard]] const std::vector<char>& counts() const { return counts_; }
  /// The chain of the initial state of key k is at index k.
  [[nodiscard]] const std::vector<Chain>& chains() const { return chains_; }
  /// Reads and conditions with several sources and no binding, ascending. They have no edges.
  [[nodiscard]] const std::vector<OperationIndex>& open_reads() const { return open_reads_; }

  /// Whether the read or condition `at` is content with `version`.
  [[nodiscard]] bool fits(OperationIndex at, OperationIndex version) const;
  /// Replaces `found` by the versions that `at` may have seen.
  void find_sources(OperationIndex at, std::vector<OperationIndex>& found) const;

  /// The read by which the first transaction of the ww edge `step` saw the version that it
  /// replaced, if only that puts its version before the other one. Else kNoOperation.
  [[nodiscard]] OperationIndex read_behind(const Step& step) const;

  /// The rw edge `step` says that its read missed a later version. If that version counts as later
  /// only because the writer of the one that was read never saw it, and it was committed first,
  /// then that writer lost an update, and the read was right.
  [[nodiscard]] std::optional<Finding> lost_update_behind(const Step& step) const;

  /// The certain edges. Its last nodes are those of readers_of().
  [[nodiscard]] DependencyGraph graph(const GraphShape& shape) const;
  /// The extra node that follows all readers of the last version of `chain`.
  [[nodiscard]] DependencyGraph::Node readers_of(const DependencyGraph& graph,
                                                 std::uint32_t chain) const {
    return static_cast<DependencyGraph::Node>(graph.node_count() - chains_.size() + chain);
  }
  /// Adds the edges that follow when chain `earlier` is before `later`.
  void order(DependencyGraph& graph, std::uint32_t earlier, std::uint32_t later,
             std::uint32_t choice, bool read_write = true) const;

 private:
  /// The operation `by` saw `version`.
  struct Observation {
    OperationIndex by = 0;
    OperationIndex version = 0;
  };
  /// What one transaction has done to a key so far.
  struct Access {
    TransactionIndex transaction = kInitialState;
    OperationIndex write = kNoOperation;
    OperationIndex read = kNoOperation;
    std::optional<Observation> seen{};
  };

  [[nodiscard]] TransactionIndex transaction_of(OperationIndex at) const {
    return indexed_.sources.transaction_of[at];
  }
  [[nodiscard]] bool is_left_out(TransactionIndex t) const {
    return retried_ == Retried::kLeftOut && !indexed_.history.settled(t);
  }
  [[nodiscard]] Value value_seen(OperationIndex at) const;
  /// The index of a version in `next_` and `chain_of_`.
  [[nodiscard]] std::size_t slot(KeyIndex key, OperationIndex version) const {
    return version == source::kInitialState ? indexed_.history.operations.size() + key : version;
  }
  void add_transaction(TransactionIndex t);
  void add_read(OperationIndex at, Access& access);
  void add_version(OperationIndex write, const Access& access);
  std::optional<Observation> observe(OperationIndex at);
  [[nodiscard]] Finding without_source(OperationIndex at) const;
  void link_chains();
  void order_by_revisions();

  const IndexedHistory& indexed_;
  const Bindings& bindings_;
  Retried retried_;
  std::vector<char> counts_;
  std::vector<TransactionIndex> to_add_{};
  std::vector<Access> accesses_;  // by key
  std::vector<OperationIndex> candidates_{};
  std::vector<Observation> reads_{};
  std::vector<OperationIndex> open_reads_{};
  std::vector<Observation> replacements_{};  // `by` is the write of the next version
  std::vector<Observation> next_;  // by version: who saw it, and wrote which version in its place
  std::vector<std::uint32_t> chain_of_{};  // by version
  std::vector<Chain> chains_{};
  std::vector<std::pair<OperationIndex, OperationIndex>> numbered_{};  // ordered by revisions
  std::optional<Finding> fault_{};
  std::optional<Finding> lost_update_{};
};

}  // namespace causalcheck::keys
