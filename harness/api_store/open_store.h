#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "checker/invocation.h"
#include "harness/api_store.h"
#include "harness/files/temporary_folder.h"

namespace causalcheck {

/// The store of one run in this process, with its handles. Thread-safe.
class OpenApiStore final : private ApiEnvironment {
 public:
  using Make = std::function<ApiTable(ApiEnvironment&)>;

  /// `make` outlives this object. Throws what it throws.
  OpenApiStore(const Make& make, std::map<std::string, std::uint32_t> options);

  /// As OffersApi::api_offer, without `owned`.
  [[nodiscard]] Datum offer() const;
  [[nodiscard]] const ApiTable& table() const { return *table_; }
  [[nodiscard]] ApiReply call(const Invocation& call);

 private:
  struct Handle {
    std::shared_ptr<ApiTable> table{};  // null for a message
    Datum message{};
    bool can_move = true;
  };

  [[nodiscard]] Datum draw(const std::string& name, const std::vector<Datum>& choices) override;
  [[nodiscard]] const std::string& folder() override;
  [[nodiscard]] double now_ms() const override;

  /// None if the call is skipped.
  [[nodiscard]] std::optional<Datum> perform(const Invocation& call);
  [[nodiscard]] std::optional<Datum> on_handle(const Invocation& call);
  [[nodiscard]] std::optional<Datum> on_table(const ApiTable& table, const Invocation& call);
  [[nodiscard]] std::shared_ptr<ApiTable> table_of(const Datum& space);
  [[nodiscard]] Datum drain();

  const Make& make_;
  const std::map<std::string, std::uint32_t> options_;
  std::map<std::string, Datum> drawn_{};  // the choices of each option
  std::optional<TemporaryFolder> folder_{};
  std::atomic<double> moved_ms_{0};
  std::shared_ptr<ApiTable> table_{};
  std::mutex mutex_{};  // guards the next two
  std::map<Datum, std::shared_ptr<ApiTable>> namespaces_{};
  std::map<double, Handle> handles_{};
};

/// The function for `call` in `table`: its way, or the first one. Null if there is none.
[[nodiscard]] const std::function<Datum(const ApiTable::Arguments&)>* function_for(
    const ApiTable& table, const Invocation& call);

}  // namespace causalcheck
