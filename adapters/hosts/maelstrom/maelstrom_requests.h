#pragma once

#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>

#include "adapters/hosts/maelstrom/node_programs.h"
#include "checker/invocation.h"

// How a call of a table becomes requests to a node program.
namespace causalcheck {

/// Gives the result of a response. It may throw as OnResponse does.
using ReadResult = std::function<Datum(const nlohmann::json& response)>;

/// Sends `body`, and ends the current call with its response. `read` gets a success, or one of the
/// errors 20 and 22 if the request has a key that may be missing or differ. Returns null.
Datum call_program(NodeProgram& program, nlohmann::json body, ReadResult read);

/// Does what a new consumer of the logs `keys` does. It polls them from the start, takes `batch`
/// messages of each, and polls on behind those until nothing comes. Then it commits its offsets and
/// lists them. Returns null.
Datum consume_logs(NodeProgram& program, const Datum& keys, std::size_t batch);

/// The elements of a list. Go prints an empty one as null, which Maelstrom accepts.
[[nodiscard]] nlohmann::json list_in_response(const nlohmann::json& list);
/// Throws MalformedResponse unless `number` is an integer.
[[nodiscard]] Datum integer_in_response(const nlohmann::json& number);

}  // namespace causalcheck
