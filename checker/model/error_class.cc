#include "checker/model/error_class.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <initializer_list>
#include <span>
#include <string>

namespace causalcheck::model {
namespace error_class {
namespace {

// Each list has names with spaces between them. A star at one end of a name stands for any text.
// Types are listed as `stem_of` returns them, or in full.

constexpr std::array kEnvironmentErrnos{
    ECONNREFUSED, ECONNRESET, ECONNABORTED, ENOTCONN, EPIPE,     ETIMEDOUT,
    EHOSTUNREACH, EHOSTDOWN,  ENETUNREACH,  ENETDOWN, ENETRESET, EADDRNOTAVAIL,
    ENOBUFS,      ESHUTDOWN,  ESTALE,       EIO,      ENOSPC,    EDQUOT,
    EROFS,        EMFILE,     ENFILE,       ENOMEM};

constexpr std::string_view kSystemCodes =
    "ECONN* ENOTCONN EPIPE ETIMEDOUT EHOST* ENET* EADDRNOTAVAIL ENOBUFS ESHUTDOWN ESTALE EIO "
    "ENOSPC EDQUOT EROFS EMFILE ENFILE ENOMEM EAI_* ENOTFOUND "
    // Rust's ErrorKind
    "ConnectionRefused ConnectionReset ConnectionAborted NotConnected BrokenPipe TimedOut "
    "HostUnreachable NetworkUnreachable NetworkDown AddrNotAvailable StorageFull QuotaExceeded "
    "OutOfMemory";

constexpr std::string_view kClientCodes =
    "*TIMEOUT ESOCKET* UND_ERR_SOCKET ERR_SOCKET_CLOSED* ERR_NETWORK ERR_HTTP2_GOAWAY_SESSION "
    "*CONNECTION_LOST *CONNECTION_CLOSED CONNECTION_BROKEN ER_CON_COUNT_ERROR ER_SERVER_SHUTDOWN "
    "UNAVAILABLE DEADLINE_EXCEEDED Unavailable DeadlineExceeded SlowDown ServiceUnavailable "
    "SQLITE_IOERR* SQLITE_FULL SQLITE_NOMEM SQLITE_7 SQLITE_10 SQLITE_13 "
    // SQLSTATE
    "0800* 08S01 53000 53100 53200 53300 57014 57P0* 58030";

constexpr std::string_view kEnvironmentTypes =
    "*Timeout *timeout *TimedOut *DeadlineExceeded deadlineExceeded Elapsed *Unavailable *Network "
    "*Socket *Transport *Connect *Connection *ConnectionFailure *ConnectionFailed *ConnectionLost "
    "*ConnectionClosed *ConnectionRefused *ConnectionReset *Disconnected *ServerSelection "
    "*UnexpectedClose SocketClosedUnexpectedly ClientOffline MaxRetriesPerRequest MaxRetry "
    "ClusterDown NoHostAvailable NoBrokersAvailable IncompleteRead Memory bad_alloc "
    "broken_connection net.OpError net.DNSError socket.gaierror socket.herror ssl.SSLEOFError "
    "urllib3.exceptions.ProtocolError sw::redis::IoError sw::redis::ClosedError "
    "pymysql.err.OperationalError MySQLdb.OperationalError";

constexpr std::array kTimeoutErrnos{ETIMEDOUT};
constexpr std::string_view kTimeoutCodes =
    "*TIMEOUT *TIMEDOUT TimedOut DEADLINE_EXCEEDED DeadlineExceeded";
constexpr std::string_view kTimeoutTypes =
    "*Timeout *timeout *TimedOut *DeadlineExceeded deadlineExceeded Elapsed";

// A lost connection has exactly this type. Errors from the server have a subclass of it.
constexpr std::string_view kPsycopgLost = "psycopg.OperationalError psycopg2.OperationalError";
constexpr std::string_view kPsycopgServer = "psycopg.errors.* psycopg2.errors.*";

constexpr std::array kContentionErrnos{EAGAIN, EBUSY, EDEADLK};
constexpr std::string_view kContentionCodes =
    "EAGAIN EBUSY EDEADLK ELOCKED WouldBlock ResourceBusy SQLITE_BUSY* SQLITE_LOCKED* SQLITE_5 "
    "SQLITE_6 SQLITE_517 ER_LOCK_DEADLOCK ABORTED Aborted 40001 40P01 55P03";
constexpr std::string_view kContentionTypes =
    "*Conflict *Busy *Locked *Deadlock DeadlockDetected SerializationFailure "
    "serialization_failure TransactionRollback Watch";

// These codes say that the input exceeds a limit, whatever the type is.
constexpr std::string_view kLimitCodes = "SQLITE_TOOBIG SQLITE_CONSTRAINT* 54000 22001";

// A path was made from a key without escaping it.
constexpr std::array kMistakeErrnos{ENOENT, EISDIR, ENOTDIR, EBADF};
constexpr std::string_view kMistakeCodes =
    "ENOENT EISDIR ENOTDIR EBADF SQLITE_ERROR SQLITE_1 SQLITE_MISUSE SQLITE_RANGE SQLITE_CORRUPT* "
    "ER_PARSE_ERROR ER_BAD_FIELD_ERROR 42000 42601 42703";
constexpr std::string_view kMistakeTypes =
    "Type Range Reference Syntax URI Assertion Attribute Index Key Name UnboundLocal Overflow "
    "ZeroDivision Recursion StopIteration UnicodeEncode UnicodeDecode JSONDecode TOMLDecode "
    "Unpickling Parse Parser Scanner Expat Pattern Programming EOF struct.error binascii.Error "
    "re.error zlib.error _csv.Error strconv.NumError "
    "json.UnmarshalTypeError url.EscapeError ParseInt Utf8 FromUtf8 TryFromInt std::logic_error "
    "out_of_range bad_optional_access bad_variant_access bad_any_cast bad_cast bad_function_call "
    "regex_error parse_error syntax_error";

bool is_listed(std::string_view word, std::string_view list) {
  while (!list.empty()) {
    const std::string_view name = list.substr(0, list.find(' '));
    list.remove_prefix(std::min(name.size() + 1, list.size()));
    if (name.starts_with('*') ? word.ends_with(name.substr(1))
        : name.ends_with('*') ? word.starts_with(name.substr(0, name.size() - 1))
                              : word == name) {
      return true;
    }
  }
  return false;
}

std::string_view unqualified(std::string_view name) {
  return name.substr(name.find_last_of(".:") + 1);
}

/// "ReadTimeout" of "urllib3.exceptions.ReadTimeoutError".
std::string_view stem_of(std::string_view type) {
  type = unqualified(type);
  for (const std::string_view ending : {"Error", "Exception"}) {
    if (type.ends_with(ending)) type.remove_suffix(ending.size());
  }
  return type;
}

bool is_listed_type(std::string_view type, std::string_view list) {
  if (type.starts_with('*')) type.remove_prefix(1);  // a pointer of Go
  return is_listed(type, list) || is_listed(stem_of(type), list);
}

bool has_type(const ErrorFacts& facts, std::string_view list) {
  return std::ranges::any_of(
      facts.types, [list](const std::string& type) { return is_listed_type(type, list); });
}

bool has_code(const ErrorFacts& facts, std::string_view list, std::span<const int> errnos = {}) {
  return std::ranges::any_of(facts.codes, [&](const Datum& code) {
    return code.is_number() ? std::ranges::count(errnos, code.number()) > 0
                            : is_listed(unqualified(code.text()), list);
  });
}

bool is_of_environment(const ErrorFacts& facts) {
  return has_code(facts, kSystemCodes, kEnvironmentErrnos) || has_code(facts, kClientCodes) ||
         has_type(facts, kEnvironmentTypes) ||
         (has_type(facts, kPsycopgLost) && !has_type(facts, kPsycopgServer));
}

/// Only the error's own type counts: a subclass of KeyError was written on purpose.
bool has_type_of_mistake(const ErrorFacts& facts) {
  const auto own = std::ranges::find_if(
      facts.types, [](const std::string& type) { return !type.starts_with("*fmt.wrapError"); });
  return own != facts.types.end() && is_listed_type(*own, kMistakeTypes);
}

ErrorClass classify(const ErrorFacts& facts) {
  if (facts.kind == ErrorFacts::Kind::kAssertion) return ErrorClass::kMistake;
  if (is_of_environment(facts)) return ErrorClass::kEnvironment;
  if (facts.kind != ErrorFacts::Kind::kError) return ErrorClass::kMistake;
  if (has_code(facts, kContentionCodes, kContentionErrnos) || has_type(facts, kContentionTypes)) {
    return ErrorClass::kContention;
  }
  if (has_code(facts, kLimitCodes)) return ErrorClass::kOwn;
  return has_code(facts, kMistakeCodes, kMistakeErrnos) || has_type_of_mistake(facts)
             ? ErrorClass::kMistake
             : ErrorClass::kOwn;
}

}  // namespace
}  // namespace error_class

ErrorClass class_of_error(const ErrorFacts& facts) { return error_class::classify(facts); }

bool is_timeout(const ErrorFacts& facts, std::string_view text) {
  using namespace error_class;
  // Some libraries have one type for all errors of the network.
  const auto is_said = [text](std::string_view words) { return text.find(words) != text.npos; };
  return has_code(facts, kTimeoutCodes, kTimeoutErrnos) || has_type(facts, kTimeoutTypes) ||
         is_said("imeout") || is_said("imed out") || is_said("eadline");
}

bool has_code_of_full_store(const ApiReply& reply) {
  if (reply.result.text().contains("_FULL")) return true;
  return reply.facts && (error_class::has_code(*reply.facts, "*FULL *Full") ||
                         error_class::has_type(*reply.facts, "*Full"));
}

bool is_code_of_environment(std::string_view word) {
  return error_class::is_listed(word, error_class::kSystemCodes);
}

}  // namespace causalcheck::model
