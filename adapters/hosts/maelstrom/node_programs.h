#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <stdexcept>
#include <string>
#include <vector>

#include "adapters/hosts/exec/child.h"
#include "adapters/hosts/maelstrom/maelstrom_services.h"
#include "adapters/hosts/maelstrom/starvation.h"
#include "harness/store/node_context.h"
#include "harness/store/server_logs.h"

// Processes that speak Maelstrom's protocol, as the nodes of a simulated network. A line that
// breaks the protocol throws AdapterMisuse, with the name of its node.
namespace causalcheck {

class NodePrograms;

class MalformedResponse : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// Gets the body of a response: an error, or the request's type with "_ok". It may throw
/// MalformedResponse or nlohmann::json::exception for a missing or wrong field.
using OnResponse = std::function<void(const nlohmann::json& body)>;

/// A client of one node, which has one request open at a time.
struct MaelstromClient {
  std::string name{};
  std::int64_t requests = 0;  // its last msg_id
  bool is_waiting = false;
};

/// One process, which is killed with this object.
class NodeProgram {
 public:
  NodeProgram(NodePrograms& all, NodeContext& context, std::unique_ptr<Child> child);
  ~NodeProgram();
  NodeProgram(const NodeProgram&) = delete;
  NodeProgram& operator=(const NodeProgram&) = delete;

  /// Who makes the current call. As in Maelstrom, a new one replaces a client that has timed out.
  [[nodiscard]] std::shared_ptr<MaelstromClient> caller();
  /// Any node may respond to it.
  void request(const std::shared_ptr<MaelstromClient>& client, nlohmann::json body,
               OnResponse on_response);

 private:
  friend class NodePrograms;

  /// Takes one line, or the end of the output. Returns false if there is neither.
  bool read();
  /// Never waits: what the process does not take stays in `unwritten_`.
  void write(const std::string& line);
  void flush();
  void keep_log();
  /// Breaks the test.
  void fail(const std::string& why);
  [[nodiscard]] std::string how_it_ended();
  [[noreturn]] void refuse(const std::string& line, const std::string& why) const;

  NodePrograms& all_;
  NodeContext& context_;
  const std::unique_ptr<Child> child_;
  const std::size_t id_;
  const std::string name_;
  std::deque<std::string> unwritten_{};
  bool has_ended_ = false;
  bool is_paused_ = false;
};

struct NodeProgramOptions {
  std::string command{};
  int count = 0;
  std::int64_t latency_ms = 0;
  bool is_totally_available = false;              // an error or a timeout breaks the test
  std::shared_ptr<const nlohmann::json> setup{};  // a request that follows `init`, or null
};

/// The processes of one run. It outlives them.
class NodePrograms {
 public:
  /// Each node gets a directory of its own below `folder`.
  NodePrograms(NodeProgramOptions options, std::string folder);

  /// The processes of a run start together, so only the call for the last node waits until they are
  /// ready. A restart waits for its own process.
  [[nodiscard]] std::shared_ptr<NodeProgram> start(NodeContext& context);

  // These four are as in NodeSet.
  [[nodiscard]] static std::string describe(const void* message);
  [[nodiscard]] std::int64_t wait_until(std::int64_t ms);
  void pause(int node, bool is_paused);
  void report_starvation(NetworkReport& report) const;

  /// The standard error of each node, in all its lives.
  [[nodiscard]] std::vector<ServerLog> logs() const;

 private:
  friend class NodeProgram;

  struct OpenRequest {
    NodeProgram* program = nullptr;
    std::shared_ptr<MaelstromClient> client{};
    std::shared_ptr<const nlohmann::json> body{};
    OnResponse on_response{};
    std::int64_t sent_ms = 0;
    std::int64_t starved_before_ms = 0;
    Child::Clock::time_point sent_at = Child::Clock::now();
  };
  /// A message whose latency has not passed yet. That is real time, as the nodes' timeouts are.
  struct InFlight {
    Child::Clock::time_point due{};
    NodeProgram* sender = nullptr;  // of the message, or of the request that a service answers
    std::string line{};
    std::shared_ptr<const nlohmann::json> message{};
  };

  [[nodiscard]] std::shared_ptr<MaelstromClient> new_client();
  /// Sends each of `programs` the request, and waits for their success.
  void prepare(const std::vector<NodeProgram*>& programs, nlohmann::json body);
  /// Reads and writes what is ready, or else waits for output until `deadline`. True if it read.
  bool exchange(Child::Clock::time_point deadline);
  void route(NodeProgram& from, std::string line);
  void deliver(const InFlight& sent, bool skips_network);
  void respond(NodeProgram& from, const std::string& line, const nlohmann::json& message);
  void inspect();
  /// Breaks the test for a request that had to succeed, unless starvation may be the cause.
  void fail_request(const OpenRequest& open, const std::string& outcome, bool was_starved);

  const NodeProgramOptions options_;
  const std::string folder_;
  std::vector<std::string> names_{};
  // By node.
  std::vector<NodeProgram*> running_;  // null while it is down
  std::vector<std::string> earlier_logs_;
  std::vector<std::map<ClientId, std::shared_ptr<MaelstromClient>>> callers_;

  std::map<std::string, OpenRequest> open_{};  // by client
  std::deque<InFlight> in_flight_{};
  std::int64_t clients_ = 0;
  std::int64_t messages_ = 0;
  bool has_started_ = false;
  bool is_preparing_ = false;
  MaelstromServices services_{};

  std::int64_t clock_ms_ = 0;
  Child::Clock::time_point clock_at_{};  // the real time at which the clock had that value
  Child::Clock::duration tick_ = std::chrono::milliseconds(1);  // longer while nodes are starved
  Child::Clock::time_point inspected_at_ = Child::Clock::now();
  std::int64_t inspected_ms_ = 0;
  Starvation starvation_{};
  std::int64_t starved_ms_ = 0;
  bool has_starved_call_ = false;
  std::string outside_end_{};  // as in NetworkReport
};

}  // namespace causalcheck
