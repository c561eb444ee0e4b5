#include "harness/faults/proxy/tcp_connection.h"

#include <fmt/format.h>

#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>

#include "harness/faults/proxy/tcp_link.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck::tcp_proxy {
namespace {

// What one direction of a connection holds back before it reads no more, as a full window would.
constexpr std::size_t kWaitingMax = std::size_t{1024} * 1024;

std::uint64_t lane_seed(std::uint64_t link, std::uint64_t connection, Direction direction) {
  return split_mix(link +
                   kSplitMixGamma * (2 * connection + static_cast<std::uint64_t>(direction)));
}

}  // namespace

Connection::Connection(TcpLink& link, tcp::socket client, ConnectionRecord record)
    : link_(link),
      record_(std::move(record)),
      sides_{Side(std::move(client), link.shared().io,
                  lane_seed(link.seed(), record_.number, Direction::kRequests)),
             Side(tcp::socket(link.shared().io), link.shared().io,
                  lane_seed(link.seed(), record_.number, Direction::kAnswers))} {}

void Connection::begin(bool nowhere) {
  const Time now = link_.shared().now();
  for (const Direction direction : kDirections) {
    side(direction).lane.treat(link_.fault_of(direction), now);
  }
  record_.effects.connections = 1;
  error_code ignored;  // an option of a socket that has just been reset
  side(Direction::kRequests).from.set_option(tcp::no_delay(true), ignored);
  if (nowhere) {
    leads_nowhere_ = true;
    record_.effects.half_open = 1;
    StreamFault deaf;
    deaf.swallowed = true;
    side(Direction::kRequests).lane.treat(deaf, now);
    return read(Direction::kRequests);
  }
  connect(0);
}

void Connection::connect(std::size_t index) {
  tcp::socket& server = side(Direction::kAnswers).from;
  error_code ignored;  // of the socket of an attempt that failed
  server.close(ignored);
  const tcp::endpoint& address = link_.addresses()[index];
  error_code unopened;
  link_.shared().open(server, address.protocol(), unopened);
  const auto on_connected = [self = shared_from_this(), index](const error_code& error) {
    const std::lock_guard lock(self->link_.shared().mutex);
    if (self->ended_) return;
    if (error && index + 1 < self->link_.addresses().size()) return self->connect(index + 1);
    if (error) {
      self->record_.effects.unreachable = 1;
      self->end(Ending::kReset, fmt::format("the server {} could not be reached: {}",
                                            to_string(self->link_.leads_to()), error.message()));
      return;
    }
    self->connected_ = true;
    error_code also_ignored;
    self->side(Direction::kAnswers).from.set_option(tcp::no_delay(true), also_ignored);
    for (const Direction direction : kDirections) self->read(direction);
  };
  if (!unopened) return server.async_connect(address, on_connected);
  asio::post(link_.shared().io, [on_connected, unopened] { on_connected(unopened); });
}

void Connection::treat(Direction direction, const StreamFault& fault) {
  if (leads_nowhere_) return;
  side(direction).lane.treat(fault, link_.shared().now());
  flush(direction);
}

void Connection::read(Direction direction) {
  Side& from = side(direction);
  if (ended_ || from.reading || from.source_ended || from.lane.bytes_waiting() >= kWaitingMax) {
    return;
  }
  from.reading = true;
  from.from.async_read_some(
      asio::buffer(from.buffer),
      [self = shared_from_this(), direction](const error_code& error, std::size_t got) {
        const std::lock_guard lock(self->link_.shared().mutex);
        if (self->ended_) return;
        Side& side = self->side(direction);
        side.reading = false;
        if (error) return self->on_source_end(direction, error);
        side.lane.take({side.buffer.data(), got}, self->link_.shared().now());
        self->flush(direction);
        self->read(direction);
      });
}

// Passes on what may go on. Ends by being called again: by the write's end, by time, or by `treat`.
void Connection::flush(Direction direction) {
  Side& from = side(direction);
  if (ended_ || !connected_ || from.writing || link_.stands_still()) return;
  const Lane::Piece* piece = from.lane.ready(link_.shared().now());
  if (piece == nullptr) {
    if (const auto due = from.lane.next_due()) {
      from.timer.expires_at(link_.shared().began + *due);
      from.timer.async_wait([self = shared_from_this(), direction](const error_code& error) {
        if (error) return;
        const std::lock_guard lock(self->link_.shared().mutex);
        self->flush(direction);
      });
    } else if (from.lane.empty() && from.source_ended && !from.closed) {
      from.closed = true;
      error_code ignored;  // the other side may be gone by itself
      other(direction).from.shutdown(tcp::socket::shutdown_send, ignored);
      if (other(direction).closed) {
        end(Ending::kClose,
            direction == Direction::kAnswers ? "closed by the client" : "closed by the server");
      }
    }
    return;
  }
  if (piece->ends) {
    from.lane.pop();
    link_.was_cut(direction);
    end(from.lane.ending(),
        fmt::format("cut after {} bytes of {}", from.lane.effects().bytes,
                    direction == Direction::kRequests ? "requests" : "answers"));
    return;
  }
  from.writing = true;
  asio::async_write(other(direction).from, asio::buffer(piece->bytes),
                    [self = shared_from_this(), direction](const error_code& error, std::size_t) {
                      const std::lock_guard lock(self->link_.shared().mutex);
                      if (self->ended_) return;
                      if (error) {
                        const bool to_server = direction == Direction::kRequests;
                        return self->end(Ending::kReset, to_server ? "the server went away"
                                                                   : "the client went away");
                      }
                      self->wrote(direction);
                    });
}

void Connection::wrote(Direction direction) {
  Side& from = side(direction);
  from.writing = false;
  from.lane.pop();
  flush(direction);
  read(direction);
}

void Connection::on_source_end(Direction direction, const error_code& error) {
  Side& from = side(direction);
  from.source_ended = true;
  const char* const who = direction == Direction::kRequests ? "client" : "server";
  if (error != asio::error::eof) {
    return end(Ending::kReset, fmt::format("reset by the {}", who));
  }
  if (leads_nowhere_) return end(Ending::kClose, "closed by the client; it led nowhere");
  const bool stands = from.lane.held() || link_.stands_still();
  if (direction == Direction::kRequests && stands && !from.lane.empty()) {
    return end(Ending::kReset, "the client went away while its requests were held");
  }
  flush(direction);
}

void Connection::end(Ending ending, std::string why) {
  if (std::exchange(ended_, true)) return;
  const auto self = shared_from_this();
  for (Side& each : sides_) {
    each.timer.cancel();
    error_code ignored;  // a socket that is gone cannot be closed any better
    if (ending == Ending::kReset) each.from.set_option(asio::socket_base::linger(true, 0), ignored);
    each.from.close(ignored);
  }
  record_.ended = link_.shared().now();
  record_.end = std::move(why);
  record_.effects = effects();
  link_.ended(*this, record_);
}

LinkEffects Connection::effects() const {
  LinkEffects effects = record_.effects;
  effects.requests = sides_[0].lane.effects();
  effects.answers = sides_[1].lane.effects();
  return effects;
}

}  // namespace causalcheck::tcp_proxy
