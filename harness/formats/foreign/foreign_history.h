#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "checker/keys/keyed_history.h"
#include "harness/support/refusal.h"

namespace causalcheck::foreign {

/// The formats of other tools' histories (docs/reference/other-tools.md).
enum class Format : std::uint8_t {
  kPlume,
  kAwdit,
  kDbcop,
  kHist,
  kJepsen,
  kPorcupine,
  kSteps,
  kCausalcheck,  // ours, judged as keys and transactions
};

/// The name used on the command line and in reports, and back. Parsing knows exactly these.
std::string_view to_string(Format format);
std::optional<Format> parse_format(std::string_view name);
/// All names, with commas between.
std::string format_names();

/// The format of `text`, told by how it begins; none when it is in none of them.
std::optional<Format> recognise(std::string_view text);
/// Whether `line`, the first one of a file, is a line of our own histories.
bool is_ours(std::string_view line);
/// Whether such a line says that the history has transactions and is one of keys alone: with a
/// "txn", or by its version where its header does not say what is kept of a topic.
bool is_of_keys_alone(std::string_view line);

/// What a file cannot say of itself and a person may.
struct ReadingOptions {
  bool versions_ascend = false;       // of two versions of a key the larger one is later
  bool begins_in_the_middle = false;  // a value that nobody wrote was there before
  std::string initial{};  // the value with which every key starts, as EDN or JSON; empty: not told
};

/// A history of another tool.
struct ForeignHistory {
  Format format = Format::kPlume;
  keys::KeyedHistory history{};
  /// When it is no history of keys, what it is and who judges it; `history` is then empty.
  std::string other_model{};
  /// The workload is one that is run to test linearizability.
  bool is_linearizability_test = false;
  /// What the recording lacks, so that it cannot be said to hold; empty when nothing.
  std::string incomplete{};
};

/// Reads `text`. One pass, no memory a line beyond what the history holds. Errors: the first line
/// that does not fit, as `line 7: expected ..., found ...`.
[[nodiscard]] Attempt<ForeignHistory> parse_foreign(std::string_view text, Format format,
                                                    const ReadingOptions& options = {});

}  // namespace causalcheck::foreign
