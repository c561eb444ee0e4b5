#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "harness/cli/commands/commands.h"
#include "harness/cli/commands/proxy/proxy_faults.h"
#include "harness/cli/interrupt.h"
#include "harness/cli/options/values.h"
#include "harness/cli/output.h"
#include "harness/faults/proxy/effects_text.h"
#include "harness/faults/proxy/tcp_proxy.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

using Clock = std::chrono::steady_clock;

// How late a signal is noticed.
constexpr std::chrono::milliseconds kLook{20};

/// Prints line by line, from the proxy's thread and the main one.
class Log {
 public:
  void line(Time at, std::string_view text) {
    const std::lock_guard lock(mutex_);
    print(fmt::format("{:10.3f} s  {}\n", seconds_of(at), text));
    std::fflush(stdout);
  }
  void tell(const ConnectionRecord& record) {
    if (record.end.empty()) {
      line(record.began, fmt::format("#{} from {}", record.number, record.client));
    } else {
      line(record.ended,
           fmt::format("#{} ended: {}; {}", record.number, record.end, to_text(record.effects)));
    }
  }

 private:
  std::mutex mutex_{};
};

/// Switches the faults of a link on and off until a signal comes.
class Keeper {
 public:
  Keeper(ProxyLink& link, const ProxyFaults& faults, Log& log)
      : link_(link), faults_(faults), log_(log) {}

  /// Switches on what always acts.
  [[nodiscard]] Result<void> begin() { return faults_.every ? Result<void>() : act(); }
  [[nodiscard]] Result<void> keep(const InterruptGuard& guard) {
    Time next = faults_.every.value_or(Time::max());
    while (!guard.requested()) {
      if (now() >= next) {
        next += *faults_.every;
        if (const Result<void> on = window(guard); on.has_error()) return on;
      }
      sleep(next);
    }
    return {};
  }
  [[nodiscard]] Time now() const { return Clock::now() - began_; }

 private:
  Result<void> act() {
    link_.treat(Direction::kRequests, faults_.requests);
    link_.treat(Direction::kAnswers, faults_.answers);
    return link_.turn(faults_.state);
  }
  Result<void> window(const InterruptGuard& guard) {
    if (faults_.reset) {
      link_.end_connections(Ending::kReset);
      log_.line(now(), "connections reset");
    }
    if (faults_.length == Time{}) return {};
    const Time until = now() + faults_.length;
    if (const Result<void> on = act(); on.has_error()) return on;
    log_.line(now(), "faults on");
    while (!guard.requested() && now() < until) sleep(until);
    const Result<void> off = link_.heal();
    log_.line(now(), "faults off");
    return off;
  }
  void sleep(Time until) const {
    const Time left = until - now();
    std::this_thread::sleep_for(std::clamp<Time>(left, Time{}, kLook));
  }

  ProxyLink& link_;
  const ProxyFaults& faults_;
  Log& log_;
  const Clock::time_point began_ = Clock::now();
};

ExitCode run_proxy(const ProxyArguments& a) {
  const Attempt<Endpoint> listen = parse_endpoint(a.listen);
  if (!listen) return refuse("--listen: " + listen.error().text);
  const Attempt<Endpoint> to = parse_endpoint(a.to);
  if (!to) return refuse("--to: " + to.error().text);
  if (to->port == 0) return refuse("--to: port 0 is not a valid destination");
  if (*to == *listen) return refuse("--to: that is the proxy's own address");
  const Attempt<ProxyFaults> faults = read_faults(a);
  if (!faults) return refuse(faults.error().text);

  const InterruptGuard guard;
  Log log;
  TcpProxy proxy(a.seed, [&log](const ProxyLink&, const ConnectionRecord& r) { log.tell(r); });
  const Result<ProxyLink*> added = proxy.add(*listen, *to);
  if (added.has_error()) {
    const bool wrong = added.error().code == ErrorCode::kRejected;
    return refuse(added.error().text, wrong ? ExitCode::kBadArguments : ExitCode::kBackend);
  }
  ProxyLink& link = **added;
  Keeper keeper(link, *faults, log);
  if (const Result<void> on = keeper.begin(); on.has_error()) {
    return refuse(on.error().text, ExitCode::kBackend);
  }
  print(fmt::format("listening on {} for {}, seed {} (Ctrl-C ends it)\n",
                    to_string(link.listens_on()), to_string(link.leads_to()), a.seed));
  std::fflush(stdout);
  const Result<void> kept = keeper.keep(guard);
  if (kept.has_error()) return refuse(kept.error().text, ExitCode::kBackend);
  link.end_connections(Ending::kClose);
  const LinkEffects all = link.effects();
  log.line(keeper.now(),
           fmt::format("{} connections, {} to nobody, {} half-open, {} ended by the proxy; {}",
                       all.connections, all.unreachable, all.half_open, all.dropped, to_text(all)));
  return ExitCode::kHolds;
}

void add_faults(CLI::App& command, ProxyArguments& a) {
  const char* const group = "Faults";
  const auto time = [&](const char* name, std::string& into, const char* help) {
    command.add_option(name, into, help)->type_name("TIME")->group(group);
  };
  const auto number = [&](const char* name, std::string& into, const char* help) {
    command.add_option(name, into, help)->type_name("N")->group(group);
  };
  command
      .add_option("--way", a.way,
                  "Direction that --delay, --jitter, --bandwidth, --flip, --block and --drop "
                  "affect: requests, answers or both")
      ->check(one_of({"requests", "answers", "both"}))
      ->type_name("WAY")
      ->capture_default_str()
      ->group(group);
  time("--delay", a.delay, "Added latency, such as 20ms");
  time("--jitter", a.jitter, "Maximum extra random latency per chunk");
  number("--bandwidth", a.bandwidth, "Maximum bytes per second, such as 500, 100K or 2M");
  number("--cut-after", a.cut_after, "Close the connection after N bytes of responses");
  number("--reset-after", a.reset_after, "Reset the connection after N bytes of responses");
  number("--flip", a.flip, "Flip a bit in about one of every N bytes");
  command.add_flag("--block", a.block, "Hold back all data until the fault ends")->group(group);
  command.add_flag("--drop", a.drop, "Discard all data")->group(group);
  command.add_flag("--half-open", a.half_open, "Accept connections but never respond")
      ->group(group);
  command.add_flag("--down", a.down, "Reset connections and refuse new ones")->group(group);
  command.add_flag("--reset", a.reset, "Reset all connections; needs --every")->group(group);
  time("--every", a.every, "Inject the faults periodically, at this interval");
  time("--for", a.length, "Duration of each periodic fault");
}

}  // namespace

void add_proxy(CLI::App& program, Action& action) {
  const auto a = std::make_shared<ProxyArguments>();
  CLI::App* command = program.add_subcommand(
      "proxy", "Run a TCP proxy that delays, cuts, resets or corrupts traffic");
  command->add_option("--listen", a->listen, "Address to listen on; port 0 picks a free port")
      ->required()
      ->type_name("[HOST:]PORT");
  command->add_option("--to", a->to, "Address of the server")->required()->type_name("[HOST:]PORT");
  command->add_option("--seed", a->seed, "Random seed for jitter and bit flips")
      ->type_name("N")
      ->capture_default_str();
  add_faults(*command, *a);
  command->footer(
      "  causalcheck proxy --listen 7101 --to 7001 --delay 20ms --jitter 5ms\n"
      "  causalcheck proxy --listen 7101 --to 7001 --down --every 5s --for 200ms\n"
      "  causalcheck proxy --listen 7101 --to db.example:5432 --way answers \\\n"
      "      --block --every 10s --for 1s\n\n"
      "Without faults, traffic passes unchanged. HOST defaults to 127.0.0.1, which accepts "
      "only local connections. The proxy logs each connection and the faults that affected it "
      "(docs/reference/faults.md#the-tcp-proxy). Exit code: 0 after Ctrl-C, 4 if it cannot "
      "listen.");
  command->callback([&action, a] { action = [a] { return run_proxy(*a); }; });
}

}  // namespace causalcheck::cli
