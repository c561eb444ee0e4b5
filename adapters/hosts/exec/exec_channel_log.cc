// What an ExecChannel keeps of its child's standard error.
#include <mutex>
#include <string>

#include "adapters/hosts/exec/exec_channel.h"
#include "harness/store/output_marks.h"

namespace causalcheck {

void ExecChannel::begin_log() {
  const std::lock_guard lock(mutex_);
  if (child_ == nullptr || find_report()) return;
  child_->begin_log();
  static_cast<void>(find_report());  // it notices if the file was truncated
}

void ExecChannel::mark_output(std::string_view mark) {
  const std::lock_guard lock(mutex_);
  if (child_ != nullptr) write_mark(mark, child_->errors_file());
}

ServerLog ExecChannel::log() const {
  const std::lock_guard lock(mutex_);
  return {"adapter", command_, {}, child_ == nullptr ? std::string() : child_->log(), true};
}

}  // namespace causalcheck
