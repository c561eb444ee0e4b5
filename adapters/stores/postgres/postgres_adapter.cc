#include "adapters/stores/postgres/postgres_adapter.h"

#include <utility>

#include "adapters/stores/postgres/started_postgres_backend.h"
#include "harness/store/table/watched_store.h"

namespace causalcheck {

const AdapterKind& postgres_adapter() {
  static const AdapterKind kKind = {
      "postgres",
      "rows of a PostgreSQL database, in the order of their commits; a primary and a standby",
      "postgres[ql][://[USER@]HOST[:PORT][,HOST[:PORT]][/DATABASE]]",
      {kReadsSetting,
       kKeepsSetting,
       kWatchesSetting,
       {"read", "primary|standby|any",
        "the server that serves reads; any alternates between standby and primary"},
       {"synchronous_commit", "on|off|local|remote_write|remote_apply",
        "what a commit waits for before it is acknowledged"},
       {"isolation", "read-committed|repeatable-read|serializable",
        "with keeps=latest: the isolation level"},
       {"condition", "where|select",
        "with keeps=latest: how a conditional write checks the value: in its WHERE, or by a SELECT "
        "before it"},
       {"standby", "0|1", "whether a standby is also started; 1 if another setting needs it"},
       {"sync_state", "sync|async", "whether the primary waits for its standby at all"},
       {"failover", "restart|promote",
        "after the primary crashes: restart it, or promote the standby"},
       {"lag", "LOW..HIGH", "replication lag in milliseconds", "0", "0..1000"},
       {"fsync", "on|off", "whether anything is forced to the disk"},
       kDiskSetting,
       {"sslmode", "MODE",
        "of your server, as in libpq: disable, allow, prefer, require, verify-ca or verify-full"},
       {"sslrootcert", "FILE", "the certificate authorities to trust, as PEM"},
       {"sslcert", "FILE", "the client's certificate, as PEM"},
       {"sslkey", "FILE", "the client's private key, as PEM"},
       {"channel_binding", "MODE", "as in libpq: disable, prefer or require"}},
      &make_postgres_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_postgres_backend(const BackendUrl& url) {
  const Result<PostgresSettings> settings = read_postgres_settings(url);
  if (settings.has_error()) return settings.error();
  if (!settings->addresses.empty()) {
    Result<std::unique_ptr<PostgresBackend>> backend = PostgresBackend::connect(*settings);
    if (backend.has_error()) return backend.error();
    return std::unique_ptr<Backend>(*std::move(backend));
  }
  Result<std::unique_ptr<StartedPostgresBackend>> backend =
      StartedPostgresBackend::start(*settings);
  if (backend.has_error()) return backend.error();
  return std::unique_ptr<Backend>(*std::move(backend));
}

}  // namespace causalcheck
