#include "adapters/stores/postgres/postgres_settings.h"

#include <fmt/format.h>
#include <libpq-fe.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "adapters/stores/postgres/postgres_adapter.h"
#include "adapters/support/remote/server_list.h"
#include "harness/backend.h"
#include "harness/store/key_value/key_value_backend.h"

namespace causalcheck {
namespace {

constexpr std::array<std::string_view, 5> kCommitNames = {"off", "local", "remote_write", "on",
                                                          "remote_apply"};
constexpr std::array<std::string_view, 3> kReadNames = {"primary", "standby", "any"};
constexpr std::array<std::string_view, 3> kIsolationNames = {"read-committed", "repeatable-read",
                                                             "serializable"};
constexpr std::string_view kDefaultPort = "5432";

Error rejected(std::string text) { return Error(ErrorCode::kRejected, std::move(text)); }

// A server that lost acknowledged messages gives their slots to others. What failed stays failed,
// and every payload is one that somebody wrote.
constexpr GuaranteeSet kAfterALoss{Guarantee::kOutcome, Guarantee::kIntegrity};

// Whether the death of the primary may take what was acknowledged.
bool may_lose(const PostgresSettings& settings) {
  if (settings.commit == PostgresCommit::kOff) return true;
  if (settings.failover == PostgresFailover::kRestart) return false;
  if (!settings.synchronous_standby || settings.commit == PostgresCommit::kLocal) return true;
  // The standby has written it, which its own death leaves there, and not the end of its system.
  return settings.loop_disk && settings.commit == PostgresCommit::kRemoteWrite;
}

// Every level contains that a client finds what it wrote and does not go back.
void erase_order(GuaranteeSet& offers) {
  for (const Guarantee id : {Guarantee::kFifo, Guarantee::kCausal, Guarantee::kTotal,
                             Guarantee::kRealTime, Guarantee::kCausalConvergence}) {
    offers.erase(id);
  }
}

// What reads are documented to give at the servers that answer them.
void erase_what_reads_do_not_give(const PostgresSettings& settings, GuaranteeSet& offers) {
  // A feed reads by position, and behind a position there is the same on every server.
  if (settings.read == PostgresRead::kPrimary || settings.reads == Reads::kFeed) return;
  const bool applied =
      settings.synchronous_standby && settings.commit == PostgresCommit::kRemoteApply;
  if (settings.read == PostgresRead::kStandby && applied) return;
  erase_order(offers);
  if (!applied) offers.erase(Guarantee::kReadYourWrites);
  if (settings.read == PostgresRead::kStandby) return;
  offers.erase(Guarantee::kMonotonicReads);
  if (applied) return;
  // The cause may be looked for at the server that does not have it yet.
  offers.erase(Guarantee::kMonotonicWrites);
  offers.erase(Guarantee::kWritesFollowReads);
}

GuaranteeSet offered(const PostgresSettings& settings, const Declaration& promises) {
  // Without fsync a crash of the machine may leave anything behind.
  if (!settings.fsync) return {Guarantee::kOutcome};
  if (may_lose(settings)) return kAfterALoss;
  GuaranteeSet offers = all_judged(promises);
  erase_what_reads_do_not_give(settings, offers);
  const bool is_loose = settings.isolation == PostgresIsolation::kReadCommitted;
  if (settings.keeps == Keeps::kLog || !is_loose) return offers;
  // At that level each statement sees what was committed before it began. So two SELECTs see two
  // moments, and what was written since a SELECT is overwritten unseen.
  offers.erase(Guarantee::kReadAtomic);
  offers.erase(Guarantee::kCausalConvergence);
  if (settings.condition == PostgresCondition::kSelect) offers.erase(Guarantee::kNoLostUpdates);
  return offers;
}

std::optional<std::string> problem_of(const PostgresAddress& address) {
  unsigned number = 0;
  const char* end = address.port.data() + address.port.size();
  const auto [stop, error] = std::from_chars(address.port.data(), end, number);
  if (address.host.empty()) return "there is no host";
  if (address.host.starts_with('/')) return "a Unix socket cannot be used";
  if (error != std::errc() || stop != end || number == 0 || number > 65535) {
    return fmt::format("'{}' is not a port", address.port);
  }
  return std::nullopt;
}

using LibpqParameters = std::map<std::string, std::string>;

// The settings that go to libpq as they are. It checks their values.
LibpqParameters read_tls_parameters(SettingsReader& reader) {
  LibpqParameters parameters;
  for (const char* name : {"sslmode", "sslrootcert", "sslcert", "sslkey", "channel_binding"}) {
    if (std::string value = reader.text(name); !value.empty()) parameters[name] = std::move(value);
  }
  return parameters;
}

// What libpq reads in `address`, a URL without its scheme. Errors: libpq's reason.
Result<LibpqParameters> parse_with_libpq(std::string_view address) {
  char* reason = nullptr;
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> options(
      PQconninfoParse(fmt::format("postgresql://{}", address).c_str(), &reason), &PQconninfoFree);
  if (!options) {
    const std::string text = reason == nullptr ? "out of memory" : reason;
    PQfreemem(reason);
    return rejected(text.substr(0, text.find('\n')));
  }
  LibpqParameters found;
  for (const PQconninfoOption* one = options.get(); one->keyword != nullptr; ++one) {
    if (one->val != nullptr) found[one->keyword] = one->val;
  }
  return found;
}

// [USER@]HOST[:PORT][,HOST[:PORT]][/DATABASE]
Result<std::vector<PostgresAddress>> addresses_of(std::string_view text,
                                                  const LibpqParameters& tls) {
  const auto wrong = [](std::string_view why) {
    return rejected(fmt::format(
        "postgres: {}; an address is [USER@]HOST[:PORT][/DATABASE], then a comma and the standby's "
        "HOST[:PORT] if reads go to one; put a password in PGPASSWORD or ~/.pgpass",
        why));
  };
  const ServerList list = split_server_list(text);
  // Not repeated in the message: it would be in logs then.
  if (list.has_password) return wrong("the address holds a password");
  if (list.hosts.size() > 2) return wrong("there are more than two servers");
  std::string user;  // libpq would end it at its first @
  for (const char c : list.user) user += c == '@' ? std::string("%40") : std::string(1, c);
  std::vector<PostgresAddress> addresses;
  for (const std::string_view host : list.hosts) {
    Result<LibpqParameters> parts =
        parse_with_libpq(fmt::format("{}@{}/{}", user, host, list.path));
    if (parts.has_error()) return wrong(parts.error().text);
    parts->emplace("port", kDefaultPort);
    PostgresAddress address{
        (*parts)["host"], (*parts)["port"], (*parts)["user"], (*parts)["dbname"], false, tls};
    if (const auto problem = problem_of(address)) return wrong(*problem);
    addresses.push_back(std::move(address));
  }
  return addresses;
}

// Of servers that we start.
Result<void> read_topology(SettingsReader& reader, PostgresSettings& settings) {
  settings.failover =
      reader.is("failover", "restart") ? PostgresFailover::kRestart : PostgresFailover::kPromote;
  const bool wants_standby =
      settings.read != PostgresRead::kPrimary || settings.failover == PostgresFailover::kPromote;
  settings.standby = reader.number("standby", wants_standby ? 1 : 0, 0, 1) == 1;
  settings.synchronous_standby = reader.is("sync_state", "sync") && settings.standby;
  settings.fsync = reader.is("fsync", "on");
  const NumberRange lag = reader.range("lag");
  settings.lag_low = std::chrono::milliseconds(lag.low);
  settings.lag_high = std::chrono::milliseconds(lag.high);
  if (lag.high > 0 && !settings.standby) {
    return rejected("postgres: lag= needs a standby; add standby=1");
  }
  settings.loop_disk = reader.is("disk", "loop");
  if (wants_standby && !settings.standby) {
    return rejected(
        "postgres: standby=0 conflicts with read=standby, read=any and failover=promote; leave it "
        "out");
  }
  return {};
}

}  // namespace

std::string_view to_string(PostgresCommit commit) {
  return kCommitNames[static_cast<std::size_t>(commit)];
}

Declaration promises_of(const PostgresSettings& settings) {
  // A row has no number that a delete does not take with it. In a log other topics take slots in
  // between.
  Declaration promises = settings.keeps == Keeps::kLatest
                             ? linearizable_values(Revisions::kNone)
                             : linearizable_log(Slots::kSparse, settings.reads);
  promises.offers = offered(settings, promises);
  return promises;
}

Result<PostgresSettings> read_postgres_settings(const BackendUrl& url) {
  constexpr PostgresRead kReads[] = {PostgresRead::kPrimary, PostgresRead::kStandby,
                                     PostgresRead::kAny};
  constexpr PostgresCommit kCommits[] = {PostgresCommit::kOn, PostgresCommit::kOff,
                                         PostgresCommit::kLocal, PostgresCommit::kRemoteWrite,
                                         PostgresCommit::kRemoteApply};
  SettingsReader reader(url, postgres_adapter());
  PostgresSettings settings;
  settings.reads = reader.reads();
  settings.watches = reader.is("watches", "on");
  if (const Result<void> alone = settings.watches ? refuse_beside("watches", url) : Result<void>();
      alone.has_error()) {
    return alone.error();
  }
  settings.keeps = reader.keeps_latest() ? Keeps::kLatest : Keeps::kLog;
  settings.isolation = static_cast<PostgresIsolation>(reader.choice("isolation"));
  settings.condition =
      reader.is("condition", "where") ? PostgresCondition::kWhere : PostgresCondition::kSelect;
  settings.read = kReads[reader.choice("read")];
  settings.commit = kCommits[reader.choice("synchronous_commit")];
  const bool is_plain_log = settings.isolation == PostgresIsolation::kReadCommitted &&
                            settings.condition == PostgresCondition::kWhere;
  if (settings.keeps == Keeps::kLog && !is_plain_log) {
    return rejected("postgres: isolation= and condition= are for keys; add keeps=latest");
  }
  const LibpqParameters tls = read_tls_parameters(reader);
  if (url.address.empty()) {
    if (!tls.empty()) {
      return rejected(fmt::format("postgres: {}= is for your own server; give its address",
                                  tls.begin()->first));
    }
    const Result<void> topology = read_topology(reader, settings);
    if (const Result<void> known = reader.finish(); known.has_error()) return known.error();
    if (topology.has_error()) return topology.error();
    return settings;
  }
  const Result<void> fits =
      refuse_beside_address(url, {"disk", "failover", "fsync", "lag", "standby", "sync_state"});
  if (fits.has_error()) return fits.error();
  if (const Result<void> known = reader.finish(); known.has_error()) return known.error();
  Result<std::vector<PostgresAddress>> addresses = addresses_of(url.address, tls);
  if (addresses.has_error()) return addresses.error();
  settings.addresses = *std::move(addresses);
  settings.standby = settings.addresses.size() == 2;
  if (settings.read != PostgresRead::kPrimary && !settings.standby) {
    return rejected(
        "postgres: read=standby and read=any need the standby's address: "
        "postgres://HOST:PORT,HOST:PORT");
  }
  return settings;
}

BackendUrl url_of(const PostgresSettings& settings) {
  BackendUrl url{"postgres", {}, {}};
  url.settings["reads"] = settings.reads == Reads::kLatest ? "latest" : "feed";
  url.settings["read"] = kReadNames[static_cast<std::size_t>(settings.read)];
  url.settings["synchronous_commit"] = to_string(settings.commit);
  if (settings.keeps == Keeps::kLatest) {
    url.settings["keeps"] = "latest";
    url.settings["isolation"] = kIsolationNames[static_cast<std::size_t>(settings.isolation)];
    url.settings["condition"] =
        settings.condition == PostgresCondition::kWhere ? "where" : "select";
  }
  return url;
}

}  // namespace causalcheck
