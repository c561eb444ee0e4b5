#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "checker/history.h"

namespace causalcheck {

/// A view as a member is told of it. Members go by ClientInfo::id.
struct GroupView {
  std::uint64_t number = 0;
  std::vector<ClientId> members{};
};

/// A message that a member has sent, and the number of the view that it was in.
struct GroupSend {
  std::string payload{};
  std::uint64_t view = 0;
};

/// Optional power: a feed whose clients are the members of a group with views. Its runs are judged
/// view by view (docs/spec/semantics.md, "Groups"). No call may wait; on threads they come while
/// other clients are in theirs.
class ViewReporter {
 public:
  virtual ~ViewReporter() = default;
  /// The views that `client` installed before it had delivered more than `received` of the messages
  /// that Session::receive hands over. Each view once, in order, with growing numbers.
  [[nodiscard]] virtual std::vector<GroupView> take_views(ClientId client,
                                                          std::uint64_t received) = 0;
  /// What was sent since the last call. Asked after each drain.
  [[nodiscard]] virtual std::vector<GroupSend> take_sends() = 0;
  /// Who is stuck in a change of view. Asked after each drain.
  [[nodiscard]] virtual std::vector<ClientId> stalled_members() const = 0;
};

}  // namespace causalcheck
