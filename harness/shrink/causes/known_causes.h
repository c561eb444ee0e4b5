#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "harness/shrink/causes/repeated_failures.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Something that a script has, and that a failure may need.
struct ScriptFeature {
  enum class Kind : std::uint8_t { kOption, kOverlap, kNamespaces, kCall, kRange, kKey, kValue };
  Kind kind = Kind::kCall;
  std::string label{};   // its identity: "call get.peek", "range limit"
  std::string words{};   // for a cause; they are the same for similar keys and values
  std::string member{};  // the name of the option, or of the member of a range
  bool is_read = false;  // it is a method that only reads

  bool operator==(const ScriptFeature& other) const { return label == other.label; }
  auto operator<=>(const ScriptFeature& other) const { return label <=> other.label; }
};

/// What the failures of a campaign need, so that its later runs can meet other ones. A cause is a
/// set of features of a script: methods, options, members of ranges, and unusual keys and values.
///
/// Thread-safe.
class KnownCauses {
 public:
  enum class Avoids : std::uint8_t {
    kAlways,
    /// Only in runs of the size in which the cause has shown, and for longer each time. Leaving a
    /// method out for good would hide its other bugs.
    kForAWhile,
  };
  explicit KnownCauses(Avoids avoids = Avoids::kAlways) : avoids_(avoids) {}

  /// Takes features out of `failing` for as long as it `fails`, and notes those that remain.
  /// Returns them in words that are the same for similar keys and values; none if time ran out.
  /// `drawn` is the script from which `failing` was reduced.
  std::optional<std::string> learn(Plan failing, const CallScript& drawn,
                                   const std::function<bool(const Plan&)>& fails);
  /// Takes one feature of each avoided cause out of `plan`, if that has them all.
  void avoid(Plan& plan);

  [[nodiscard]] RepeatedFailures& repeated() { return repeated_; }

 private:
  /// How many runs avoid a cause, of those with all its features.
  struct Pause {
    std::uint32_t length = 0;
    std::uint32_t left = 0;
  };
  using PauseBySize = std::array<Pause, 3>;  // of runs with few keys, with more, and of lives

  const Avoids avoids_;
  RepeatedFailures repeated_{};
  std::mutex mutex_{};
  std::map<std::vector<ScriptFeature>, PauseBySize> causes_{};
};

}  // namespace causalcheck
