#include "harness/run/response_size.h"

#include <algorithm>

namespace causalcheck {
namespace {

constexpr std::size_t kListedBytesMax = std::size_t{32} << 20U;  // half of what a response may have

/// About its length as JSON.
std::size_t json_bytes_of(const Datum& datum) {
  std::size_t bytes = 4 + datum.text().size();
  for (const Datum& item : datum.items()) bytes += json_bytes_of(item);
  for (const Datum& part : datum.names_and_values()) bytes += json_bytes_of(part);
  return bytes;
}

}  // namespace

bool is_listing(const ApiCall& call) {
  const ApiVerb verb = call.invocation.verb;
  return row_of(verb).result() == ApiResult::kList || verb == ApiVerb::kTransact;
}

std::size_t listings_per_request(std::span<const ApiCall> calls) {
  if (std::ranges::none_of(calls, is_listing)) return 1;
  std::size_t bytes = 1;
  for (const ApiCall& call : calls) {
    if (row_of(call.invocation.verb).writes) bytes += json_bytes_of(call.invocation.arguments);
  }
  return std::max<std::size_t>(1, kListedBytesMax / bytes);
}

}  // namespace causalcheck
