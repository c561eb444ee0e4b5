#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "checker/documents/history.h"
#include "checker/verdict.h"

namespace causalcheck::documents {

/// A view that breaks a guarantee. Events, and so writes, are named by their index.
struct Finding {
  Guarantee guarantee = Guarantee::kConvergence;
  std::size_t event = 0;
  std::size_t replica = 0;
  std::string key{};                       // what is wrong in the view
  std::optional<std::size_t> write{};      // what the view goes against
  std::optional<std::size_t> through{};    // causal: the write shown, whose past `write` is in
  std::string other_key{};                 // order: stands behind `key`, and should not
  std::size_t other_replica = 0;           // convergence; itself, if it replaced a replica
  Path path{};                             // of the container that `key` is in
  std::string expected{};                  // of a counter: "7", or "5 to 9"
  std::optional<std::size_t> published{};  // the view is this one of Shown::published
  std::optional<std::size_t> earlier{};    // `other_replica` had the same edits at this event
};

struct Report {
  Verdict verdict = Verdict::kUnknown;
  std::string why{};  // of kUnknown
  /// How often each guarantee was put to the test. One that does not apply is not here.
  std::map<Guarantee, std::uint64_t> judged{};
  /// The first of each guarantee that breaks, the earliest one in front.
  std::vector<Finding> findings{};
  /// Concurrent moves left an item twice: a fact, and a fault only where `moves` is claimed.
  bool doubled_by_moves = false;

  [[nodiscard]] const Finding* finding_of(Guarantee id) const;
};

/// Judges every view of `history` as docs/spec/semantics.md says under "Documents".
/// REQUIRES: no more than kEventsMax events, where each character written counts as one; each
/// fits its container and shows its viewers_of.
[[nodiscard]] Report judge(const History& history);

}  // namespace causalcheck::documents
