#pragma once

#include <optional>
#include <set>
#include <string>

#include "harness/run/run.h"
#include "harness/shrink/scripts/contract_bounds.h"
#include "harness/workload/plan/call_script.h"

namespace causalcheck {

/// What a smaller run has to show to count as the same failure.
///
/// One bug has several fingerprints: a lost write is a stale read after two puts, and a missing
/// value after one. So by default any violation with the same symptom will do: a write is not
/// there, or a value is one that nobody wrote. Other violations and errors go by their fingerprint.
class Symptom {
 public:
  /// `kind` is the fingerprint of a violation in `report`, or else of an unexplained error. With
  /// `is_exact`, no other fingerprint will do.
  Symptom(std::string kind, const Report& report, const History& history, bool is_exact);

  /// For runs so slow that guesses have to do. Those have few calls, and of a table the model then
  /// reports a lost write that a guarantee of sessions has named.
  void accept_wrong_results() { takes_wrong_results_ = group_ == Group::kWriteIsNotThere; }

  [[nodiscard]] bool is_shown_by(const RunResult& run) const;
  /// The violation that shows it; null if there is none, or if it is an error.
  [[nodiscard]] const Violation* violation_in(const Report& report) const;
  /// Whether the store's contract allows the calls of `history`. Otherwise its failure shows
  /// nothing.
  [[nodiscard]] bool is_legal(const History& history) const { return bounds_.contain(history); }
  /// Whether a run that shows it would be reported as another bug: the store has failed in another
  /// place, or a new kind of failure comes first.
  [[nodiscard]] bool is_other_bug(const Report& report, const History& history) const;
  /// The fingerprint of that violation, or of the error.
  [[nodiscard]] std::string fingerprint_in(const Report& report) const;
  /// Whether a read returned a value that nobody wrote.
  [[nodiscard]] bool is_foreign_value() const { return group_ == Group::kForeignValue; }
  /// False if `script` lacks the write or the read that this takes.
  [[nodiscard]] bool is_possible_in(const CallScript& script) const;
  /// Sets ScriptEntry::is_involved by a run of `script` that shows it.
  void mark(const History& history, const Report& report, CallScript& script) const;

 private:
  enum class Group : std::uint8_t {
    kWriteIsNotThere,
    kForeignValue,
    kWrongResult,
    kStoreFailed,
    kOther,
    kError
  };
  [[nodiscard]] Group group_of(const Violation& violation) const;

  std::string kind_;
  Group group_ = Group::kError;
  bool is_exact_;
  bool is_of_keys_;
  ContractBounds bounds_;
  bool takes_wrong_results_ = false;
  bool is_only_store_failure_ = false;
  std::string failed_at_{};  // the top frame of the store's failure
};

/// The operations that `violation` names, and the writes of the messages that they name.
[[nodiscard]] std::set<OperationIndex> involved_operations(const History& history,
                                                           const Violation& violation);

}  // namespace causalcheck
