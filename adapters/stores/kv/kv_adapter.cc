#include "adapters/stores/kv/kv_adapter.h"

#include <optional>
#include <utility>

#include "adapters/hosts/child/api_child.h"
#include "adapters/hosts/child/child_backend.h"
#include "adapters/hosts/child/home.h"
#include "adapters/hosts/child/housed_key_values.h"
#include "adapters/hosts/child/placement.h"
#include "adapters/stores/kv/kv_log.h"
#include "harness/store/key_value/transaction_steps.h"

namespace causalcheck {
namespace {

/// What is left to rely on where `worst` takes acknowledged changes: their positions are taken
/// again, and every order and every promise rests on those.
std::optional<GuaranteeSet> offers_of(const KvDurability& durability, KvSurvives worst) {
  if (durability.survives >= worst) return std::nullopt;
  if (durability.may_corrupt) return GuaranteeSet{Guarantee::kOutcome};
  return GuaranteeSet{Guarantee::kOutcome, Guarantee::kIntegrity};
}

}  // namespace

Result<std::unique_ptr<Backend>> make_kv_backend(const KvKind& kind, const BackendUrl& url) {
  SettingsReader settings =
      kind.adapter == nullptr ? SettingsReader(url) : SettingsReader(url, *kind.adapter);
  if (kind.open_api != nullptr && settings.is(kApiSetting, "on"))
    return start_api_child(url, kind.open_api);
  KvLogOptions options;
  options.reads = settings.reads();
  const bool has_values = kind.open_values != nullptr;
  const bool keeps_latest = has_values && settings.keeps_latest();
  const TransactionSteps steps =
      has_values ? transaction_steps(settings) : TransactionSteps::kWhole;
  options.execution = settings.execution();
  std::vector<std::string_view> values;
  for (const KvDurability& durability : kind.values) values.push_back(durability.value);
  const std::size_t index = settings.choice(kind.setting, values);
  const Result<Placement> placement = read_placement(url, settings);
  if (const Result<void> known = settings.finish(); known.has_error()) return known.error();
  if (const Result<void> fits = refuse_steps_of_a_log(url); fits.has_error()) return fits.error();
  if (placement.has_error()) return placement.error();
  options.offers = offers_of(
      kind.values[index], placement->loop_disk ? KvSurvives::kPowerLoss : KvSurvives::kProcessKill);
  ChildOptions child{url, *placement, options.offers};
  if (placement->child && url.address.empty()) return ChildBackend::start(std::move(child));
  Result<Home> home = find_home(url, AddressOf::kFolder);
  if (home.has_error()) return home.error();
  if (home->folder && !url.address.empty() && kind.make_like != nullptr) {
    const Result<void> made = kind.make_like(home->store, url.address);
    if (made.has_error()) return made.error();
  }
  if (placement->child) {
    child.url.address = home->store;
    child.home = std::move(home->folder);
    return ChildBackend::start(std::move(child));
  }
  if (keeps_latest) {
    Result<std::unique_ptr<KeyValueStore>> plain = kind.open_values(home->store, index);
    if (plain.has_error()) return std::move(plain).error();
    return std::unique_ptr<Backend>(std::make_unique<HousedKeyValues>(
        std::move(home->folder), *std::move(plain),
        KeyValueOptions{options.execution, options.offers, steps}));
  }
  Result<std::unique_ptr<KvStore>> store = kind.open(home->store, index);
  if (store.has_error()) return store.error();
  return std::unique_ptr<Backend>(
      std::make_unique<KvLog>(std::move(home->folder), *std::move(store), options));
}

}  // namespace causalcheck
