#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "harness/sync/run.h"

namespace causalcheck::documents {

/// How a guarantee fared in one run or many.
struct Tally {
  std::uint64_t judged = 0;
  std::uint64_t runs_judged = 0;
  std::uint64_t runs_broken = 0;
  [[nodiscard]] Verdict verdict() const;
};
using Tallies = std::map<Guarantee, Tally>;

/// `earlier` with one more run.
[[nodiscard]] Tallies tallied(const Report& report, Tallies earlier = {});

/// What many runs come to.
struct Campaign {
  /// `asked` are the faults that have to strike before anything holds.
  explicit Campaign(const Faults& asked);

  /// Counts `run`. True when it fails in a way in which none before it did.
  bool add(const Run& run);
  [[nodiscard]] Verdict verdict() const;
  /// What keeps runs in which nothing broke from holding; else empty.
  [[nodiscard]] std::string why_unknown() const;

  std::uint64_t runs = 0;
  std::uint64_t events = 0;
  std::uint64_t broke = 0;
  std::uint64_t doubled_by_moves = 0;  // runs
  Tallies guarantees{};
  std::map<Fault, std::uint64_t> fired{};
  std::string error{};      // of the engine
  std::string cut_short{};  // by what
};

}  // namespace causalcheck::documents
