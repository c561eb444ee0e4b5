#pragma once

#include <string_view>

namespace causalcheck {

/// Optional power of a Backend: its adapter is a program that speaks the exec protocol. What its
/// author has to read is said in the words of docs/exec-protocol.md.
class SpeaksExec {
 public:
  virtual ~SpeaksExec() = default;
  /// Whether the program said itself where it keeps order, and did not leave that to the default.
  [[nodiscard]] virtual bool declares_scope() const { return false; }
};

}  // namespace causalcheck
