#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "checker/history.h"
#include "checker/invocation.h"
#include "harness/formats/json/json_writer.h"

// A call of a table and its problem, as docs/spec/table-protocol.md has them.
namespace causalcheck {

void write_api_call(JsonWriter& out, const Invocation& call, ClientId client,
                    bool has_revisions = false);
/// Throws std::invalid_argument.
[[nodiscard]] ApiCall api_call_of(const Datum& call);

/// `row`, and then the status, text, place and facts of `reply`.
[[nodiscard]] std::vector<Datum> with_problem(std::vector<Datum> row, const ApiReply& reply);
/// The reverse, from the element `first` of `row` on. Throws AdapterMisuse.
[[nodiscard]] ApiReply reply_of_problem(const Datum& row, std::size_t first);

/// The start of the first line of `text`, without secrets.
[[nodiscard]] Datum error_text(const std::string& text);

/// The `order` of a request or response with `calls`: 3 starts the third one, and -3 ends it. Null
/// if they follow each other, and are no burst.
[[nodiscard]] Datum order_of(std::span<const ApiCall> calls);

}  // namespace causalcheck
