#pragma once

#include <vector>

namespace causalcheck {

/// While it lives, SIGINT, SIGTERM and SIGHUP only set `process_is_interrupted`, so that a campaign
/// can remove its keys and folders. The destructor then ends the process by that signal. Another
/// one, two seconds later, ends it at once. Signals that the program handles or ignores stay its
/// own.
class StopSignals {
 public:
  StopSignals();
  ~StopSignals();
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;

 private:
  std::vector<int> caught_{};
};

}  // namespace causalcheck
