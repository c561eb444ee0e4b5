#pragma once

#include <memory>
#include <string>

#include "harness/key_value_store.h"

/// Opens the example engine in `folder`. The environment variable ENGINE_BUG switches a bug on:
/// no-sync, no-directory-sync, torn-tail, compaction-race, cache-race, dropped-tombstone,
/// half-record, retried-sync, no-checksum, half-created, new-checksum, short-read, unsynced-growth
/// or small-index.
std::unique_ptr<causalcheck::KeyValueStore> make_bitcask(const std::string& folder);
