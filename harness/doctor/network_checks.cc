// Whether an adapter of a server says what is true when its connection fails: each way in which
// that can happen is put between a client and the server, by our own proxy.
#include <fmt/format.h>

#include <chrono>

#include "harness/doctor/answered.h"
#include "harness/doctor/checks.h"
#include "harness/doctor/examined_backend.h"
#include "harness/faults/wire/client_links.h"
#include "harness/run/record/checked_session.h"
#include "harness/store/backend_powers.h"

namespace causalcheck {
namespace {

using Client = ExaminedBackend::Client;

// Long enough for a server that is there, short enough for one that never answers.
constexpr std::chrono::milliseconds kPatience{300};

/// One way in which a connection fails.
struct Trouble {
  std::string_view what{};
  void (*begin)(ClientLinks& links, const std::string& client) = nullptr;
};

void strike(ClientLinks& links, const std::string& client, Direction direction,
            const StreamFault& fault) {
  expect(links.strike(client, direction, fault), "the link of the client was busy");
}

StreamFault swallowing() {
  StreamFault all;
  all.swallowed = true;
  return all;
}

StreamFault cutting_after(std::uint64_t bytes, Ending ending) {
  StreamFault cut;
  cut.cut_after = bytes;
  cut.ending = ending;
  return cut;
}

constexpr Trouble kTroubles[] = {
    {"connections reset and new ones refused",
     [](ClientLinks& links, const std::string& client) { links.turn(client, LinkState::kDown); }},
    {"half-open connections",
     [](ClientLinks& links, const std::string& client) {
       links.turn(client, LinkState::kHalfOpen);
     }},
    {"requests thrown away",
     [](ClientLinks& links, const std::string& client) {
       strike(links, client, Direction::kRequests, swallowing());
     }},
    {"responses dropped",
     [](ClientLinks& links, const std::string& client) {
       strike(links, client, Direction::kAnswers, swallowing());
     }},
    {"the connection reset before the response",
     [](ClientLinks& links, const std::string& client) {
       strike(links, client, Direction::kAnswers, cutting_after(0, Ending::kReset));
     }},
    {"the connection closed during the response",
     [](ClientLinks& links, const std::string& client) {
       strike(links, client, Direction::kAnswers, cutting_after(3, Ending::kClose));
     }},
};

void end(ClientLinks& links, const std::string& client) {
  links.lift(client);
  links.turn(client, LinkState::kUp);
  // A stream that lost bytes is of no use any more.
  links.reset_connections(client);
}

/// A poll under `trouble`, after A1 was acknowledged.
void expect_no_empty_answer(ExaminedBackend& examined, Client& client, const Trouble& trouble) {
  if (examined.is_feed()) return;  // it may hand over nothing at any time
  if (!examined.declared().promises.offers.contains(Guarantee::kReadYourWrites)) return;
  const auto answer = client.session().poll("x", client.runtime().now() + kPatience);
  expect(answer.has_error() || answer->has_value(),
         fmt::format("with {} a read returned nothing, although A1 had been acknowledged",
                     trouble.what));
}

void under(ExaminedBackend& examined, ClientLinks& links, const Trouble& trouble) {
  examined.alone([&](Runtime& runtime) {
    std::vector<Answered> all;
    {
      Client a = examined.open(0, runtime);
      a.commit("A1");
      all.push_back({"A1", std::nullopt});
      expect(links.effects(a.label()).connections > 0,
             "a write was acknowledged, but none of its client's connections uses the route from "
             "use_routes");
      trouble.begin(links, a.label());
      all.push_back(try_commit(a, "A2", kPatience));
      // After a commit of unknown outcome the harness opens a new session, if that is possible.
      expect_no_empty_answer(examined, a, trouble);
      end(links, a.label());
      a.open();
      a.commit("A3");
      all.push_back({"A3", std::nullopt});
    }
    try {
      expect_kept(examined, runtime, all);
      expect_no_denial(examined, runtime, all);
    } catch (const CheckFailed& failed) {
      throw CheckFailed{fmt::format("with {}: {}", trouble.what, failed.came)};
    }
  });
}

/// Gives a backend its routes, and takes them away again.
class Routed {
 public:
  Routed(Proxied& proxied, Routes& routes) : proxied_(proxied) { proxied_.use_routes(&routes); }
  Routed(const Routed&) = delete;
  Routed& operator=(const Routed&) = delete;
  ~Routed() { proxied_.use_routes(nullptr); }

 private:
  Proxied& proxied_;
};

void network_errors(ExaminedBackend& examined) {
  auto* proxied = powers_of(examined.inner()).proxied;
  if (proxied == nullptr || !examined.on_threads()) {
    throw CheckSkipped{
        examined.advice().speaks_exec()
            ? "CausalCheck is not between your program and its store; put `causalcheck proxy` there"
            : "it does not declare how it reaches a server, so no proxy can be inserted (Proxied "
              "in harness/faults/proxied.h)"};
  }
  examined.reset("network");
  if (!proxied->shared_links().empty())
    throw CheckSkipped{"its clients share their connections; test it with --faults"};
  for (const Trouble& trouble : kTroubles) {
    ClientLinks links;
    examined.reset("network");
    const Routed routed(*proxied, links);
    under(examined, links, trouble);
  }
}

}  // namespace

std::vector<DoctorCheck> network_checks() {
  return {
      {"network-errors",
       "under any connection fault, a write reports its true outcome, a read is never falsely "
       "empty, and a new session works",
       "a lost connection is reported as kRejected or kUnavailable though the request had been "
       "sent; the client library sends it again by itself; a broken connection is kept",
       &network_errors},
  };
}

}  // namespace causalcheck
