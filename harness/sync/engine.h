#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "checker/documents/history.h"
#include "harness/support/refusal.h"

namespace causalcheck::documents {

enum class Fault : std::uint8_t { kPartialSync, kCrash, kClockBack, kRefusal };
template <>
inline constexpr std::array kNames<Fault>{"partial-sync", "crash", "clock-back", "refusal"};
using Faults = std::set<Fault>;

/// With Fault::kRefusal the server refuses every write whose key or value begins with this.
inline constexpr char kRefusedMark = '!';

/// What an engine can do, and what it promises.
struct Abilities {
  std::set<Shape> shapes{};
  bool has_server = false;  // else replicas sync with each other
  bool stores = true;       // else a replica is never flushed, restarted or killed
  bool moves = false;
  Faults faults{};
  Promises promises{};
  std::uint64_t clock_bound_ms = 60'000;             // no two clocks differ by more
  std::uint64_t exchanges = 2;                       // rounds of syncs after which all must agree
  bool deterministic = false;                        // the same plan gives the same history
  std::set<Shape> nests{Shape::kList, Shape::kMap};  // the containers in a nested document
  bool overlaps = false;                             // a replica takes writes while it syncs
  bool loads_later = false;  // `open` may return before that, and `read` waits for it
  bool deletes = true;
  std::vector<std::string> edits{};  // the names of those of a custom document
};

/// A change that an application makes to what its replica shows.
struct Write {
  Act act = Act::kInsert;
  Entry entry{};
  std::size_t from = 0;  // delete, move: the index that the entry has
  std::size_t at = 0;    // insert, move: the index that it is to have
  /// The keys and list indexes that lead to the container, in a nested document.
  std::vector<std::variant<std::string, std::size_t>> path{};
  Shape container = Shape::kList;  // the shape of what is edited
  std::int64_t by = 0;             // increment
  std::string text_before{};       // in a text: all that precedes the edit, to count in any unit
  std::size_t which = 0;           // edit: decides what it picks
};

/// What a replica may be able to do beyond the calls that all have.
enum class Extra : std::uint8_t { kTransact, kUpdates, kSnapshot };
template <>
inline constexpr std::array kNames<Extra>{"transact", "updates", "snapshot"};

using Messages = std::vector<std::string>;

/// The time that a replica or a server sees, in milliseconds since the run began. It outlives them,
/// and is set between calls.
struct WallClock {
  std::int64_t ms = 0;
};

/// An application that has the document open. It is offline but for the calls that sync. To destroy
/// it without `close` is to kill it. One call at a time; an error ends the run without a verdict.
class Replica {
 public:
  virtual ~Replica() = default;

  [[nodiscard]] virtual Attempt<void> write(const Write& write) = 0;
  [[nodiscard]] virtual Attempt<View> read() = 0;
  /// Returns when all that it has, received writes included, would survive a kill.
  [[nodiscard]] virtual Attempt<void> flush() = 0;
  /// Stores, and lets go of everything. Nothing is called afterwards.
  [[nodiscard]] virtual Attempt<void> close() = 0;

  /// With a server: returns when each has all that the other has. With `partly` it does any part of
  /// that, chosen by that number.
  [[nodiscard]] virtual Attempt<void> sync(std::optional<std::uint32_t> partly) = 0;

  /// Without one: what it says first on a new connection to `peer`, which takes the place of the
  /// last one. `partly`: not all will arrive.
  [[nodiscard]] virtual Attempt<Messages> connect(const std::string& peer, bool partly) = 0;
  /// Its answers to `messages` of that peer. When both are silent, each has all that the other has.
  [[nodiscard]] virtual Attempt<Messages> receive(const Messages& messages) = 0;

  /// `transact` and `exported` are called only if it has the extra.
  [[nodiscard]] virtual bool has(Extra /*extra*/) const { return false; }
  /// Makes `writes` in one transaction. Each sees the effect of those before it.
  [[nodiscard]] virtual Attempt<void> transact(const std::vector<Write>& /*writes*/) {
    return Refusal::because("the engine has no transactions");
  }
  /// Messages for `receive` that hold all that it has: its updates, which may arrive in any order
  /// and more than once, or one snapshot.
  [[nodiscard]] virtual Attempt<Messages> exported(Route /*route*/) {
    return Refusal::because("the engine exports nothing");
  }
  /// After `read`: the view of the read before, with the change events since then applied. None if
  /// it emits no events, or was not read before.
  [[nodiscard]] virtual std::optional<View> by_events() const { return std::nullopt; }
  /// Likewise: the views that those events gave before that one, wherever they paused.
  [[nodiscard]] virtual std::vector<View> published() const { return {}; }

  /// With a server and Abilities::overlaps, these three make a `sync` that writes overlap.
  [[nodiscard]] virtual Attempt<void> begin_sync() {
    return Refusal::because("the engine takes no writes during a sync");
  }
  /// Writes after `ms`, or once the sync is over. False if the engine has refused that.
  [[nodiscard]] virtual Attempt<bool> write_in_sync(const Write& /*write*/, std::uint32_t /*ms*/) {
    return false;
  }
  /// Waits for the sync. False if it has given up, as it may when a write gets in its way.
  [[nodiscard]] virtual Attempt<bool> end_sync() { return false; }
};

/// A sync engine: the stores of its replicas, and its server. Outlives its replicas.
class Engine {
 public:
  virtual ~Engine() = default;

  [[nodiscard]] virtual const Abilities& abilities() const = 0;
  /// Begins a run with an empty document of which nothing is stored. No replica is open.
  [[nodiscard]] virtual Attempt<void> begin(Shape shape, const WallClock& server_clock) = 0;
  /// Opens the document from what the replica of this name has stored in this run.
  [[nodiscard]] virtual Attempt<std::unique_ptr<Replica>> open(const std::string& name,
                                                               const WallClock& clock) = 0;
};

}  // namespace causalcheck::documents
