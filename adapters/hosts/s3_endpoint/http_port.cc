#include "adapters/hosts/s3_endpoint/http_port.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <optional>
#include <string>

#include "adapters/hosts/s3_endpoint/bucket/text_pieces.h"
#include "adapters/hosts/s3_endpoint/system_call.h"

namespace causalcheck::s3 {
namespace {

namespace http = boost::beast::http;

constexpr std::uint64_t kBodyBytesMax = std::uint64_t{256} << 20U;
constexpr std::uint32_t kHeadBytesMax = 64U << 10U;

std::string text_of(const Response& response, bool has_body, std::int64_t now) {
  const auto reason = http::obsolete_reason(static_cast<http::status>(response.status));
  std::string text = fmt::format("HTTP/1.1 {} {}\r\ndate: {}\r\n", response.status,
                                 std::string(reason), http_date(now));
  if (response.status != 204) text += fmt::format("content-length: {}\r\n", response.body.size());
  for (const auto& [name, value] : response.headers) {
    // A query parameter can choose a header, but must not end it.
    text += name + ": " + value.substr(0, value.find_first_of("\r\n")) + "\r\n";
  }
  return text + "\r\n" + (has_body ? response.body : "");
}

}  // namespace

struct HttpPort::Connection {
  explicit Connection(int accepted) : socket(accepted) {}

  FileDescriptor socket;
  std::string input{};
  std::string output{};
  std::size_t sent = 0;  // of the output
  std::optional<http::request_parser<http::string_body>> parser{};
  bool awaits_response = false;
  bool ends_after_output = false;
};

HttpPort::HttpPort()
    : listener_(
          checked(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), "socket")) {
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof address;
  checked(::bind(listener_.get(), reinterpret_cast<sockaddr*>(&address), size),
          "bind to 127.0.0.1");
  checked(::listen(listener_.get(), SOMAXCONN), "listen");
  checked(::getsockname(listener_.get(), reinterpret_cast<sockaddr*>(&address), &size),
          "getsockname");
  number_ = ntohs(address.sin_port);
}

HttpPort::~HttpPort() = default;

void HttpPort::add_descriptors(std::vector<pollfd>& all) const {
  all.push_back({listener_.get(), POLLIN, 0});
  for (const auto& [number, connection] : connections_) {
    const short events = connection->output.empty() ? POLLIN : POLLIN | POLLOUT;
    all.push_back({connection->socket.get(), events, 0});
  }
}

void HttpPort::work(std::span<const pollfd> polled) {
  auto next = connections_.begin();
  for (const pollfd& one : polled.subspan(1)) {
    auto& [number, connection] = *next;
    const bool goes_on = one.revents == 0 || (receive(number, *connection) && send(*connection));
    next = goes_on ? std::next(next) : connections_.erase(next);
  }
  if (polled.front().revents == 0) return;
  const int socket = ::accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (socket < 0 && (errno == EAGAIN || errno == ECONNABORTED)) return;
  const int on = 1;
  ::setsockopt(checked(socket, "accept"), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  // A number is never used again, not even by another port.
  static std::uint64_t accepted = 0;
  connections_[++accepted] = std::make_unique<Connection>(socket);
}

bool HttpPort::receive(std::uint64_t number, Connection& connection) {
  static std::array<char, 1U << 16U> bytes;
  const ssize_t got = ::recv(connection.socket.get(), bytes.data(), bytes.size(), 0);
  if (got <= 0) return got < 0 && errno == EAGAIN;
  if (connection.ends_after_output) return true;
  connection.input.append(bytes.data(), static_cast<std::size_t>(got));
  parse(number, connection);
  // A client's kernel may hold back the rest of a request until this part is acknowledged.
  if (const int on = 1; !connection.awaits_response)
    ::setsockopt(connection.socket.get(), IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on);
  return true;
}

void HttpPort::parse(std::uint64_t number, Connection& connection) {
  auto& parser = connection.parser;
  while (!connection.awaits_response && !connection.input.empty()) {
    if (!parser) {
      parser.emplace().body_limit(kBodyBytesMax);
      parser->header_limit(kHeadBytesMax);
    }
    const bool had_head = parser->is_header_done();
    boost::system::error_code error;
    connection.input.erase(0, parser->put(boost::asio::buffer(connection.input), error));
    if (error == http::error::need_more) return;
    if (error) {
      const char* const code = error == http::error::body_limit ? "EntityTooLarge" : "BadRequest";
      connection.output += text_of(error_response(400, code, error.message()), true, 0);
      connection.ends_after_output = true;
      return;
    }
    if (!parser->is_done()) {
      if (!had_head && parser->get().count(http::field::expect) > 0)
        connection.output += "HTTP/1.1 100 Continue\r\n\r\n";
      continue;
    }
    http::request<http::string_body> message = parser->release();
    parser.reset();
    Fields headers;
    for (const auto& field : message) {
      std::string& value = headers[lower_case(std::string(field.name_string()))];
      value += (value.empty() ? "" : ",") + std::string(field.value());
    }
    arrived_.push_back(
        {number, Request(std::string(message.method_string()), std::string(message.target()),
                         std::move(headers), std::move(message.body()))});
    connection.awaits_response = true;
  }
}

bool HttpPort::send(Connection& connection) {
  while (connection.sent < connection.output.size()) {
    const std::string_view rest = std::string_view(connection.output).substr(connection.sent);
    const ssize_t sent = ::send(connection.socket.get(), rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent < 0) return errno == EAGAIN;
    connection.sent += static_cast<std::size_t>(sent);
  }
  connection.output.clear();
  connection.sent = 0;
  return !connection.ends_after_output;
}

void HttpPort::respond(const Incoming& to, const Response& response, std::int64_t now,
                       bool is_cut) {
  if (!is_open(to.connection)) return;
  Connection& connection = *connections_[to.connection];
  const bool has_body = to.request.method != "HEAD" && !response.body.empty();
  std::string text = text_of(response, has_body, now);
  // Some clients take a head that ends after any line for a whole one.
  if (is_cut) text.resize(has_body ? text.size() - (response.body.size() + 1) / 2 : 0);
  connection.output += text;
  connection.awaits_response = false;
  connection.ends_after_output =
      is_cut || lower_case(to.request.headers.text("connection")) == "close";
  if (!connection.ends_after_output) parse(to.connection, connection);
  if (!send(connection)) close(to.connection);
}

void HttpPort::close(std::uint64_t connection) { connections_.erase(connection); }

void HttpPort::reset(std::uint64_t connection) {
  if (!is_open(connection)) return;
  const linger at_once{1, 0};
  ::setsockopt(connections_[connection]->socket.get(), SOL_SOCKET, SO_LINGER, &at_once,
               sizeof at_once);
  close(connection);
}

}  // namespace causalcheck::s3
