#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "checker/keys/by_key.h"
#include "checker/keys/judgement.h"
#include "checker/keys/keyed_history.h"
#include "checker/keys/levels/likely.h"
#include "checker/keys/levels/recent_pasts.h"
#include "checker/keys/reads/sources.h"

namespace causalcheck::keys {

class NearbyPasts;

/// Which other writers of a key count for a read of it (docs/spec/keys.md, "Cycles").
enum class Visible : std::uint8_t {
  kNothing,         // then it is only about happened-before
  kReadEarlier,     // read-committed: what the transaction had read from
  kRead,            // read-atomic where snapshots may be old: all that the transaction reads from
  kSessionAndRead,  // read-atomic: its session's earlier transactions, and all that it reads from
  kHappensBefore,   // causal-convergence
};

/// What counts for read-atomic in a store that keeps these rules.
[[nodiscard]] inline Visible visible_to_snapshots(const StoreRules& rules) {
  return rules.snapshots == Snapshots::kMayBeOld ? Visible::kRead : Visible::kSessionAndRead;
}

/// Looks for one order of all transactions in which every read shows the newest version that counts
/// for it. A level with cycles holds exactly when there is one.
///
/// It goes through the history in the likely order, as far as sessions and reads
/// allow, and notes where a read shows an older version than one that counts. The two writers are
/// then put in their right order, and it goes through the history again: until nothing is wrong, or
/// the transactions wait for each other. Every read must have one source. One pass is about linear.
/// At kHappensBefore it costs a number per session for each transaction if many reads are very
/// stale.
class CommitOrder {
 public:
  CommitOrder(const KeyedHistory& history, const Sources& sources);

  /// Whether there is such an order.
  bool exists(Visible visible);

  /// The last order that was found, of all transactions that were not aborted.
  [[nodiscard]] const std::vector<TransactionIndex>& order() const { return order_; }
  /// When there was none: transactions each of which comes before the next, or one that comes
  /// before the initial state.
  [[nodiscard]] std::vector<Step> cycle() const;
  /// The reads that the first pass found wrong, ascending. Only these can show an older version
  /// than one that happened before them.
  [[nodiscard]] std::vector<OperationIndex> suspects() const;
  /// By session, whether its place in happens-before can matter for one of suspects().
  [[nodiscard]] std::vector<char> suspect_sessions() const;

 private:
  /// `write` comes before a transaction, because `read` shows what that wrote.
  struct Edge {
    OperationIndex write = 0;
    OperationIndex read = 0;
    TransactionIndex from = 0;
    std::uint32_t next = 0;  // the next of the edges to the same transaction
  };
  struct Open {
    TransactionIndex transaction = 0;
    OperationIndex read = 0;  // the next one whose source has to be there
    std::uint32_t edge = 0;
  };
  template <Visible visible>
  bool search();
  template <Visible visible>
  bool pass();
  template <Visible visible>
  bool place(TransactionIndex transaction);
  template <Visible visible>
  void finish(TransactionIndex transaction);
  template <Visible visible>
  void check_read(TransactionIndex transaction, OperationIndex read, OperationIndex of);
  template <Visible visible>
  [[nodiscard]] bool counts(TransactionIndex writer, TransactionIndex reader) const;
  void add_edge(const Edge& edge, TransactionIndex to);
  [[nodiscard]] TransactionIndex missing(Open& open) const;
  template <Visible visible>
  void check_old_read(TransactionIndex transaction, OperationIndex read, TransactionIndex writer);
  void note_wrong(OperationIndex read, TransactionIndex writer, OperationIndex other);
  template <class Visit>
  void each_cause(TransactionIndex to, const Visit& visit) const;
  [[nodiscard]] std::vector<Step> shortest_through(TransactionIndex start, std::size_t limit) const;
  [[nodiscard]] TransactionIndex before_in_session(TransactionIndex transaction) const;

  const KeyedHistory& history_;
  const Sources& sources_;
  std::vector<TransactionIndex> likely_;
  std::vector<std::uint32_t> place_{};  // of each transaction in `order_`; kNew, kOpen
  std::vector<Open> open_{};
  std::vector<TransactionIndex> order_{};
  std::vector<OperationIndex> newest_{};     // by key: the last write of it so far
  std::vector<OperationIndex> previous_{};   // by write: the one of its key before it
  std::vector<TransactionIndex> mark_{};     // by transaction: the last one that read from it
  std::vector<OperationIndex> noted_for_{};  // by session: the last read that was older than it
  std::shared_ptr<NearbyPasts> nearby_{};    // for kHappensBefore, until it gives up
  std::optional<RecentPasts> pasts_{};       // from then on
  std::optional<ByKey> writes_{};            // of committed transactions; made when reads are old
  std::optional<ByKey> unknown_writes_{};
  std::vector<std::uint32_t> first_edge_{};  // by transaction
  std::vector<Edge> edges_{};
  std::size_t edges_after_first_pass_ = 0;
  std::vector<Edge> before_initial_state_{};
  TransactionIndex waits_for_itself_ = 0;
};

}  // namespace causalcheck::keys
