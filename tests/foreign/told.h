#pragma once

#include <string>

#include "harness/formats/foreign/foreign_history.h"

namespace causalcheck::foreign {

/// What a history tells, a line a session: "3: [w x=1, r y=-] [r x=2]!" has a transaction that was
/// aborted, `?` stands behind one of unknown outcome, `-` for nothing, and `~` for another value.
inline std::string told(const keys::KeyedHistory& history) {
  std::string text;
  for (keys::SessionIndex s = 0; s < history.session_count(); ++s) {
    text += history.sessions.name(s) + ':';
    for (auto t = history.session_begin[s]; t < history.session_begin[s + 1]; ++t) {
      text += " [";
      for (auto o = history.transaction_begin[t]; o < history.transaction_begin[t + 1]; ++o) {
        const keys::KeyedOperation& operation = history.operations[o];
        if (o > history.transaction_begin[t]) text += ", ";
        text += std::string("wdr~").substr(static_cast<std::size_t>(operation.action), 1) + ' ';
        text += history.keys.name(operation.key) + '=';
        text += operation.value == keys::kNoValue ? "-" : value_text(history, operation.value);
      }
      text += ']';
      if (history.outcomes[t] == Outcome::kFail) text += '!';
      if (history.outcomes[t] == Outcome::kInfo) text += '?';
    }
    text += '\n';
  }
  return text;
}

/// The same of a file; "jepsen" and the rest in front of it, or what it is refused for.
inline std::string told(std::string_view text, const ReadingOptions& options = {}) {
  const auto format = recognise(text);
  if (!format) return "in no known format";
  const auto file = parse_foreign(text, *format, options);
  if (!file) return file.error().text;
  if (!file->other_model.empty()) return file->other_model;
  return std::string(to_string(*format)) + '\n' + told(file->history);
}

}  // namespace causalcheck::foreign
