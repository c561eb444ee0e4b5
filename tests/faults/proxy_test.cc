// The TCP proxy: what each fault does to a stream, by itself and on real connections to a
// server that echoes; next to each, that without it nothing happens.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "harness/faults/proxy/endpoint.h"
#include "harness/faults/proxy/lane.h"
#include "harness/faults/proxy/tcp_proxy.h"
#include "tests/tcp_peer.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;

// --- Endpoints

TEST(Endpoints, AreReadAsTheyAreWritten) {
  for (const char* const text : {"127.0.0.1:7001", "localhost:0", "[::1]:65535"}) {
    const Attempt<Endpoint> endpoint = parse_endpoint(text);
    ASSERT_TRUE(endpoint) << endpoint.error().text;
    EXPECT_EQ(to_string(*endpoint), text);
  }
  EXPECT_EQ(*parse_endpoint("7001"), (Endpoint{"127.0.0.1", 7001}));
  EXPECT_EQ(*parse_endpoint("7001", "::"), (Endpoint{"::", 7001}));
}

TEST(Endpoints, SayWhatIsWrong) {
  const auto why = [](std::string_view text) {
    const Attempt<Endpoint> endpoint = parse_endpoint(text);
    return endpoint ? "it was let in" : endpoint.error().text;
  };
  using testing::HasSubstr;
  EXPECT_THAT(why("host:port"), HasSubstr("the port is not a number from 0 to 65535"));
  EXPECT_THAT(why("host:65536"), HasSubstr("the port is not a number"));
  EXPECT_THAT(why("65536"), HasSubstr("the port is not a number"));
  for (const char* const text : {"host:", "", "127.0.0.1", "1 2"}) {
    EXPECT_THAT(why(text), HasSubstr("the port is missing")) << text;
  }
  EXPECT_THAT(why(":7001"), HasSubstr("the host is missing"));
  EXPECT_THAT(why("::1:7001"), HasSubstr("needs brackets"));
  EXPECT_THAT(why("[::1]7001"), HasSubstr("\"]:PORT\" is missing"));
}

// --- Lanes

std::string let_go(Lane& lane, Time now) {
  std::string text;
  while (const Lane::Piece* piece = lane.ready(now)) {
    text += piece->ends ? "|" : piece->bytes;
    lane.pop();
  }
  return text;
}

TEST(ALane, IsTransparentWithoutAFault) {
  Lane lane(1);
  lane.take("some", 5ms);
  lane.take("thing", 5ms);
  EXPECT_EQ(let_go(lane, 5ms), "something");
  StreamEffects effects;
  effects.bytes = 9;
  EXPECT_EQ(lane.effects(), effects);
}

TEST(ALane, DelaysAndKeepsTheOrder) {
  StreamFault slow;
  slow.delay = 10ms;
  slow.jitter = 40ms;
  Lane lane(7, slow);
  std::string expected;
  for (int i = 0; i < 50; ++i) {
    expected += static_cast<char>('a' + i % 26);
    lane.take(expected.substr(expected.size() - 1), Time(i * 1ms));
  }
  EXPECT_EQ(let_go(lane, 9ms), "") << "nothing before its delay";
  std::string came;
  for (Time now = 10ms; now <= 100ms; now += 1ms) came += let_go(lane, now);
  EXPECT_EQ(came, expected);
  EXPECT_EQ(lane.effects().delayed, 50U);
}

TEST(ALane, DrawsItsJitterFromTheSeed) {
  StreamFault slow;
  slow.jitter = 1s;
  const auto due = [&](std::uint64_t seed) {
    Lane lane(seed, slow);
    lane.take("x", Time{});
    return *lane.next_due();
  };
  EXPECT_EQ(due(1), due(1));
  EXPECT_NE(due(1), due(2));
  EXPECT_LE(due(3), 1s);
}

TEST(ALane, CarriesNoMoreThanItsBandwidth) {
  StreamFault narrow;
  narrow.bytes_per_second = 1000;
  Lane lane(1, narrow);
  lane.take(std::string(500, 'x'), Time{});
  EXPECT_EQ(let_go(lane, 100ms).size(), 100U);
  EXPECT_EQ(let_go(lane, 240ms).size(), 140U);
  lane.treat({}, 240ms);
  EXPECT_EQ(let_go(lane, 240ms).size(), 260U) << "what waits goes on when the limit is taken away";
}

TEST(ALane, HoldsUntilItIsHealed) {
  StreamFault held;
  held.held = true;
  Lane lane(1, held);
  lane.take("x", Time{});
  EXPECT_EQ(let_go(lane, 1h), "");
  EXPECT_FALSE(lane.next_due().has_value()) << "time does not help";
  lane.treat({}, 1h);
  EXPECT_EQ(let_go(lane, 1h), "x");
  EXPECT_EQ(lane.effects().held, 1U);
}

TEST(ALane, LetsGoOfWhatWasDelayedForLongWhenItIsHealed) {
  StreamFault slow;
  slow.delay = 1h;
  Lane lane(1, slow);
  lane.take("x", Time{});
  lane.treat({}, 1ms);
  EXPECT_EQ(let_go(lane, 1ms), "x");
}

TEST(ALane, SwallowsWhatArrivesThenAndNothingElse) {
  Lane lane(1);
  lane.take("a", Time{});
  StreamFault deaf;
  deaf.swallowed = true;
  lane.treat(deaf, Time{});
  lane.take("bc", Time{});
  lane.treat({}, Time{});
  lane.take("d", Time{});
  EXPECT_EQ(let_go(lane, Time{}), "ad");
  EXPECT_EQ(lane.effects().swallowed, 2U);
}

TEST(ALane, EndsAfterSoManyBytes) {
  for (const std::uint64_t after : {0U, 1U, 2U, 3U, 4U}) {
    StreamFault cut;
    cut.cut_after = after;
    Lane lane(1, cut);
    lane.take("ab", Time{});
    lane.take("cd", Time{});
    const std::string whole = "abcd";
    EXPECT_EQ(let_go(lane, Time{}), after < 4 ? whole.substr(0, after) + "|" : whole) << after;
    EXPECT_EQ(lane.effects().cut, after < 4 ? 1U : 0U) << after;
  }
}

TEST(ALane, CountsBytesToTheCutFromWhenItWasAskedFor) {
  Lane lane(1);
  lane.take("abcdef", Time{});
  StreamFault cut;
  cut.cut_after = 2;
  lane.treat(cut, Time{});
  lane.take("ghi", Time{});
  EXPECT_EQ(let_go(lane, Time{}), "abcdefgh|");
}

TEST(ALane, FlipsTheSameBitsHoweverTheBytesArrive) {
  StreamFault noisy;
  noisy.flip_one_in = 50;
  const std::string sent(5000, 'x');
  const auto flipped = [&](std::uint64_t seed, std::size_t piece) {
    Lane lane(seed, noisy);
    for (std::size_t at = 0; at < sent.size(); at += piece) lane.take(sent.substr(at, piece), {});
    const std::string came = let_go(lane, Time{});
    const auto differ = static_cast<std::uint64_t>(
        std::count_if(came.begin(), came.end(), [](char c) { return c != 'x'; }));
    EXPECT_EQ(came.size(), sent.size());
    EXPECT_EQ(differ, lane.effects().flipped);
    return came;
  };
  const std::string once = flipped(3, 5000);
  EXPECT_EQ(flipped(3, 1), once);
  EXPECT_EQ(flipped(3, 7), once);
  EXPECT_NE(flipped(4, 5000), once);
  const auto differ = std::count_if(once.begin(), once.end(), [](char c) { return c != 'x'; });
  EXPECT_GT(differ, 50);
  EXPECT_LT(differ, 200);
}

// --- Real connections

/// A server, a proxy in front of it and its one link; keeps what the proxy tells.
class AProxy : public testing::Test {
 protected:
  void SetUp() override {
    const Result<ProxyLink*> link = proxy_.add({"127.0.0.1", 0}, server_.endpoint());
    ASSERT_TRUE(link.has_value()) << link.error().text;
    link_ = *link;
  }
  [[nodiscard]] TcpPeer connect() { return TcpPeer::to(link_->listens_on()); }
  /// One request and its answer.
  [[nodiscard]] static std::string ask(TcpPeer& peer, std::string_view text) {
    return peer.send(text) ? peer.receive(text.size()) : std::string("could not send");
  }
  [[nodiscard]] std::vector<ConnectionRecord> told() {
    const std::lock_guard lock(mutex_);
    return told_;
  }
  void treat(Direction direction, const StreamFault& fault) { link_->treat(direction, fault); }
  /// Waits for what happens in the proxy's own time.
  template <class Condition>
  [[nodiscard]] static bool soon(Condition condition) {
    const auto limit = std::chrono::steady_clock::now() + TcpPeer::kLimit;
    while (!condition()) {
      if (std::chrono::steady_clock::now() > limit) return false;
      std::this_thread::yield();
    }
    return true;
  }

  EchoServer server_{};
  std::mutex mutex_{};
  std::vector<ConnectionRecord> told_{};  // guarded
  TcpProxy proxy_{42, [this](const ProxyLink&, const ConnectionRecord& record) {
                    const std::lock_guard lock(mutex_);
                    told_.push_back(record);
                  }};
  ProxyLink* link_ = nullptr;
};

TEST_F(AProxy, PassesEverythingOnAsItIs) {
  TcpPeer peer = connect();
  EXPECT_EQ(ask(peer, "hello"), "hello");
  std::string large(3'000'000, 'x');
  for (std::size_t i = 0; i < large.size(); ++i) large[i] = static_cast<char>(i * 31 % 251);
  std::thread sender([&] { EXPECT_TRUE(peer.send(large)); });
  EXPECT_TRUE(peer.receive(large.size()) == large);
  sender.join();
  peer.finish_sending();
  EXPECT_EQ(peer.receive(1), "");
  EXPECT_TRUE(peer.ended());
  EXPECT_EQ(peer.error(), 0) << "an orderly end";

  LinkEffects expected;
  expected.connections = 1;
  expected.requests.bytes = expected.answers.bytes = 5 + large.size();
  ASSERT_TRUE(soon([&] { return told().size() == 2; }));
  EXPECT_EQ(told()[0].end, "");
  EXPECT_EQ(told()[1].end, "closed by the client");
  EXPECT_EQ(told()[1].number, 1U);
  EXPECT_EQ(told()[1].effects, expected) << "and nothing of what was not asked for";
  EXPECT_EQ(link_->effects(), expected);
}

TEST_F(AProxy, ServesManyConnectionsAtOnce) {
  std::vector<std::thread> clients;
  for (int i = 0; i < 8; ++i) {
    clients.emplace_back([this, i] {
      for (int k = 0; k < 5; ++k) {
        TcpPeer peer = connect();
        for (int n = 0; n < 20; ++n) {
          const std::string text = std::to_string(i * 100 + n);
          EXPECT_EQ(ask(peer, text), text);
        }
      }
    });
  }
  for (std::thread& client : clients) client.join();
  EXPECT_EQ(link_->effects().connections, 40U);
}

TEST_F(AProxy, DelaysEachWay) {
  for (const Direction direction : kDirections) {
    TcpPeer peer = connect();
    EXPECT_EQ(ask(peer, "warm"), "warm");
    StreamFault slow;
    slow.delay = 30ms;
    treat(direction, slow);
    const auto began = std::chrono::steady_clock::now();
    EXPECT_EQ(ask(peer, "hello"), "hello");
    EXPECT_GE(std::chrono::steady_clock::now() - began, 30ms) << "never too early";
    treat(direction, {});
  }
  EXPECT_EQ(link_->effects().requests.delayed, 1U);
  EXPECT_EQ(link_->effects().answers.delayed, 1U);
}

TEST_F(AProxy, HoldsOneWayAndLetsItGo) {
  TcpPeer peer = connect();
  StreamFault held;
  held.held = true;
  treat(Direction::kAnswers, held);
  ASSERT_TRUE(peer.send("hello"));
  ASSERT_TRUE(soon([&] { return link_->effects().answers.held == 1; }));
  EXPECT_EQ(server_.received(), "hello") << "the other way is open";
  EXPECT_EQ(peer.receive(5, 1ms), "");
  EXPECT_EQ(peer.error(), ETIMEDOUT);
  ASSERT_TRUE(link_->heal().has_value());
  EXPECT_EQ(peer.receive(5), "hello");
}

TEST_F(AProxy, LosesWhatIsHeldWhenItsClientGoes) {
  StreamFault held;
  held.held = true;
  treat(Direction::kRequests, held);
  TcpPeer peer = connect();
  ASSERT_TRUE(peer.send("never"));
  ASSERT_TRUE(soon([&] { return link_->effects().requests.held == 1; }));
  peer.close();
  ASSERT_TRUE(soon([&] { return told().size() == 2; }));
  EXPECT_EQ(told()[1].end, "the client went away while its requests were held");
  ASSERT_TRUE(link_->heal().has_value());
  TcpPeer next = connect();
  EXPECT_EQ(ask(next, "hello"), "hello");
  EXPECT_EQ(server_.received(), "hello");
}

TEST_F(AProxy, SwallowsRequestsOrAnswers) {
  StreamFault deaf;
  deaf.swallowed = true;
  treat(Direction::kRequests, deaf);
  TcpPeer peer = connect();
  ASSERT_TRUE(peer.send("lost"));
  ASSERT_TRUE(soon([&] { return link_->effects().requests.swallowed == 4; }));
  treat(Direction::kRequests, {});
  treat(Direction::kAnswers, deaf);
  ASSERT_TRUE(peer.send("applied"));
  ASSERT_TRUE(soon([&] { return link_->effects().answers.swallowed == 7; }));
  EXPECT_EQ(server_.received(), "applied");
  link_->end_connections(Ending::kReset);
  EXPECT_EQ(peer.receive(1), "");
  EXPECT_EQ(peer.error(), ECONNRESET);
}

TEST_F(AProxy, CutsAnAnswerByAResetOrAClose) {
  for (const Ending ending : {Ending::kReset, Ending::kClose}) {
    StreamFault cut;
    cut.cut_after = 3;
    cut.ending = ending;
    treat(Direction::kAnswers, cut);
    TcpPeer peer = connect();
    ASSERT_TRUE(peer.send("hello"));
    EXPECT_EQ(peer.receive(5), "hel");
    EXPECT_TRUE(peer.ended());
    EXPECT_EQ(peer.error(), ending == Ending::kReset ? ECONNRESET : 0);
    TcpPeer near_miss = connect();
    EXPECT_EQ(ask(near_miss, "hel"), "hel") << "an answer that is just as long";
  }
  EXPECT_EQ(link_->effects().answers.cut, 2U);
  EXPECT_EQ(told()[1].end, "cut after 3 bytes of answers");
}

TEST_F(AProxy, CutsOneConnectionWhereOnlyOneIsToBe) {
  TcpPeer bystander = connect();
  EXPECT_EQ(ask(bystander, "warm"), "warm");
  StreamFault cut;
  cut.cut_after = 3;
  cut.cut_once = true;
  treat(Direction::kAnswers, cut);
  TcpPeer first = connect();
  ASSERT_TRUE(first.send("hello"));
  EXPECT_EQ(first.receive(5), "hel");
  EXPECT_TRUE(first.ended());
  TcpPeer second = connect();
  EXPECT_EQ(ask(second, "hello"), "hello");
  EXPECT_EQ(ask(bystander, "hello"), "hello");
  EXPECT_EQ(link_->effects().answers.cut, 1U);
}

TEST_F(AProxy, FlipsTheSameBitsOfTheSameConnectionAgain) {
  StreamFault noisy;
  noisy.flip_one_in = 20;
  const auto flipped = [&](std::uint64_t seed) {
    TcpProxy proxy(seed);
    ProxyLink& link = **proxy.add({"127.0.0.1", 0}, server_.endpoint());
    link.treat(Direction::kRequests, noisy);
    TcpPeer peer = TcpPeer::to(link.listens_on());
    return ask(peer, std::string(1000, 'x'));
  };
  const std::string once = flipped(1);
  EXPECT_NE(once, std::string(1000, 'x'));
  EXPECT_EQ(flipped(1), once);
  EXPECT_NE(flipped(2), once);
}

TEST_F(AProxy, GoesDownAndUpAgainOnItsPort) {
  TcpPeer peer = connect();
  EXPECT_EQ(ask(peer, "hello"), "hello");
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(link_->turn(LinkState::kDown).has_value());
    EXPECT_EQ(connect().error(), ECONNREFUSED);
    ASSERT_TRUE(link_->turn(LinkState::kUp).has_value());
    TcpPeer next = connect();
    EXPECT_EQ(ask(next, "again"), "again");
  }
  EXPECT_EQ(peer.receive(1), "");
  EXPECT_EQ(peer.error(), ECONNRESET);
  EXPECT_GE(link_->effects().dropped, 1U);
}

TEST_F(AProxy, HalfOpenAcceptsAndAnswersNothing) {
  TcpPeer before = connect();
  EXPECT_EQ(ask(before, "before"), "before");
  ASSERT_TRUE(link_->turn(LinkState::kHalfOpen).has_value());
  TcpPeer peer = connect();
  EXPECT_EQ(peer.error(), 0);
  ASSERT_TRUE(peer.send("hello"));
  ASSERT_TRUE(soon([&] { return link_->effects().requests.swallowed == 5; }));
  ASSERT_TRUE(before.send("still"));
  EXPECT_EQ(before.receive(5, 1ms), "");
  EXPECT_EQ(before.error(), ETIMEDOUT) << "what flowed stands still";
  ASSERT_TRUE(link_->heal().has_value());
  EXPECT_EQ(before.receive(5), "still");
  EXPECT_EQ(peer.receive(1), "");
  EXPECT_EQ(peer.error(), ECONNRESET) << "it led nowhere";
  EXPECT_EQ(server_.received(), "beforestill");
  EXPECT_EQ(link_->effects().half_open, 1U);
}

TEST_F(AProxy, TellsOfAServerThatIsNotThere) {
  Endpoint nobody;
  {
    const EchoServer gone;
    nobody = gone.endpoint();
  }
  ProxyLink& link = **proxy_.add({"127.0.0.1", 0}, nobody);
  TcpPeer peer = TcpPeer::to(link.listens_on());
  EXPECT_EQ(peer.receive(1), "");
  EXPECT_EQ(peer.error(), ECONNRESET);
  ASSERT_TRUE(soon([&] { return told().size() == 2; }));
  EXPECT_EQ(told()[1].end,
            "the server " + to_string(nobody) + " could not be reached: Connection refused");
  EXPECT_EQ(link.effects().unreachable, 1U);
}

TEST_F(AProxy, SaysWhereItCannotListen) {
  const Result<ProxyLink*> taken = proxy_.add(server_.endpoint(), server_.endpoint());
  ASSERT_TRUE(taken.has_error());
  EXPECT_EQ(taken.error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(taken.error().text,
            "cannot listen on " + to_string(server_.endpoint()) + ": Address already in use");
  const Result<ProxyLink*> unknown = proxy_.add({"no.such.host.invalid", 0}, server_.endpoint());
  ASSERT_TRUE(unknown.has_error());
  EXPECT_EQ(unknown.error().code, ErrorCode::kRejected);
  EXPECT_THAT(unknown.error().text, testing::HasSubstr("\"no.such.host.invalid\" is not found"));
}

TEST_F(AProxy, IsStruckFromManyThreadsWhileItWorks) {
  std::vector<std::thread> clients;
  for (int i = 0; i < 3; ++i) {
    clients.emplace_back([this] {
      for (int n = 0; n < 60; ++n) {
        TcpPeer peer = connect();
        if (peer.send("hello")) static_cast<void>(peer.receive(5, 5ms));
      }
    });
  }
  for (int i = 0; i < 60; ++i) {
    StreamFault fault;
    fault.delay = i % 3 == 0 ? Time(200us) : Time{};
    fault.held = i % 5 == 0;
    fault.swallowed = i % 7 == 0;
    if (i % 4 == 0) fault.cut_after = 2;
    treat(i % 2 == 0 ? Direction::kRequests : Direction::kAnswers, fault);
    ASSERT_TRUE(link_->turn(static_cast<LinkState>(i % 3)).has_value());
    if (i % 6 == 0) link_->end_connections(Ending::kClose);
    EXPECT_GE(link_->effects().connections, link_->effects().half_open);
    std::this_thread::sleep_for(1ms);
  }
  ASSERT_TRUE(link_->heal().has_value());
  for (std::thread& client : clients) client.join();
  TcpPeer peer = connect();
  EXPECT_EQ(ask(peer, "hello"), "hello");
}

TEST_F(AProxy, EndsItsConnectionsWithItself) {
  auto proxy = std::make_unique<TcpProxy>();
  ProxyLink& link = **proxy->add({"127.0.0.1", 0}, server_.endpoint());
  TcpPeer peer = TcpPeer::to(link.listens_on());
  EXPECT_EQ(ask(peer, "hello"), "hello");
  proxy.reset();
  EXPECT_EQ(peer.receive(1), "");
  EXPECT_EQ(peer.error(), ECONNRESET);
}

}  // namespace
}  // namespace causalcheck
