#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "checker/documents/names.h"

/// Replicas that each show a whole document (docs/spec/semantics.md, "Documents").
namespace causalcheck::documents {

inline constexpr std::size_t kEventsMax = 2048;
inline constexpr std::size_t kReplicasMax = 16;

/// A custom document has edits of the user's own, and no model.
enum class Shape : std::uint8_t { kList, kSet, kMap, kText, kCounter, kNested, kCustom };
template <>
inline constexpr std::array kNames<Shape>{"list",    "set",    "map",   "text",
                                          "counter", "nested", "custom"};

/// Whether a nested document can hold a container of this shape.
constexpr bool can_nest(Shape shape) { return shape != Shape::kSet && shape < Shape::kNested; }

/// Whether entries have an order of their own. Others are kept sorted.
constexpr bool is_sequence(Shape shape) { return shape == Shape::kList || shape == Shape::kText; }

/// In the order of reports: what explains others comes first.
enum class Guarantee : std::uint8_t {
  kIntegrity,
  kOutcome,
  kNoDuplicates,
  kReadYourWrites,
  kMonotonicReads,
  kNoLostWrites,
  kConvergence,
  kOrder,
  kCausal,
  kAddWins,
  kMoves,
  kReload,
  kIdempotence,
  kChangeEvents,
};
template <>
inline constexpr std::array kNames<Guarantee>{
    "integrity",      "outcome",     "no-duplicates", "read-your-writes", "monotonic-reads",
    "no-lost-writes", "convergence", "order",         "causal",           "add-wins",
    "moves",          "reload",      "idempotence",   "change-events"};

/// What an engine promises beyond what every engine owes.
struct Promises {
  std::set<Guarantee> claims{};
  /// A partial sync may lose single messages, and not only stop early.
  bool loses_messages = false;
  bool operator==(const Promises&) const = default;
};

/// An item of a list, an element of a set, a key of a map, a character of a text, or the decimal
/// value of a counter that is not 0, or all of a custom document as JSON. Only a key of a map has a
/// value.
///
/// A nested document is a map in which an entry may be a container: a map, list, text or counter.
/// The only container in a list is a map, whose key is the value of its member "id".
struct Entry {
  std::string key{};
  std::string value{};
  std::optional<Shape> container{};
  std::vector<Entry> inside{};  // the view of the container

  bool operator==(const Entry& other) const {
    return key == other.key && value == other.value && container == other.container &&
           inside == other.inside;
  }
  std::strong_ordering operator<=>(const Entry& other) const {
    if (key != other.key) return key <=> other.key;
    if (value != other.value) return value <=> other.value;
    if (container != other.container) return container <=> other.container;
    for (std::size_t at = 0; at < inside.size() && at < other.inside.size(); ++at) {
      if (inside[at] != other.inside[at]) return inside[at] <=> other.inside[at];
    }
    return inside.size() <=> other.inside.size();
  }
};

/// All that a replica shows. Sets and maps are sorted.
using View = std::vector<Entry>;

/// The keys of the entries that lead to a container. Empty: the document itself.
using Path = std::vector<std::string>;

enum class Act : std::uint8_t {
  kInsert,     // into a list or a text
  kMove,       // inside a list
  kAdd,        // to a set
  kPut,        // into a map
  kIncrement,  // a counter
  kEdit,       // a custom document; the key names the edit
  kDelete,     // from any but those two
  kFlush,
  kRestart,  // a clean close, and an open
  kCrash,    // a kill, and an open
  kSync,
  kResend,   // after kQuiet: the replica receives everything once more
  kReplace,  // after kQuiet: a fresh replica takes its place, and receives everything
  kWait,
  kQuiet,  // everybody syncs until all must agree; nothing is written afterwards
};
template <>
inline constexpr std::array kNames<Act>{"insert", "move",   "add",     "put",     "increment",
                                        "edit",   "delete", "flush",   "restart", "crash",
                                        "sync",   "resend", "replace", "wait",    "quiet"};

/// How a replica receives everything.
enum class Route : std::uint8_t { kSync, kUpdates, kSnapshot };
template <>
inline constexpr std::array kNames<Route>{"sync", "updates", "snapshot"};

/// A sync that writes overlap is two events, with those writes between them. An open that the next
/// event overlaps has only its start.
enum class Part : std::uint8_t { kWhole, kStart, kEnd };
template <>
inline constexpr std::array kNames<Part>{"whole", "start", "end"};

constexpr bool is_write(Act act) { return act <= Act::kDelete; }
constexpr bool reopens(Act act) { return act == Act::kRestart || act == Act::kCrash; }
constexpr bool places(Act act) { return act == Act::kInsert || act == Act::kMove; }
constexpr bool has_replica(Act act) { return act < Act::kWait; }
constexpr bool receives_all(Act act) { return act == Act::kResend || act == Act::kReplace; }
constexpr bool may_follow_quiet(Act act) { return act == Act::kRestart || receives_all(act); }
/// The write that brings something new into a document of this shape.
constexpr Act adding_to(Shape shape) {
  if (is_sequence(shape)) return Act::kInsert;
  if (shape == Shape::kCustom) return Act::kEdit;
  return shape == Shape::kSet ? Act::kAdd : shape == Shape::kCounter ? Act::kIncrement : Act::kPut;
}
/// Whether a container of this shape takes `act`. Those in a nested document have their own shapes.
constexpr bool fits(Act act, Shape shape) {
  if (act == Act::kDelete) return shape != Shape::kCounter && shape != Shape::kCustom;
  return !is_write(act) || act == adding_to(shape) || (act == Act::kMove && shape == Shape::kList);
}

struct Shown {
  std::size_t replica = 0;
  View view{};
  /// Its previous view with the change events since then applied; none if it emits none.
  std::optional<View> by_events{};
  /// Of a sync: the views that those events gave on the way to `view`.
  std::vector<View> published{};
  bool operator==(const Shown&) const = default;
};

/// One thing that was done, and what the replicas in it showed afterwards.
struct Event {
  Act act = Act::kFlush;
  std::size_t replica = 0;
  Entry entry{};                      // of a write; in a text its key may have several characters
  std::size_t at = 0;                 // of an insert or a move: the index that the item is to have
  bool refused = false;               // of a write: the server is going to refuse it
  std::optional<std::size_t> peer{};  // of a sync; none: the server
  bool partly = false;                // of a sync
  std::uint64_t ms = 0;  // how long a wait is; how far the clock is set back before an open
  std::vector<Shown> shows{};
  Path path{};               // of a write
  std::int64_t by = 0;       // of an increment
  bool more = false;         // of a write: the next event is in the same transaction
  Route via = Route::kSync;  // of a resend or a replacement
  Part part = Part::kWhole;  // of a sync or an open
  bool during_sync = false;  // of a write: it races a sync with the server, so no view follows
  bool failed = false;       // of such a write: it may or may not have taken effect

  /// Whether both sides of a sync have everything afterwards.
  [[nodiscard]] bool is_complete() const { return !partly && part == Part::kWhole; }
  bool operator==(const Event&) const = default;
};

/// Events one after another; none overlaps the next. Every replica begins open and empty.
struct History {
  Shape shape = Shape::kList;
  Promises promises{};
  std::vector<std::string> replicas{};
  std::vector<Event> events{};
  bool operator==(const History&) const = default;
};

/// The replicas, of `count`, whose views belong to `event`, in their order there.
[[nodiscard]] inline std::vector<std::size_t> viewers_of(const Event& event, std::size_t count) {
  if (event.act == Act::kFlush || event.act == Act::kWait || event.more) return {};
  if (event.peer) return {event.replica, *event.peer};
  if (event.during_sync || event.part == Part::kStart) return {};
  if (event.act != Act::kQuiet) return {event.replica};
  std::vector<std::size_t> all;
  for (std::size_t replica = 0; replica < count; ++replica) all.push_back(replica);
  return all;
}

}  // namespace causalcheck::documents
