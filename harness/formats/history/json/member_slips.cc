#include "harness/formats/history/json/member_slips.h"

#include <algorithm>
#include <string>
#include <vector>

#include "harness/support/text/slips.h"

namespace causalcheck {
namespace {

struct Known {
  HistoryObject object{};
  std::string_view name{};
  bool decides = false;
  std::vector<std::string_view> synonyms{};  // folded
};

/// Every member there is; what must be there is refused when it is misspelt, and decides nothing
/// here.
const std::vector<Known>& known_members() {
  using enum HistoryObject;
  static const std::vector<Known> kKnown = {
      {kOperation, "client"},
      {kOperation, "op"},
      {kOperation, "topic"},
      {kOperation, "msg"},
      {kOperation,
       "slot",
       true,
       {"offset", "position", "pos", "index", "idx", "seq", "seqno", "seqnr", "sequence",
        "sequencenumber", "revision", "rev", "lsn", "logindex", "logoffset", "logposition",
        "slotnumber", "slotno", "slotid"}},
      {kOperation, "outcome"},
      {kOperation, "start"},
      {kOperation, "end", true, {"ends", "ended", "edn", "ned", "endd", "finish", "finished"}},
      {kOperation, "session"},
      {kOperation, "node"},
      {kOperation, "payload_sha", true, {"payloadhash", "payloaddigest", "payloadsha256"}},
      {kOperation, "delete", true, {"isdelete", "tombstone"}},
      {kOperation, "undecodable", true, {"undecoded", "notdecodable"}},
      {kOperation, "foreign", true, {"isforeign"}},
      {kFault, "fault"},
      {kFault, "target", true, {"targets"}},
      {kFault, "start"},
      {kFault, "end", true, {"ends", "ended", "edn", "ned", "endd", "finish", "finished"}},
      {kFault, "call"},
      {kLeave, "leaves"},
      {kLeave, "start"},
      {kHeader, "format"},
      {kHeader, "version"},
      {kHeader, "clients"},
      {kHeader, "backend"},
      {kHeader, "seed"},
      {kHeader, "plan_hash"},
      {kHeader, "payloads", true, {"payloadschecked"}},
      {kHeader, "faults", true, {"nemesis"}},
      {kHeader, "run"},
      {kHeader, "config"},
      {kBackend, "slots", true},
      {kBackend, "reads", true},
      {kBackend, "level", true},
      {kBackend, "scope", true, {"scopes"}},
      {kBackend,
       "claims",
       true,
       {"claimed", "guarantees", "guarantee", "guaranties", "promises", "promised"}},
      {kBackend, "offers"},
      {kBackend, "waived"},
      {kBackend, "retries", true, {"retry"}},
      {kBackend, "keeps", true, {"keep", "kept", "retention", "retains"}},
      {kBackend, "deletes", true, {"deleted", "deletions", "tombstones"}},
      {kBackend, "revisions", true, {"revision", "versions"}},
  };
  return kKnown;
}

/// Words of their own that happen to be near to a known one.
constexpr std::string_view kOrdinary[] = {
    "call",  "cell",    "class", "clot",  "code",    "default", "defaults", "delegate",
    "delta", "entries", "flow",  "large", "larger",  "lot",     "mission",  "mode",
    "name",  "none",    "note",  "plot",  "results", "scale",   "score",    "series",
    "shot",  "slit",    "slow",  "speed", "spot",    "store",   "version"};

/// `name` in lower case, without what people put between words.
std::string folded(std::string_view name) {
  std::string text;
  for (const char c : name) {
    if (c == '_' || c == '-' || c == ' ' || c == '.' || c == '\t') continue;
    text += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  }
  return text;
}

/// So many slips still make a word of this length out of another: a short one is near to anything.
std::size_t slips_max(std::size_t length) { return length < 4 ? 0 : length < 6 ? 1 : 2; }

/// How `word` comes to be `known`; nullopt when it does not.
std::optional<bool> is_synonym(const std::string& word, const Known& known) {
  const std::string name = folded(known.name);
  if (word == name) return false;
  if (std::ranges::contains(kOrdinary, word)) {
    return std::nullopt;
  }
  if (std::ranges::contains(known.synonyms, word)) {
    return true;
  }
  const std::size_t most = slips_max(name.size());
  const std::size_t longer = std::max(word.size(), name.size());
  if (most == 0 || longer - std::min(word.size(), name.size()) > most) return std::nullopt;
  if (slips(word, name) <= most) return false;
  return std::nullopt;
}

}  // namespace

std::optional<MeantMember> meant_member(HistoryObject object, std::string_view name) {
  const std::string word = folded(name);
  if (word.empty()) return std::nullopt;
  std::optional<MeantMember> meant;
  const auto look = [&](HistoryObject in) {
    for (const Known& known : known_members()) {
      if (known.object != in || (in != object && !known.decides)) continue;
      const std::optional<bool> synonym = is_synonym(word, known);
      if (!synonym || (meant && *synonym)) continue;  // a misspelling is nearer than another word
      meant = MeantMember{known.name, in, known.decides, *synonym};
      if (!*synonym && word == folded(known.name)) return;
    }
  };
  look(object);
  // What the header says of the backend stands in an object of its own, and is easily misplaced.
  if (!meant && object == HistoryObject::kHeader) look(HistoryObject::kBackend);
  if (!meant && object == HistoryObject::kBackend) look(HistoryObject::kHeader);
  return meant;
}

}  // namespace causalcheck
