#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "adapters/hosts/exec/child.h"
#include "adapters/hosts/maelstrom/maelstrom_services.h"
#include "harness/store/node_context.h"

// Processes that speak Maelstrom's protocol, as the nodes of a simulated network. A line that
// breaks the protocol throws AdapterMisuse, with the name of its node.
namespace causalcheck {

class NodePrograms;

/// Gets the body of a response: an error with a code, or the request's type with "_ok". It may
/// throw nlohmann::json::exception for a missing or wrong field.
using OnResponse = std::function<void(const nlohmann::json& body)>;

/// One process, which is killed with this object.
class NodeProgram {
 public:
  NodeProgram(NodePrograms& all, NodeContext& context, std::unique_ptr<Child> child);
  ~NodeProgram();
  NodeProgram(const NodeProgram&) = delete;
  NodeProgram& operator=(const NodeProgram&) = delete;

  /// Sends the request of a new client. Any node may respond to it.
  void request(nlohmann::json body, OnResponse on_response);
  /// Makes a request, and waits for its success.
  void prepare(const nlohmann::json& body);

 private:
  friend class NodePrograms;

  /// Takes one line, or the end of the output. Returns false if there is neither by `deadline`.
  bool read(Child::Clock::time_point deadline);
  void route(const std::string& line);
  void write(const std::string& line);
  [[nodiscard]] std::string how_it_ended();
  [[noreturn]] void refuse(const std::string& line, const std::string& why) const;

  NodePrograms& all_;
  NodeContext& context_;
  const std::unique_ptr<Child> child_;
  const std::string name_;
  bool has_ended_ = false;
};

/// The processes of one run. It outlives them.
class NodePrograms {
 public:
  /// Each node gets a directory of its own below `folder`.
  NodePrograms(std::string command, int count, std::string folder);

  /// Returns once the process has answered `init`.
  [[nodiscard]] std::shared_ptr<NodeProgram> start(NodeContext& context);

  // These three are as in NodeSet.
  [[nodiscard]] static std::string describe(const void* message);
  [[nodiscard]] std::int64_t wait_until(std::int64_t ms);
  void pause(int node, bool is_paused);

 private:
  friend class NodeProgram;

  struct OpenRequest {
    std::string type{};
    OnResponse on_response{};
  };

  void respond(NodeProgram& from, const std::string& line, const nlohmann::json& body);

  const std::string command_;
  const std::string folder_;
  std::vector<std::string> names_{};
  std::vector<NodeProgram*> running_;  // by node; null while it is down
  std::map<std::int64_t, OpenRequest> open_{};
  std::int64_t requests_ = 0;
  MaelstromServices services_{};
  std::int64_t clock_ms_ = 0;
  Child::Clock::time_point clock_at_{};  // the real time at which the clock had that value
};

}  // namespace causalcheck
