#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "checker/history.h"
#include "harness/backend.h"
#include "harness/run/schedule/backoff.h"

namespace causalcheck {

/// The acknowledged writes of one topic: they tell a listing of it that is whole from one that came
/// too early.
class AwaitedWrites {
 public:
  explicit AwaitedWrites(const BackendDeclaration& declared)
      : lists_all_(!keeps_only_latest(declared.promises)),
        deletes_vanish_(deletes_read_as_nothing(promises_of(declared))) {}

  /// A write was acknowledged. `payload` outlives this object. `called` and `answered` are counted
  /// over all writes.
  void add(std::string_view payload, std::uint64_t called, std::uint64_t answered,
           bool is_delete = false) {
    const bool vanishes = is_delete && deletes_vanish_;
    lists_all_ = lists_all_ && !vanishes;
    writes_.push_back({payload, called, answered, vanishes});
  }

  /// Whether nothing is missing in `listed`: no write, or, where a topic lists only what survived,
  /// one that no other replaced for certain; that may be a delete, which left nothing.
  [[nodiscard]] bool are_in(const std::vector<Entry>& listed) const;

 private:
  struct Write {
    std::string_view payload{};
    std::uint64_t called = 0;
    std::uint64_t answered = 0;
    bool vanishes = false;
  };
  bool lists_all_;
  bool deletes_vanish_;
  std::vector<Write> writes_{};
};

/// Whether `listed` has the writes of unknown outcome to `topic` that some client has read, as far
/// as no later write can have replaced them. One that is missing would count as rolled back.
[[nodiscard]] bool has_what_was_read(const std::vector<Entry>& listed, const History& history,
                                     TopicId topic);

/// What `list` answers once that `is_whole`, or when `until` has come, or the first error.
template <class List, class IsWhole>
[[nodiscard]] Result<std::vector<Entry>> list_until(Runtime& runtime, Time until, List list,
                                                    IsWhole is_whole) {
  Backoff backoff;
  while (true) {
    Result<std::vector<Entry>> listed = list();
    if (listed.has_error() || is_whole(*listed) || !backoff.sleep(runtime, until)) return listed;
  }
}

}  // namespace causalcheck
