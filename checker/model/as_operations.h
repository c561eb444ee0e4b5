#pragma once

#include <cstddef>
#include <vector>

#include "checker/history.h"

namespace causalcheck::model {

/// The calls of a table as the writes and reads of messages that a cascade records, so that they
/// can be annotated, stamped with clocks and exported. Verdicts come from the calls themselves.
struct TableOperations {
  History history{};
  std::vector<std::size_t> calls{};  // of each operation, as an index into History::api_calls
};

/// A read is left out unless it shows one key and names its write. That of a log shows its last
/// record. Queues and the user's own operations are left out too.
[[nodiscard]] TableOperations as_operations(const History& table);

/// `history`, or its operations if it is that of a table.
[[nodiscard]] History with_operations(History history);

}  // namespace causalcheck::model
