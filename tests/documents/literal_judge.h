#pragma once

#include <cstddef>
#include <map>

#include "checker/documents/history.h"

namespace causalcheck::documents {

/// The first event at which each guarantee breaks, by the words of docs/spec/semantics.md. Slow,
/// and shares no code with the judge.
[[nodiscard]] std::map<Guarantee, std::size_t> literal_breaks(const History& history);

}  // namespace causalcheck::documents
