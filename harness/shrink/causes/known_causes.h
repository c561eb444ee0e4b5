#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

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
/// Thread-safe.
class KnownCauses {
 public:
  /// Takes features out of `failing` for as long as it `fails`, and notes those that remain.
  /// Returns them in words that are the same for similar keys and values; none if time ran out.
  std::optional<std::string> learn(Plan failing, const std::function<bool(const Plan&)>& fails);
  /// Takes one feature of each known cause out of `plan`, if that has them all.
  void avoid(Plan& plan) const;

 private:
  mutable std::mutex mutex_{};
  std::set<std::vector<ScriptFeature>> causes_{};
};

}  // namespace causalcheck
