#include "adapters/stores/memory/memory_adapter.h"

#include <utility>

#include "adapters/stores/memory/memory_store.h"
#include "adapters/stores/memory/memory_values.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/store/object_log/object_log.h"

namespace causalcheck {

const AdapterKind& memory_adapter() {
  static const AdapterKind kKind = {
      "memory",
      "an in-memory store, the reference backend",
      "memory",
      {kReadsSetting, kKeepsSetting, kTransactionsSetting, kExecutionSetting},
      &make_memory_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_memory_backend(const BackendUrl& url) {
  SettingsReader settings(url, memory_adapter());
  settings.refuse_address();
  ObjectLogOptions options;
  options.reads = settings.reads();
  const bool keeps_latest = settings.keeps_latest();
  const TransactionSteps steps = transaction_steps(settings);
  options.execution = settings.execution();
  if (const Result<void> known = settings.finish(); known.has_error()) return known.error();
  if (const Result<void> fits = refuse_steps_of_a_log(url); fits.has_error()) return fits.error();
  if (keeps_latest) {
    auto values = std::make_unique<MemoryValues>(options.execution);
    values->tell_touches();
    return std::unique_ptr<Backend>(std::make_unique<KeyValueBackend>(
        std::move(values), KeyValueOptions{options.execution, {}, steps}));
  }
  auto store = std::make_unique<MemoryStore>(options.execution);
  store->tell_touches();
  return std::unique_ptr<Backend>(std::make_unique<ObjectLog>(std::move(store), options));
}

}  // namespace causalcheck
