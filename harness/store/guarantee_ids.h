#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/declaration.h"
#include "checker/documents/history.h"
#include "checker/keys/guarantee.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// The three checkers. That of logs checks every run of a backend, also of a key-value store; that
/// of keys the histories of other tools; that of documents the runs of sync engines.
enum class CheckerKind : std::uint8_t { kLogs, kKeys, kDocuments };

/// One row of the table of guarantee ids: what each checker calls it, if it knows it.
struct GuaranteeId {
  std::string_view id{};
  std::optional<Guarantee> of_logs{};
  std::optional<keys::Guarantee> of_keys{};
  std::optional<documents::Guarantee> of_documents{};

  [[nodiscard]] bool is_known_to(CheckerKind checker) const;
};

/// Every id that some checker knows, each once.
[[nodiscard]] const std::vector<GuaranteeId>& guarantee_ids();

/// The ids that `checker` knows, with commas between, for messages.
[[nodiscard]] std::string guarantee_ids_of(CheckerKind checker);

/// What the value of `--claim` or `--levels` asks for.
struct GuaranteeList {
  std::vector<GuaranteeId> named{};
  bool all = false;
  bool offered = false;
};

/// Parses ids, "all" and "offered", separated by commas. "linearizable" stands for real-time.
/// Errors: an id that nobody knows, or that `checker` does not; "offered" for any checker but that
/// of logs.
[[nodiscard]] Attempt<GuaranteeList> parse_guarantee_list(std::string_view list,
                                                          CheckerKind checker);

}  // namespace causalcheck
