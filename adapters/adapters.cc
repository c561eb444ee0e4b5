#include "adapters/adapters.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>

#include "harness/support/secrets.h"
#include "listed_adapters.h"

namespace causalcheck {

const std::vector<AdapterKind>& adapters() {
  static const std::vector<AdapterKind> kAdapters = listed_adapters();
  return kAdapters;
}

const std::vector<LeftOut>& left_out_adapters() {
  static const std::vector<LeftOut> kLeftOut = listed_as_left_out();
  return kLeftOut;
}

std::string meaning_of(const SettingHelp& setting) {
  std::string text(setting.meaning);
  if (!setting.absent.empty()) text += "; " + std::string(setting.absent);
  return text;
}

Result<std::unique_ptr<Backend>> make_backend(std::string_view spec) {
  Result<BackendUrl> url = parse_backend_url(spec);
  if (url.has_error()) return url.error();
  // A command gets its secrets when it is started. No adapter takes a password in front of its
  // host, and a refusal quotes the address.
  bool holds_secret = false;
  if (!takes_command(url->name) && !url->address.contains("}@")) {
    Result<std::string> address = reveal_secrets(url->address);
    if (address.has_error()) return address.error();
    holds_secret = *address != url->address;
    url->address = *std::move(address);
  }
  std::vector<std::string_view> known;
  for (const AdapterKind& kind : adapters()) {
    known.push_back(kind.name);
    if (kind.name != url->name) continue;
    Result<std::unique_ptr<Backend>> made = kind.make(*url);
    if (made.has_value() || !holds_secret) return made;
    return Error(made.error().code, scrub_secrets(made.error().text));
  }
  for (const LeftOut& left_out : left_out_adapters()) {
    if (left_out.name != url->name) continue;
    return Error(ErrorCode::kRejected,
                 fmt::format("this build has no '{}', because its library was missing; install the "
                             "package {} and build again",
                             left_out.name, left_out.package));
  }
  return Error(ErrorCode::kRejected,
               fmt::format("unknown backend '{}'; known: {}", url->name, fmt::join(known, ", ")));
}

}  // namespace causalcheck
