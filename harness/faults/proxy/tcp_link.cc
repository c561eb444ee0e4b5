#include "harness/faults/proxy/tcp_link.h"

#include <fmt/format.h>

#include <chrono>

namespace causalcheck::tcp_proxy {
namespace {

constexpr std::chrono::milliseconds kAcceptPause{50};

}  // namespace

Result<void> TcpLink::listen(const tcp::endpoint& at) {
  error_code error;
  shared_.open(place_, at.protocol(), error);
  if (!error) place_.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) place_.bind(at, error);
  if (!error) at_ = place_.local_endpoint(error);
  if (error) {
    return Error(ErrorCode::kUnavailable, fmt::format("cannot listen on {}: {}",
                                                      to_string(endpoint_of(at)), error.message()));
  }
  listens_on_ = endpoint_of(at_);
  return open_acceptor();
}

Result<void> TcpLink::open_acceptor() {
  error_code error;
  shared_.open(acceptor_, at_.protocol(), error);
  if (!error) acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor_.bind(at_, error);
  if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
  if (error) {
    stop_listening();
    return Error(ErrorCode::kUnavailable,
                 fmt::format("cannot listen on {}: {}", to_string(listens_on_), error.message()));
  }
  accept();
  return {};
}

void TcpLink::accept() {
  acceptor_.async_accept([this, mine = listens_](const error_code& error, tcp::socket socket) {
    const std::lock_guard lock(shared_.mutex);
    if (mine != listens_) {
      if (!error) refuse(std::move(socket));
      return;
    }
    if (!error) {
      accepted(std::move(socket));
      return accept();
    }
    // No file descriptors left, most likely: some will be closed.
    again_.expires_after(kAcceptPause);
    again_.async_wait([this, mine](const error_code& stopped) {
      const std::lock_guard also(shared_.mutex);
      if (!stopped && mine == listens_) accept();
    });
  });
}

void TcpLink::accepted(tcp::socket socket) {
  error_code error;
  const tcp::endpoint client = socket.remote_endpoint(error);
  if (error) return;  // it is gone already
  ConnectionRecord record;
  record.number = ++connections_made_;
  record.client = to_string(endpoint_of(client));
  record.began = shared_.now();
  if (shared_.on_connection) shared_.on_connection(*this, record);
  connections_.push_back(std::make_shared<Connection>(*this, std::move(socket), record));
  connections_.back()->begin(state_ == LinkState::kHalfOpen);
}

void TcpLink::treat(Direction direction, const StreamFault& fault) {
  const std::lock_guard lock(shared_.mutex);
  faults_[static_cast<std::size_t>(direction)] = fault;
  const std::vector<std::shared_ptr<Connection>> all(connections_.begin(), connections_.end());
  for (const auto& connection : all) connection->treat(direction, fault);
}

void TcpLink::was_cut(Direction direction) {
  StreamFault& fault = faults_[static_cast<std::size_t>(direction)];
  if (!fault.cut_once) return;
  fault.cut_after.reset();
  const std::vector<std::shared_ptr<Connection>> all(connections_.begin(), connections_.end());
  for (const auto& connection : all) connection->treat(direction, fault);
}

Result<void> TcpLink::turn(LinkState state) {
  const std::lock_guard lock(shared_.mutex);
  const LinkState before = std::exchange(state_, state);
  if (before == state) return {};
  if (state == LinkState::kDown) {
    stop_listening();
    end_all(Ending::kReset, "the link went down");
    return {};
  }
  if (before == LinkState::kHalfOpen) {
    const std::vector<std::shared_ptr<Connection>> all(connections_.begin(), connections_.end());
    for (const auto& connection : all) {
      if (connection->leads_nowhere()) {
        connection->drop(Ending::kReset, "it led nowhere");
      } else {
        connection->flush();
      }
    }
  }
  if (before != LinkState::kDown) return {};
  const Result<void> opened = open_acceptor();
  if (opened.has_error()) state_ = LinkState::kDown;
  return opened;
}

void TcpLink::end_connections(Ending ending) {
  const std::lock_guard lock(shared_.mutex);
  end_all(ending, ending == Ending::kReset ? "reset by the link" : "closed by the link");
}

void TcpLink::end_all(Ending ending, const char* why) {
  const std::vector<std::shared_ptr<Connection>> all(connections_.begin(), connections_.end());
  for (const auto& connection : all) connection->drop(ending, why);
}

std::vector<ConnectionRecord> TcpLink::connections() const {
  const std::lock_guard lock(shared_.mutex);
  std::vector<ConnectionRecord> records;
  for (const auto& connection : connections_) records.push_back(connection->record());
  return records;
}

LinkEffects TcpLink::effects() const {
  const std::lock_guard lock(shared_.mutex);
  LinkEffects sum = past_;
  for (const auto& connection : connections_) sum.add(connection->effects());
  return sum;
}

void TcpLink::ended(const Connection& connection, const ConnectionRecord& record) {
  past_.add(record.effects);
  connections_.remove_if([&](const auto& each) { return each.get() == &connection; });
  if (shared_.on_connection) shared_.on_connection(*this, record);
}

}  // namespace causalcheck::tcp_proxy
