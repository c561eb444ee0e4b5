#include "harness/faults/proxy/tcp_proxy.h"

#include <fmt/format.h>
#include <pthread.h>

#include <boost/asio/executor_work_guard.hpp>
#include <csignal>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "harness/faults/proxy/tcp_link.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace tcp_proxy {

/// The addresses of `endpoint`'s host; at least one.
Result<std::vector<tcp::endpoint>> resolve(asio::io_context& io, const Endpoint& endpoint) {
  error_code error;
  const auto address = asio::ip::make_address(endpoint.host, error);
  if (!error) return std::vector{tcp::endpoint(address, endpoint.port)};
  // libcurl takes these names for loopback, and not every resolver does.
  if (is_localhost(endpoint.host) && endpoint.host != "localhost") {
    return std::vector{tcp::endpoint(asio::ip::address_v4::loopback(), endpoint.port),
                       tcp::endpoint(asio::ip::address_v6::loopback(), endpoint.port)};
  }
  tcp::resolver resolver(io);
  const auto found = resolver.resolve(endpoint.host, std::to_string(endpoint.port),
                                      tcp::resolver::numeric_service, error);
  if (error || found.empty()) {
    return Error(ErrorCode::kRejected,
                 fmt::format("the host \"{}\" is not found: {}", endpoint.host, error.message()));
  }
  return std::vector<tcp::endpoint>(found.begin(), found.end());
}

}  // namespace tcp_proxy

class TcpProxy::Impl {
 public:
  Impl(std::uint64_t seed, OnConnection on_connection, MakeSocket make_socket = {})
      : seed_(seed),
        shared_(std::move(on_connection), std::move(make_socket)),
        thread_([this] { work(); }) {}

  ~Impl() {
    {
      const std::lock_guard lock(shared_.mutex);
      for (const auto& link : links_) {
        link->stop_listening();
        link->end_all(Ending::kReset, "the proxy ended");
      }
      shared_.io.stop();
    }
    thread_.join();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  [[nodiscard]] Result<ProxyLink*> add(const Endpoint& listen, const Endpoint& to) {
    const auto at = tcp_proxy::resolve(shared_.io, listen);
    if (at.has_error()) return at.error();
    const auto server = tcp_proxy::resolve(shared_.io, to);
    if (server.has_error()) return server.error();
    const std::lock_guard lock(shared_.mutex);
    auto link = std::make_unique<tcp_proxy::TcpLink>(
        shared_, split_mix(seed_ + kSplitMixGamma * (links_.size() + 1)), *server, to);
    if (const Result<void> listens = link->listen(at->front()); listens.has_error())
      return listens.error();
    links_.push_back(std::move(link));
    return links_.back().get();
  }

 private:
  void work() {
    // Signals are for those who know what to do with them.
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, nullptr);
    const auto stays = boost::asio::make_work_guard(shared_.io);
    shared_.io.run();
  }

  const std::uint64_t seed_;
  tcp_proxy::Shared shared_;
  std::deque<std::unique_ptr<tcp_proxy::TcpLink>>
      links_{};  // ends before `shared_`, which its sockets need
  std::thread thread_;
};

TcpProxy::TcpProxy(std::uint64_t seed, OnConnection on_connection)
    : impl_(std::make_unique<Impl>(seed, std::move(on_connection))) {}
TcpProxy::TcpProxy(MakeSocket make_socket)
    : impl_(std::make_unique<Impl>(0, OnConnection(), std::move(make_socket))) {}
TcpProxy::~TcpProxy() = default;

Result<ProxyLink*> TcpProxy::add(const Endpoint& listen, const Endpoint& to) {
  return impl_->add(listen, to);
}

}  // namespace causalcheck
