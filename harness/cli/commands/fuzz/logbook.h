#pragma once

#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "harness/campaign/shards/checkpoint.h"
#include "harness/cli/commands/fuzz/fuzz_outcome.h"

namespace causalcheck::cli {

/// What `fuzz` keeps up to date while it goes on: the record of --shard and --resume, the page of
/// --html, the file of --prometheus.
class Logbook {
 public:
  /// All three outlive it.
  Logbook(const FuzzArguments& a, CampaignOptions& options, FuzzOutcome& outcome)
      : a_(a), options_(options), outcome_(outcome) {}

  /// Before anything runs. With --resume, options and outcome become those of the earlier campaign.
  /// Errors: its record cannot be read, is of another campaign or in use; none can be written.
  [[nodiscard]] Attempt<void> open();
  /// There was an earlier campaign, and nothing of it is left to do.
  [[nodiscard]] bool is_finished() { return checkpoint_ && checkpoint_->record().finished; }

  /// Whether anybody wants what `note` is told.
  [[nodiscard]] bool is_wanted() const;
  /// From any thread.
  void sample(const CampaignProgress& progress);
  /// From any thread. Returns what could not be written, unless the call before said so, too.
  [[nodiscard]] std::vector<Unwritten> note(const CampaignResult& so_far);

  /// When the outcome is there. A campaign that was cut off stays as it was last noted.
  void close();

 private:
  void update_record();

  const FuzzArguments& a_;
  CampaignOptions& options_;
  FuzzOutcome& outcome_;
  std::optional<Checkpoint> checkpoint_{};
  bool complained_ = false;
  std::mutex mutex_{};
};

}  // namespace causalcheck::cli
