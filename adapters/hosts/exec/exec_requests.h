#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/exec/exec_protocol.h"
#include "harness/backend.h"
#include "harness/support/refusal.h"

namespace causalcheck {

// The lines of docs/spec/exec-protocol.md as the child sees them: what exec_protocol.h writes is
// read here, and what it reads is written.

/// A request, with the members of all kinds.
struct ExecRequest {
  ExecCall call{};
  std::string op{};
  std::string run{};
  std::vector<std::string> topics{};
  std::string client{};
  std::uint32_t incarnation = 1;
  std::optional<std::string> resume{};
  std::string topic{};
  std::string payload{};
  bool is_delete = false;
  std::optional<Entry> expected{};  // of a conditional commit; none: nothing
  std::string node{};
  struct Step {
    std::string topic{};
    std::optional<std::string> payload{};  // of a write
    bool is_delete = false;
  };
  std::vector<Step> steps{};                       // of a transaction
  std::optional<std::chrono::milliseconds> ttl{};  // of a commit
  std::string folder{};                            // to mount
  // Of the whole API.
  std::optional<std::map<std::string, std::uint32_t>> options{};
  std::vector<ApiCall> calls{};
  double state = 0;
  Datum choices{};  // of the model, for each of `calls`
  Datum network_steps{};
  Datum points{};  // a list of orders
  std::uint32_t network_seed = 0;
  bool traces_messages = false;
  std::uint32_t burst_max = 0;
  std::string journal{};
  bool marks_output = false;
  bool stops = false;      // in a debugger, before it is performed
  bool is_packed = false;  // its calls were, and so is its response
  [[nodiscard]] bool writes() const;
  /// The call of a session that it asks for, if it is one. It points into this object.
  [[nodiscard]] std::optional<Call> as_call() const;
};

/// Errors: what does not fit, for people.
[[nodiscard]] Attempt<ExecRequest> parse_request(std::string_view line);

/// Each returns one line with its end, which answers request `id`.

[[nodiscard]] std::string hello_answer(std::uint64_t id, const ExecHello& hello);
/// Of what brings nothing.
[[nodiscard]] std::string plain_answer(std::uint64_t id);
[[nodiscard]] std::string error_answer(std::uint64_t id, const Error& error);
[[nodiscard]] std::string open_answer(std::uint64_t id, const ExecSessionPowers& powers);
/// The answer to any call of a session.
[[nodiscard]] std::string call_answer(std::uint64_t id, const Call& call, Reply reply);
[[nodiscard]] std::string api_answer(std::uint64_t id, const Datum& api);
/// `calls` have their replies, and did not overlap.
[[nodiscard]] std::string calls_answer(std::uint64_t id, std::span<const ApiCall> calls);
[[nodiscard]] std::string calls_answer(std::uint64_t id, std::span<const ApiCall> calls,
                                       const Datum& points, bool is_packed = false);
[[nodiscard]] std::string commit_answer(std::uint64_t id, const Ack& ack);
[[nodiscard]] std::string poll_answer(std::uint64_t id, const std::optional<Entry>& entry);
[[nodiscard]] std::string poll_all_answer(std::uint64_t id,
                                          const std::vector<std::optional<Entry>>& entries);
/// `answers` are those of `steps`.
[[nodiscard]] std::string transact_answer(std::uint64_t id,
                                          const std::vector<ExecRequest::Step>& steps,
                                          const std::vector<StepAnswer>& answers);
[[nodiscard]] std::string receive_answer(std::uint64_t id, const std::vector<Delivered>& entries);
[[nodiscard]] std::string close_answer(std::uint64_t id, const ResumeToken& token);
[[nodiscard]] std::string drain_answer(std::uint64_t id, const std::vector<Entry>& entries);

}  // namespace causalcheck
