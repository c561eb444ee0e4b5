#pragma once

#include <optional>
#include <span>

#include "harness/api_store.h"
#include "harness/store/table/open_store.h"

namespace causalcheck {

/// The reference of a table in this process. At most one is open.
class ReferenceModel {
 public:
  ReferenceModel() = default;
  ~ReferenceModel() { close(); }
  ReferenceModel(const ReferenceModel&) = delete;
  ReferenceModel& operator=(const ReferenceModel&) = delete;

  /// As OffersApi::step_model. Throws what the reference throws, except ApiRejected.
  [[nodiscard]] Datum steps(const OpenApiStore& store, bool begins_anew,
                            std::span<const Invocation> calls, const Datum& choices);
  /// Opens a new reference of `table`, and returns the list of its verbs.
  [[nodiscard]] Datum open(const ApiTable& table);
  void close();

 private:
  std::optional<ApiTable> table_{};
};

}  // namespace causalcheck
