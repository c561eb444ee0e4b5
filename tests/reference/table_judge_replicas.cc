// A map whose reads may be stale. Every read of a key is tried with every version of that key.
#include <algorithm>

#include "tests/reference/table_judge.h"

namespace causalcheck::reference {
namespace {

class ReplicaJudge {
 public:
  ReplicaJudge(const TableCase& table, bool follows_every_read)
      : table_(table), follows_every_read_(follows_every_read) {
    for (const Datum& key : keys_) versions_.push_back({key});
    for (const ApiCall& call : table.calls) {
      const ApiVerb verb = call.invocation.verb;
      if (verb == ApiVerb::kSettle) settled_ = call.start;
      if (was_made(call)) add_versions(call);
      if (call.reply.is_ok() && row_of(verb).returns != '-') readers_.push_back(&call);
    }
  }

  // Fewer reads allow more, so trying the last ones alone only saves time.
  bool is_legal() {
    for (const std::size_t first : {readers_.size() * 2 / 3, readers_.size() / 3, std::size_t{0}}) {
      reads_.clear();
      if (!explains_from(first)) return false;
    }
    return true;
  }

 private:
  struct Version {
    Datum key{};
    Datum value{};
    const ApiCall* call = nullptr;  // null: the initial state
    bool is_certain = true;
  };
  struct Read {
    const ApiCall* call = nullptr;
    const Version* shown = nullptr;
  };
  using Versions = std::set<const Version*>;

  // A conditional write has written if its result says so, and may have if it has none.
  void add_versions(const ApiCall& call) {
    const Invocation& made = call.invocation;
    PlainMap writes;
    for (const Datum& old :
         {Datum(), Datum("some value"), made.arguments.at(2), call.reply.result}) {
      PlainMap map;
      for (const Datum& key : keys_) map[key] = old;
      PlainEffect effect = effect_of(made, map);
      if (!call.reply.is_ok() || effect.result == call.reply.result) writes.merge(effect.writes);
    }
    const bool found_nothing = is_among(made.verb, {ApiVerb::kTake, ApiVerb::kRemove}) &&
                               (call.reply.result.is_null() || call.reply.result.is_false());
    for (const auto& [key, value] : writes)
      versions_.push_back({key, value, &call, call.reply.is_ok() && !found_nothing});
  }

  [[nodiscard]] std::set<Datum> keys_read(const ApiCall& call) const {
    std::set<Datum> keys = keys_covered(call.invocation, keys_);
    const Datum& range = call.invocation.arguments.at(0);
    const std::vector<Datum>& rows = call.reply.result.items();
    if (!rows.empty() && range["limit"].number() == static_cast<double>(rows.size())) {
      const Datum& last = rows.back().at(0);
      std::erase_if(keys, [&](const Datum& key) {
        return range["reverse"].is_true() ? key < last : last < key;
      });
    }
    return keys;
  }

  bool explains_from(std::size_t reader) {
    return reader == readers_.size() || choose(reader, keys_read(*readers_[reader]), {});
  }

  bool choose(std::size_t reader, std::set<Datum> keys, PlainMap view) {
    const ApiCall& call = *readers_[reader];
    if (keys.empty()) {
      return has_result(call, effect_of(call.invocation, view).result, table_.contract) &&
             std::ranges::all_of(reads_, [&](const Read& read) { return is_allowed(read); }) &&
             explains_from(reader + 1);
    }
    const Datum key = keys.extract(keys.begin()).value();
    view[key] = {};
    if (table_.contract["evicts"].is_true() && choose(reader, keys, view)) return true;
    for (const Version& version : versions_) {
      if (version.key != key || version.call == &call ||
          (version.call != nullptr && version.call->start > call.end))
        continue;
      view[key] = version.value;
      reads_.push_back({&call, &version});
      if (choose(reader, keys, view)) return true;
      reads_.pop_back();
    }
    return false;
  }

  [[nodiscard]] bool has_written(const ApiCall& call) const {
    return std::ranges::any_of(
        versions_, [&](const Version& one) { return one.call == &call && one.is_certain; });
  }
  [[nodiscard]] bool makes_dependency(const Read& read) const {
    using enum ApiVerb;
    const ApiVerb verb = read.call->invocation.verb;
    const bool names_its_write =
        !read.shown->value.is_null() &&
        is_among(verb, {kGet, kGetMany, kTake, kPutIf, kGetOrPut, kScan, kEntries, kValues});
    if (!follows_every_read_ && !names_its_write) return false;
    return row_of(verb).writes ? has_written(*read.call) || verb == kGetOrPut
                               : !is_among(verb, {kSize, kCount});
  }
  static bool is_before_in_session(const ApiCall* one, const ApiCall& other) {
    return one != nullptr && one->client == other.client && precedes(*one, other);
  }

  /// What the client of `call` has written or read before it.
  [[nodiscard]] Versions known_to(const ApiCall& call) const {
    Versions known;
    for (const Version& version : versions_) {
      if (version.is_certain && is_before_in_session(version.call, call)) known.insert(&version);
    }
    for (const Read& read : reads_) {
      if (is_before_in_session(read.call, call) && makes_dependency(read)) known.insert(read.shown);
    }
    return known;
  }

  [[nodiscard]] Versions known_to_author(const Version& version) const {
    if (version.call == nullptr) return {};
    Versions known = known_to(*version.call);
    for (const Read& read : reads_) {
      if (read.call == version.call && makes_dependency(read)) known.insert(read.shown);
    }
    return known;
  }

  /// Adds what happened before `version`, by chains inside the scope.
  void add_past(const Version& version, Versions& past) const {
    for (const Version* cause : known_to_author(version)) {
      if ((spans_keys_ || cause->key == version.key) && past.insert(cause).second)
        add_past(*cause, past);
    }
  }

  [[nodiscard]] bool is_older(const Version& one, const Version& other) const {
    if (one.key != other.key || other.call == nullptr) return false;
    if (one.call == nullptr) return true;

    Versions past;
    add_past(other, past);
    return one.is_certain && past.contains(&one);
  }

  [[nodiscard]] bool is_allowed(const Read& read) const {
    if (read.call->start > settled_ && !is_final(*read.shown)) return false;
    if (level_ == "eventual") return true;
    if (comes_back(read) || was_overwritten_by_reader(read) ||
        (level_.is_null() && loses_update(read)))
      return false;
    Versions reflected = known_to(*read.call);
    if (spans_keys_) {
      for (const Version* known : Versions(reflected)) add_past(*known, reflected);
    }
    return std::ranges::none_of(
        reflected, [&](const Version* write) { return is_older(*read.shown, *write); });
  }

  [[nodiscard]] bool was_overwritten_by_reader(const Read& read) const {
    return std::ranges::any_of(versions_, [&](const Version& own) {
      return own.key == read.shown->key && is_before_in_session(own.call, *read.call) &&
             follows_every_read_ && is_before_in_session(read.shown->call, *own.call);
    });
  }

  [[nodiscard]] bool comes_back(const Read& read) const {
    const Version& shown = *read.shown;
    if (shown.value.is_null() || !shown.is_certain) return false;
    const auto is_before = [&](const Read& one, const Read& next) {
      return one.shown->key == shown.key && makes_dependency(one) &&
             is_before_in_session(one.call, *next.call);
    };
    for (const Read& first : reads_) {
      if (first.shown != &shown) continue;
      for (const Read& second : reads_) {
        if (second.shown != &shown && is_before(first, second) && is_before(second, read) &&
            !may_be_uncovered(shown, *second.shown, *read.call))
          return true;
      }
    }
    return false;
  }

  /// Whether a third write may have replaced `cover`, and left its sibling `hidden`.
  [[nodiscard]] bool may_be_uncovered(const Version& hidden, const Version& cover,
                                      const ApiCall& read) const {
    if (!table_.contract["siblings"].is_true() || cover.call == nullptr) return false;
    return std::ranges::any_of(versions_, [&](const Version& third) {
      return third.key == hidden.key && &third != &hidden && &third != &cover &&
             !is_older(third, cover) && third.call->start < read.end && !is_older(hidden, third) &&
             !(third.is_certain && precedes(*third.call, *cover.call));
    });
  }

  [[nodiscard]] bool loses_update(const Read& read) const {
    const auto replaces = [&](const Read& one) {
      return one.shown == read.shown && one.call->invocation.verb == ApiVerb::kPutIf &&
             has_written(*one.call);
    };
    return read.shown->is_certain && (follows_every_read_ || !read.shown->value.is_null()) &&
           std::ranges::count_if(reads_, replaces) > 1;
  }

  /// Whether all final reads agree on `version`, and it hides no acknowledged write.
  [[nodiscard]] bool is_final(const Version& version) const {
    for (const Read& read : reads_) {
      if (read.call->start > settled_ && read.shown->key == version.key && read.shown != &version)
        return false;
    }
    return std::ranges::none_of(versions_, [&](const Version& write) {
      return write.key == version.key && write.call != nullptr && write.is_certain &&
             version.is_certain && replaces(write, version);
    });
  }

  [[nodiscard]] bool replaces(const Version& write, const Version& old) const {
    if (old.call == nullptr) return true;
    bool is_missed = false;
    for (const ApiCall& call : table_.calls) {
      if (call.outlasted_lag && precedes(*old.call, call) && precedes(call, *write.call))
        return true;
      is_missed |= call.start > settled_ && table_.contract["evicts"].is_true() &&
                   finds_nothing(call, old.key);
    }

    return (level_ != "eventual" || is_missed) && known_to_author(write).contains(&old);
  }

  static bool finds_nothing(const ApiCall& call, const Datum& key) {
    return call.invocation.verb == ApiVerb::kGet && call.invocation.arguments.at(0) == key &&
           call.reply.result.is_null();
  }

  const TableCase& table_;
  const bool follows_every_read_;
  const Datum level_ = table_.contract["consistency"];
  const bool spans_keys_ = level_ == "causal" && table_.contract["scope"] != "key";
  const std::set<Datum> keys_ = table_.keys();
  Position settled_ = UINT64_MAX;
  std::vector<Version> versions_{};
  std::vector<const ApiCall*> readers_{};
  std::vector<Read> reads_{};
};

}  // namespace

bool is_legal_on_replicas(const TableCase& table) { return ReplicaJudge(table, true).is_legal(); }

bool is_legal_without_ambiguous_links(const TableCase& table) {
  return ReplicaJudge(table, false).is_legal();
}

}  // namespace causalcheck::reference
