#include "harness/support/secrets.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/replace.hpp>
#include <cctype>
#include <cstdlib>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <sstream>
#include <vector>

#include "harness/support/given_variables.h"
#include "harness/support/percent_escapes.h"

namespace causalcheck {
namespace {

constexpr std::string_view kSecretVariable = "CAUSALCHECK_SECRET";
constexpr std::string_view kPlaceholderStart = "${CAUSALCHECK_SECRET";
constexpr std::string_view kBlanks = " \t\r\n";
// A shorter secret is scrubbed only where it looks like one: it is part of too many other words.
constexpr std::size_t kScrubbedLengthLeast = 4;
// These keep the search linear in a long line.
constexpr std::size_t kLoginBytesMax = 16U << 10U;
constexpr std::size_t kCommandContextBytes = 4U << 10U;

/// The kind of text that is searched. Each has the forms of secret of those before it, and more.
enum class SecretSource { kSpec, kOutput, kScript };

/// The secrets that this process knows, by the variable that their placeholder names.
struct Vault {
  std::mutex mutex{};
  std::map<std::string, std::string, std::less<>> secrets{};
  std::set<std::string> of_scripts{};  // these have no placeholder
};

Vault& vault() {
  static Vault all;
  return all;
}

void remember_secret(std::string variable, std::string_view secret) {
  const std::lock_guard lock(vault().mutex);
  vault().secrets.insert_or_assign(std::move(variable), std::string(secret));
}

std::optional<std::string> secret_named(const std::string& variable) {
  const std::lock_guard lock(vault().mutex);
  auto& secrets = vault().secrets;
  if (const auto found = secrets.find(variable); found != secrets.end()) return found->second;
  const char* const value = std::getenv(variable.c_str());
  if (value == nullptr) return std::nullopt;
  return secrets[variable] = value;
}

bool in_variable_name(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}
bool in_setting_name(char c) { return in_variable_name(c) || c == '-' || c == '.'; }
bool is_quote(char c) { return c == '\'' || c == '"'; }

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

/// Whether a variable, parameter or flag of this name holds a secret.
bool names_secret(std::string_view name) {
  constexpr std::array<std::string_view, 14> kEndings = {
      "password",   "passwd",      "passphrase",  "secret",    "token",
      "credential", "credentials", "apikey",      "accesskey", "secretkey",
      "accountkey", "privatekey",  "requirepass", "masterauth"};
  // The quick answer for most words of a message.
  if (name.size() < 2 || std::isdigit(static_cast<unsigned char>(name.back())) != 0) return false;
  if (name == "PWD" || name == "OLDPWD" || name.starts_with("--no-")) return false;
  std::string lower = lower_case(name);
  const std::string last = lower.substr(lower.find_last_of("_-.") + 1);
  if (last == "pass" || last == "pwd" || last == "pw" || last == "auth") return true;
  std::erase_if(lower, [](char c) { return c == '_' || c == '-' || c == '.'; });
  return std::any_of(kEndings.begin(), kEndings.end(),
                     [&](std::string_view ending) { return lower.ends_with(ending); });
}

/// The same for an environment variable. It may have a number, as DB_PASSWORD_2 does.
bool names_secret_variable(std::string_view name) {
  if (names_secret(name)) return true;
  const std::string_view stem = name.substr(0, name.find_last_not_of("0123456789_") + 1);
  return stem == "SSHPASS" || stem.ends_with("SIGNING_KEY") || stem.ends_with("ENCRYPTION_KEY") ||
         stem.ends_with("MASTER_KEY") || stem.ends_with("SSH_KEY") || names_secret(stem);
}

/// Whether `value` gives nothing away: a switch, or what the shell replaces by the real value.
bool is_harmless(std::string_view value) {
  constexpr std::array<std::string_view, 12> kSwitches = {
      "", "0", "1", "true", "false", "yes", "no", "on", "off", "none", "***", "VALUE"};
  if (std::ranges::contains(kSwitches, value)) return true;
  if (value.starts_with(kPlaceholderStart)) return false;  // it keeps its number
  if (value.starts_with("$(") || value.starts_with('`')) return true;
  if (!value.starts_with('$')) return false;
  std::string name(value.substr(1));
  if (name.starts_with('{') && name.ends_with('}')) name = name.substr(1, name.size() - 2);
  const bool is_upper_case = std::all_of(name.begin(), name.end(), [](char c) {
    return in_variable_name(c) && std::islower(static_cast<unsigned char>(c)) == 0;
  });
  return is_upper_case || std::getenv(name.c_str()) != nullptr;
}

/// 5432, "5432", 8080:80/tcp, localhost:5432, 7000-7002, or a placeholder such as {port}.
bool looks_like_port(std::string_view word) {
  while (!word.empty() && is_quote(word.front())) word.remove_prefix(1);
  while (!word.empty() && (is_quote(word.back()) || word.back() == ';')) word.remove_suffix(1);
  if (word.ends_with("/tcp") || word.ends_with("/udp")) word.remove_suffix(4);
  if (word.starts_with(kPlaceholderStart)) return false;
  word = word.substr(word.rfind(':') + 1);
  return word.find_first_not_of("0123456789,-") == std::string_view::npos ||
         (word.starts_with('{') && word.ends_with('}')) ||
         (word.starts_with('$') && is_harmless(word));
}

/// Whether `command` has a flag such as -u before a user's name. `python3 -u a.py` has none.
bool names_user(std::string_view command) {
  for (const std::string_view flag :
       {" -u ", " -U ", " --user ", " --user=", " --username ", " --username="}) {
    for (std::size_t at = 0; (at = command.find(flag, at)) != std::string_view::npos;) {
      at += flag.size();
      const std::string_view name = command.substr(at, command.find(' ', at) - at);
      const bool is_script = name.starts_with('-') || name.ends_with(".py") || name.contains('/');
      if (!is_script) return true;
    }
  }
  return false;
}

/// Finds the secrets in a URL, a connection string, a command line or configuration text.
class SecretFinder {
 public:
  struct Span {
    std::size_t begin = 0;
    std::size_t end = 0;
  };

  SecretFinder(std::string_view text, SecretSource source, bool with_variables = false)
      : text_(text), source_(source), with_variables_(with_variables) {}

  /// The next one; nullopt after the last.
  std::optional<Span> next() {
    while (at_ < text_.size()) {
      const char c = text_[at_];
      if (!in_setting_name(c)) {
        if (c == quote_ || c == '\n') {
          quote_ = '\0';
        } else if (quote_ == '\0' && is_quote(c)) {
          quote_ = c;
        }
        ++at_;
        continue;
      }
      const std::size_t begin = at_;
      at_ = name_end(begin);
      std::optional<Span> found = password_in_address(begin);
      if (!found) found = value_of_name(begin);
      if (!found && source_ != SecretSource::kSpec) found = value_of_setting(begin);
      if (!found && source_ == SecretSource::kScript) found = value_of_client_flag(begin);
      if (!found) continue;
      const std::string_view value = slice(found->begin, found->end);
      if (is_harmless(value) && !(with_variables_ && value.starts_with('$'))) continue;
      at_ = std::max(at_, resume_);
      return found;
    }
    return std::nullopt;
  }

 private:
  [[nodiscard]] std::string_view slice(std::size_t begin, std::size_t end) const {
    return text_.substr(begin, end - begin);
  }
  [[nodiscard]] char char_at(std::size_t at) const { return at < text_.size() ? text_[at] : '\0'; }
  [[nodiscard]] std::size_t name_end(std::size_t at) const {
    while (in_setting_name(char_at(at))) ++at;
    return at;
  }
  [[nodiscard]] std::size_t skip_spaces(std::size_t at) const {
    while (char_at(at) == ' ') ++at;
    return at;
  }
  /// The end of the shell word at `at`, or of the quotes around it.
  [[nodiscard]] std::size_t word_end(std::size_t at) const {
    for (; at < text_.size() && text_[at] != quote_; ++at) {
      if (kBlanks.contains(text_[at])) break;
      if (text_[at] == '\\' && quote_ != '\'') ++at;
    }
    return std::min(at, text_.size());
  }

  /// The name from `begin` to `at_` is a scheme (x://user:secret@host, or x:user:secret@host as the
  /// start of a spec) or a user (user:secret@tcp(host), as Go's MySQL driver has it).
  std::optional<Span> password_in_address(std::size_t begin) {
    if (char_at(at_) != ':') return std::nullopt;
    if (next_mark_ <= at_) next_mark_ = text_.find('@', at_);
    if (next_mark_ - at_ > kLoginBytesMax) return std::nullopt;
    const std::string scheme = lower_case(slice(begin, at_));
    const bool has_slashes = text_.substr(at_).starts_with("://");
    const std::size_t start = at_ + (has_slashes ? 3 : 1);
    std::string_view rest = slice(start, word_end(start));
    rest = rest.substr(0, rest.find("://"));
    if (!has_slashes && takes_command(scheme)) return std::nullopt;
    const std::size_t first = rest.find('@');
    if (first == std::string_view::npos) return std::nullopt;
    // A password may have an @ in it, and so may a path or a parameter.
    const std::size_t mark = rest.substr(0, rest.find_first_of("/?", first)).rfind('@');
    resume_ = start + mark;
    if (!has_slashes && rest.substr(mark).starts_with("@tcp(")) return Span{start, resume_};
    if (!has_slashes && begin != 0) return std::nullopt;
    const std::string_view login = rest.substr(0, mark);
    const std::size_t colon = login.find(':');
    if (login.substr(0, colon).find_first_of("/?") != std::string_view::npos) return std::nullopt;
    if (colon == std::string_view::npos) {
      // Clients of these take a lone user name for a token or a password.
      const bool is_redis = scheme.starts_with("redis") || scheme.starts_with("valkey");
      const bool is_token =
          scheme.starts_with("http") || is_redis || scheme.starts_with("ws") || scheme == "nats";
      // The built-in adapter takes it for an ACL user, if it has a password from elsewhere.
      if (is_redis && begin == 0 && std::getenv("REDISCLI_AUTH") != nullptr) return std::nullopt;
      return is_token && has_slashes ? std::optional(Span{start, resume_}) : std::nullopt;
    }
    // host:5432/db?user=a@b
    const std::size_t behind_port = login.find_first_not_of("0123456789", colon + 1);
    const bool is_port = colon > 0 && behind_port > colon + 1 && behind_port < login.size() &&
                         (login[behind_port] == '/' || login[behind_port] == '?') &&
                         login.contains('=');
    return is_port ? std::nullopt : std::optional(Span{start + colon + 1, resume_});
  }

  /// Whether the -p from `begin` to `at_` takes a password. It far more often takes a port, a
  /// package or a folder, so it counts only in a command that names a user, and never before a
  /// port.
  [[nodiscard]] bool is_password_flag(std::size_t begin) const {
    if (begin == 0 || text_[begin - 1] != ' ' || char_at(at_) != ' ') return false;
    const std::size_t value = skip_spaces(at_);
    if (char_at(value) == '-' || looks_like_port(slice(value, word_end(value)))) return false;
    return names_user(command_around(begin, word_end(value)));
  }

  [[nodiscard]] std::string_view command_around(std::size_t begin, std::size_t end) const {
    constexpr std::string_view kSeparators = ";|&\n";
    const std::string_view before = slice(begin - std::min(begin, kCommandContextBytes), begin);
    const std::string_view after = text_.substr(end, kCommandContextBytes);
    return slice(begin - before.size() + (before.find_last_of(kSeparators) + 1),
                 end + std::min(after.find_first_of(kSeparators), after.size()));
  }

  /// Whether the name from `begin` to `at_` is in SQLite's `unrecognized token: "x"`, or the like.
  [[nodiscard]] bool is_token_of_parser(std::size_t begin) const {
    constexpr std::size_t kWordBytes = 13;
    if (source_ != SecretSource::kOutput || char_at(at_) != ':') return false;
    const std::string words = lower_case(slice(begin - std::min(begin, kWordBytes), at_));
    return words.ends_with("unrecognized token") || words.ends_with("unexpected token");
  }

  /// NAME=secret, --name secret or "name": "secret", with the name from `begin` to `at_`.
  std::optional<Span> value_of_name(std::size_t begin) {
    const std::string_view name = slice(begin, at_);
    const char before = begin == 0 ? '\0' : text_[begin - 1];
    const bool is_secret = names_secret(name) || (name == "PWD" && before == ';') ||
                           (name == "-p" && is_password_flag(begin));
    if (!is_secret || is_token_of_parser(begin)) return std::nullopt;
    std::size_t value = at_ + 1;
    if (name.starts_with('-') && char_at(at_) == ' ') {
      value = skip_spaces(at_);
      if (text_.substr(value).starts_with("--")) return std::nullopt;
    } else if (const std::size_t colon = at_ + (before == '"' && char_at(at_) == '"' ? 1 : 0);
               char_at(colon) == ':' && is_quote(char_at(skip_spaces(colon + 1)))) {
      return quoted(skip_spaces(colon + 1), colon > at_ && quote_ == '"');
    } else if (char_at(at_) != '=') {
      return std::nullopt;
    }
    const bool may_nest = source_ == SecretSource::kScript;
    if (is_quote(char_at(value)) && (may_nest || char_at(value) != quote_)) {
      return quoted(value, false);
    }
    std::size_t end = word_end(value);
    // '--password=two words'
    if (quote_ != '\0' && before == quote_ && name.starts_with('-') && value == at_ + 1) {
      end = std::min(text_.find(quote_, value), text_.size());
    }
    for (std::size_t at = value; at < end; ++at) {
      if (text_[at] != '&' && text_[at] != ';') continue;
      // Before another parameter, or at the end of a command.
      const bool is_last = text_.find_first_not_of("&;", at) >= end;
      if (is_last || char_at(name_end(at + 1)) == '=') end = at;
    }
    resume_ = end;
    return Span{value, end};
  }

  /// `name: secret`, `name = secret`, `name 'secret'`, `name secret`, `<name>secret</name>` or
  /// `IDENTIFIED BY 'secret'`. Output is mostly prose, so fewer names and forms count there.
  std::optional<Span> value_of_setting(std::size_t begin) {
    const std::string name = lower_case(slice(begin, at_));
    const char before = begin == 0 ? '\0' : text_[begin - 1];
    const bool in_script = source_ == SecretSource::kScript;
    const bool is_sql =
        name == "by" && is_quote(char_at(skip_spaces(at_))) && follows_identified(begin);
    const bool is_directive =
        name.ends_with("requirepass") || name.ends_with("masterauth") || name == "bearer";
    if (!is_sql && !is_directive && (before == '/' || !names_secret(slice(begin, at_)))) {
      return std::nullopt;
    }
    const bool is_prose = name == "token" || name == "auth" || name == "pass" || name == "pw" ||
                          name == "pwd" || name.starts_with("credential");
    if (name.starts_with('-') || (is_prose && !in_script)) return std::nullopt;
    if (before == '<' && char_at(at_) == '>') {
      resume_ = std::min(text_.find_first_of("<\n", at_), text_.size());
      return Span{at_ + 1, resume_};
    }
    std::size_t value = skip_spaces(at_ + (is_quote(before) && char_at(at_) == before ? 1 : 0));
    const bool has_sign = char_at(value) == ':' || char_at(value) == '=';
    if (has_sign) value = skip_spaces(value + 1);
    if (!has_sign && char_at(at_) != ' ') return std::nullopt;
    if (is_quote(char_at(value))) return quoted(value, false);
    if (!has_sign && !is_directive && (is_prose || !in_script)) return std::nullopt;
    if (!has_sign && std::string_view("<>|&;-").contains(char_at(value))) {
      return std::nullopt;
    }
    // Redis Sentinel names the master first.
    if (name == "auth-pass" && !has_sign) value = skip_spaces(word_end(value));
    resume_ = word_end(value);
    return Span{value, resume_};
  }

  [[nodiscard]] bool follows_identified(std::size_t begin) const {
    constexpr std::size_t kClauseBytes = 60;  // IDENTIFIED WITH caching_sha2_password BY
    return lower_case(slice(begin - std::min(begin, kClauseBytes), begin)).contains("identified");
  }

  /// `mysql -pSECRET`, `redis-cli -a SECRET`, or `--user NAME:SECRET` as curl and etcdctl take it.
  std::optional<Span> value_of_client_flag(std::size_t begin) {
    if (begin == 0 || text_[begin - 1] != ' ' || text_[begin] != '-') return std::nullopt;
    const std::string_view flag = slice(begin, at_);
    const auto runs = [&](std::string_view program) {
      return command_around(begin, at_).contains(program);
    };
    std::size_t value = skip_spaces(at_ + 1);
    if (flag.starts_with("-p") && char_at(begin + 2) != ' ' && (runs("mysql") || runs("mariadb"))) {
      value = begin + 2;
    } else if (flag == "-u" || flag == "--user") {
      const Span login = word_or_quoted(value);
      const std::size_t colon = slice(login.begin, login.end).find(':');
      if (colon == std::string_view::npos || char_at(login.begin + colon + 1) == '/') return {};
      return Span{login.begin + colon + 1, login.end};
    } else if (flag != "-a" || !runs("-cli")) {
      return std::nullopt;
    }
    return word_or_quoted(value);
  }

  Span word_or_quoted(std::size_t at) {
    if (is_quote(char_at(at))) return quoted(at, false);
    resume_ = word_end(at);
    return {std::min(at, resume_), resume_};
  }

  /// What stands between the quote at `open` and its partner. `ends_name`: the name was in quotes
  /// of its own, which have ended.
  Span quoted(std::size_t open, bool ends_name) {
    std::size_t end = open + 1;
    for (; end < text_.size() && text_[end] != text_[open] && text_[end] != '\n'; ++end) {
      if (text_[end] == '\\' && text_[open] == '"') ++end;
    }
    end = std::min(end, text_.size());
    resume_ = end + 1;
    if (ends_name && !is_harmless(slice(open + 1, end))) quote_ = '\0';
    return {open + 1, end};
  }

  const std::string_view text_;
  const SecretSource source_;
  const bool with_variables_;  // $NAME in the place of a secret is found too
  std::size_t next_mark_ = 0;  // the first @ from `at_` on
  std::size_t at_ = 0;
  std::size_t resume_ = 0;  // where to go on after the secret that was found
  char quote_ = '\0';       // that is open at `at_`
};

/// `text` with `replace(secret, its number from 1)` in the place of each secret.
template <class Replace>
std::string replace_secrets(std::string_view text, SecretSource source, const Replace& replace) {
  std::string result;
  std::size_t done = 0;
  std::size_t count = 0;
  SecretFinder finder(text, source);
  while (const std::optional<SecretFinder::Span> span = finder.next()) {
    const std::string_view secret = text.substr(span->begin, span->end - span->begin);
    result += text.substr(done, span->begin - done);
    ++count;
    result += secret.starts_with(kPlaceholderStart) ? std::string(secret) : replace(secret, count);
    done = span->end;
  }
  return result += text.substr(done);
}

std::string with_placeholders(std::string_view text, std::string_view stem, bool remembers) {
  return replace_secrets(text, SecretSource::kSpec,
                         [&](std::string_view secret, std::size_t number) {
                           const std::string variable =
                               number == 1 ? std::string(stem) : fmt::format("{}_{}", stem, number);
                           if (remembers) remember_secret(variable, secret);
                           return "${" + variable + "}";
                         });
}

std::string with_stars(std::string_view text, SecretSource source) {
  return replace_secrets(text, source,
                         [](std::string_view, std::size_t) { return std::string("***"); });
}

/// `script` as a nested shell or printf passes it on.
std::string without_escapes(std::string_view script) {
  std::string text(script);
  boost::replace_all(text, R"('\'')", "'");
  boost::replace_all(text, R"(\")", "\"");
  boost::replace_all(text, R"(\n)", "\n");
  return text;
}

/// What a program may be given where `script` has the secret `word`.
std::vector<std::string> values_of(std::string_view word, std::string_view script) {
  if (word.starts_with("$(")) return {};
  if (!word.starts_with('$') || !(is_harmless(word) || word.starts_with("${"))) {
    std::string bare(word);
    std::erase_if(bare, [](char c) { return c == '\\' || is_quote(c); });
    bare.erase(bare.find_last_not_of(";,)}") + 1);
    return {std::string(word), bare};
  }
  word.remove_prefix(word.starts_with("${") ? 2 : 1);
  const std::string name(word.begin(), std::ranges::find_if_not(word, in_variable_name));
  if (name.empty()) return {};
  std::vector<std::string> values;
  if (const char* const inherited = std::getenv(name.c_str())) values.emplace_back(inherited);
  if (const std::string_view rest = word.substr(name.size()); rest.starts_with(":-")) {
    values.emplace_back(rest.substr(2, rest.rfind('}') - 2));
  }
  if (const std::size_t set = script.find(name + '='); set != std::string_view::npos) {
    const std::string_view value = script.substr(set + name.size() + 1);
    const bool is_quoted = !value.empty() && is_quote(value.front());
    values.emplace_back(is_quoted ? value.substr(1, value.find(value.front(), 1) - 1)
                                  : value.substr(0, value.find_first_of(" ;\n")));
  }
  return values;
}

/// The passwords in the value of a variable that holds a URL or a connection string, each also as
/// a client decodes it.
void add_passwords_in(std::string_view value, std::vector<std::string>& known) {
  constexpr std::size_t kAddressBytesMax = 1000;  // this runs often, and lists of colours are long
  if (value.size() > kAddressBytesMax || value.find_first_of("@=") == std::string_view::npos)
    return;
  SecretFinder finder(value, SecretSource::kSpec);
  while (const std::optional<SecretFinder::Span> span = finder.next()) {
    known.emplace_back(value.substr(span->begin, span->end - span->begin));
    if (known.back().contains('%')) known.push_back(without_percent_escapes(known.back()));
  }
}

/// As `known_secrets`. With `text`, those that it lacks may be missing.
std::vector<std::string> secrets_for(std::optional<std::string_view> text) {
  std::vector<std::string> known;
  {
    const std::lock_guard lock(vault().mutex);
    for (const auto& [variable, secret] : vault().secrets) known.push_back(secret);
    known.insert(known.end(), vault().of_scripts.begin(), vault().of_scripts.end());
  }
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view variable = *entry;
    const std::size_t equals = variable.find('=');
    const std::string_view value = variable.substr(equals + 1);
    if (value.size() < kScrubbedLengthLeast) continue;
    add_passwords_in(value, known);
    const bool has_lines = value.contains('\n');
    if (text && !has_lines && !text->contains(value)) continue;  // a shortcut
    const std::string_view name = variable.substr(0, equals);
    if ((names_secret_variable(name) && !is_harmless(value)) || may_be_key(name, value))
      known.emplace_back(value);
  }
  for (std::size_t i = 0, count = known.size(); i < count; ++i) {
    if (!known[i].contains('\n')) continue;
    // A program may indent the lines, prefix them or escape their ends, and we may keep only some.
    std::istringstream lines(known[i]);
    for (std::string line; std::getline(lines >> std::ws, line);) {
      line.erase(line.find_last_not_of(kBlanks) + 1);
      if (!is_harmless(line)) known.push_back(line);
    }
  }
  // One secret may be part of another.
  std::sort(known.begin(), known.end(),
            [](const std::string& a, const std::string& b) { return a.size() > b.size(); });
  std::erase_if(known, [](const std::string& one) { return one.size() < kScrubbedLengthLeast; });
  return known;
}

}  // namespace

std::vector<std::string> known_secrets() { return secrets_for(std::nullopt); }

void learn_secret(std::string secret) {
  const std::lock_guard lock(vault().mutex);
  vault().of_scripts.insert(std::move(secret));
}

void learn_secrets(std::string_view script) {
  for (const std::string& text : {std::string(script), without_escapes(script)}) {
    SecretFinder finder(text, SecretSource::kScript, true);
    while (const std::optional<SecretFinder::Span> span = finder.next()) {
      const std::string word = text.substr(span->begin, span->end - span->begin);
      const std::lock_guard lock(vault().mutex);
      for (std::string& value : values_of(word, text)) {
        if (!is_harmless(value)) vault().of_scripts.insert(std::move(value));
      }
    }
  }
}

std::string scrub_script(std::string_view script) {
  return with_stars(scrub_secrets(script), SecretSource::kScript);
}

std::string mask_secrets(std::string_view spec) {
  return with_placeholders(spec, kSecretVariable, false);
}

std::string hide_secrets(std::string_view spec) {
  return with_placeholders(spec, kSecretVariable, true);
}

std::string hide_variable(std::string_view name, std::string_view value) {
  const std::string stem = fmt::format("{}_{}", kSecretVariable, name);
  if (!names_secret_variable(name)) return with_placeholders(value, stem, true);
  // No shell reads this value, so a $ in front of it refers to nothing.
  const bool is_switch = !value.starts_with('$') && !value.starts_with('`') && is_harmless(value);
  if (is_switch || value.starts_with(kPlaceholderStart)) return std::string(value);
  remember_secret(stem, value);
  return "${" + stem + "}";
}

Result<std::string> reveal_secrets(std::string_view text) {
  std::string result;
  while (true) {
    const std::size_t begin = text.find(kPlaceholderStart);
    const std::size_t end = text.find('}', begin);
    if (end == std::string_view::npos) return result += text;
    const std::string variable(text.substr(begin + 2, end - begin - 2));
    const std::optional<std::string> secret = secret_named(variable);
    if (!secret) {
      return Error(ErrorCode::kRejected,
                   fmt::format("${{{0}}} stands for a password, which is never saved. Set the "
                               "environment variable {0} to it, or give replay the whole address "
                               "or command with --backend",
                               variable));
    }
    result.append(text.substr(0, begin)).append(*secret);
    text.remove_prefix(end + 1);
  }
}

std::string scrub_secrets(std::string_view text) {
  return scrub_secrets_with(text, secrets_for(text));
}

std::string scrub_secrets_with(std::string_view text, const std::vector<std::string>& known) {
  std::string result(text);
  for (const std::string& secret : known) {
    if (result.contains(secret)) boost::replace_all(result, secret, "***");
  }
  return with_stars(result, SecretSource::kOutput);
}

bool takes_command(std::string_view scheme) {
  return scheme == "exec" || scheme == "sync" || scheme == "maelstrom";
}

}  // namespace causalcheck
