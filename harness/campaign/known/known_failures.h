#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/history.h"
#include "checker/verdict.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// A kind of violation that a team has accepted for a while.
struct KnownFailure {
  std::string fingerprint{};
  std::string until{};  // "2027-03-31": the last day on which it is accepted
  std::string reason{};
  bool is_over = false;    // that day is past: it counts as any other
  std::uint64_t runs = 0;  // that showed it
  /// If the line may accept other bugs too: what it has accepted in its lowest seed. Else empty.
  std::string example{};
  std::uint64_t example_seed = 0;
  /// Adds what another job or shard has seen of the same line.
  void merge(const KnownFailure& other);
  /// "known until 2027-03-31: the cache may lag"
  [[nodiscard]] std::string text() const;
};

/// Reads a file of them: a line each with fingerprint, last day and reason. Empty lines, and what
/// follows a # at the beginning of a line, say nothing. `today` is such a day.
/// Errors: the first line that does not fit, by its number, and what to write.
[[nodiscard]] Attempt<std::vector<KnownFailure>> parse_known_failures(std::string_view text,
                                                                      std::string_view today);
/// The same of the file at `path`, as of today (UTC). Errors name the path, too.
[[nodiscard]] Attempt<std::vector<KnownFailure>> read_known_failures(const std::string& path);

/// Takes out of `report` what is known and still accepted, and counts the run for each of these.
/// Every other violation stands, also one of the same guarantee. A guarantee that broke only in
/// known ways does not apply then, and its reason says so. Judgement::known marks both cases.
void accept_known(std::vector<KnownFailure>& known, Report& report);
/// The same for a run of `seed`, whose violations `say` puts into words for KnownFailure::example.
void accept_known(std::vector<KnownFailure>& known, Report& report, std::uint64_t seed,
                  const std::function<std::string(const Violation&)>& say);

/// A warning with its example for each line that has one.
[[nodiscard]] std::string broad_warnings(const std::vector<KnownFailure>& known);

/// The lines that would make a file of `known` accept all that breaks in `report`, until 30 days
/// from now. Each says as its reason what happened.
[[nodiscard]] std::string lines_to_accept(const Report& report, const History& history);
/// The same, with the sentence for each violation from `say`.
[[nodiscard]] std::string lines_to_accept(const Report& report,
                                          const std::function<std::string(const Violation&)>& say);
/// Appends those of `more` whose fingerprint `lines` lacks. Runs of one kind may break further
/// guarantees, and each of those needs its line.
void add_lines_to_accept(const std::string& more, std::string& lines);

/// Whether its last day is past by now (UTC).
[[nodiscard]] bool has_expired(const KnownFailure& known);

}  // namespace causalcheck
