#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>

#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Keeps a failure that ends run after run from hiding the others. Thread-safe.
///
/// The suspects of a failure are the kinds of fault and the families of keys that all its runs have
/// had. While it ends many of the runs that have any, most runs leave one of them out. If such
/// a run fails in the same way, that one was innocent, and is no suspect any more. This needs no
/// further runs, so it also works where a run takes half a minute.
class RepeatedFailures {
 public:
  /// After each drawn run. `fingerprint` is that of its failure, and empty if it had none.
  void note(const Plan& plan, const std::string& fingerprint);

  /// `options` without the faults that the run of `seed` is to leave out.
  [[nodiscard]] PlanOptions with_fewer_faults(PlanOptions options, std::uint64_t seed);
  /// Whether `plan` should not run, because it has keys that its seed is to leave out. Other keys
  /// in their place might be none that the store takes.
  [[nodiscard]] bool has_keys_to_leave_out(const Plan& plan);

  /// The suspects that runs have left out, each with the number of those: "the fault crash".
  [[nodiscard]] std::map<std::string, std::uint64_t> drawn_less() const;

 private:
  struct Failure {
    std::set<std::string> suspects{};
    std::uint64_t runs = 0;
    std::uint64_t runs_with_suspects = 0;  // since it first showed
  };

  [[nodiscard]] std::set<std::string> left_out_by(std::uint64_t seed) const;

  mutable std::mutex mutex_{};
  std::map<std::string, Failure> failures_{};
  std::set<std::string> avoidable_{};  // the suspects that some run has not had
  std::map<std::string, std::uint64_t> runs_without_{};
};

}  // namespace causalcheck
