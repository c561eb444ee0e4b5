#pragma once

#include <string>
#include <vector>

#include "harness/campaign/corpus.h"
#include "harness/support/refusal.h"

// What --corpus names is a folder, or a bucket: s3://HOST:PORT/BUCKET, with /FOLDER or without.
// Many machines may use either at once: each entry is a file of its own, and none is ever removed.
namespace causalcheck::cli {

/// The folder that has the entries of `place`. For a bucket it is a copy, made below `out`.
/// Errors: the address does not fit; the bucket cannot be read.
[[nodiscard]] Attempt<std::string> fetch_corpus(const std::string& place, const std::string& out);

/// Adds `entries` to the corpus at `place`, and returns where they are.
/// Errors: they cannot be written. What a bucket did not take is kept below `out`.
[[nodiscard]] Attempt<std::vector<std::string>> store_in_corpus(
    const std::string& place, const std::string& out, const std::vector<CorpusEntry>& entries);

}  // namespace causalcheck::cli
