#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"
#include "harness/support/result.h"

namespace causalcheck {

inline constexpr SettingHelp kTlsSetting{
    "tls", "auto|on|off",
    "whether your servers are reached by TLS; auto: with ca= or cert=, and for S3 on port 443"};
inline constexpr SettingHelp kCaSetting{
    "ca", "FILE", "the certificate authorities to trust instead of the system's, as PEM"};
inline constexpr SettingHelp kCertSetting{"cert", "FILE", "the client's certificate, as PEM"};
inline constexpr SettingHelp kKeySetting{
    "key", "FILE", "the client's private key, as PEM, unless the file of cert= holds it"};

/// The PEM files of a TLS client. Each may be empty: the system's authorities, no certificate.
struct TlsFiles {
  std::string ca{};
  std::string cert{};
  std::string key{};
};

/// The client's side of one TLS connection. It does no I/O and never waits: the caller carries
/// bytes between it and the socket. After an error it is of no more use.
class TlsStream {
 public:
  virtual ~TlsStream() = default;

  /// Takes bytes that came from the server.
  virtual void feed(std::string_view bytes) = 0;
  /// The bytes that are to go to the server, each once.
  [[nodiscard]] virtual std::string take_output() = 0;
  /// Continues the handshake; true when it is complete and the server's certificate is verified.
  /// Errors: kUnavailable.
  [[nodiscard]] virtual Result<bool> handshake() = 0;
  /// Adds `text` to the output. Errors: kUnavailable.
  [[nodiscard]] virtual Result<void> encrypt(std::string_view text) = 0;
  /// The text in what was fed so far; may be empty. Errors: kConnectionLost.
  [[nodiscard]] virtual Result<std::string> decrypt() = 0;
};

/// Whom a TLS client trusts and how it identifies itself. For any number of threads.
class TlsContext {
 public:
  virtual ~TlsContext() = default;

  /// Errors: kRejected, with the file that cannot be used and why.
  [[nodiscard]] static Result<std::shared_ptr<const TlsContext>> load(TlsFiles files);

  [[nodiscard]] virtual const TlsFiles& files() const = 0;
  /// A connection to a server whose certificate has to name `host`, a name or an address.
  [[nodiscard]] virtual std::unique_ptr<TlsStream> connect(const std::string& host) const = 0;
};

/// The four settings above, as a URL has them.
class TlsSettings {
 public:
  /// The adapter of `reader` lists all four. `url` outlives this object.
  TlsSettings(SettingsReader& reader, const BackendUrl& url);

  /// The context that they ask for; null: no TLS. `by_default` is what tls=auto means without
  /// files. Without ca= the environment names the authorities: `ca_variable`, or SSL_CERT_FILE.
  /// Errors: kRejected, when the settings contradict each other or a file cannot be used.
  [[nodiscard]] Result<std::shared_ptr<const TlsContext>> load(
      bool by_default = false, const char* ca_variable = nullptr) const;

 private:
  const BackendUrl& url_;
  const std::size_t mode_;  // the index among the values of kTlsSetting
  const TlsFiles files_;
};

/// The message for a server's certificate that failed the check for `reason`, with what to do.
[[nodiscard]] std::string certificate_refusal(const TlsFiles& files, std::string_view reason);

/// The message for a handshake that failed for another `reason`, with what to do.
[[nodiscard]] std::string handshake_failure(std::string_view reason);

/// The text of `error`, which ended the first contact with a server. If the server hung up or
/// answered in another protocol, it also says which TLS setting may be missing. `tls` may be null.
[[nodiscard]] std::string with_tls_advice(const Error& error, const TlsContext* tls);

}  // namespace causalcheck
