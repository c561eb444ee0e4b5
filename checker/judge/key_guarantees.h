#pragma once

#include <vector>

#include "checker/history.h"
#include "checker/keys/judgement.h"
#include "checker/verdict.h"

namespace causalcheck {

/// Checks with the key checker those of `ids` that `report` has no reason against yet: real-time
/// where slots do not order versions, causal-memory, convergence and version-order. What could not
/// be decided goes into `report.why`.
void judge_as_keys(const History& history, GuaranteeSet ids, Report& report);

/// The last read of each topic by each client that stayed to the end, if it was called after the
/// last write had ended. A client whose last operation failed may not have got to its final reads.
[[nodiscard]] std::vector<OperationIndex> final_reads_of_clients(const History& history);

/// Records that `id` breaks by `violation`.
void record_break(Judgement& judgement, Guarantee id, Violation violation);

/// Takes over an answer of the key checker other than kBreaks. `judgement.judged` says how often
/// the guarantee could have broken; where that is 0 it does not hold, for the reason `idle`.
void take_answer(const keys::Judgement& found, std::string_view idle, Judgement& judgement,
                 Report& report);

}  // namespace causalcheck
