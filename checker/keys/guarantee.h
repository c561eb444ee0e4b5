#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "checker/enum_set.h"

namespace causalcheck::keys {

/// What is judged of a store of keys; docs/spec/keys.md says when each breaks. In the order reports
/// list them. Ids that logs have too mean the same.
enum class Guarantee : std::uint8_t {
  kIntegrity,
  kOutcome,
  kReadYourWrites,
  kMonotonicReads,
  kMonotonicWrites,
  kWritesFollowReads,
  kCausal,
  kReadCommitted,
  kReadAtomic,
  kCausalConvergence,
  kCausalMemory,
  kRealTime,
  kNoLostWrites,
  kConvergence,
  kNoLostUpdates,
  kVersionOrder,
  kSnapshotIsolation,
  kSerializable,
  kStrongSessionSnapshotIsolation,  // with the order of each session
  kStrongSessionSerializable,
  kStrongSnapshotIsolation,  // with sessions and real time
  kStrictSerializable,
};
inline constexpr std::size_t kGuaranteeCount = 22;

using GuaranteeSet = EnumSet<Guarantee>;

/// What decides when nobody says what to judge.
inline constexpr GuaranteeSet kUsualGuarantees{
    Guarantee::kIntegrity,      Guarantee::kOutcome,         Guarantee::kReadYourWrites,
    Guarantee::kMonotonicReads, Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads,
    Guarantee::kCausal,         Guarantee::kReadCommitted};

/// Snapshot isolation and serializability, with their session and real-time variants.
inline constexpr GuaranteeSet kIsolationLevels{Guarantee::kSnapshotIsolation,
                                               Guarantee::kSerializable,
                                               Guarantee::kStrongSessionSnapshotIsolation,
                                               Guarantee::kStrongSessionSerializable,
                                               Guarantee::kStrongSnapshotIsolation,
                                               Guarantee::kStrictSerializable};

/// All but `causal-memory` and kIsolationLevels, which can take much longer and have to be asked
/// for.
inline constexpr GuaranteeSet kJudgedUnasked{
    Guarantee::kIntegrity,       Guarantee::kOutcome,
    Guarantee::kReadYourWrites,  Guarantee::kMonotonicReads,
    Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads,
    Guarantee::kCausal,          Guarantee::kReadCommitted,
    Guarantee::kReadAtomic,      Guarantee::kCausalConvergence,
    Guarantee::kRealTime,        Guarantee::kNoLostWrites,
    Guarantee::kConvergence,     Guarantee::kNoLostUpdates,
    Guarantee::kVersionOrder};

/// The id used in files, on the command line and in reports, and back. Parsing knows exactly these.
std::string_view to_string(Guarantee id);
std::optional<Guarantee> parse_guarantee(std::string_view text);

}  // namespace causalcheck::keys
