#include "adapters/stores/postgres/postgres_watches.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "adapters/stores/postgres/client/postgres_client.h"

namespace causalcheck {
namespace {

// A delete leaves its row, so that the writes of a key always wait for each other. What is stored
// is empty for a delete, and otherwise '=' and the value.
constexpr const char* kWriteAndNotify =
    "WITH done AS (INSERT INTO causalcheck_watched VALUES ($1, $2) "
    "ON CONFLICT (key) DO UPDATE SET value = $2) SELECT pg_notify('causalcheck', $3)::text";
constexpr const char* kReadWatched = "SELECT value FROM causalcheck_watched WHERE key = $1";
constexpr const char* kListWatched =
    "SELECT key FROM causalcheck_watched WHERE starts_with(key, $1) AND value != ''";

std::optional<std::string> stored_value(std::string_view stored) {
  return stored.empty() ? std::nullopt : std::optional(std::string(stored.substr(1)));
}

/// PostgreSQL drops a payload that a transaction repeats, so each begins with the number of its
/// step.
std::string notify_payload(std::size_t step, const std::string& key, const std::string& stored) {
  return fmt::format("{} {} {}{}", step, key.size(), key, stored);
}

WatchedChange change_in_payload(const std::string& payload) {
  const std::size_t size_at = payload.find(' ') + 1;
  const std::size_t key_at = payload.find(' ', size_at) + 1;
  const std::size_t size = std::strtoul(payload.c_str() + size_at, nullptr, 10);
  const std::size_t value_at = std::min(key_at + size, payload.size());
  return {payload.substr(key_at, size), stored_value(payload.substr(value_at))};
}

class PostgresWatchStream final : public WatchStream {
 public:
  PostgresWatchStream(PostgresConnection connection, std::string key, bool is_prefix)
      : connection_(std::move(connection)), key_(std::move(key)), is_prefix_(is_prefix) {}

  // libpq collects notifications while it waits for a result.
  Result<std::vector<WatchedChanges>> receive(Time limit) override {
    const Result<PostgresRows> asked = connection_.run("SELECT ''::text", from_now(limit));
    if (asked.has_error()) return asked.error();
    std::vector<WatchedChanges> all;
    for (const std::string& payload : connection_.take_notifications()) {
      WatchedChange change = change_in_payload(payload);
      if (is_prefix_ ? change.key.starts_with(key_) : change.key == key_) {
        all.push_back({std::move(change)});
      }
    }
    return all;
  }

 private:
  PostgresConnection connection_;
  const std::string key_;
  const bool is_prefix_;
};

class PostgresWatches final : public WatchedStore {
 public:
  PostgresWatches(const PostgresSettings& settings, PostgresNodes& nodes, PostgresWay way,
                  Runtime& runtime)
      : nodes_(nodes), runtime_(runtime), client_(settings, nodes, std::move(way), runtime) {}

  Result<std::optional<std::string>> get(const std::string& key, Time limit) override {
    const std::array<PostgresValue, 1> values = {{{key}}};
    const Result<PostgresRows> rows = client_.read(kReadWatched, values, runtime_.now() + limit);
    if (rows.has_error()) return rows.error();
    return rows->size() == 0 ? std::nullopt : stored_value(rows->bytes(0, 0));
  }

  // Rows are locked in the order of their keys, against deadlocks.
  Result<void> write(const WatchedChanges& changes, Time limit) override {
    if (changes.empty()) return {};
    WatchedChanges steps = changes;
    std::ranges::stable_sort(steps, {}, &WatchedChange::key);
    const auto work = [&steps](const PostgresClient::Run& run) {
      for (std::size_t i = 0;; ++i) {
        const std::string stored = steps[i].value ? '=' + *steps[i].value : "";
        const std::string payload = notify_payload(i, steps[i].key, stored);
        const std::array<PostgresValue, 3> values = {{{steps[i].key}, {stored}, {payload}}};
        Result<PostgresRows> done = run(kWriteAndNotify, values);
        if (done.has_error() || i + 1 == steps.size()) return done;
      }
    };
    const Result<PostgresRows> done = client_.transact(work, runtime_.now() + limit);
    if (done.has_error()) return done.error();
    return {};
  }

  Result<Datum> invoke(const Invocation& listing, Time limit) override {
    const std::array<PostgresValue, 1> values = {{{listing.arguments.at(0).text()}}};
    const Result<PostgresRows> rows = client_.read(kListWatched, values, runtime_.now() + limit);
    if (rows.has_error()) return rows.error();
    std::vector<Datum> keys;
    for (int i = 0; i < rows->size(); ++i) keys.emplace_back(std::string(rows->bytes(i, 0)));
    return Datum::of_list(std::move(keys));
  }

  Result<std::unique_ptr<WatchStream>> watch(const std::string& key, bool is_prefix, std::int64_t,
                                             Time limit) override {
    Result<PostgresConnection> connection = nodes_.take(PostgresRole::kPrimary, from_now(limit));
    if (connection.has_error()) return connection.error();
    const Result<PostgresRows> listens = connection->run("LISTEN causalcheck", from_now(limit));
    if (listens.has_error()) return listens.error();
    return std::unique_ptr<WatchStream>(
        std::make_unique<PostgresWatchStream>(*std::move(connection), key, is_prefix));
  }

 private:
  PostgresNodes& nodes_;
  Runtime& runtime_;
  PostgresClient client_;
};

}  // namespace

std::unique_ptr<WatchedStore> postgres_watches(const PostgresSettings& settings,
                                               PostgresNodes& nodes, PostgresWay way,
                                               Runtime& runtime) {
  return std::make_unique<PostgresWatches>(settings, nodes, std::move(way), runtime);
}

}  // namespace causalcheck
