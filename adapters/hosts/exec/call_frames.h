#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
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

/// A store in C++ takes stretches without JSON, if its hello has this number as `packed_calls`.
/// Verbs go by their places, so a new one changes it.
inline constexpr std::uint64_t kPackedCallsVersion = 1000 + kApiVerbs.size();
/// In such a request and its response, this byte follows the JSON, and packed data follow it.
inline constexpr char kPackedMark = '\x1E';

void pack_call(const Invocation& call, ClientId client, std::string& out);
/// Throws std::invalid_argument.
[[nodiscard]] std::vector<ApiCall> unpack_calls(std::string_view bytes);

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
