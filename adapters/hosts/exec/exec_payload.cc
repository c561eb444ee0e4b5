#include "adapters/hosts/exec/exec_payload.h"

#include <fmt/format.h>

#include <utility>

#include "adapters/hosts/exec/request_writer.h"
#include "checker/visible.h"
#include "harness/formats/json/json_text.h"
#include "harness/support/text/base64.h"

namespace causalcheck {
namespace {

void write_entry_members(JsonWriter& out, const Entry& entry) {
  write_payload(out, entry.payload);
  if (entry.slot) out.key("slot").number(*entry.slot);
  if (entry.is_delete) out.key("delete").truth(true);
  if (entry.unreadable) out.key("unreadable").truth(true);
}

}  // namespace

void append_member(std::string& line, std::string_view key, std::string_view value) {
  line += fmt::format(",\"{}\":", key);
  append_json_string(line, value);
}

void write_payload(JsonWriter& out, std::string_view payload) {
  if (is_utf8(payload)) return out.key("payload").text(payload);
  out.key("payload").open('{');
  out.key("base64").text(to_base64(payload));
  out.close('}');
}

void write_entry(JsonWriter& out, const Entry* entry) {
  if (entry == nullptr) return out.null();
  out.open('{');
  write_entry_members(out, *entry);
  out.close('}');
}

void append_payload(std::string& line, std::string_view payload) {
  JsonWriter out;
  write_payload(out, payload);
  line.append(",").append(out.str());
}

void append_slot(std::string& line, const std::optional<Slot>& slot) {
  if (slot) line += fmt::format(",\"slot\":{}", *slot);
}

void append_entry(std::string& line, const Entry& entry) {
  JsonWriter out;
  write_entry_members(out, entry);
  line.append(",").append(out.str());
}

std::string object_of(std::string members) {
  members.front() = '{';
  return members + "}";
}

std::string entry_text(const Entry* entry) {
  JsonWriter out;
  write_entry(out, entry);
  return out.take();
}

}  // namespace causalcheck
