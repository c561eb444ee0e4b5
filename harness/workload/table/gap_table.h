#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace causalcheck {

/// What a campaign may leave untested, beside the methods and options without a decided result.
/// gap_table.cc has the id, text and advice of each, from which scripts/tables writes the manual's
/// list.
enum class Gap : std::uint8_t {
  kMethod,
  kLongValues,
  kUnusualValues,
  kRefusedKeys,
  kManyKeys,
  kEmptyLists,
  kLongLists,
  kRepeatedKeys,
  kInvertedRanges,
  kPutCounters,
  kMomentOfExpiry,
  kLongTtls,
  kLostValues,
  kEffectOfExpire,
  kExpiryInHandle,
  kRefusedStep,
  kUnlistedMethod,
  kRedelivery,
  kFullCache,
  kConcurrentClose,
  kCausalOrder,
  kAtomicity,
  kConvergenceOfOperations,
  kUnreadReplica,
  kValuesOfMethod,
  kResultOfInvariant,
  kUnreadableKeys,
  kWritingTransactions,
  kTransactionsUnderLongFaults,
  kVetoedKeys,
  kRemovalOfKeys,
  kIgnoredTurns,
  kSecondStore,
  kExactReplay,
  kForbiddenFault,
  kPoint,
  // The rest are hints: the store does not promise them, or the chosen mode cannot reach them.
  kUnprefixedKeys,
  kFillingOfSharedStore,
  kPathKeys,
  kByteKeys,
  kLargeValues,
  kSharedRead,
  kOtherVerbsOfHandle,
  kRemovalOfOperations,
  kEvictedKeys,
  kOrderOfNotifications,
  kDuplicatesAfterFault,
  kHalfDoneOperations,
  kFaultsInUpgrade,
  kDyingClients,
  kCommittedOffsets,
  kReplication,
  kWriteCycles,
  kLargerStore,
  kLongerRuns,
  kProgressDuringFaults,
  kProgressAfterFaults,
  kProgressAfterDiskError,
  kWritesAtEveryConnection,
  kReadsBeforeSync,
  kBulkWrites,
  kMovingClients,
  kUnreachedPoint,
  kLongestTimer,
  kPassingTime,
};

/// The reason for each thing that was not tested, as Coverage::left_out has them.
using GapReasons = std::map<std::string, std::string>;

/// `subject` is the method or family of a gap that has one.
[[nodiscard]] std::string gap_text(Gap gap, std::string_view subject = {});
/// `detail` completes its advice. The first reason for a gap stays.
void note_gap(GapReasons& reasons, Gap gap, std::string_view subject = {},
              std::string_view detail = {});

/// The id by which a user declares the gap with this text: "long-lists".
[[nodiscard]] std::string gap_name(const std::string& text);
/// Whether a strict campaign holds without that declaration.
[[nodiscard]] bool is_only_a_hint(const std::string& text);

}  // namespace causalcheck
