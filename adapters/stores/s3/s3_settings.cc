#include "adapters/stores/s3/s3_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "adapters/stores/s3/s3_adapter.h"
#include "adapters/support/remote/server_list.h"
#include "adapters/support/remote/tls.h"

namespace causalcheck {
namespace {

constexpr std::size_t kBucketBytesMax = 255;

// The first of them that is set to something.
std::string variable(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const char* value = std::getenv(name);
    if (value != nullptr && *value != '\0') return value;
  }
  return {};
}

Result<S3Credentials> credentials_of_environment() {
  S3Credentials credentials;
  credentials.access_key = variable({"AWS_ACCESS_KEY_ID"});
  credentials.secret_key = variable({"AWS_SECRET_ACCESS_KEY"});
  // The second name of each is the older one, which boto and the command line still take.
  credentials.session_token = variable({"AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN"});
  if (std::string region = variable({"AWS_REGION", "AWS_DEFAULT_REGION"}); !region.empty()) {
    credentials.region = std::move(region);
  }
  if (credentials.access_key.empty() != credentials.secret_key.empty()) {
    return Error(ErrorCode::kRejected,
                 "s3: of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY one is set and the other is "
                 "not; set both, or none for a store that takes unsigned requests");
  }
  return credentials;
}

bool is_bucket(std::string_view name) {
  return !name.empty() && name.size() <= kBucketBytesMax &&
         std::all_of(name.begin(), name.end(), [](unsigned char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  c == '-' || c == '.' || c == '_';
         });
}

bool is_numeric_host(std::string_view authority) {
  return authority.starts_with('[') ||
         authority.find_first_not_of("0123456789.:") == std::string_view::npos;
}

}  // namespace

Result<S3Settings> read_s3_settings(const BackendUrl& url) {
  constexpr S3Server kServers[] = {S3Server::kNone, S3Server::kMiniflare, S3Server::kS3rver};
  SettingsReader reader(url, s3_adapter());
  S3Settings settings;
  settings.reads = reader.reads();
  settings.keeps = reader.keeps_latest() ? Keeps::kLatest : Keeps::kLog;
  settings.probe = reader.is("probe", "report") ? S3Probe::kReport : S3Probe::kStrict;
  const bool signs = reader.is("sign", "yes");
  settings.server = kServers[reader.choice("server")];
  const bool is_virtual_host = reader.is("style", "virtual");
  const TlsSettings tls_settings(reader, url);
  if (const Result<void> known = reader.finish(); known.has_error()) return known.error();
  const std::string_view address = url.address;
  const std::size_t slash = address.find('/');
  const std::string host(address.substr(0, slash));
  const auto tls = tls_settings.load(host.ends_with(":443"), "AWS_CA_BUNDLE");
  if (tls.has_error()) return tls.error();
  if (url.address.empty()) {
    if (is_virtual_host) {
      return Error(ErrorCode::kRejected, "s3: style=virtual needs the address of a store");
    }
    if (settings.server != S3Server::kNone) return settings;
    return Error(ErrorCode::kRejected,
                 "s3: give the address of a store, s3://HOST:PORT/BUCKET, or start one with "
                 "s3?server=miniflare or s3?server=s3rver");
  }
  if (settings.server != S3Server::kNone) {
    return Error(ErrorCode::kRejected,
                 "s3: there is an address and a server to start; leave one of them out");
  }
  const std::string_view bucket = slash == std::string_view::npos ? "" : address.substr(slash + 1);
  if (!is_bucket(bucket)) {
    return Error(ErrorCode::kRejected,
                 fmt::format("s3: '{}' names no bucket, as s3://127.0.0.1:9000/my-bucket does; "
                             "a bucket's name has letters, digits, '-', '.' and '_'",
                             address));
  }
  const Result<std::string> authority =
      parse_authority(*tls ? with_default_port(host, 443) : host, "s3");
  if (authority.has_error()) return authority.error();
  if (is_virtual_host && is_numeric_host(*authority)) {
    return Error(
        ErrorCode::kRejected,
        fmt::format("s3: style=virtual puts the bucket in front of the host's name, and {} "
                    "has no name; give one, or use style=path",
                    *authority));
  }
  const Result<S3Credentials> credentials =
      signs ? credentials_of_environment() : Result<S3Credentials>(S3Credentials());
  if (credentials.has_error()) return credentials.error();
  settings.bucket = {*authority, std::string(bucket), *credentials, *tls, is_virtual_host};
  return settings;
}

}  // namespace causalcheck
