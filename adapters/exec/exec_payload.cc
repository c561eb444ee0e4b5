#include "adapters/exec/exec_payload.h"

#include <fmt/format.h>

#include <utility>

#include "checker/visible.h"
#include "harness/json/json_text.h"
#include "harness/text/base64.h"

namespace causalcheck {

void append_member(std::string& line, std::string_view key, std::string_view value) {
  line += fmt::format(",\"{}\":", key);
  append_json_string(line, value);
}

void append_payload(std::string& line, std::string_view payload) {
  if (is_utf8(payload)) return append_member(line, "payload", payload);
  line += ",\"payload\":{\"base64\":\"" + to_base64(payload) + "\"}";
}

void append_slot(std::string& line, const std::optional<Slot>& slot) {
  if (slot) line += fmt::format(",\"slot\":{}", *slot);
}

void append_entry(std::string& line, const Entry& entry) {
  append_payload(line, entry.payload);
  append_slot(line, entry.slot);
  if (entry.is_delete) line += ",\"delete\":true";
  if (entry.unreadable) line += ",\"unreadable\":true";
}

std::string object_of(std::string members) {
  members.front() = '{';
  return members + "}";
}

std::string entry_text(const Entry* entry) {
  if (entry == nullptr) return "null";
  std::string members;
  append_entry(members, *entry);
  return object_of(std::move(members));
}

}  // namespace causalcheck
