// What a proxy costs: round trips of a small request over loopback, straight and through a link.
#include <benchmark/benchmark.h>

#include <string>

#include "harness/faults/proxy/tcp_proxy.h"
#include "tests/tcp_peer.h"

namespace causalcheck {
namespace {

void round_trips(benchmark::State& state, const Endpoint& endpoint) {
  TcpPeer peer = TcpPeer::to(endpoint);
  const std::string request(static_cast<std::size_t>(state.range(0)), 'x');
  for ([[maybe_unused]] auto _ : state) {
    if (!peer.send(request) || peer.receive(request.size()) != request) {
      return state.SkipWithError("no answer");
    }
  }
}

void straight(benchmark::State& state) {
  EchoServer server;
  round_trips(state, server.endpoint());
}

void through_a_link(benchmark::State& state) {
  EchoServer server;
  TcpProxy proxy;
  const Result<ProxyLink*> link = proxy.add({std::string(kLoopback), 0}, server.endpoint());
  if (link.has_error()) return state.SkipWithError(link.error().text.c_str());
  round_trips(state, (*link)->listens_on());
}

BENCHMARK(straight)->Arg(100)->Arg(10'000)->UseRealTime()->Unit(benchmark::kMicrosecond);
BENCHMARK(through_a_link)->Arg(100)->Arg(10'000)->UseRealTime()->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace causalcheck
