#pragma once

#include <poll.h>

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "adapters/hosts/s3_endpoint/bucket/message.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck::s3 {

/// A whole request, whose connection waits for the response.
struct Incoming {
  std::uint64_t connection = 0;
  Request request;
};

/// An HTTP server on a free port of 127.0.0.1. It never blocks, and its owner polls it.
class HttpPort {
 public:
  HttpPort();
  ~HttpPort();
  HttpPort(const HttpPort&) = delete;
  HttpPort& operator=(const HttpPort&) = delete;

  [[nodiscard]] std::uint16_t number() const { return number_; }

  /// Appends what it waits for.
  void add_descriptors(std::vector<pollfd>& all) const;
  /// Reads and writes what it can. `polled` are those descriptors, after poll(2).
  void work(std::span<const pollfd> polled);
  [[nodiscard]] bool has_requests() const { return !arrived_.empty(); }
  [[nodiscard]] std::vector<Incoming> take_requests() { return std::exchange(arrived_, {}); }

  // These do nothing if the client has closed the connection.
  /// A response that `is_cut` lacks its last bytes, and ends the connection.
  void respond(const Incoming& to, const Response& response, std::int64_t now, bool is_cut = false);
  void close(std::uint64_t connection);
  void reset(std::uint64_t connection);
  [[nodiscard]] bool is_open(std::uint64_t connection) const {
    return connections_.contains(connection);
  }

 private:
  struct Connection;

  /// These return false if the connection is over.
  [[nodiscard]] bool receive(std::uint64_t number, Connection& connection);
  [[nodiscard]] static bool send(Connection& connection);
  void parse(std::uint64_t number, Connection& connection);

  FileDescriptor listener_;
  std::uint16_t number_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Connection>> connections_;
  std::vector<Incoming> arrived_{};
};

}  // namespace causalcheck::s3
