#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace causalcheck {

/// Optional power of a Backend: its adapter is a program that speaks the exec protocol. What its
/// author has to read is said in the words of docs/spec/exec-protocol.md.
class SpeaksExec {
 public:
  virtual ~SpeaksExec() = default;
  /// Whether the program said itself where it keeps order, and did not leave that to the default.
  [[nodiscard]] virtual bool declares_scope() const { return false; }
  /// The optional methods that its store lacks, each with a method of a similar name that it has.
  [[nodiscard]] virtual std::map<std::string, std::string> near_misses() const { return {}; }

  /// What the next runs try to reproduce. An expected end of the program is not printed. With
  /// kHang, a call of the whole API gets a fraction of a second, so what they find has to be
  /// confirmed.
  enum class Expected : std::uint8_t { kNoFailure, kError, kHang };
  virtual void expect(Expected) {}

  /// What the program says about gaps in its test.
  struct Gaps {
    bool is_strict = false;
    std::vector<std::string> untested{};       // that its author accepts
    std::vector<std::string> store_methods{};  // all that its store has, whether served or not
  };
  [[nodiscard]] virtual Gaps gaps() const { return {}; }
};

}  // namespace causalcheck
