#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "checker/visible.h"
#include "harness/formats/history/shiviz/shiviz.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck {
namespace {

/// Whether `one`, a character outside of ASCII, is a blank to JavaScript: ShiViz ends a host's name
/// there.
bool is_blank_character(std::string_view one) {
  return one == "\u00A0" || one == "\u1680" || (one >= "\u2000" && one <= "\u200A") ||
         one == "\u202F" || one == "\u205F" || one == "\u3000";
}

/// `text` with `other` in place of each blank and each character that people would not see, or that
/// would do something to their terminal: control characters, marks of direction, broken UTF-8.
std::string plain(std::string_view text, char other) {
  std::string kept;
  kept.reserve(text.size());
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    const std::string_view one = text.substr(0, std::max<std::size_t>(length, 1));
    text.remove_prefix(one.size());
    const bool is_ascii = one.size() == 1 && one.front() > 0x20 && one.front() < 0x7F;
    if (is_ascii || (length > 1 && visible(one) == one && !is_blank_character(one))) {
      kept += one;
    } else {
      kept += other;
    }
  }
  return kept;
}

/// Each name as one word, and none like another.
std::vector<std::string> words_of(const std::vector<std::string>& names) {
  std::set<std::string> taken;
  std::vector<std::string> words;
  words.reserve(names.size());
  for (const std::string& name : names) {
    std::string word = name.empty() ? "_" : plain(name, '_');
    while (!taken.insert(word).second) word += '_';
    words.push_back(std::move(word));
  }
  return words;
}

/// The text on one line, with its marks.
std::string stamped_text(const StampedLog& log, StampedIndex index,
                         const std::vector<std::string>& words) {
  std::string text = plain(log.text(index), ' ');
  const StampedEvent& event = log.events()[index];
  const auto mark = [&](std::string_view kind, NameId name) {
    // A log that was read by its words has them in its text.
    if (name == kNoName || text.contains(kind)) return;
    if (!text.empty()) text += ' ';
    text += kind;
    text += words[name];
  };
  mark("#send=", event.sends);
  mark("#receive=", event.receives);
  mark("#write=", event.writes);
  return text;
}

}  // namespace

std::string shiviz_head() { return fmt::format("{}\n\n", kShivizParser); }

std::string to_shiviz(const StampedLog& log) {
  const std::vector<std::string> hosts = words_of(log.processes);
  const std::vector<std::string> words = words_of(log.names);
  std::vector<std::string> keys;
  keys.reserve(hosts.size());
  for (const std::string& host : hosts) append_json_string(keys.emplace_back(), host);
  std::string out = shiviz_head();
  for (StampedIndex i = 0; i < log.events().size(); ++i) {
    out += hosts[log.events()[i].process];
    out += " {";
    for (std::uint32_t k = 0; k < log.entry_count(i); ++k) {
      const ClockEntry entry = log.entry_at(i, k);
      if (k > 0) out += ", ";
      out += keys[entry.process];
      out += ": ";
      out += std::to_string(entry.tick);
    }
    out += "}\n";
    out += stamped_text(log, i, words);
    out += '\n';
  }
  return out;
}

}  // namespace causalcheck
