#include "adapters/support/http/http_client.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <new>

#include "adapters/support/remote/tls.h"

namespace causalcheck {

// Not in the namespace below, for members of HttpClient::Impl are of this type.
struct FreeCurlList {
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};
using StringList = std::unique_ptr<curl_slist, FreeCurlList>;

namespace {

using std::chrono::milliseconds;

// Longer waits mean "no deadline", which drains have.
constexpr milliseconds kLongest = std::chrono::hours(1);

// A connection that was idle for longer is not used again: Node's servers close theirs after 5 s,
// and whether they do so while a request is on its way nobody can tell.
constexpr long kIdleSeconds = 3;

milliseconds rounded_up(std::chrono::nanoseconds limit) {
  if (limit > kLongest) return kLongest;
  return std::chrono::ceil<milliseconds>(limit);
}

void append(StringList& list, const std::string& line) {
  curl_slist* longer = curl_slist_append(list.get(), line.c_str());
  if (longer == nullptr) throw std::bad_alloc();
  static_cast<void>(list.release());
  list.reset(longer);
}

}  // namespace

class HttpClient::Impl {
 public:
  Impl(HttpServer server, std::size_t answer_bytes_max)
      : authority_(std::move(server.authority)),
        tls_(std::move(server.tls)),
        answer_bytes_max_(answer_bytes_max) {
    if (!easy_) throw std::bad_alloc();
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_NOPROXY, "*");
    set(CURLOPT_PROTOCOLS_STR, tls_ ? "https" : "http");
    if (tls_) use_tls(tls_->files());
    set(CURLOPT_FOLLOWLOCATION, 0L);
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    set(CURLOPT_HTTP09_ALLOWED, 0L);
    set(CURLOPT_MAXAGE_CONN, kIdleSeconds);
    set(CURLOPT_ERRORBUFFER, complaint_.data());
    set(CURLOPT_WRITEFUNCTION, &Impl::on_body);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_PREREQFUNCTION, &Impl::on_ready);
    set(CURLOPT_PREREQDATA, this);
    if (!server.through.empty()) {
      append(connect_to_, "::" + server.through);
      set(CURLOPT_CONNECT_TO, connect_to_.get());
    }
  }

  Result<HttpAnswer> send(const HttpRequest& request, std::chrono::nanoseconds limit) {
    if (limit <= std::chrono::nanoseconds::zero()) {
      return Error(ErrorCode::kUnavailable,
                   fmt::format("{}: no time left, nothing was sent", authority_));
    }
    const std::string url = (tls_ ? "https://" : "http://") + authority_ + request.target;
    StringList headers;
    for (const auto& [name, value] : request.headers) {
      // An empty value would make libcurl leave the header out; ';' stands for one that is empty.
      append(headers, value.empty() ? name + ";" : name + ": " + value);
    }
    // What libcurl would add of its own accord. One that was given above stays.
    for (const char* unwanted : {"Accept:", "Content-Type:", "Expect:"}) append(headers, unwanted);
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_HTTPHEADER, headers.get());
    set(CURLOPT_TIMEOUT_MS, static_cast<long>(rounded_up(limit).count()));
    if (request.body.empty() && request.method == "GET") {
      set(CURLOPT_HTTPGET, 1L);
    } else {
      set(CURLOPT_POST, 1L);
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
      set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
    }
    set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
    answer_ = {};
    connections_ = 0;
    is_too_large_ = has_enough_ = false;
    request_ = &request;
    complaint_[0] = '\0';
    const CURLcode code = curl_easy_perform(easy_.get());
    set(CURLOPT_HTTPHEADER, static_cast<curl_slist*>(nullptr));
    if (code != CURLE_OK && !has_enough_) return problem(code);
    long status = 0;
    curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &status);
    answer_.status = static_cast<int>(status);
    curl_header* tag = nullptr;
    if (curl_easy_header(easy_.get(), "ETag", 0, CURLH_HEADER, -1, &tag) == CURLHE_OK) {
      answer_.tag = tag->value;
    }
    curl_off_t wait = 0;
    curl_easy_getinfo(easy_.get(), CURLINFO_RETRY_AFTER, &wait);
    constexpr curl_off_t kDay = 86'400;
    answer_.retry_after = std::chrono::seconds(std::clamp<curl_off_t>(wait, 0, kDay));
    return std::move(answer_);
  }

 private:
  struct Cleanup {
    void operator()(CURL* easy) const { curl_easy_cleanup(easy); }
  };

  template <class Value>
  void set(CURLoption option, Value value) {
    if (curl_easy_setopt(easy_.get(), option, value) != CURLE_OK) throw std::bad_alloc();
  }

  // libcurl verifies the certificate and its host name unless it is told not to.
  void use_tls(const TlsFiles& files) {
    set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
    if (!files.ca.empty()) {
      set(CURLOPT_CAINFO, files.ca.c_str());
      // A libcurl that refuses this option has no folder of authorities either.
      curl_easy_setopt(easy_.get(), CURLOPT_CAPATH, static_cast<char*>(nullptr));
    }
    if (files.cert.empty()) return;
    set(CURLOPT_SSLCERT, files.cert.c_str());
    set(CURLOPT_SSLKEY, files.key.c_str());
  }

  static std::size_t on_body(const char* data, std::size_t, std::size_t count, void* self) {
    auto& client = *static_cast<Impl*>(self);
    client.is_too_large_ = count > client.answer_bytes_max_ - client.answer_.body.size();
    if (client.is_too_large_) return 0;
    client.answer_.body.append(data, count);
    const auto& is_enough = client.request_->is_enough;
    client.has_enough_ = is_enough && is_enough(client.answer_.body);
    return client.has_enough_ ? 0 : count;
  }

  // Called once there is a connection and before the request goes out on it. A second time means
  // that libcurl found a kept connection dead and would send the request again.
  static int on_ready(void* self, char*, char*, int, int) {
    return ++static_cast<Impl*>(self)->connections_ > 1 ? CURL_PREREQFUNC_ABORT
                                                        : CURL_PREREQFUNC_OK;
  }

  [[nodiscard]] Error problem(CURLcode code) const {
    const auto error = [this](ErrorCode what, std::string_view text) {
      return Error(what, fmt::format("{}: {}", authority_, text));
    };
    const std::string_view complaint =
        complaint_[0] != '\0' ? complaint_.data() : curl_easy_strerror(code);
    if (is_too_large_) {
      return error(ErrorCode::kUndecodable,
                   fmt::format("an answer of more than {} bytes", answer_bytes_max_));
    }
    const ErrorCode broken =
        connections_ == 0 ? ErrorCode::kUnavailable : ErrorCode::kConnectionLost;
    switch (code) {
      case CURLE_OPERATION_TIMEDOUT:
        return error(ErrorCode::kDeadline, complaint);
      case CURLE_UNSUPPORTED_PROTOCOL:  // HTTP/0.9, and what begins like nothing of HTTP
      case CURLE_WEIRD_SERVER_REPLY:
      case CURLE_BAD_CONTENT_ENCODING:
        return error(ErrorCode::kUndecodable, complaint);
      case CURLE_PEER_FAILED_VERIFICATION:
        return error(broken, certificate_refusal(tls_->files(), complaint));
      case CURLE_SSL_CONNECT_ERROR:
        return error(broken, handshake_failure(complaint));
      case CURLE_ABORTED_BY_CALLBACK:
        return error(ErrorCode::kConnectionLost,
                     "the kept connection ended after the request was sent");
      default:
        return error(broken, complaint);
    }
  }

  const std::string authority_;
  const std::shared_ptr<const TlsContext> tls_;
  const std::size_t answer_bytes_max_;
  StringList connect_to_{};
  std::unique_ptr<CURL, Cleanup> easy_{curl_easy_init()};
  std::array<char, CURL_ERROR_SIZE> complaint_{};
  HttpAnswer answer_{};
  int connections_ = 0;  // that the present request was to go out on
  bool is_too_large_ = false;
  bool has_enough_ = false;
  const HttpRequest* request_ = nullptr;  // while it is being sent
};

HttpClient::HttpClient(HttpServer server, std::size_t answer_bytes_max)
    : impl_(std::make_unique<Impl>(std::move(server), answer_bytes_max)) {}
HttpClient::HttpClient(HttpClient&&) noexcept = default;
HttpClient::~HttpClient() = default;

Result<HttpAnswer> HttpClient::send(const HttpRequest& request, std::chrono::nanoseconds limit) {
  return impl_->send(request, limit);
}

}  // namespace causalcheck
