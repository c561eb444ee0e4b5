#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "harness/faults/proxy/endpoint.h"

namespace causalcheck {

inline sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

/// A TCP connection for tests, by plain system calls. Every wait has a limit that is never reached
/// where things go right.
class TcpPeer {
 public:
  explicit TcpPeer(int fd = -1) : fd_(fd) {}
  TcpPeer(TcpPeer&& other) noexcept { *this = std::move(other); }
  TcpPeer& operator=(TcpPeer&& other) noexcept {
    close();
    fd_ = std::exchange(other.fd_, -1);
    error_ = other.error_;
    ended_ = other.ended_;
    return *this;
  }
  ~TcpPeer() { close(); }

  /// Connects; `error()` says how it went.
  static TcpPeer to(const Endpoint& endpoint) {
    TcpPeer peer(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const sockaddr_in address = loopback(endpoint.port);
    if (::connect(peer.fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) {
      peer.error_ = errno;
    }
    return peer;
  }

  [[nodiscard]] int error() const { return error_; }
  [[nodiscard]] bool send(std::string_view text) {
    if (::send(fd_, text.data(), text.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(text.size())) {
      return true;
    }
    error_ = errno;
    return false;
  }
  /// Reads until `bytes` are there or the connection ended: `error()` is 0 after a close, and
  /// ECONNRESET after a reset; ETIMEDOUT when neither came within `limit`.
  [[nodiscard]] std::string receive(std::size_t bytes, std::chrono::milliseconds limit = kLimit) {
    std::string text;
    error_ = 0;
    ended_ = false;
    while (text.size() < bytes) {
      pollfd wait{fd_, POLLIN, 0};
      if (::poll(&wait, 1, static_cast<int>(limit.count())) <= 0) {
        error_ = ETIMEDOUT;
        break;
      }
      char buffer[65536];
      const ssize_t got = ::recv(fd_, buffer, std::min(sizeof(buffer), bytes - text.size()), 0);
      if (got <= 0) {
        ended_ = true;
        error_ = got < 0 ? errno : 0;
        break;
      }
      text.append(buffer, static_cast<std::size_t>(got));
    }
    return text;
  }
  /// The last `receive` came to the connection's end.
  [[nodiscard]] bool ended() const { return ended_; }
  [[nodiscard]] bool is_open() const { return fd_ >= 0; }
  void finish_sending() { ::shutdown(fd_, SHUT_WR); }
  void close() {
    if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  }

  static constexpr std::chrono::milliseconds kLimit{20'000};

 private:
  int fd_ = -1;
  int error_ = 0;
  bool ended_ = false;
};

/// A server on loopback, each connection in a thread of its own. What a connection sent is put into
/// `arrived`; what its `answer` does not take out of it stays for the next time.
class LoopbackServer {
 public:
  /// Called under one lock.
  using Answer = std::function<std::string(std::string& arrived)>;

  explicit LoopbackServer(Answer answer)
      : answer_(std::move(answer)), listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address = loopback(0);
    if (::bind(listener_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) {
      throw std::runtime_error("no port of the loopback is free");
    }
    ::listen(listener_, 64);
    socklen_t size = sizeof(address);
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    endpoint_ = {std::string(kLoopback), ntohs(address.sin_port)};
    acceptor_ = std::thread([this] { accept(); });
  }
  ~LoopbackServer() {
    ::shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    for (Connection& connection : connections_) ::shutdown(connection.fd, SHUT_RDWR);
    for (Connection& connection : connections_) {
      connection.thread.join();
      ::close(connection.fd);
    }
    ::close(listener_);
  }
  LoopbackServer(const LoopbackServer&) = delete;
  LoopbackServer& operator=(const LoopbackServer&) = delete;

  [[nodiscard]] const Endpoint& endpoint() const { return endpoint_; }

 private:
  struct Connection {
    int fd = -1;
    std::thread thread{};
  };
  void accept() {
    while (true) {
      const int fd = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
      if (fd < 0) return;
      connections_.push_back({fd, std::thread([this, fd] { serve(fd); })});
    }
  }
  void serve(int fd) {
    std::string arrived;
    char buffer[65536];
    while (true) {
      const ssize_t got = ::recv(fd, buffer, sizeof(buffer), 0);
      if (got <= 0) break;
      arrived.append(buffer, static_cast<std::size_t>(got));
      std::string answer;
      {
        const std::lock_guard lock(mutex_);
        answer = answer_(arrived);
      }
      if (::send(fd, answer.data(), answer.size(), MSG_NOSIGNAL) < 0) break;
    }
    ::shutdown(fd, SHUT_RDWR);
  }

  const Answer answer_;
  const int listener_;
  Endpoint endpoint_{};
  std::mutex mutex_{};
  std::deque<Connection> connections_{};  // of the acceptor's thread until that has ended
  std::thread acceptor_{};
};

/// Sends back what it is sent.
class EchoServer {
 public:
  [[nodiscard]] const Endpoint& endpoint() const { return server_.endpoint(); }
  /// All that ever arrived.
  [[nodiscard]] std::string received() {
    const std::lock_guard lock(mutex_);
    return received_;
  }

 private:
  std::mutex mutex_{};
  std::string received_{};  // guarded
  LoopbackServer server_{[this](std::string& arrived) {
    const std::lock_guard lock(mutex_);
    received_ += arrived;
    return std::exchange(arrived, {});
  }};
};

}  // namespace causalcheck
