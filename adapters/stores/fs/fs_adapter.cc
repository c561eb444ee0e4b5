#include "adapters/stores/fs/fs_adapter.h"

#include <utility>

#include "adapters/hosts/child/child_backend.h"
#include "adapters/hosts/child/home.h"
#include "adapters/hosts/child/housed_key_values.h"
#include "adapters/hosts/child/placement.h"
#include "adapters/stores/fs/fs_backend.h"
#include "adapters/stores/fs/fs_store.h"
#include "adapters/stores/fs/fs_values.h"
#include "adapters/stores/fs/fs_values_backend.h"

namespace causalcheck {

const AdapterKind& fs_adapter() {
  static const AdapterKind kKind = {
      "fs",
      "local files, synced before a write is acknowledged: a log, or one file per key",
      "fs[:DIR]",
      {kReadsSetting,
       kKeepsSetting,
       kExecutionSetting,
       kProcessSetting,
       kDiskSetting,
       {"files", "real|simulated", "real files, or an in-memory file system that can lose power"},
       {"sync", "both|file|folder|none", "what is synced before a write is acknowledged"}},
      &make_fs_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_fs_backend(const BackendUrl& url) {
  SettingsReader settings(url, fs_adapter());
  ObjectLogOptions options;
  options.reads = settings.reads();
  const bool keeps_latest = settings.keeps_latest();
  options.execution = settings.execution();
  const Result<Placement> placement = read_placement(url, settings);
  const bool simulated = settings.is("files", "simulated");
  constexpr FsSyncs kSyncs[] = {{true, true}, {true, false}, {false, true}, {false, false}};
  const FsSyncs syncs = kSyncs[settings.choice("sync")];
  if (simulated) settings.refuse_address();
  if (const Result<void> known = settings.finish(); known.has_error()) return known.error();
  if (placement.has_error()) return placement.error();
  if (simulated && (placement->child || options.execution == Execution::kThreads)) {
    return Error(ErrorCode::kRejected,
                 "fs: files=simulated are in this process and on its time; leave process, disk and "
                 "execution out");
  }
  if (simulated && keeps_latest) return std::unique_ptr<Backend>(SimulatedFsValues::make(syncs));
  if (simulated) return std::unique_ptr<Backend>(SimulatedFsBackend::make(syncs, options));
  ChildOptions child{url, *placement, {}, ChildPlace::kFolder, {}};
  if (placement->child && url.address.empty()) return ChildBackend::start(std::move(child));
  Result<Home> home = find_home(url, AddressOf::kFolder);
  if (home.has_error()) return home.error();
  if (placement->child) {
    child.url.address = home->store;
    child.home = std::move(home->folder);
    return ChildBackend::start(std::move(child));
  }
  if (keeps_latest) {
    Result<std::unique_ptr<FsValues>> values = FsValues::open(home->store, syncs);
    if (values.has_error()) return std::move(values).error();
    return std::unique_ptr<Backend>(std::make_unique<HousedKeyValues>(
        std::move(home->folder), *std::move(values), fs_values_options(syncs, options.execution)));
  }
  Result<std::unique_ptr<FsStore>> store =
      FsStore::open(home->store, syncs, std::move(home->folder));
  if (store.has_error()) return store.error();
  return std::unique_ptr<Backend>(std::make_unique<FsBackend>(*std::move(store), syncs, options));
}

}  // namespace causalcheck
