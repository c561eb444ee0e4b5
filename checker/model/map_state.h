#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "checker/model/contract.h"
#include "checker/model/model.h"

// The model of a key-value store. Each key has the versions that a read may still show, so that
// expiry, eviction, stale replicas and calls of unknown outcome need no search.

namespace causalcheck::model {

inline constexpr double kNoExpiry = std::numeric_limits<double>::infinity();
/// Many stores count time in whole seconds.
inline constexpr double kExpirySlackMs = 1000;

struct Version {
  enum class Holds : std::uint8_t { kNothing, kValue, kCounter, kAnything };
  Holds holds = Holds::kNothing;
  Datum value{};
  double expires_from = kNoExpiry;  // on the store's clock
  double expires_by = kNoExpiry;
  std::uint32_t call = 0;          // that wrote it; 0 for a key that was never written
  std::uint32_t writer = 0;        // the bit of its session
  std::uint32_t hidden_from = 0;   // the bits of the sessions that have replaced it
  bool may_land_late = false;      // its write had no answer, so no later one replaces it
  bool is_of_atomic_call = false;  // it lands, or is undone, with the other versions of its call
  /// With kAnything: there is a value. While it may land late, it is what an unanswered increment
  /// or append of `value` makes of the other versions.
  bool is_update = false;
  Position started = 0;  // its call
  Position ended = 0;
  bool operator==(const Version&) const = default;
};

struct Cell {
  std::vector<Version> versions{Version{}};
  /// Overlapping writes left several versions, and a read of one does not rule out the others.
  bool is_unsettled = false;
  std::size_t prune_above = 32;  // versions: see VersionPruner
  /// With replicas: the bits of the sessions that have incremented it or appended to it.
  std::uint32_t updated_by = 0;

  /// Whether a write without an answer may still land on it.
  [[nodiscard]] bool has_pending() const;
  [[nodiscard]] bool has_pending_update() const;
  bool operator==(const Cell& other) const {
    return versions == other.versions && is_unsettled == other.is_unsettled &&
           updated_by == other.updated_by;
  }
};

/// A key without a cell was never written.
using Space = std::map<Datum, Cell>;

/// A space, as Invocation::on names it, and a key.
using KeyPlace = std::pair<Datum, Datum>;

struct OpenCursor {
  Datum space{};
  Datum range{};
  Space view{};  // the keys when it was opened; for weak cursors, with the versions since
  std::optional<Datum> at{};
  bool operator==(const OpenCursor&) const = default;
};

struct MapState {
  std::map<Datum, Space> spaces{};  // by Invocation::on: the store, namespaces and snapshots
  std::map<Datum, OpenCursor> cursors{};
  double timers_ran_ms = 0;          // every timer that was due by then has fired
  std::uint32_t evictable_upto = 0;  // versions of calls up to this one may have been evicted
  /// By namespace and key: the versions that a crash may bring back.
  std::map<KeyPlace, std::vector<Version>> unsynced{};
  Datum transaction{};  // the handle of the latest one; while it is open, it has a space
  bool operator==(const MapState&) const = default;
};

/// How many keys may have a value. Those that have expired count, since they may still be stored.
/// The count stops above `enough`.
[[nodiscard]] std::size_t keys_held_in(const MapState& state,
                                       double enough = std::numeric_limits<double>::max());

class VersionPruner;

/// How one call is applied. Calls that race without being atomic are applied in three passes.
struct StepMode {
  enum class Effect : std::uint8_t {
    kNone,
    kCertain,  // its versions replace the others
    kMaybe,    // they join the others
    kRacing,   // the same, and reads do not tell which one won
    kLate,     // the same, for ever
    kSettle,   // its versions replace those of the calls that ended before it
  };
  Effect effect = Effect::kCertain;
  bool checks = true;
  Result* evidence = nullptr;  // gets the calls that this step decides
  bool may_be_undone = false;  // by a crash before the next sync
  bool is_atomic = false;      // it writes several keys at once, and no other call conflicts
  bool fixes = false;          // a read that shows an unanswered write rules out the older versions
  bool is_alone = false;       // no call overlaps it, even on another key
  bool is_searched = false;
  VersionPruner* pruner = nullptr;
  bool shares_keys = false;  // with other steps of its commit
};

/// The keys of a MapState as one call sees and changes them.
class KeyAccess {
 public:
  KeyAccess(MapState& state, const Contract& contract, const ApiCall& call, std::uint32_t index,
            StepMode mode);

  /// Reads `space` from here on, and learns nothing from what it shows.
  void look_at(Space& space) {
    space_ = &space;
    narrows_ = false;
  }
  /// Listings may show keys that have expired and are not yet removed.
  void set_listing(bool is_listing) { is_listing_ = is_listing; }
  [[nodiscard]] Space& space() const { return *space_; }
  /// Whether the call races with writes of `cell`. A listing in the order of insertion may then
  /// meet its key again.
  [[nodiscard]] bool races_on(const Cell& cell) const {
    return mode_.effect == StepMode::Effect::kNone && (cell.is_unsettled || cell.has_pending());
  }

  [[nodiscard]] bool is_absent(const Datum& result) const;
  [[nodiscard]] bool is_visible(const Version& v) const { return (v.hidden_from & session_) == 0; }
  [[nodiscard]] bool may_have_expired(const Version& version) const;
  [[nodiscard]] bool may_be_gone(const Version& version) const;
  [[nodiscard]] bool may_be_there(const Version& version) const;
  [[nodiscard]] bool may_show(const Version& version, const Datum& value) const;
  [[nodiscard]] bool may_be_absent(const Cell& cell) const;
  [[nodiscard]] bool may_be_present(const Cell& cell) const;
  /// The value that the key certainly has; null if there is none or it is not certain.
  [[nodiscard]] const Version* certain(const Cell& cell) const;
  [[nodiscard]] const Cell& cell_of(const Datum& key) const;

  // Each is false if the store cannot have shown that, and true in a mode that does not check.
  [[nodiscard]] bool sees_absent(const Datum& key);
  [[nodiscard]] bool sees_present(const Datum& key);
  [[nodiscard]] bool sees_value(const Datum& key, const Datum& value);
  /// The same for results that are too weak to count as evidence.
  [[nodiscard]] bool sees_other_than(const Datum& key, const Datum& value);
  [[nodiscard]] bool sees_such(const Datum& key, const std::function<bool(const Version&)>& fits);
  /// One of the first three, for the result of a get.
  [[nodiscard]] bool sees(const Datum& key, const Datum& result) {
    return is_absent(result) ? sees_absent(key) : sees_value(key, result);
  }
  /// Notes that this call is decided, and so is the write of `shown` if that is given.
  void decide(const Version* shown = nullptr) const;
  /// `"v1" or nothing`, and the last write of the key.
  [[nodiscard]] Mismatch expectation(const Datum& key) const;

  /// A version that this call writes. `ttl_ms` 0: as a plain put.
  [[nodiscard]] Version version_of(Datum value, double ttl_ms = 0) const;
  /// The key now has one of `versions`.
  void write(const Datum& key, std::span<const Version> versions);
  void write(const Datum& key, const Version& version) { write(key, {&version, 1}); }
  /// This call increments or appends, so replicas may apply it to a later write of another session.
  void note_update(const Datum& key);

 private:
  template <class Fits>
  bool observe(const Datum& key, const Fits& fits, bool shows_value = false);
  template <class Fits>
  void narrow(const Datum& key, Cell& cell, const Fits& fits);
  [[nodiscard]] bool updates_may_give(const Cell& cell, const Datum& value) const;
  void note_landing(const Datum& key, const std::vector<Version>& shown);
  void replace_older(Cell& cell) const;
  void note_unsynced(const Datum& key, const Cell& cell, std::span<const Version> next);

  MapState& state_;
  const Contract& contract_;
  const ApiCall& call_;
  const std::uint32_t index_;
  const StepMode mode_;
  const std::uint32_t session_;
  Space* space_;
  bool narrows_;
  bool is_listing_ = false;
  bool has_written_ = false;
};

/// The number that a counter holds: a number, or a text that is one.
[[nodiscard]] std::optional<double> counter_in(const Datum& value);

/// Applies `history.api_calls[index]` to `state`. None if its result is possible.
[[nodiscard]] std::optional<Mismatch> step_map(MapState& state, const Contract& contract,
                                               const History& history, std::size_t index,
                                               StepMode mode);

}  // namespace causalcheck::model
