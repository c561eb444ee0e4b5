#include "adapters/stores/sqlite/sqlite_values.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/sqlite/sqlite_connection.h"
#include "adapters/stores/sqlite/sqlite_writer.h"
#include "harness/key_value_transactions.h"
#include "harness/run/schedule/backoff.h"

namespace causalcheck {
namespace {

constexpr const char* kTables =
    "CREATE TABLE IF NOT EXISTS causalcheck_values ("
    "  key TEXT PRIMARY KEY, value BLOB NOT NULL, revision INTEGER NOT NULL) WITHOUT ROWID;"
    "CREATE TABLE IF NOT EXISTS causalcheck_revision (last INTEGER NOT NULL);"
    "INSERT INTO causalcheck_revision SELECT 0 WHERE NOT EXISTS"
    "  (SELECT * FROM causalcheck_revision);";

/// A connection of the pool, and what it can say.
struct Client {
  explicit Client(SqliteConnection connection) : writer(std::move(connection)) {}

  /// A result code of the first statement that failed.
  [[nodiscard]] int prepare(SqliteSynchronous synchronous) {
    if (const int code = writer.prepare(synchronous); code != SQLITE_OK) return code;
    const std::array<std::pair<SqliteStatement&, std::string_view>, 4> wanted = {{
        {revise, "UPDATE causalcheck_revision SET last = last + 1 RETURNING last"},
        {put,
         "INSERT INTO causalcheck_values (key, value, revision) VALUES (?1, ?2, ?3)"
         " ON CONFLICT (key) DO UPDATE SET value = ?2, revision = ?3"},
        {remove, "DELETE FROM causalcheck_values WHERE key = ?"},
        {get,
         "SELECT key, value, revision FROM causalcheck_values"
         " WHERE key IN (SELECT value FROM json_each(?))"},
    }};
    for (const auto& [statement, sql] : wanted) {
      if (const int code = statement.prepare(writer.connection(), sql); code != SQLITE_OK) {
        return code;
      }
    }
    return SQLITE_OK;
  }

  // The statements go before their connection.
  SqliteWriter writer;
  SqliteStatement revise{};
  SqliteStatement put{};
  SqliteStatement remove{};
  SqliteStatement get{};
};

/// What is under `keys`, in their order, as one statement finds it; and its result code.
struct Found {
  int code = SQLITE_OK;
  std::vector<std::optional<Entry>> entries{};
};

Found look_up(Client& client, const std::vector<std::string_view>& keys) {
  // Nothing in a key needs to be escaped.
  client.get.bind(1, fmt::format("[\"{}\"]", fmt::join(keys, "\",\"")));
  Found found;
  found.entries.resize(keys.size());
  for (found.code = client.get.step(); found.code == SQLITE_ROW; found.code = client.get.step()) {
    const std::string key = client.get.text(0);
    const Entry entry{client.get.blob(1), client.get.number(2)};
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (keys[i] == key) found.entries[i] = entry;
    }
  }
  client.get.reset();
  return found;
}

class SqliteValues final : public KeyValueStore,
                           public ComparesAndSets,
                           public GetsMany,
                           public TransactsKeys {
 public:
  SqliteValues(SqliteOptions options, SqliteConnection connection)
      : options_(std::move(options)), connection_(std::move(connection)) {}

  [[nodiscard]] Result<void> set_up() {
    if (connection_.execute(kTables) == SQLITE_OK) return {};
    return sqlite_unusable("cannot make our tables in", options_.file, connection_);
  }

  [[nodiscard]] Revisions revisions() const override { return Revisions::kForEver; }

  Result<Ack> put(std::string_view key, std::string_view value, Runtime& runtime,
                  Time deadline) override {
    return change(key, &value, nullptr, runtime, deadline);
  }

  Result<Ack> remove(std::string_view key, Runtime& runtime, Time deadline) override {
    return change(key, nullptr, nullptr, runtime, deadline);
  }

  Result<Ack> compare_and_set(std::string_view key, const Entry* expected,
                              const std::string_view* value, Runtime& runtime,
                              Time deadline) override {
    const std::optional<Slot> revision = expected == nullptr ? std::nullopt : expected->slot;
    return change(key, value, &revision, runtime, deadline);
  }

  Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime, Time deadline) override {
    Result<std::vector<std::optional<Entry>>> found = get_all({key}, runtime, deadline);
    if (found.has_error()) return std::move(found).error();
    return std::move(found->front());
  }

  Result<std::vector<std::optional<Entry>>> get_all(const std::vector<std::string_view>& keys,
                                                    Runtime& runtime, Time deadline) override {
    Result<Lease> client = take(runtime, deadline);
    if (client.has_error()) return std::move(client).error();
    Backoff backoff;
    while (true) {
      Found found = look_up(**client, keys);
      if (found.code == SQLITE_DONE) return std::move(found.entries);
      if (!is_busy(found.code) || !backoff.sleep(runtime, deadline)) {
        return read_error((*client)->writer.connection(), found.code);
      }
    }
  }

  /// One that only reads is one statement, and so one snapshot; any other takes the lock first.
  Result<std::vector<StepAnswer>> transact(const std::vector<KeyStep>& steps, Runtime& runtime,
                                           Time deadline) override {
    if (!only_reads(steps)) return change_together(steps, runtime, deadline);
    std::vector<std::string_view> keys;
    for (const KeyStep& step : steps) keys.push_back(step.key);
    Result<std::vector<std::optional<Entry>>> found = get_all(keys, runtime, deadline);
    if (found.has_error()) return std::move(found).error();
    std::vector<StepAnswer> answers;
    for (std::optional<Entry>& entry : *found) answers.push_back({std::move(entry), {}});
    return answers;
  }

  Result<void> forget(std::string_view prefix) override {
    SqliteStatement remove;
    bool done = remove.prepare(connection_,
                               "DELETE FROM causalcheck_values"
                               " WHERE substr(key, 1, length(?1)) = ?1") == SQLITE_OK;
    if (done) remove.bind(1, prefix);
    done = done && remove.run() == SQLITE_DONE &&
           connection_.execute(
               "UPDATE causalcheck_revision SET last = 0 WHERE NOT EXISTS"
               " (SELECT * FROM causalcheck_values)") == SQLITE_OK;
    if (done) return {};
    return sqlite_unusable("cannot remove the run before from", options_.file, connection_);
  }

 private:
  /// A connection that is back in the pool when this ends.
  class Lease {
   public:
    Lease(SqliteValues& pool, std::unique_ptr<Client> client)
        : pool_(&pool), client_(std::move(client)) {}
    Lease(Lease&&) = default;
    Lease& operator=(Lease&&) = delete;
    ~Lease() {
      // One whose transaction could not be ended takes it along.
      if (client_ == nullptr || sqlite3_get_autocommit((*this)->writer.connection().get()) == 0) {
        return;
      }
      const std::lock_guard lock(pool_->mutex_);
      pool_->idle_.push_back(std::move(client_));
    }
    Client& operator*() const { return *client_; }
    Client* operator->() const { return client_.get(); }

   private:
    SqliteValues* pool_;
    std::unique_ptr<Client> client_;
  };

  [[nodiscard]] std::unique_ptr<Client> take_idle() {
    const std::lock_guard lock(mutex_);
    if (idle_.empty()) return nullptr;
    std::unique_ptr<Client> client = std::move(idle_.back());
    idle_.pop_back();
    return client;
  }

  /// Errors: kUnavailable.
  [[nodiscard]] Result<Lease> take(Runtime& runtime, Time deadline) {
    if (std::unique_ptr<Client> client = take_idle()) return Lease(*this, std::move(client));
    Result<SqliteConnection> connection = SqliteConnection::open(options_.file);
    if (connection.has_error()) return std::move(connection).error();
    auto client = std::make_unique<Client>(*std::move(connection));
    Backoff backoff;
    while (true) {
      const int code = client->prepare(options_.synchronous);
      if (code == SQLITE_OK) return Lease(*this, std::move(client));
      if (!is_busy(code) || !backoff.sleep(runtime, deadline)) {
        return sqlite_unusable("cannot use", options_.file, client->writer.connection());
      }
    }
  }

  /// Puts `value` or removes the key, on condition that it has the revision `*expected`, where one
  /// is given; null there: that it is not there.
  [[nodiscard]] Result<Ack> change(std::string_view key, const std::string_view* value,
                                   const std::optional<Slot>* expected, Runtime& runtime,
                                   Time deadline) {
    Result<Lease> client = take(runtime, deadline);
    if (client.has_error()) return std::move(client).error();
    SqliteWriter& writer = (*client)->writer;
    if (const Result<void> begun = writer.begin(runtime, deadline); begun.has_error()) {
      return begun.error();
    }
    runtime.yield();
    if (expected != nullptr) {
      const Found found = look_up(**client, {key});
      if (found.code != SQLITE_DONE) return called_off(writer);
      const std::optional<Entry>& entry = found.entries.front();
      if ((entry ? entry->slot : std::nullopt) != *expected) {
        return writer.rolled_back("the key has another revision");
      }
    }
    const std::optional<Slot> revision = write(**client, key, value);
    if (!revision) return called_off(writer);
    if (const Result<void> done = writer.finish(runtime, deadline); done.has_error()) {
      return done.error();
    }
    return Ack{*revision};
  }

  [[nodiscard]] Result<std::vector<StepAnswer>> change_together(const std::vector<KeyStep>& steps,
                                                                Runtime& runtime, Time deadline) {
    Result<Lease> client = take(runtime, deadline);
    if (client.has_error()) return std::move(client).error();
    SqliteWriter& writer = (*client)->writer;
    if (const Result<void> begun = writer.begin(runtime, deadline); begun.has_error()) {
      return begun.error();
    }
    std::vector<StepAnswer> answers;
    for (const KeyStep& step : steps) {
      runtime.yield();
      StepAnswer& answer = answers.emplace_back();
      if (step.does == KeyStep::Does::kGet) {
        Found found = look_up(**client, {step.key});
        if (found.code != SQLITE_DONE) return called_off(writer);
        answer.entry = std::move(found.entries.front());
        continue;
      }
      answer.ack.slot =
          write(**client, step.key, step.does == KeyStep::Does::kPut ? &step.value : nullptr);
      if (!answer.ack.slot) return called_off(writer);
    }
    if (const Result<void> done = writer.finish(runtime, deadline); done.has_error()) {
      return done.error();
    }
    return answers;
  }

  /// Puts `value` or removes the key, in the transaction that is open; the revision, if it could.
  [[nodiscard]] static std::optional<Slot> write(Client& client, std::string_view key,
                                                 const std::string_view* value) {
    const bool revised = client.revise.step() == SQLITE_ROW;
    const Slot revision = revised ? client.revise.number(0) : kNoSlot;
    client.revise.reset();
    SqliteStatement& statement = value == nullptr ? client.remove : client.put;
    statement.bind(1, key);
    if (value != nullptr) {
      statement.bind_blob(2, *value);
      statement.bind(3, revision);
    }
    if (!revised || statement.run() != SQLITE_DONE) return std::nullopt;
    return revision;
  }

  static Error called_off(SqliteWriter& writer) {
    return writer.rolled_back(fmt::format("cannot write: {}", writer.connection().complaint()));
  }

  const SqliteOptions options_;
  SqliteConnection connection_;  // for everything but the clients
  std::mutex mutex_{};
  std::vector<std::unique_ptr<Client>> idle_{};
};

}  // namespace

Result<std::unique_ptr<KeyValueStore>> open_sqlite_values(const SqliteOptions& options) {
  Result<SqliteConnection> connection = open_sqlite_database(options);
  if (connection.has_error()) return std::move(connection).error();
  auto store = std::make_unique<SqliteValues>(options, *std::move(connection));
  if (const Result<void> ready = store->set_up(); ready.has_error()) return ready.error();
  return std::unique_ptr<KeyValueStore>(std::move(store));
}

}  // namespace causalcheck
