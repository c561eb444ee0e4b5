#pragma once

#include <map>

#include "checker/judge/maelstrom/workload.h"
#include "checker/model/model.h"

// Translates the requests of Maelstrom's workloads for the checkers of models, logs and keys, and
// their findings back into calls. The calls are:
//
//   echo(text) -> text              generate() -> the id, as JSON text
//   add(delta)                      read() -> sum
//   txn(step, ...) -> [step, ...]   where a step is [function, key, value]
//   send(key, message) -> offset    poll(keys, batch) -> {key: [[offset, message], ...]}
namespace causalcheck {

using RequestResults = std::map<Guarantee, model::Result>;

/// Of a history that `has_maelstrom_requests`.
[[nodiscard]] RequestResults check_requests(const History& history);

// Its parts.
[[nodiscard]] RequestResults check_id_requests(const History& history);
[[nodiscard]] RequestResults check_log_requests(const History& history);
[[nodiscard]] RequestResults check_txn_requests(const History& history,
                                                const MaelstromWorkload& workload);

[[nodiscard]] inline bool is_request(const ApiCall& call, std::string_view name) {
  return call.invocation.way == name && call.reply.status != ApiReply::Status::kSkipped;
}

[[nodiscard]] inline Outcome outcome_of_request(const ApiCall& call) {
  if (call.reply.is_ok()) return Outcome::kOk;
  return call.reply.is_unknown() ? Outcome::kInfo : Outcome::kFail;
}

/// Blames the last of `calls` that succeeded. `calls` is not empty.
[[nodiscard]] model::Failure failure_among(std::vector<std::size_t> calls, std::string detail,
                                           const History& history);

}  // namespace causalcheck
