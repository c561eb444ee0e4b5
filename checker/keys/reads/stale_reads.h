#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "checker/keys/by_key.h"
#include "checker/keys/judgement.h"
#include "checker/keys/levels/happens_before.h"
#include "checker/keys/reads/seen_versions.h"
#include "checker/keys/reads/sources.h"
#include "checker/keys/versions.h"

namespace causalcheck::keys {

/// Judges the guarantees that speak of single reads: read-your-writes, monotonic-reads,
/// monotonic-writes, writes-follow-reads and causal (docs/spec/keys.md). Each breaks when a read
/// shows an older version than one that counts for it; they differ in what counts.
///
/// It goes through each session in program order and keeps what its next read has to know.
class StaleReads {
 public:
  StaleReads(const KeyedHistory& history, const Sources& sources, HappensBefore& order,
             const Versions& versions);

  /// For each of `ids` the first read that breaks it, at the place of its id. With `suspects`,
  /// ascending, only these reads can show a version that another transaction replaced.
  std::vector<std::optional<Finding>> find(GuaranteeSet ids,
                                           const std::vector<OperationIndex>* suspects = nullptr);

  /// Binds each read with several sources, of which only one does not break `id`, to that one in
  /// `bound`. `finding` is set when a read has none left. Whether any was bound.
  bool bind(Guarantee id, Sources& bound, std::optional<Finding>& finding);

 private:
  struct Reader {
    SessionIndex session = 0;
    TransactionIndex transaction = 0;
    OperationIndex read = 0;
  };
  template <class Visit>
  void walk(const Visit& visit);
  void enter();
  void note_read(OperationIndex read, OperationIndex of);

  /// What `read` breaks `id` with, when it shows `shown`.
  std::optional<Finding> breaks(Guarantee id, const Reader& at, OperationIndex shown) const;
  [[nodiscard]] std::optional<Finding> came_back(const Reader& at, OperationIndex shown) const;
  [[nodiscard]] bool is_wrong_alone(const Reader& at, OperationIndex shown) const;
  [[nodiscard]] bool comes_after(const Reader& at, OperationIndex write) const;
  [[nodiscard]] bool is_known(TransactionIndex writer) const;
  [[nodiscard]] bool older(const Reader& at, OperationIndex shown, OperationIndex than) const;

  // The newer version that counts, or kNoOperation.
  [[nodiscard]] OperationIndex own_write(const Reader& at, OperationIndex shown) const;
  [[nodiscard]] OperationIndex known_write(const Reader& at, OperationIndex shown) const;
  [[nodiscard]] OperationIndex newest_of(const Reader& at, std::span<const OperationIndex> writes,
                                         OperationIndex shown) const;
  [[nodiscard]] OperationIndex write_before(const Reader& at, SessionIndex session,
                                            TransactionIndex end, OperationIndex shown) const;
  [[nodiscard]] OperationIndex replaced_before(const Reader& at, OperationIndex begin,
                                               OperationIndex end, OperationIndex shown) const;
  [[nodiscard]] OperationIndex read_before(const Reader& at, SessionIndex session,
                                           OperationIndex end, OperationIndex shown) const;

  const KeyedHistory& history_;
  const Sources& sources_;
  HappensBefore& order_;
  const Versions& versions_;
  ByKey committed_;
  ByKey unknown_;
  std::optional<ByKey> replaced_{};  // where the store numbers versions
  ByKey reads_;
  /// Of each write that and those of its session before it the one with the highest number. Empty
  /// when the store numbers nothing.
  std::vector<OperationIndex> highest_{};
  std::optional<SeenVersions> seen_{};

  // Of the session that is walked through.
  HappensBefore::Row known_{};
  bool saw_future_ = false;                      // this transaction read its own later write
  std::vector<TransactionIndex> read_here_{};    // whom this transaction has read from
  std::vector<SessionIndex> met_{};              // whose writes it has read
  std::vector<TransactionIndex> met_authors_{};  // by session: the last transaction read from
  std::vector<OperationIndex> met_writes_{};     // by session: the end of what it had read then
  std::vector<OperationIndex> own_{};  // by key: the place after this session's last write
};

}  // namespace causalcheck::keys
