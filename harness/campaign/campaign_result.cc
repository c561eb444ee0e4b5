// What follows from the results and the progress of a campaign.
#include <string>
#include <utility>
#include <vector>

#include "harness/campaign/campaign.h"
#include "harness/support/text/words.h"

namespace causalcheck {

std::vector<std::string> FoundViolation::folders() const {
  std::vector<std::string> all{folder, shrunk_folder};
  if (shrunk_comes_first()) std::swap(all.front(), all.back());
  std::erase(all, std::string());
  return all;
}

double CampaignProgress::events_per_second() const {
  const double seconds = seconds_of(elapsed);
  return seconds > 0 ? static_cast<double>(events) / seconds : 0;
}

}  // namespace causalcheck
