#pragma once

#include <string>

#include "checker/documents/judge.h"
#include "harness/sync/campaign.h"

/// Words for people. They count events from 1, and hold nothing that a terminal would obey.
namespace causalcheck::documents {

/// "A1", "k0=A1"
[[nodiscard]] std::string entry_text(const Entry& entry, Shape shape);
/// "[A1 B1]", "{k0=A1}"
[[nodiscard]] std::string view_text(const View& view, Shape shape);
/// "A inserts A1 at 0"
[[nodiscard]] std::string event_text(const Event& event, const History& history);
/// What is wrong, in one sentence.
[[nodiscard]] std::string sentence(const Finding& finding, const History& history);

/// "judged 12 times, in 3 runs"
[[nodiscard]] std::string tally_text(const Tally& tally);
/// A line for each guarantee.
[[nodiscard]] std::string tallies_text(const Tallies& tallies);
/// What is said of Report::doubled_by_moves.
inline constexpr const char* kDoubledByMoves =
    "Concurrent moves left an item twice. That is a violation only if `moves` is claimed.";

/// A sentence for each finding, and the events with the replicas side by side.
[[nodiscard]] std::string story(const History& history, const Report& report);
/// The verdict, each guarantee, and the story: where something breaks, or `always`.
[[nodiscard]] std::string explain(const History& history, const Report& report, bool always);

}  // namespace causalcheck::documents
