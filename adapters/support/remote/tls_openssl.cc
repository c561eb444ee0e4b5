#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <new>
#include <system_error>
#include <utility>

#include "adapters/support/remote/tls.h"

namespace causalcheck {
namespace {

// Takes the oldest error of this thread, which is the cause of the others, and drops those.
std::string openssl_reason() {
  const char* const reason = ERR_reason_error_string(ERR_get_error());
  ERR_clear_error();
  return reason == nullptr ? "no reason given" : reason;
}

class OpenSslStream final : public TlsStream {
 public:
  OpenSslStream(SSL_CTX* context, TlsFiles files, std::string host)
      : files_(std::move(files)), host_(std::move(host)), ssl_(SSL_new(context), &SSL_free) {
    if (!ssl_) throw std::bad_alloc();
    SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    if (!SSL_get_rbio(ssl_.get()) || !SSL_get_wbio(ssl_.get())) throw std::bad_alloc();
    SSL_set_connect_state(ssl_.get());
    // An address is checked as one, and is not sent as the server's name.
    checks_host_ = X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl_.get()), host_.c_str()) == 1 ||
                   (!host_.empty() && SSL_set1_host(ssl_.get(), host_.c_str()) == 1 &&
                    SSL_ctrl(ssl_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                             host_.data()) == 1);
  }

  void feed(std::string_view bytes) override {
    std::size_t written = 0;
    if (BIO_write_ex(SSL_get_rbio(ssl_.get()), bytes.data(), bytes.size(), &written) != 1) {
      throw std::bad_alloc();
    }
  }

  std::string take_output() override {
    BIO* const output = SSL_get_wbio(ssl_.get());
    std::string bytes(BIO_ctrl_pending(output), '\0');
    std::size_t count = 0;
    if (BIO_read_ex(output, bytes.data(), bytes.size(), &count) != 1) count = 0;
    bytes.resize(count);
    return bytes;
  }

  Result<bool> handshake() override {
    if (!checks_host_) {
      return Error(ErrorCode::kUnavailable,
                   fmt::format("'{}' is not a valid host name for TLS", host_));
    }
    ERR_clear_error();
    const int done = SSL_do_handshake(ssl_.get());
    if (done == 1) return true;
    if (SSL_get_error(ssl_.get(), done) == SSL_ERROR_WANT_READ) return false;
    const std::string reason = openssl_reason();
    const long verified = SSL_get_verify_result(ssl_.get());
    return Error(ErrorCode::kUnavailable,
                 verified == X509_V_OK
                     ? handshake_failure(reason)
                     : certificate_refusal(files_, X509_verify_cert_error_string(verified)));
  }

  Result<void> encrypt(std::string_view text) override {
    ERR_clear_error();
    std::size_t written = 0;
    if (SSL_write_ex(ssl_.get(), text.data(), text.size(), &written) == 1) return {};
    return Error(ErrorCode::kUnavailable, "TLS: " + openssl_reason());
  }

  Result<std::string> decrypt() override {
    ERR_clear_error();
    std::string text;
    std::array<char, 4096> piece{};
    std::size_t count = 0;
    while (SSL_read_ex(ssl_.get(), piece.data(), piece.size(), &count) == 1) {
      text.append(piece.data(), count);
    }
    const int error = SSL_get_error(ssl_.get(), 0);
    // What came before an error is an answer all the same. The next read meets the error again.
    if (error == SSL_ERROR_WANT_READ || !text.empty()) return text;
    return Error(ErrorCode::kConnectionLost, error == SSL_ERROR_ZERO_RETURN
                                                 ? "the server closed the connection"
                                                 : "TLS: " + openssl_reason());
  }

 private:
  const TlsFiles files_;
  std::string host_;
  const std::unique_ptr<SSL, decltype(&SSL_free)> ssl_;
  bool checks_host_ = false;
};

class OpenSslContext final : public TlsContext {
 public:
  explicit OpenSslContext(TlsFiles given) : files_(std::move(given)) {
    if (!context_) throw std::bad_alloc();
  }

  [[nodiscard]] Result<void> read_files() {
    SSL_CTX* const context = context_.get();
    ERR_clear_error();
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
    // As in libcurl, an intermediate authority in the file is trusted without its root.
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
    // The default asks for the passphrase of an encrypted key on the terminal.
    SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return -1; });
    const int trusts = files_.ca.empty()
                           ? SSL_CTX_set_default_verify_paths(context)
                           : SSL_CTX_load_verify_locations(context, files_.ca.c_str(), nullptr);
    if (trusts != 1) return unusable(files_.ca, "certificate authorities in PEM format");
    if (files_.cert.empty()) return {};
    if (SSL_CTX_use_certificate_chain_file(context, files_.cert.c_str()) != 1) {
      return unusable(files_.cert, "a client certificate in PEM format");
    }
    if (files_.key.empty()) files_.key = files_.cert;
    if (SSL_CTX_use_PrivateKey_file(context, files_.key.c_str(), SSL_FILETYPE_PEM) != 1 ||
        SSL_CTX_check_private_key(context) != 1) {
      return unusable(files_.key, "the unencrypted key= of the certificate " + files_.cert);
    }
    return {};
  }

  [[nodiscard]] const TlsFiles& files() const override { return files_; }
  [[nodiscard]] std::unique_ptr<TlsStream> connect(const std::string& host) const override {
    return std::make_unique<OpenSslStream>(context_.get(), files_, host);
  }

 private:
  static Error unusable(const std::string& file, std::string_view as) {
    std::string reason = openssl_reason();
    if (::access(file.c_str(), R_OK) != 0) reason = std::generic_category().message(errno);
    return Error(ErrorCode::kRejected, fmt::format("cannot read {} as {}: {}", file, as, reason));
  }

  TlsFiles files_;
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_{SSL_CTX_new(TLS_client_method()),
                                                                   &SSL_CTX_free};
};

}  // namespace

Result<std::shared_ptr<const TlsContext>> TlsContext::load(TlsFiles files) {
  auto context = std::make_shared<OpenSslContext>(std::move(files));
  if (const Result<void> loaded = context->read_files(); loaded.has_error()) return loaded.error();
  return std::shared_ptr<const TlsContext>(std::move(context));
}

}  // namespace causalcheck
