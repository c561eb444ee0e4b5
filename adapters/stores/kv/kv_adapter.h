#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/kv/kv_store.h"
#include "harness/api_store.h"
#include "harness/backend.h"
#include "harness/key_value_store.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// The worst that an acknowledged change survives under a setting.
enum class KvSurvives : std::uint8_t {
  kNeither,      // a kill of the process may take it
  kProcessKill,  // a loss of power may take it
  kPowerLoss,
};

/// One value of the setting that decides how durable a store is.
struct KvDurability {
  std::string_view value{};  // as the URL has it
  KvSurvives survives = KvSurvives::kPowerLoss;
  /// What it does not survive may damage what was there before, too, so that what is read then may
  /// be anything.
  bool may_corrupt = false;
};

/// A kind of store that KvLog makes a log of, and KeyValueBackend a plain store.
struct KvKind {
  std::string_view name{};     // as URLs begin
  std::string_view setting{};  // of durability
  std::vector<KvDurability> values{};
  /// Opens the store in `folder`, made if it is not there, with `values[index]`.
  /// Errors: kUnavailable, with the folder and the reason.
  Result<std::unique_ptr<KvStore>> (*open)(const std::string& folder, std::size_t index) = nullptr;
  /// For kinds that keep their options beside the data: makes an empty store in `folder` with those
  /// of the one in `theirs`, which is only read; none where there is none.
  /// Errors: kUnavailable, when they cannot be read or taken.
  Result<void> (*make_like)(const std::string& folder, const std::string& theirs) = nullptr;
  /// Which settings it has, with the same `values`. Without it: reads, execution, process, disk and
  /// `setting`.
  const AdapterKind* adapter = nullptr;
  /// The same store with plain keys, as `open`, for `keeps=latest`; none: it is a log alone.
  Result<std::unique_ptr<KeyValueStore>> (*open_values)(const std::string& folder,
                                                        std::size_t index) = nullptr;
  /// The same store with its whole API, for `api=on`; none: it has no such setting.
  ApiTable (*open_api)(ApiEnvironment& environment) = nullptr;
};

/// A log or, with `keeps=latest`, plain keys in a store of `kind`: `NAME:FOLDER` makes one in that
/// folder, and leaves what is there as it is (find_home); without FOLDER it is in a temporary one.
///
/// Errors: kRejected for settings that are not known, kUnavailable when the store cannot be opened.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_kv_backend(const KvKind& kind,
                                                               const BackendUrl& url);

}  // namespace causalcheck
