#pragma once

#include <optional>

#include "checker/model/contract.h"
#include "checker/model/model.h"

// Decides which errors of a table's calls count against its store.

namespace causalcheck::model {

/// A store may refuse a list of more keys, or a transaction of more steps, with an error of its
/// own.
inline constexpr std::size_t kUsualListMax = 1200;
/// It may fail a longer value with any error.
inline constexpr std::size_t kUsualValueBytesMax = 1U << 20U;

/// Of a text or of bytes; otherwise 0.
[[nodiscard]] std::size_t bytes_in(const Datum& value);
[[nodiscard]] bool has_huge_value(const Invocation& call);

/// The kind of the fault that a true result of `buggify` is.
inline constexpr const char* kBuggifyFault = "buggify";

[[nodiscard]] inline bool is_cut(const FaultWindow& fault) {
  return fault.kind == "crash" || fault.kind == "power-loss";
}

/// The first call that is wrong whatever the state: one with an error that nothing explains, or an
/// invariant that does not hold.
[[nodiscard]] std::optional<Failure> first_broken_call(const History& history,
                                                       const Contract& contract);

// These four take the index of a call.
/// Whether the call itself or earlier ones entitle the store to raise an error.
[[nodiscard]] bool may_refuse(std::size_t index, const History& history);
/// Stores limit the size of a write, and only the usual sizes are tried before the runs.
[[nodiscard]] bool is_huge_write(std::size_t index, const History& history);
/// Whether more has been written by then than in a short run.
[[nodiscard]] bool may_be_full(std::size_t index, const History& history);
/// The same, and the code of its error says that the store is full.
[[nodiscard]] bool has_filled_store(std::size_t index, const History& history);

/// Whether an injected fault may have made a correct program give up after its last answer.
[[nodiscard]] bool may_fault_explain_end(const History& history, bool is_in_folder);

/// Whether the store was closed before the call at `index` had ended, and has not been opened
/// since.
[[nodiscard]] bool meets_closed_store(std::size_t index, const History& history);

/// The position from which a read that shows an unanswered write rules out the older versions.
/// Until the last restart, such a write may show and then be lost, since it was never synced. A
/// linearizable store with durable writes has no such excuse.
[[nodiscard]] Position reads_fix_writes_from(const History& history, const Contract& contract);

/// Whether `fault` makes file calls fail, or damages a file.
[[nodiscard]] bool harms_disk(const FaultWindow& fault);

/// Whether a correct store may refuse all calls from some fault of `history` on. In a folder, a
/// true point may stand for an error of the disk.
[[nodiscard]] bool may_stop_for_good(const History& history);

}  // namespace causalcheck::model
