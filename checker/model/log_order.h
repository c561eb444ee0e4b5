#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "checker/model/log_topics.h"

namespace causalcheck::model {

/// Happened-before among the calls of a log: P1 between the calls of one client, and P2 from a
/// commit to each read that shows one of its records.
class LogOrder {
 public:
  /// `history` outlives this object.
  LogOrder(const History& history, const Contract& contract, const std::vector<LogTopic>& topics);

  /// The promises of the store by which `later` has to take account of `witness`, a successful
  /// commit or read. The session guarantees come first. kModel stands for those without a name.
  [[nodiscard]] std::vector<Guarantee> promises_between(std::size_t witness,
                                                        std::size_t later) const;
  /// The shortest way by P1 and P2, with both its ends. Empty if there is none.
  [[nodiscard]] std::vector<std::size_t> chain(std::size_t commit, std::size_t read) const;
  /// Whether `call` is a final read, which is repeated until the replicas agree.
  [[nodiscard]] bool is_final(std::size_t call) const { return call > settle_; }

 private:
  void find_pasts();

  const History& history_;
  const std::vector<ApiCall>& calls_;
  const bool sees_latest_;
  const bool is_causal_;
  const std::size_t settle_;
  std::map<std::size_t, std::vector<std::size_t>> commits_shown_{};  // by read
  /// A vector clock for each call: by client, the end of its last call that happened before.
  std::vector<std::vector<Position>> pasts_{};
};

}  // namespace causalcheck::model
