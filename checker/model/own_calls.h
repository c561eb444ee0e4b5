#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "checker/model/contract.h"
#include "checker/model/model.h"

// What the check of the user's operations and the harness, which asks their model, agree on.

namespace causalcheck::model {

/// The indices of the calls that go through the model. A refused operation is among them if no
/// fault and no race can explain its refusal.
[[nodiscard]] std::vector<std::size_t> calls_of_own_model(const History& history,
                                                          const Contract& contract);

/// The index of each successful call whose result has a handle, by that handle.
[[nodiscard]] std::map<std::uint32_t, std::size_t> calls_by_handle(const History& history);

/// Those of the `known` steps that answer `asked`.
[[nodiscard]] std::vector<OwnStep> answer_to(const OwnQuestion& asked, std::vector<OwnStep> known);

/// One row of the result of ApiVerb::kModel.
[[nodiscard]] Datum recorded_step(const OwnQuestion& asked, const OwnStep& step,
                                  const History& history);
/// Answers from those rows. `history` outlives the result.
[[nodiscard]] OwnModel recorded_model(const History& history);

}  // namespace causalcheck::model
