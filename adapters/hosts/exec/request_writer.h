#pragma once

#include <string>
#include <string_view>

#include "adapters/hosts/exec/exec_protocol.h"
#include "harness/formats/json/json_writer.h"

namespace causalcheck {

/// Opens a request, and writes the members that every request has.
[[nodiscard]] inline JsonWriter begin_request(const ExecCall& call, std::string_view op) {
  JsonWriter out;
  out.open('{');
  out.key("id").number(call.id);
  out.key("session").number(call.session);
  out.key("deadline_ms").number(call.deadline_ms);
  out.key("op").text(op);
  return out;
}

[[nodiscard]] inline JsonWriter begin_reset(const ExecCall& call, const RunInfo& run) {
  JsonWriter out = begin_request(call, "reset");
  out.key("run").text(run.id);
  out.texts("topics", run.topics);
  return out;
}

/// Closes the outermost object, and returns it with a newline.
[[nodiscard]] inline std::string finish_line(JsonWriter& out) {
  out.close('}');
  return out.take() + '\n';
}

/// Writes the member "payload": a string, or an object with base64 if the bytes are not UTF-8.
void write_payload(JsonWriter& out, std::string_view payload);

/// Writes an object, or null.
void write_entry(JsonWriter& out, const Entry* entry);

}  // namespace causalcheck
