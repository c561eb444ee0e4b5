#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "checker/keys/judgement.h"
#include "checker/keys/levels/commit_order.h"
#include "checker/keys/reads/sources.h"
#include "checker/keys/versions.h"

namespace causalcheck::keys {

/// Judges the guarantees of reads and transactions where some reads may show several versions.
///
/// For each guarantee it strikes out the sources that would break it, and binds a read to the last
/// one left, until nothing changes (docs/spec/keys.md, "Several sources"). One explanation of all
/// reads is enough for a guarantee to hold, because no source that is part of one is struck out: so
/// that comes first. In a long history with many such reads a source is tried against what its own
/// transaction and session know, and no longer against all reads; the answer then says so.
class SeveralSources {
 public:
  SeveralSources(const KeyedHistory& history, const Sources& sources, const Versions& versions);

  /// What is certain of who read from whom, whatever is judged.
  [[nodiscard]] const Sources& certain() const { return certain_; }
  /// Set when transactions read from each other in a circle.
  [[nodiscard]] const std::optional<Finding>& circle() const { return circle_; }

  /// When there is no circle.
  Judgement judge(Guarantee id);

 private:
  using Findings = std::vector<std::optional<Finding>>;  // by guarantee

  void find_certain();
  std::optional<Finding> violation(Guarantee id, const Sources& sources, CommitOrder& order);
  Findings violations_of_reads(GuaranteeSet ids, const Sources& sources, CommitOrder& order);
  bool strike_quickly(Guarantee id, Sources& bound, CommitOrder& order,
                      std::optional<Finding>& finding);
  bool strike_one_by_one(Guarantee id, Sources& bound, CommitOrder& order,
                         std::optional<Finding>& finding);

  const KeyedHistory& history_;
  const Versions& versions_;
  Sources certain_;
  std::optional<Finding> circle_{};
  Sources likely_;
  bool is_likely_whole_ = false;  // every read has one source in it
  Findings in_likely_{};          // for the guarantees that speak of single reads
  Findings in_certain_{};
  bool is_too_large_ = false;  // what happened before what
  std::size_t work_left_ = 0;
  std::size_t tried_ = 0;  // operations gone through to try sources one by one
  bool tried_one_by_one_ = true;
};

}  // namespace causalcheck::keys
