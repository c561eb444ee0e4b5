#pragma once

#include <functional>
#include <optional>
#include <string>

#include "harness/campaign/shards/campaign_record.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck {

/// The record of a running campaign in its output folder. `merge` reads it, and a later campaign
/// continues from it.
class Checkpoint {
 public:
  enum class Mode : std::uint8_t {
    kReplace,  // start over
    kResume,   // continue it; the result of a finished one stands
    /// Continue it if it is unfinished and fits, else start over. What a search does by default.
    kResumeUnfinished,
  };
  using Say = std::function<void(const std::string&)>;

  /// The record is named record_name(options) if `for_merge`. Otherwise it is a search's own file,
  /// which `merge` ignores and which is removed when the search ends. `options` outlives this.
  Checkpoint(CampaignOptions& options, bool for_merge, Say say);

  /// Before the first run. Where it resumes, it sets `earlier`, the first seed and the strategy of
  /// the options. A stale record is replaced, with a message.
  /// Errors: the record cannot be written; with kResume, it is damaged, in use or of another
  /// campaign.
  [[nodiscard]] Attempt<void> open(CampaignRecord asked, Mode mode);
  /// Saves the progress. The caller may change the record's corpus and samples first.
  [[nodiscard]] Attempt<void> save(const CampaignResult& so_far);
  /// Saves the end. A campaign that was cut off stays as it was last saved.
  [[nodiscard]] Attempt<void> close(const CampaignResult& result);

  [[nodiscard]] CampaignRecord& record() { return record_; }
  [[nodiscard]] const std::string& path() const { return path_; }
  /// The path if the next campaign will continue from it, else empty.
  [[nodiscard]] std::string left_to_resume() const;

 private:
  [[nodiscard]] Attempt<void> lock();
  [[nodiscard]] Attempt<CampaignRecord> read_own() const;
  void resume(CampaignRecord there);

  CampaignOptions& options_;
  const bool for_merge_;
  const Say say_;
  std::string path_{};
  FileDescriptor lock_{};
  CampaignRecord record_{};
  std::optional<CampaignResult> earlier_{};
};

/// Empties the record that an earlier campaign left for this shard, so that it gives no verdict
/// when this one dies before its first run. Errors: it cannot be written.
[[nodiscard]] Attempt<void> invalidate_record(const CampaignOptions& options);

/// Marks that record as unfinished because the subject does not start now, and keeps its runs.
/// Errors: it cannot be written.
[[nodiscard]] Attempt<void> mark_not_started(const CampaignOptions& options,
                                             const std::string& why);

}  // namespace causalcheck
