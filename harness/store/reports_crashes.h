#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace causalcheck {

/// A failure that is the store's own doing, and so breaks `availability`.
struct StoreFailure {
  enum class Kind : std::uint8_t { kRecovery, kCrash, kHang };
  Kind kind = Kind::kCrash;
  std::string text{};  // one line: "the store did not open again: torn record"
  /// The program may have given up because of an injected fault, which the backend cannot see.
  bool may_follow_fault = false;
  /// Of a hang: only a timeout has passed, and no deadlock is proven.
  bool may_be_slow = false;
};

/// As histories name it.
constexpr std::string_view to_string(StoreFailure::Kind kind) {
  return kind == StoreFailure::Kind::kRecovery ? "failed-recovery"
         : kind == StoreFailure::Kind::kCrash  ? "store-crash"
                                               : "store-hang";
}

/// Optional power: a backend that can go down without being told to, and knows it.
class ReportsCrashes {
 public:
  virtual ~ReportsCrashes() = default;
  /// Why it went down by itself since the last reset; nullopt: it did not. A run in which it did
  /// counts as cut off: what broke stands, and what held says nothing.
  [[nodiscard]] virtual std::optional<std::string> went_down() const = 0;
  /// Whether it went down only because its adapter program exited or died of a signal.
  [[nodiscard]] virtual bool adapter_has_exited() const { return false; }
  /// Whether it went down because a user, a limit or a full disk ended one of its processes. No
  /// error of the run then counts against the store.
  [[nodiscard]] virtual bool has_ended_from_outside() const { return false; }
  /// The first failure since the last reset for which the store is to blame, and not its adapter or
  /// the machine. From any thread.
  [[nodiscard]] virtual std::optional<StoreFailure> failure() const { return std::nullopt; }
  /// How the harness has interfered with the store since the last reset, other than by a fault. A
  /// run that went wrong is then unknown.
  [[nodiscard]] virtual std::optional<std::string> interference() const { return std::nullopt; }
};

// For programs outside: what this is called there.
using Mortal = ReportsCrashes;

}  // namespace causalcheck
