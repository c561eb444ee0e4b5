#pragma once

// The program causalcheck-s3 puts a library that speaks HTTP from its own threads under the
// deterministic scheduler. To the harness it is one program in lock step
// (docs/spec/lock-step-protocol.md). Behind it, each client is a process of the user's adapter with
// a port of its own, on which this program serves S3. A step hands one client a call or a response,
// and lets it run until all its threads sleep. The requests that it has sent by then are the new
// gates.
//
// The clients' clocks move only with the steps, so load causes no timeout. Their timers are shown
// to the harness only while a call waits for nothing else, because those of idle threads differ
// from run to run. Processes last for many runs, since a library may take a second to load.

#include <cstdint>
#include <iosfwd>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "adapters/hosts/s3_endpoint/gates.h"
#include "adapters/hosts/s3_endpoint/json.h"
#include "adapters/hosts/s3_endpoint/launcher.h"

namespace causalcheck::s3 {

class Endpoint {
 public:
  /// `command` starts the user's adapter. The lines for the harness go to `out`.
  Endpoint(std::string command, std::ostream& out) : launcher_(std::move(command)), out_(out) {}

  /// Answers one line of the harness. Throws ClientEnded.
  void take(const Json& line);
  /// Lets every client close its store and exit. Returns the first status that is not 0.
  [[nodiscard]] int shut_down();

 private:
  struct Client {
    std::unique_ptr<ClientProcess> process{};
    bool has_store = false;                  // of this run
    bool is_spent = false;                   // it still works on the store of an earlier run
    std::set<std::uint64_t> sessions{};      // that its process has opened
    std::map<std::uint64_t, Cause> calls{};  // the open requests of the harness, by id
    Cause cause{};                           // of what it was last sent
    bool has_met_fault = false;              // since its last call began
    Time silent_since{};
    bool is_hung = false;
    Time
        hidden_until{};  // what it has done in real time shows once as much virtual time has passed
  };

  void step(const Json& line);
  void begin_run(const Json& line);
  void end_run();
  void close_store(Client& client);
  void take_request(const Json& request, const std::string& label);
  [[nodiscard]] Json make_store(Client& client, bool is_first);
  void forward(Client& client, Json request, const std::string& label);
  void expect_requests(const Json& calls);
  void open_gate(const Json& line);
  void kill(Client& client);

  void pass_time(Time now);
  void pass_days(Time now);
  void run(Client& client);
  void collect(Client& client);
  void pass_on(Client& client, const std::string& line);
  [[nodiscard]] bool is_stalled(const Client& client) const;
  void wait_in_real_time(Client& client);
  void report_timer();

  void respond(const Json& id, Json response);
  void warn(const std::string& text) { report_["warnings"].push_back(text); }
  [[nodiscard]] Time moment() const { return start_ + now_; }

  Launcher launcher_;
  std::ostream& out_;
  Json hello_{};  // the request
  bool connects_ = false;
  bool has_had_gate_ = false;
  int calls_without_request_ = 0;
  std::map<std::string, Client> clients_{};  // by name, without the incarnation
  Json report_{};                            // of the current step

  // Of the current run.
  Json reset_{};  // the request, as clients get it
  std::optional<Gates> gates_{};
  std::map<std::uint64_t, Json> sessions_{};  // the request that has opened each
  Time origin_of_times_{};                    // in responses, so that every run has the same
  Time start_{};  // the moment for which the harness has the time 0; it moves if a client is ahead
  Time now_{};    // of the harness
  Time call_timeout_{};
  bool is_debugged_ = false;
};

}  // namespace causalcheck::s3
