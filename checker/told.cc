#include "checker/told.h"

#include <algorithm>
#include <string_view>

#include "checker/visible.h"

namespace causalcheck::told {
namespace {

std::string in_a_sentence(std::string_view kind, const std::string& name) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto is_letter = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || static_cast<unsigned char>(c) > 0x7F;
  };
  const std::string shown = visible(name);
  if (!name.empty() && std::all_of(name.begin(), name.end(), is_digit)) {
    return std::string(kind) + ' ' + shown;
  }
  if (name.size() > 1 && name.front() == '"' && name.back() == '"') return shown;  // a value
  const bool is_plain = !name.empty() && !is_digit(name.front()) && name != "nothing" &&
                        std::any_of(name.begin(), name.end(), is_letter);
  return is_plain ? shown : std::string(kind) + " \"" + shown + '"';
}

}  // namespace

std::string name(MessageId message, const History& history) {
  return message == kNothing ? "nothing" : in_a_sentence("message", history.messages[message]);
}

std::string client(ClientId id, const History& history) {
  return id == kDrainClient ? "the final read" : in_a_sentence("client", history.clients[id]);
}

std::string topic_name(TopicId id, const History& history) {
  return in_a_sentence("topic", history.topics[id]);
}

std::string message_of(const Operation& o, const History& history) {
  const std::string shown = name(o.message, history);
  return o.is_delete && !shown.starts_with("delete(") ? "delete " + shown : shown;
}

std::string span(Position start, Position end) {
  return '[' + std::to_string(start) + ".." + (end == kNever ? "" : std::to_string(end)) + ']';
}

}  // namespace causalcheck::told
