#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "adapters/hosts/exec/exec_backend.h"

namespace causalcheck {

/// Finds out whether the table of a new cluster reaches data that the test did not write.
///
/// A server may keep its data outside {data}, and an adapter may connect to another server. A
/// listing shows such data. Where none can, the probe leaves marks, and looks for them in the next
/// cluster. That also shows whether the first one saves files of the user when it stops. Its calls
/// are harmless, and it passes over those that fail, since runs report them.
class ClusterProbe {
 public:
  /// `program` serves a new cluster, and is not yet declared disposable. The first cluster is
  /// probed with each choice of options, and later ones with the defaults. With `always_marks` it
  /// leaves marks even in an empty cluster. Returns why the cluster is not disposable, or nothing.
  [[nodiscard]] std::string look_into(ExecBackend& program, const RunInfo& run, bool always_marks);
  /// Whether the answer needs another cluster, which has to be looked into before any run.
  [[nodiscard]] bool awaits_next_cluster() const { return awaits_next_cluster_; }

 private:
  using Choices = std::map<std::string, std::uint32_t>;

  [[nodiscard]] bool has_kept_a_mark(ExecBackend& program, const RunInfo& run);

  std::vector<std::pair<Choices, Datum>> marks_{};
  bool has_probed_choices_ = false;
  bool awaits_next_cluster_ = false;
};

/// Why a cluster is not disposable if a value of an earlier one is in it.
inline constexpr const char* kDataOutliveClusters = "a value outlived the removal of {data}";

/// Errors: the table has no harmless write, and its store does not answer a read yet.
[[nodiscard]] Result<void> try_harmless_read(ExecBackend& program, const RunInfo& run);

}  // namespace causalcheck
