#include "adapters/stores/postgres/client/postgres_connection.h"

#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/support/remote/clear_text.h"

namespace causalcheck {
namespace {

// libpq's messages end in a line break and may have several lines, the later ones after a tab.
std::string one_line(const char* message) {
  std::string text = message == nullptr ? "" : message;
  while (!text.empty() && text.back() == '\n') text.pop_back();
  std::erase(text, '\t');
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text;
}

// Whether the socket became what `events` says by `until`.
bool wait(int socket, short events, PostgresClock::time_point until) {
  while (true) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - PostgresClock::now());
    if (left.count() <= 0) return false;
    pollfd what{socket, events, 0};
    const int limit = static_cast<int>(std::min<std::int64_t>(left.count(), 60'000));
    const int ready = ::poll(&what, 1, limit);
    if (ready > 0) return true;
    if (ready < 0 && errno != EINTR) return false;
  }
}

// What a connection is asked for. What is left out libpq takes from the environment.
struct Words {
  std::vector<const char*> keys{};
  std::vector<const char*> values{};
  void add(const char* key, const std::string& value) {
    if (value.empty()) return;
    keys.push_back(key);
    values.push_back(value.c_str());
  }
};

std::string_view field(const PGresult* result, int name) {
  const char* text = PQresultErrorField(result, name);
  return text == nullptr ? std::string_view() : std::string_view(text);
}

void keep_warning(void* warning, const PGresult* result) {
  if (field(result, PG_DIAG_SEVERITY_NONLOCALIZED) != "WARNING") return;
  *static_cast<std::string*>(warning) = one_line(PQresultErrorMessage(result));
}

// Whether an error with this SQLSTATE says that the statement, or the COMMIT, had no effect. The
// other classes (08 connection, 53 resources, 57 intervention, 58 system, XX internal) also come
// from poolers and distributed servers that lost track of a commit. So does 40003, "statement
// completion unknown".
bool is_rolled_back(std::string_view state) {
  constexpr std::array<std::string_view, 17> kClasses = {"0A", "21", "22", "23", "25", "26",
                                                         "27", "28", "2B", "3D", "3F", "40",
                                                         "42", "44", "54", "55", "P0"};
  return state != "40003" && std::ranges::contains(kClasses, state.substr(0, 2));
}

// libpq gives the SQLSTATE of a failed connection only in a verbose message: "FATAL:  28P01: ...".
// Class 28 is a refused login, 3D000 an unknown database, 42501 a missing privilege.
bool is_login_refused(const PGconn* connection) {
  const std::string_view message = PQerrorMessage(connection);
  const auto has = [message](std::string_view state) {
    return message.find(state) != message.npos;
  };
  return PQconnectionNeedsPassword(connection) != 0 || has(":  28000: ") || has(":  28P01: ") ||
         has(":  3D000: ") || has(":  42501: ");
}

// A verbose message without the lines that point into the server's source.
std::string without_locations(std::string message) {
  for (std::size_t at = 0; (at = message.find("\nLOCATION:", at)) != std::string::npos;) {
    message.erase(at, message.find('\n', at + 1) - at);
  }
  return one_line(message.c_str());
}

// Only the server's answer tells whether there is TLS and whether a password is asked for.
void warn_of_clear_login(PGconn* connection) {
  if (PQstatus(connection) == CONNECTION_BAD || PQconnectionUsedPassword(connection) == 0 ||
      PQsslInUse(connection) != 0 || PQgssEncInUse(connection) != 0) {
    return;
  }
  const std::string_view port = PQport(connection);
  Endpoint server{PQhostaddr(connection), 0};
  std::from_chars(port.data(), port.data() + port.size(), server.port);
  warn_of_clear_text(server, "the password or its hash", "add sslmode=verify-full");
}

}  // namespace

std::string_view PostgresRows::bytes(int row, int column) const {
  return {PQgetvalue(result_.get(), row, column),
          static_cast<std::size_t>(PQgetlength(result_.get(), row, column))};
}

std::optional<std::int64_t> PostgresRows::number(int row, int column) const {
  const std::string_view text = bytes(row, column);
  std::int64_t number = 0;
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || stop != text.data() + text.size()) return std::nullopt;
  return number;
}

Entry PostgresRows::message(int row, int column) const {
  Entry entry;
  const std::optional<std::int64_t> slot = number(row, column);
  const std::string_view is_delete = bytes(row, column + 1);
  if (slot) entry.slot = *slot;
  if (!slot || is_delete.size() != 1 || PQgetisnull(result_.get(), row, column + 2) != 0) {
    entry.unreadable = true;
    return entry;
  }
  entry.is_delete = is_delete[0] != 0;
  entry.payload = bytes(row, column + 2);
  return entry;
}

PostgresConnection::PostgresConnection(PGconn* connection)
    : warning_(std::make_unique<std::string>()), connection_(connection) {
  PQsetNoticeReceiver(connection, &keep_warning, warning_.get());
}

Result<PostgresConnection> PostgresConnection::open(const PostgresAddress& address,
                                                    PostgresClock::time_point until) {
  const std::string no_options = " ";  // an empty text would leave PGOPTIONS in force
  const std::string disable = "disable";
  const std::string any = "any";
  const std::string name = "causalcheck";
  Words words;
  words.add("host", address.host);
  words.add("port", address.port);
  words.add("user", address.user);
  words.add("dbname", address.database);
  words.add("application_name", name);
  for (const auto& [key, value] : address.parameters) words.add(key.c_str(), value);
  // No settings here: a pooler refuses them, or takes them and drops them. Each transaction brings
  // its own (PostgresTables).
  if (address.ours) {
    words.add("options", no_options);
    if (!address.parameters.contains("hostaddr")) words.add("hostaddr", address.host);
    words.add("target_session_attrs", any);
    words.add("channel_binding", disable);
    words.add("sslmode", disable);
    words.add("gssencmode", disable);
  }
  words.keys.push_back(nullptr);
  words.values.push_back(nullptr);
  PostgresConnection made(PQconnectStartParams(words.keys.data(), words.values.data(), 0));
  const auto failed = [&](std::string_view why) {
    return Error(made.get() != nullptr && is_login_refused(made.get()) ? ErrorCode::kRejected
                                                                       : ErrorCode::kUnavailable,
                 fmt::format("no connection to {} port {}: {}", address.host, address.port, why));
  };
  if (made.get() == nullptr) return failed("out of memory");
  const PGVerbosity verbosity = PQsetErrorVerbosity(made.get(), PQERRORS_VERBOSE);
  PostgresPollingStatusType status = PGRES_POLLING_WRITING;
  while (PQstatus(made.get()) != CONNECTION_BAD && status != PGRES_POLLING_OK) {
    if (status == PGRES_POLLING_FAILED) break;
    const short events = status == PGRES_POLLING_READING ? POLLIN : POLLOUT;
    if (!wait(PQsocket(made.get()), events, until)) return failed("no answer in time");
    status = PQconnectPoll(made.get());
    warn_of_clear_login(made.get());
  }
  if (PQstatus(made.get()) != CONNECTION_OK)
    return failed(without_locations(PQerrorMessage(made.get())));
  PQsetErrorVerbosity(made.get(), verbosity);
  if (PQsetnonblocking(made.get(), 1) != 0) return failed("libpq refuses not to block");
  return made;
}

std::string PostgresConnection::host_address() const { return PQhostaddr(get()); }
std::string PostgresConnection::password() const { return PQpass(get()); }

std::vector<std::string> PostgresConnection::take_notifications() {
  std::vector<std::string> payloads;
  while (PGnotify* const next = PQnotifies(get())) {
    const std::unique_ptr<PGnotify, void (*)(void*)> owned(next, &PQfreemem);
    payloads.emplace_back(owned->extra);
  }
  return payloads;
}

bool PostgresConnection::is_idle() const {
  return !is_broken() && PQtransactionStatus(get()) == PQTRANS_IDLE;
}

bool PostgresConnection::is_still_there() {
  // A server has nothing to say to a client that asks nothing, except that it hangs up.
  pollfd what{PQsocket(get()), POLLIN, 0};
  if (::poll(&what, 1, 0) != 0) broken_ = true;
  return is_idle();
}

Error PostgresConnection::lost() {
  broken_ = true;
  const std::string why = one_line(PQerrorMessage(get()));
  return Error(ErrorCode::kConnectionLost, why.empty() ? "the connection was lost" : why);
}

Error PostgresConnection::late() {
  broken_ = true;  // its answer may come any time, and would be taken for that of the next one
  return Error(ErrorCode::kDeadline, "the server did not answer in time");
}

Result<void> PostgresConnection::wait_for_answer(PostgresClock::time_point until) {
  while (true) {
    const int unsent = PQflush(get());
    if (unsent < 0) return lost();
    if (unsent == 0 && PQisBusy(get()) == 0) return {};
    const short events = unsent == 0 ? POLLIN : POLLIN | POLLOUT;
    if (!wait(PQsocket(get()), events, until)) return late();
    if (PQconsumeInput(get()) == 0) return lost();
  }
}

Result<PostgresRows> PostgresConnection::run(const char* sql, std::span<const PostgresValue> values,
                                             PostgresClock::time_point until) {
  if (is_broken()) return lost();
  warning_->clear();
  std::vector<const char*> data;
  std::vector<int> lengths;
  std::vector<int> formats;
  std::vector<std::string> texts;
  texts.reserve(values.size());
  for (const PostgresValue& value : values) {
    texts.emplace_back(value.bytes);  // libpq wants text to end in a zero
    data.push_back(texts.back().data());
    lengths.push_back(static_cast<int>(value.bytes.size()));
    formats.push_back(value.binary ? 1 : 0);
  }
  if (PQsendQueryParams(get(), sql, static_cast<int>(values.size()), nullptr, data.data(),
                        lengths.data(), formats.data(), 1) == 0) {
    return lost();
  }
  std::optional<PostgresRows> rows;
  std::optional<Error> refused;
  while (true) {
    if (const Result<void> came = wait_for_answer(until); came.has_error()) return came.error();
    PGresult* const result = PQgetResult(get());
    if (result == nullptr) break;
    rows.emplace(result);
    const ExecStatusType status = PQresultStatus(result);
    if (status == PGRES_TUPLES_OK || status == PGRES_COMMAND_OK) continue;
    // What is no answer of a server that goes on leaves open how far it got.
    const bool goes_on = field(result, PG_DIAG_SEVERITY_NONLOCALIZED) == "ERROR";
    if (!goes_on) broken_ = true;
    const bool is_undone = goes_on && is_rolled_back(field(result, PG_DIAG_SQLSTATE));
    refused.emplace(is_undone ? ErrorCode::kRejected : ErrorCode::kConnectionLost,
                    one_line(PQresultErrorMessage(result)));
  }
  if (refused) return *refused;
  if (!rows) return lost();
  if (!warning_->empty()) return Error(ErrorCode::kConnectionLost, *warning_);
  return *std::move(rows);
}

}  // namespace causalcheck
