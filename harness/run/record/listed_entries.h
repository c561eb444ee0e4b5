#pragma once

#include <string>
#include <vector>

#include "harness/backend.h"

namespace causalcheck {

/// An entry that a read of a whole log returned in front of the newest one.
struct ListedEntry {
  std::string reader{};  // a label of ClientInfo
  std::string topic{};
  Entry entry{};
};

/// Optional capability: a backend whose reads return whole logs. A poll reports only the newest
/// entry. The earlier ones have to agree with the rest of the run: see Recorder::record_listed.
class ReadsWholeLogs {
 public:
  virtual ~ReadsWholeLogs() = default;
  /// The entries seen since the last reset, each of them at least once. Called after the run.
  [[nodiscard]] virtual std::vector<ListedEntry> take_listed() = 0;
};

}  // namespace causalcheck
