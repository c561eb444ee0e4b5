#include "adapters/hosts/exec/call_frames.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "checker/error_facts.h"
#include "checker/visible.h"
#include "harness/backend.h"
#include "harness/formats/json/packed_data.h"
#include "harness/store/table/store_error.h"
#include "harness/support/secrets.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {

void write_api_call(JsonWriter& out, const Invocation& call, ClientId client, bool has_revisions) {
  out.open('[');
  out.text(client_label(client));
  out.text(call.method());
  const auto returns = static_cast<char>(
      has_revisions && call.verb == ApiVerb::kPut ? ApiResult::kValue : row_of(call.verb).result());
  out.text({&returns, 1});
  out.datum(call.arguments);
  if (!call.on.is_null() || call.handle != 0) {
    out.datum(call.on);
    out.number(call.handle);
  }
  out.close(']');
}

ApiCall api_call_of(const Datum& call) {
  std::optional<Invocation> made = invocation_of(call.at(1).text(), call.at(4).is_number());
  if (!made) throw std::invalid_argument("there is no method " + call.at(1).json());
  made->arguments = call.at(3);
  made->on = call.at(4);
  made->handle = static_cast<std::uint32_t>(call.at(5).number());
  return {*std::move(made), {}, client_index(call.at(0).text()).value_or(0)};
}

void pack_call(const Invocation& call, ClientId client, std::string& out) {
  pack_count(static_cast<std::uint64_t>(call.verb), out);
  pack(call.way.empty() ? Datum() : Datum::of_text(call.way), out);
  pack(call.arguments, out);
  pack(call.on, out);
  pack_count(call.handle, out);
  pack_count(client, out);
}

std::vector<ApiCall> unpack_calls(std::string_view bytes) {
  std::vector<ApiCall> calls;
  for (PackedReader in(bytes); !in.is_done();) {
    const std::uint64_t row = in.count();
    if (row >= kApiVerbs.size()) throw std::invalid_argument("a packed call has an unknown verb");
    ApiCall& call = calls.emplace_back();
    call.invocation.verb = static_cast<ApiVerb>(row);
    if (const Datum way = in.datum(); way.is_text()) call.invocation.way = way.text();
    call.invocation.arguments = in.datum();
    call.invocation.on = in.datum();
    call.invocation.handle = static_cast<std::uint32_t>(in.count());
    call.client = static_cast<ClientId>(in.count());
  }
  return calls;
}

std::vector<Datum> with_problem(std::vector<Datum> row, const ApiReply& reply) {
  row.insert(row.end(), {std::string(kApiStatusNames[static_cast<std::size_t>(reply.status)]),
                         reply.result.text(), "", reply.facts ? reply.facts->json() : Datum()});
  return row;
}

ApiReply reply_of_problem(const Datum& row, std::size_t first) {
  const auto* const status = std::ranges::find(kApiStatusNames, row.at(first).text());
  if (status == kApiStatusNames.end()) {
    throw AdapterMisuse(
        "the adapter has sent a problem without a status; see docs/spec/table-protocol.md");
  }
  ApiReply reply{static_cast<ApiReply::Status>(status - kApiStatusNames.begin()),
                 error_text(row.at(first + 1).text())};
  const auto facts = error_facts_in(row.at(first + 3));
  if (!facts || !reply.is_unknown()) return reply;
  const ApiReply classified = error_reply(reply.result.text(), *facts);
  if (reply.status == ApiReply::Status::kThrew) reply.status = classified.status;
  reply.facts = classified.facts;
  return reply;
}

Datum error_text(const std::string& text) {
  constexpr std::size_t kApiErrorBytesMax = 500;
  const std::string line = scrub_secrets(text.substr(0, text.find('\n')));
  return std::string(utf8_start(line, kApiErrorBytesMax));
}

Datum order_of(std::span<const ApiCall> calls) {
  const auto overlaps = [](const ApiCall& a, const ApiCall& b) { return b.start < a.end; };
  const bool is_burst = !calls.empty() && calls.front().is_in_burst;
  if (!is_burst && std::ranges::adjacent_find(calls, overlaps) == calls.end()) return {};
  std::vector<std::pair<Position, double>> events;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (calls[i].start == 0) continue;
    events.emplace_back(calls[i].start, static_cast<double>(i + 1));
    events.emplace_back(calls[i].end, -static_cast<double>(i + 1));
  }
  std::ranges::sort(events);
  std::vector<Datum> order;
  order.reserve(events.size());
  for (const auto& [position, event] : events) order.push_back(Datum::of_number(event));
  return Datum::of_list(std::move(order));
}

}  // namespace causalcheck
