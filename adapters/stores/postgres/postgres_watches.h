#pragma once

#include <memory>

#include "adapters/stores/postgres/client/postgres_nodes.h"
#include "harness/store/table/watched_store.h"

namespace causalcheck {

/// Makes the table of `postgres_watches` in a server that was started for it.
inline constexpr const char* kMakeWatchedTable =
    "CREATE TABLE IF NOT EXISTS causalcheck_watched (key text PRIMARY KEY, value text)";

/// Plain keys, each write of which is announced by NOTIFY in its transaction. A watch is a
/// connection that listens. All but `way` outlive the result.
[[nodiscard]] std::unique_ptr<WatchedStore> postgres_watches(const PostgresSettings& settings,
                                                             PostgresNodes& nodes, PostgresWay way,
                                                             Runtime& runtime);

}  // namespace causalcheck
