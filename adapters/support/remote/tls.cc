#include "adapters/support/remote/tls.h"

#include <fmt/format.h>

#include <cstdlib>
#include <utility>

namespace causalcheck {

TlsSettings::TlsSettings(SettingsReader& reader, const BackendUrl& url)
    : url_(url),
      mode_(reader.choice("tls")),
      files_{reader.text("ca"), reader.text("cert"), reader.text("key")} {}

Result<std::shared_ptr<const TlsContext>> TlsSettings::load(bool by_default,
                                                            const char* ca_variable) const {
  constexpr std::size_t kOn = 1;
  constexpr std::size_t kOff = 2;
  const auto refuse = [this](std::string_view why) {
    return Error(ErrorCode::kRejected, fmt::format("{}: {}", url_.name, why));
  };
  if (url_.address.contains("://")) {
    return refuse("write the address without http:// or https://, and add ?tls=on for https");
  }
  if (!files_.key.empty() && files_.cert.empty()) return refuse("key= needs cert= as well");
  const bool has_files = !files_.ca.empty() || !files_.cert.empty();
  if (mode_ == kOff && has_files) return refuse("ca= and cert= need TLS; leave out tls=off");
  if (mode_ == kOff || (mode_ != kOn && !has_files && !by_default)) {
    return std::shared_ptr<const TlsContext>();
  }
  if (url_.address.empty()) {
    return refuse("servers that CausalCheck starts have no TLS; give the address of your own");
  }
  TlsFiles files = files_;
  for (const char* variable : {ca_variable, "SSL_CERT_FILE"}) {
    const char* const file = variable == nullptr ? nullptr : std::getenv(variable);
    if (files.ca.empty() && file != nullptr) files.ca = file;
  }
  Result<std::shared_ptr<const TlsContext>> context = TlsContext::load(std::move(files));
  if (context.has_error()) return refuse(context.error().text);
  return context;
}

std::string certificate_refusal(const TlsFiles& files, std::string_view reason) {
  return fmt::format(
      "the server's certificate was refused ({}). It must name the host in the address and be "
      "signed by {}",
      reason,
      files.ca.empty() ? "an authority of the system; give a private one with ca=FILE"
                       : "an authority in " + files.ca);
}

std::string handshake_failure(std::string_view reason) {
  return fmt::format(
      "the TLS handshake failed ({}). Check that the port expects TLS, and whether the server asks "
      "for a client certificate (cert=FILE&key=FILE)",
      reason);
}

std::string with_tls_advice(const Error& error, const TlsContext* tls) {
  if (error.code != ErrorCode::kConnectionLost && error.code != ErrorCode::kUndecodable) {
    return error.text;
  }
  if (tls == nullptr) return error.text + ". If the server expects TLS, add tls=on";
  if (tls->files().cert.empty()) {
    return error.text + ". If the server asks for a client certificate, add cert=FILE&key=FILE";
  }
  return error.text + ". Check that the server accepts the client certificate " + tls->files().cert;
}

}  // namespace causalcheck
