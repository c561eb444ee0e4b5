#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "harness/faults/proxied.h"

namespace causalcheck {

/// A proxy on loopback in front of each server. It passes every request on. When told to, it then
/// answers once with a well-formed error of the server's protocol (Redis, PostgreSQL or HTTP), or
/// sends the request a second time and hands over only the second answer.
class ErringFront final : public Routes {
 public:
  enum class Trouble : std::uint8_t { kNone, kError, kErrorAtCommit, kRepeat };

  ~ErringFront() override {
    stops_ = true;
    threads_.clear();
  }

  Result<Endpoint> route(std::string_view, const Endpoint& server) override {
    const std::lock_guard lock(mutex_);
    std::uint16_t& port = ports_[server.port];
    if (port == 0) {
      const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
      sockaddr_in address = loopback(0);
      socklen_t size = sizeof address;
      EXPECT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
      EXPECT_EQ(::listen(listener, 16), 0);
      EXPECT_EQ(::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size), 0);
      port = ntohs(address.sin_port);
      threads_.emplace_back([this, listener, to = server.port] { accept_all(listener, to); });
    }
    return Endpoint{"127.0.0.1", port};
  }
  /// For the next request. kErrorAtCommit waits for the COMMIT where the protocol has one.
  void arm(Trouble trouble) { trouble_ = trouble; }
  [[nodiscard]] bool has_struck() const { return trouble_ == Trouble::kNone; }
  [[nodiscard]] bool has_seen_http() const { return has_seen_http_; }

 private:
  static constexpr int kLookMs = 10;
  static constexpr int kQuietMs = 100;  // then an answer is taken to be complete
  static constexpr int kAnswerMs = 20'000;

  static sockaddr_in loopback(std::uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    return address;
  }
  /// What comes within `wait_ms`; empty at the end, too.
  static std::string take(int socket, int wait_ms) {
    pollfd wanted{socket, POLLIN, 0};
    std::array<char, 65536> bytes{};
    if (::poll(&wanted, 1, wait_ms) != 1) return {};
    const ssize_t got = ::recv(socket, bytes.data(), bytes.size(), 0);
    return {bytes.data(), got > 0 ? static_cast<std::size_t>(got) : 0};
  }
  static void give(int socket, const std::string& bytes) {
    ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  static bool is_http(const std::string& request) {
    return request.find(" HTTP/1.1\r\n") != std::string::npos;
  }

  static std::string error_for(const std::string& request) {
    using namespace std::string_literals;
    if (request.starts_with('*')) return "-ERR something went wrong\r\n";
    if (is_http(request)) return "HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n";
    const std::string fields = "SERROR\0VERROR\0C40003\0Mresult is ambiguous\0\0"s;
    return "E\0\0\0"s + static_cast<char>(fields.size() + 4) + fields + "Z\0\0\0\5I"s;
  }

  [[nodiscard]] bool is_due(const std::string& request) const {
    if (trouble_ == Trouble::kNone || request.empty()) return false;
    if (request.starts_with('*') || is_http(request)) return true;
    // A statement of PostgreSQL begins with Parse.
    return request.starts_with('P') &&
           (trouble_ != Trouble::kErrorAtCommit || request.find("COMMIT\0", 0, 7) != request.npos);
  }

  void talk(int client, std::uint16_t server_port) {
    const int server = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address = loopback(server_port);
    EXPECT_EQ(::connect(server, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    std::string request;  // since the last answer
    while (!stops_) {
      std::array<pollfd, 2> both{{{client, POLLIN, 0}, {server, POLLIN, 0}}};
      if (::poll(both.data(), both.size(), kLookMs) <= 0) continue;
      const bool is_request = both[0].revents != 0;
      std::string bytes = take(is_request ? client : server, 0);
      if (bytes.empty()) break;
      if (is_request) {
        request += bytes;
        if (is_http(request)) has_seen_http_ = true;
        give(server, bytes);
        continue;
      }
      if (is_due(request)) {
        while (!take(server, kQuietMs).empty()) {
        }
        const bool repeats = trouble_.exchange(Trouble::kNone) == Trouble::kRepeat;
        if (repeats) give(server, request);
        bytes = repeats ? take(server, kAnswerMs) : error_for(request);
      }
      request.clear();
      give(client, bytes);
    }
    ::close(server);
    ::close(client);
  }

  void accept_all(int listener, std::uint16_t server_port) {
    std::vector<std::jthread> talks;
    while (!stops_) {
      pollfd wanted{listener, POLLIN, 0};
      if (::poll(&wanted, 1, kLookMs) != 1) continue;
      const int client = ::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
      if (client >= 0)
        talks.emplace_back([this, client, server_port] { talk(client, server_port); });
    }
    ::close(listener);
  }

  std::mutex mutex_{};
  std::map<std::uint16_t, std::uint16_t> ports_{};  // ours, by the server's
  std::atomic<Trouble> trouble_{Trouble::kNone};
  std::atomic<bool> has_seen_http_{false};
  std::atomic<bool> stops_{false};
  std::vector<std::jthread> threads_{};
};

}  // namespace causalcheck
