#include "harness/store/backend_url.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <stdexcept>
#include <utility>

#include "harness/store/adapter_kind.h"
#include "harness/support/text/nearest_word.h"

namespace causalcheck {
namespace {

Error rejected(std::string text) { return Error(ErrorCode::kRejected, std::move(text)); }

bool is_lower(char c) { return c >= 'a' && c <= 'z'; }
bool is_word(char c) {
  return is_lower(c) || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
}

// A setting's name: letters, digits, _ and -, a letter first.
bool is_key(std::string_view text) {
  return !text.empty() && (is_lower(text[0]) || (text[0] >= 'A' && text[0] <= 'Z')) &&
         std::all_of(text.begin(), text.end(), is_word);
}

bool is_name(std::string_view text) {
  return !text.empty() && is_lower(text[0]) && std::all_of(text.begin(), text.end(), [](char c) {
    return is_word(c) && (c < 'A' || c > 'Z');
  });
}

// Whether `text`, which followed a '?', begins with "key=".
bool begins_settings(std::string_view text) {
  const std::size_t equals = text.find('=');
  return equals != std::string_view::npos && is_key(text.substr(0, equals));
}

// The place of the '?' that begins the settings of `rest`, from the right; npos when there is none.
std::size_t settings_mark(std::string_view rest) {
  std::size_t at = rest.rfind('?');
  while (at != std::string_view::npos && !begins_settings(rest.substr(at + 1))) {
    at = at == 0 ? std::string_view::npos : rest.rfind('?', at - 1);
  }
  return at;
}

// Adds "a=b&c=d" to `url`. Answers the problem, if there is one.
std::optional<Error> add_settings(std::string_view text, std::string_view whole, BackendUrl& url) {
  while (true) {
    const std::size_t end = text.find('&');
    const std::string_view pair = text.substr(0, end);
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos || !is_key(pair.substr(0, equals))) {
      return rejected(
          fmt::format("'{}': '{}' is not a setting; write settings as ?a=b&c=d", whole, pair));
    }
    const std::string_view key = pair.substr(0, equals);
    if (!url.settings.emplace(key, pair.substr(equals + 1)).second) {
      return rejected(
          fmt::format("'{}': the setting '{}' appears twice; give it once", whole, key));
    }
    if (end == std::string_view::npos) return std::nullopt;
    text.remove_prefix(end + 1);
  }
}

// Schemes that other tools use for a backend, and whether they ask for TLS.
struct SchemeAlias {
  std::string_view scheme{};
  std::string_view backend{};
  bool tls = false;
};
constexpr SchemeAlias kSchemeAliases[] = {{"postgresql", "postgres", false},
                                          {"rediss", "redis", true},
                                          {"valkey", "redis", false},
                                          {"valkeys", "redis", true}};

// "latest|feed" taken apart.
std::vector<std::string_view> values_of(const SettingHelp& setting) {
  std::vector<std::string_view> values;
  std::string_view rest = setting.values;
  while (true) {
    const std::size_t end = rest.find('|');
    values.push_back(rest.substr(0, end));
    if (end == std::string_view::npos) return values;
    rest.remove_prefix(end + 1);
  }
}

bool take_number(std::string_view& text, std::int64_t& number) {
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  text = {stop, static_cast<std::size_t>(end - stop)};
  return error == std::errc();
}

// Takes "LOW..HIGH", or one number for both, from the beginning of `text`.
std::optional<NumberRange> take_range(std::string_view& text) {
  NumberRange range;
  if (!take_number(text, range.low)) return std::nullopt;
  range.high = range.low;
  if (text.substr(0, 2) != "..") return range;
  text.remove_prefix(2);
  if (!take_number(text, range.high)) return std::nullopt;
  return range;
}

NumberRange limits_of(const SettingHelp& setting) {
  std::string_view text = setting.limits.empty() ? setting.values : setting.limits;
  const std::optional<NumberRange> limits = take_range(text);
  if (!limits || !text.empty()) {
    throw std::logic_error(fmt::format("the setting '{}' is not a number", setting.name));
  }
  return *limits;
}

NumberRange absent_of(const SettingHelp& setting) {
  std::string_view text = setting.absent;
  return take_range(text).value_or(NumberRange{});
}

}  // namespace

Result<BackendUrl> parse_backend_url(std::string_view text) {
  BackendUrl url;
  const std::size_t name_end = std::min(text.find_first_of(":?"), text.size());
  const std::string_view name = text.substr(0, name_end);
  if (!is_name(name)) {
    return rejected(
        fmt::format("'{}' does not begin with the name of a backend; write a name such as memory, "
                    "or a name and an "
                    "address such as fs:DIR",
                    text));
  }
  url.name = name;
  const bool has_address = name_end < text.size() && text[name_end] == ':';
  std::string_view rest = text.substr(name_end + (has_address ? 1U : 0U));
  if (url.name == "exec" && has_address) {
    url.address = rest;
    return url;
  }
  const std::size_t mark = settings_mark(rest);
  if (mark != std::string_view::npos) {
    if (auto problem = add_settings(rest.substr(mark + 1), text, url)) return *std::move(problem);
    rest = rest.substr(0, mark);
  } else if (const std::size_t last = rest.rfind('?'); last != std::string_view::npos) {
    // "?feed" is far more often a setting without its value than the end of a file's name.
    const std::string_view tail = rest.substr(last + 1);
    if (!has_address || (!tail.contains('/') && !tail.empty())) {
      return rejected(fmt::format(
          "'{0}': '{1}' after the ? is not a setting; write settings as ?a=b&c=d{2}", text, tail,
          has_address ? " (where '?" + std::string(tail) +
                            "' belongs to the address, add a setting after it)"
                      : std::string()));
    }
  }
  if (rest.substr(0, 2) == "//") rest.remove_prefix(2);
  url.address = rest;
  for (const SchemeAlias& alias : kSchemeAliases) {
    if (alias.scheme != name || !has_address) continue;
    url.name = alias.backend;
    if (alias.tls && url.settings.emplace("tls", "on").first->second != "on") {
      return rejected(fmt::format("'{}': {}:// means tls=on; leave tls= out", text, name));
    }
  }
  return url;
}

std::string to_string(const BackendUrl& url) {
  std::string text = url.name;
  if (!url.address.empty()) {
    // Parsing takes one leading // away, but not from a command.
    text += url.name != "exec" && url.address.substr(0, 2) == "//" ? "://" : ":";
    text += url.address;
  }
  char mark = '?';
  for (const auto& [key, value] : url.settings) {
    text += mark + key + "=" + value;
    mark = '&';
  }
  return text;
}

Result<void> refuse_beside_address(const BackendUrl& url, std::initializer_list<const char*> keys) {
  if (url.address.empty()) return {};
  for (const char* key : keys) {
    if (!url.settings.contains(key)) continue;
    return rejected(
        fmt::format("{}: {}= applies to servers that CausalCheck starts, but the address names a "
                    "running one; remove one of them",
                    url.name, key));
  }
  return {};
}

const SettingHelp& SettingsReader::described(std::string_view key) const {
  if (kind_ != nullptr) {
    const std::vector<SettingHelp>& all = kind_->settings;
    const auto found =
        std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.name == key; });
    if (found != all.end()) return *found;
  }
  throw std::logic_error(
      fmt::format("{} reads the setting '{}', which its AdapterKind lacks", url_.name, key));
}

const std::string* SettingsReader::find(std::string_view key) {
  if (kind_ != nullptr) static_cast<void>(described(key));
  known_.emplace_back(key);
  const auto found = url_.settings.find(std::string(key));
  return found == url_.settings.end() ? nullptr : &found->second;
}

std::size_t SettingsReader::choice(std::string_view key,
                                   const std::vector<std::string_view>& allowed) {
  if (kind_ != nullptr && values_of(described(key)) != allowed) {
    throw std::logic_error(
        fmt::format("{} takes other values of '{}' than its AdapterKind lists", url_.name, key));
  }
  const std::string* value = find(key);
  if (value == nullptr) return 0;
  const auto found = std::find(allowed.begin(), allowed.end(), *value);
  if (found != allowed.end()) return static_cast<std::size_t>(found - allowed.begin());
  problems_.push_back(fmt::format("{}={} is not possible; {} is one of {}{}", key, *value, key,
                                  fmt::join(allowed, ", "),
                                  did_you_mean(*value, {allowed.begin(), allowed.end()})));
  return 0;
}

std::size_t SettingsReader::choice(std::string_view key) {
  return choice(key, values_of(described(key)));
}

bool SettingsReader::is(std::string_view key, std::string_view value) {
  return is(described(key), value);
}

bool SettingsReader::is(const SettingHelp& setting, std::string_view value) {
  const std::vector<std::string_view> values = values_of(setting);
  const auto found = std::find(values.begin(), values.end(), value);
  if (found == values.end()) {
    throw std::logic_error(fmt::format("{} is never {}", setting.name, value));
  }
  return choice(setting.name, values) == static_cast<std::size_t>(found - values.begin());
}

Reads SettingsReader::reads() {
  return is(kReadsSetting, "latest") ? Reads::kLatest : Reads::kFeed;
}

bool SettingsReader::keeps_latest() {
  if (!is(kKeepsSetting, "latest")) return false;
  if (const auto reads = url_.settings.find("reads");
      reads != url_.settings.end() && reads->second == "feed") {
    problems_.emplace_back(
        "keeps=latest has no feed: overwritten values cannot be delivered; leave reads=feed out, "
        "or use keeps=log");
  }
  return true;
}

Execution SettingsReader::execution() {
  return is(kExecutionSetting, "threads") ? Execution::kThreads : Execution::kDeterministic;
}

std::int64_t SettingsReader::number(std::string_view key) {
  const SettingHelp& setting = described(key);
  const NumberRange limits = limits_of(setting);
  return number(key, absent_of(setting).low, limits.low, limits.high);
}

NumberRange SettingsReader::range(std::string_view key) {
  const SettingHelp& setting = described(key);
  return range(key, absent_of(setting), limits_of(setting));
}

std::int64_t SettingsReader::number(std::string_view key, std::int64_t absent, std::int64_t low,
                                    std::int64_t high) {
  const std::string* value = find(key);
  if (value == nullptr) return absent;
  std::int64_t number = 0;
  const char* end = value->data() + value->size();
  const auto [stop, error] = std::from_chars(value->data(), end, number);
  if (error == std::errc() && stop == end && number >= low && number <= high) return number;
  problems_.push_back(fmt::format("{}={} is not possible; {} is a number from {} to {}", key,
                                  *value, key, low, high));
  return absent;
}

NumberRange SettingsReader::range(std::string_view key, NumberRange absent, NumberRange allowed) {
  const std::string* value = find(key);
  if (value == nullptr) return absent;
  std::string_view text = *value;
  const std::optional<NumberRange> range = take_range(text);
  if (range && text.empty() && allowed.low <= range->low && range->low <= range->high &&
      range->high <= allowed.high) {
    return *range;
  }
  problems_.push_back(
      fmt::format("{}={} is not possible; {} is LOW..HIGH, or one number, from {} to {}", key,
                  *value, key, allowed.low, allowed.high));
  return absent;
}

std::string SettingsReader::text(std::string_view key) {
  const std::string* value = find(key);
  if (value == nullptr) return {};
  if (value->empty()) problems_.push_back(fmt::format("{}= has no value", key));
  return *value;
}

void SettingsReader::refuse_address() {
  if (url_.address.empty()) return;
  problems_.push_back(
      fmt::format("it takes no address, and '{}' is one; leave it out", url_.address));
}

Result<void> SettingsReader::finish() const {
  std::vector<std::string> problems = problems_;
  for (const auto& [key, value] : url_.settings) {
    if (std::ranges::contains(known_, key)) continue;
    problems.push_back(known_.empty()
                           ? fmt::format("there is no setting '{}'; it has none", key)
                           : fmt::format("there is no setting '{}'; known: {}{}", key,
                                         fmt::join(known_, ", "), did_you_mean(key, known_)));
  }
  if (problems.empty()) return {};
  return rejected(fmt::format("{}: {}", url_.name, fmt::join(problems, "; ")));
}

Result<void> refuse_beside(std::string_view name, const BackendUrl& url,
                           const std::vector<std::string>& allowed) {
  if (!url.address.empty()) {
    return Error(
        ErrorCode::kRejected,
        fmt::format("{}: {}=on starts a store of its own; leave the address out", url.name, name));
  }
  for (const auto& [key, value] : url.settings) {
    if (key == name || std::ranges::count(allowed, key) > 0) continue;
    return Error(
        ErrorCode::kRejected,
        fmt::format("{}: {}= does not apply with {}=on; leave it out", url.name, key, name));
  }
  return {};
}

}  // namespace causalcheck
