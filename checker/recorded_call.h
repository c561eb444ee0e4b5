#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace causalcheck {

/// A value that was sent to a store, or that it returned.
struct RecordedValue {
  /// All of it, or the start of one that is long or is not UTF-8.
  std::string text{};
  std::uint64_t bytes = 0;
  std::string digest{};  // empty if `text` is all of it
  /// Of a value that the harness made: its kind, from which it can be made again. Empty for a plain
  /// one that is stored whole.
  std::string shape{};
  bool operator==(const RecordedValue&) const = default;
};

/// What a call does to one key.
enum class StepAction : std::uint8_t { kGet, kPut, kDelete };

struct RecordedStep {
  StepAction action = StepAction::kGet;
  std::string key{};  // as the store received it
  /// What was written, or what was returned. None: nothing.
  std::optional<RecordedValue> value{};
  bool operator==(const RecordedStep&) const = default;
};

/// One call as the store received and answered it. Checkers read the operations that it stands for:
/// one for each step, the first of which has the same client and start.
struct RecordedCall {
  std::string method{};  // "put", "list", "reopen", ...
  std::string client{};  // its label; empty for a final read
  std::uint64_t start = 0;
  std::uint64_t end = 0;  // 0: it never returned
  std::vector<RecordedStep> steps{};
  std::optional<RecordedValue> expected{};  // of a putIf
  std::uint64_t ttl_ms = 0;                 // of a putExpiring
  /// Of a listing: the run's keys as the store returned them, in its order and with repeats.
  std::optional<std::vector<std::string>> listed{};
  std::string node{};           // that answered, if known
  std::string error{};          // empty if it succeeded
  bool is_unexplained = false;  // no injected fault accounts for `error`
  bool operator==(const RecordedCall&) const = default;
};

}  // namespace causalcheck
