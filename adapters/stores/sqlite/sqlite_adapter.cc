#include "adapters/stores/sqlite/sqlite_adapter.h"

#include <optional>
#include <utility>

#include "adapters/hosts/child/api_child.h"
#include "adapters/hosts/child/child_backend.h"
#include "adapters/hosts/child/home.h"
#include "adapters/hosts/child/housed_key_values.h"
#include "adapters/hosts/child/placement.h"
#include "adapters/stores/sqlite/sqlite_api.h"
#include "adapters/stores/sqlite/sqlite_backend.h"
#include "adapters/stores/sqlite/sqlite_values.h"

namespace causalcheck {
namespace {

/// What is left to rely on where a loss of power takes acknowledged rows: their ids are taken
/// again, and every order and every promise rests on those. None: everything.
std::optional<GuaranteeSet> offers_on_a_disk_without_power(const SqliteOptions& options) {
  if (keeps_all_without_power(options)) return std::nullopt;
  if (options.synchronous == SqliteSynchronous::kOff) return GuaranteeSet{Guarantee::kOutcome};
  return GuaranteeSet{Guarantee::kOutcome, Guarantee::kIntegrity};
}

/// A backend in this process, in the file of `options`; `home` goes with it.
Result<std::unique_ptr<Backend>> opened(const SqliteOptions& options, bool keeps_latest,
                                        TransactionSteps steps,
                                        std::optional<TemporaryFolder> home) {
  if (keeps_latest) {
    Result<std::unique_ptr<KeyValueStore>> values = open_sqlite_values(options);
    if (values.has_error()) return std::move(values).error();
    return std::unique_ptr<Backend>(std::make_unique<HousedKeyValues>(
        std::move(home), *std::move(values), KeyValueOptions{options.execution, {}, steps}));
  }
  Result<std::unique_ptr<SqliteBackend>> backend = SqliteBackend::open(options, std::move(home));
  if (backend.has_error()) return backend.error();
  return std::unique_ptr<Backend>(*std::move(backend));
}

}  // namespace

const AdapterKind& sqlite_adapter() {
  static const AdapterKind kKind = {
      "sqlite",
      "rows of an SQLite database: a log, or one row per key",
      "sqlite[:FILE]",
      {kReadsSetting,
       kKeepsSetting,
       kTransactionsSetting,
       kExecutionSetting,
       kProcessSetting,
       kDiskSetting,
       kApiSetting,
       {"synchronous", "full|off|normal|extra", "what survives a power loss (PRAGMA synchronous)"},
       {"journal", "wal|delete", "PRAGMA journal_mode; by default that of FILE"}},
      &make_sqlite_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_sqlite_backend(const BackendUrl& url) {
  SettingsReader settings(url, sqlite_adapter());
  if (settings.is(kApiSetting, "on")) return start_api_child(url, &sqlite_api);
  SqliteOptions options;
  options.reads = settings.reads();
  const bool keeps_latest = settings.keeps_latest();
  const TransactionSteps steps = transaction_steps(settings);
  options.execution = settings.execution();
  constexpr SqliteSynchronous kSynchronous[] = {SqliteSynchronous::kFull, SqliteSynchronous::kOff,
                                                SqliteSynchronous::kNormal,
                                                SqliteSynchronous::kExtra};
  options.synchronous = kSynchronous[settings.choice("synchronous")];
  options.journal = settings.is("journal", "wal") ? SqliteJournal::kWal : SqliteJournal::kDelete;
  const Result<Placement> placement = read_placement(url, settings);
  if (const Result<void> known = settings.finish(); known.has_error()) return known.error();
  if (const Result<void> fits = refuse_steps_of_a_log(url); fits.has_error()) return fits.error();
  if (placement.has_error()) return placement.error();
  if (url.address == ":memory:") {
    return Error(
        ErrorCode::kRejected,
        "sqlite: each connection to :memory: has a database of its own; name a file, or leave "
        "the address out for a temporary one");
  }
  ChildOptions child{url, *placement, {}};
  if (placement->loop_disk) child.offers = offers_on_a_disk_without_power(options);
  if (placement->child && url.address.empty()) return ChildBackend::start(std::move(child));
  Result<Home> home = find_home(url, AddressOf::kFile);
  if (home.has_error()) return home.error();
  options.file = home->store;
  if (home->folder && !url.address.empty()) {
    Result<SqliteFormat> theirs = read_sqlite_format(url.address);
    if (theirs.has_error()) return theirs.error();
    options.pragmas = std::move(theirs->pragmas);
    if (!url.settings.contains("journal")) options.journal = theirs->journal;
  }
  if (!placement->child) return opened(options, keeps_latest, steps, std::move(home->folder));
  // The child finds the file made.
  const Result<SqliteConnection> made = open_sqlite_database(options);
  if (made.has_error()) return made.error();
  child.url.address = home->store;
  child.url.settings["journal"] = name_of(options.journal);
  child.home = std::move(home->folder);
  return ChildBackend::start(std::move(child));
}

}  // namespace causalcheck
