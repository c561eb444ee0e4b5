#include "adapters/folder/store_test.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapters/folder/folder_store.h"
#include "adapters/folder/hosted_store.h"
#include "harness/testing/stop_signals.h"

namespace causalcheck {

FaultList::FaultList(std::initializer_list<FaultKind> kinds)
    : words(kinds.size() == 0 ? "none"
                              : fmt::format("{}", fmt::join(names_of(FaultSet(kinds)), ","))) {}

void expect_store_holds(const MakeApiTable& make, const StoreOptions& options, const char* file,
                        int line) {
  HostedStore store(make, options, file, line);
  if (is_store_child()) return;
  const StopSignals signals;
  store.expect_holds();
  store.report_rest();
}

}  // namespace causalcheck
