#pragma once

#include <memory>

#include "harness/campaign/subject.h"
#include "harness/search/search.h"

namespace causalcheck {

/// The programs of an exhaustive search as the subject of a campaign. Its seeds are their numbers,
/// from 1.
class SearchSubject : public BackendSubject {
 public:
  using BackendSubject::BackendSubject;
  [[nodiscard]] virtual SearchTally tally() = 0;
};

/// Makes the search of `scope` the subject of `options`, which outlive it. `backend` is not kept.
/// Errors: as search_every_interleaving.
[[nodiscard]] Attempt<std::shared_ptr<SearchSubject>> use_search(const SearchScope& scope,
                                                                 Backend& backend,
                                                                 CampaignOptions& options);

}  // namespace causalcheck
