#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "adapters/hosts/disk/file_call.h"

namespace causalcheck {

/// "fsync of", "rename to": what stands before the name of the call's file.
[[nodiscard]] std::string call_name(const FileCall& call);

/// Names and counts the sites of one node's file calls (harness/faults/file_sites.h).
class SiteLog {
 public:
  /// By site, the most calls that one stretch of its phase has had.
  using Counts = std::map<std::string, std::uint64_t>;

  /// Later calls belong to `phase`. If it is empty they have no site.
  void enter(std::string_view phase);
  /// Counts `call`, which concerns the folder's file `name`, and returns its site.
  [[nodiscard]] std::string note(const FileCall& call, std::string_view name);
  [[nodiscard]] std::uint64_t calls() const { return calls_; }
  [[nodiscard]] const Counts& counts() const { return most_; }

 private:
  std::string phase_{};
  std::uint64_t calls_ = 0;
  Counts in_phase_{};
  Counts most_{};
};

}  // namespace causalcheck
