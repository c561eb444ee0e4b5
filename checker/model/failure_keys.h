#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "checker/call_failure.h"
#include "checker/history.h"

namespace causalcheck::model {

/// The keys that a failure of a table is about. Its report and its shrinking both look first at the
/// calls that may reach them.
class FailureKeys {
 public:
  /// `call` is involved in the failure.
  void add(const Invocation& call);

  /// False only if `call` names its keys, and none of them is one of these.
  [[nodiscard]] bool may_be_reached_by(const Invocation& call) const;

 private:
  // A call of many keys is wrong about one that another involved call names alone, if there is one.
  std::set<Datum> named_alone_{};
  std::set<Datum> named_together_{};
};

/// The model blames the latest write, even if that has no known outcome. This is then the last
/// acknowledged write to the keys of `failure`, which the store did owe.
[[nodiscard]] std::optional<std::size_t> owed_write(const Failure& failure, const History& history);

}  // namespace causalcheck::model
