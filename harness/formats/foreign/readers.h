#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/keys/history_builder.h"
#include "harness/formats/foreign/forms.h"
#include "harness/support/refusal.h"

namespace causalcheck::foreign {

/// What a reader finds in a file.
struct Recording {
  keys::HistoryBuilder builder{};
  keys::StoreRules rules{};
  std::vector<keys::FinalRead> final_reads{};
  /// Set when the file is no history of keys, and then the rest of it is not read: what it is, and
  /// who judges that.
  std::string other_model{};
  /// Larger values are later, says the file.
  bool versions_ascend = false;
  /// What kind of workload a Jepsen history has, whether its operations succeeded or not.
  bool has_transactions = false;
  bool has_compare_and_set = false;
  /// The whole history, where the reader converted one of ours; the members above are then unused.
  std::optional<keys::KeyedHistory> converted{};
  std::string incomplete{};  // as of ForeignHistory
};

// One reader a format (docs/reference/other-tools.md), each in a file of its own. Errors: the first
// line that does not fit, with what was expected.

[[nodiscard]] Attempt<void> read_plume(std::string_view text, Recording& recording);
[[nodiscard]] Attempt<void> read_awdit(std::string_view text, Recording& recording);
[[nodiscard]] Attempt<void> read_dbcop(std::string_view text, Recording& recording);
[[nodiscard]] Attempt<void> read_hist(std::string_view text, Recording& recording);
/// One map a line, or all in one list; EDN or JSON.
[[nodiscard]] Attempt<void> read_jepsen(std::string_view text, Recording& recording);
/// Lines of a log, `INFO  jepsen.util - 3 :ok :read 4`, with anything in front of the process.
[[nodiscard]] Attempt<void> read_jepsen_log(std::string_view text, Recording& recording);
/// Where a line of such a log says :invoke, :ok, :fail or :info behind a process; npos: nowhere.
[[nodiscard]] std::size_t jepsen_type_in(std::string_view line);
/// Whether the header of a history of ours says what is kept of a topic.
[[nodiscard]] bool says_what_is_kept(const std::vector<Form>& header);
/// Our own lines, of which "txn" groups some to transactions. Errors: also a history of a feed.
[[nodiscard]] Attempt<void> read_own(std::string_view text, Recording& recording);
/// Reads and writes of a step in an object each: {"ops":[{"session":0,"reads":{},"writes":{}}]}
[[nodiscard]] Attempt<void> read_steps(std::string_view text, Recording& recording);

}  // namespace causalcheck::foreign
