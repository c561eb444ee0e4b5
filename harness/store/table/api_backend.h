#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "harness/api_store.h"
#include "harness/store/server_logs.h"

namespace causalcheck {

/// A backend that answers the request `probe` of the exec protocol.
class ProbesStores {
 public:
  virtual ~ProbesStores() = default;
  /// Whether a second store does not see a key of the first.
  [[nodiscard]] virtual bool makes_separate_stores() const = 0;
};

struct ServedTable {
  GuaranteeSet claims{};
  bool is_in_folder = true;
  /// The harness has the offer from an earlier process, so hello opens no store to find it out.
  bool is_offer_known = false;
  Time lag_max{};  // as in BackendDeclaration
  /// Set if the store starts processes: their output in the last run.
  std::function<std::vector<ServerLog>()> logs{};
};

/// As `make_api_backend`.
[[nodiscard]] Result<std::unique_ptr<Backend>> api_backend_here(MakeApiTable make,
                                                                const ServedTable& served);

/// The backend of a process whose store is in `folder`, or if that is empty in memory. It makes no
/// store before it is reset or asked for its offer, which throws AdapterMisuse for a table that is
/// not valid.
[[nodiscard]] std::unique_ptr<Backend> api_backend_in(std::string folder, MakeApiTable make,
                                                      const ServedTable& served);

}  // namespace causalcheck
