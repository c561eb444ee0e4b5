// A map whose reads may be stale. Every read of a key is tried with every version of that key.
#include <algorithm>

#include "tests/reference/table_judge.h"

namespace causalcheck::reference {
namespace {

class ReplicaJudge {
 public:
  explicit ReplicaJudge(const TableCase& table) : table_(table) {
    for (const Datum& key : keys_) versions_.push_back({key});
    for (const ApiCall& call : table.calls) {
      const ApiVerb verb = call.invocation.verb;
      if (verb == ApiVerb::kSettle) settled_ = call.start;
      if (was_made(call)) add_versions(call);
      if (call.reply.is_ok() && row_of(verb).returns != '-') readers_.push_back(&call);
    }
  }

  bool explains_from(std::size_t reader) {
    return reader == readers_.size() || choose(reader, keys_read(*readers_[reader]), {});
  }

 private:
  struct Version {
    Datum key{};
    Datum value{};
    const ApiCall* call = nullptr;  // null: the initial state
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
    for (const auto& [key, value] : writes) versions_.push_back({key, value, &call});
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
    return std::ranges::count(versions_, &call, &Version::call) != 0;
  }
  [[nodiscard]] bool makes_dependency(const Read& read) const {
    const ApiVerb verb = read.call->invocation.verb;
    return row_of(verb).writes ? has_written(*read.call)
                               : !is_among(verb, {ApiVerb::kSize, ApiVerb::kCount});
  }
  static bool is_before_in_session(const ApiCall* one, const ApiCall& other) {
    return one != nullptr && one->client == other.client && precedes(*one, other);
  }

  /// What the client of `call` has written or read before it.
  [[nodiscard]] Versions known_to(const ApiCall& call) const {
    Versions known;
    for (const Version& version : versions_) {
      if (is_before_in_session(version.call, call)) known.insert(&version);
    }
    for (const Read& read : reads_) {
      if (is_before_in_session(read.call, call) && makes_dependency(read)) known.insert(read.shown);
    }
    return known;
  }

  /// Adds what happened before `version`, by chains inside the scope.
  void add_past(const Version& version, Versions& past) const {
    if (version.call == nullptr) return;
    Versions direct = known_to(*version.call);
    for (const Read& read : reads_) {
      if (read.call == version.call) direct.insert(read.shown);
    }
    for (const Version* cause : direct) {
      if ((spans_keys_ || cause->key == version.key) && past.insert(cause).second)
        add_past(*cause, past);
    }
  }

  [[nodiscard]] bool is_older(const Version& one, const Version& other) const {
    if (one.key != other.key || other.call == nullptr) return false;
    if (one.call == nullptr) return true;
    Versions past;
    add_past(other, past);
    return one.call->reply.is_ok() && past.contains(&one);
  }

  [[nodiscard]] bool is_allowed(const Read& read) const {
    if (read.call->start > settled_ && !is_final(*read.shown)) return false;
    if (level_ == "eventual") return true;
    if (comes_back(read) || (level_.is_null() && loses_update(read))) return false;
    Versions reflected = known_to(*read.call);
    if (spans_keys_) {
      for (const Version* known : Versions(reflected)) add_past(*known, reflected);
    }
    return std::ranges::none_of(
        reflected, [&](const Version* write) { return is_older(*read.shown, *write); });
  }

  [[nodiscard]] bool comes_back(const Read& read) const {
    const Version& shown = *read.shown;
    if (shown.call == nullptr || !shown.call->reply.is_ok()) return false;
    return std::ranges::any_of(reads_, [&](const Read& other) {
      return other.shown != &shown && other.shown->key == shown.key &&
             is_before_in_session(other.call, *read.call) && makes_dependency(other) &&
             known_to(*other.call).contains(&shown);
    });
  }

  [[nodiscard]] bool loses_update(const Read& read) const {
    const auto replaces = [&](const Read& one) {
      return one.shown == read.shown && one.call->invocation.verb == ApiVerb::kPutIf &&
             has_written(*one.call);
    };
    return (read.shown->call == nullptr || read.shown->call->reply.is_ok()) &&
           std::ranges::count_if(reads_, replaces) > 1;
  }

  /// Whether all final reads agree on `version`, and it hides no acknowledged write.
  [[nodiscard]] bool is_final(const Version& version) const {
    for (const Read& read : reads_) {
      if (read.call->start > settled_ && read.shown->key == version.key && read.shown != &version)
        return false;
    }
    return std::ranges::none_of(versions_, [&](const Version& write) {
      return write.call != nullptr && write.call->reply.is_ok() && is_older(version, write);
    });
  }

  const TableCase& table_;
  const Datum level_ = table_.contract["consistency"];
  const bool spans_keys_ = level_ == "causal" && table_.contract["scope"] != "key";
  const std::set<Datum> keys_ = table_.keys();
  Position settled_ = UINT64_MAX;
  std::vector<Version> versions_{};
  std::vector<const ApiCall*> readers_{};
  std::vector<Read> reads_{};
};

}  // namespace

bool is_legal_on_replicas(const TableCase& table) { return ReplicaJudge(table).explains_from(0); }

}  // namespace causalcheck::reference
