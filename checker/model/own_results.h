#pragma once

#include <utility>
#include <vector>

#include "checker/model/contract.h"

namespace causalcheck::model {

/// An id that the user's model has made up, and the one that the store made up in the same call.
/// The second is null if that call had no response.
using IdPair = std::pair<Datum, Datum>;

/// `data` with the second id of a pair wherever it has the first.
[[nodiscard]] Datum with_other_ids(const Datum& data, const std::vector<IdPair>& ids);

/// Whether `call` has returned what the user's model expects. Listings may differ in their order
/// and form, as far as their verb allows. An id of the model stands for that of the store.
[[nodiscard]] bool is_expected_result(const ApiCall& call, const Datum& expected,
                                      const std::vector<IdPair>& ids, const Contract& contract);

}  // namespace causalcheck::model
