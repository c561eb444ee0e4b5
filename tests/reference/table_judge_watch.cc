// One watch of a map. For each order of the writes, every notification is matched with every change
// that it could stand for.
#include <algorithm>
#include <compare>

#include "tests/reference/table_judge.h"

namespace causalcheck::reference {
namespace {

struct LoggedChange {
  Datum key{};
  Datum value{};
  const ApiCall* call = nullptr;  // null: the initial state
  std::size_t moment = 0;         // the changes of one call share it
  bool changes_value = false;
  std::weak_ordering operator<=>(const LoggedChange&) const = default;
};
using ChangeLog = std::vector<LoggedChange>;

std::vector<ChangeLog> log_after(const ApiCall& call, ChangeLog log) {
  PlainMap map;
  for (const LoggedChange& change : log) map[change.key] = change.value;
  const PlainEffect effect = effect_of(call.invocation, map);
  if (call.reply.is_ok() && effect.result != call.reply.result) return {};
  const std::size_t moment = log.size();
  for (const auto& [key, value] : effect.writes)
    log.push_back({key, value, &call, moment, map[key] != value});
  return {log};
}

class WatchJudge {
 public:
  WatchJudge(const TableCase& table, const ChangeLog& log) : table_(table), log_(log) {
    std::size_t message = 0;
    for (const ApiCall& call : table.calls) {
      if (opens_watch(call.invocation.verb)) {
        opening_ = &call;
        watched_ = keys_covered(call.invocation, table.keys());
      }
      for (const Datum& event : call.reply.result["events"].items()) {
        events_.push_back({event, &call, event["joined"].is_true() ? message : ++message});
      }
    }
  }

  bool matches_from(std::size_t next) {
    if (next == events_.size()) return misses_nothing();
    for (const LoggedChange& change : log_) {
      events_[next].change = &change;
      if (is_allowed(next) && matches_from(next + 1)) return true;
    }
    return false;
  }

 private:
  struct Event {
    Datum told{};
    const ApiCall* fetch = nullptr;
    std::size_t message = 0;
    const LoggedChange* change = nullptr;
  };

  [[nodiscard]] bool promises(const char* word) const {
    return table_.contract["watch"].lists(word);
  }
  [[nodiscard]] bool must_precede(const LoggedChange& one, const LoggedChange& other) const {
    return one.moment < other.moment &&
           (promises("ordered") || (promises("ordered-by-key") && one.key == other.key));
  }

  [[nodiscard]] bool is_allowed(std::size_t index) const {
    const Event& event = events_[index];
    const LoggedChange& change = *event.change;
    const auto has_begun = [&](const LoggedChange& one) {
      return one.call == nullptr || one.call->start < event.fetch->end;
    };
    if (event.told["key"] != change.key || event.told["value"] != change.value ||
        !watched_.contains(change.key) || !has_begun(change))
      return false;
    for (std::size_t i = 0; i < index && change.call == nullptr; ++i) {
      const Datum& earlier = events_[i].told;
      if (earlier["key"] == change.key && !earlier["value"].is_null()) return false;
    }
    if (event.told["late"].is_true()) return !promises("stops");
    for (std::size_t i = 0; i < index; ++i) {
      const LoggedChange& earlier = *events_[i].change;
      if (must_precede(change, earlier)) return false;

      if (promises("unique") && &earlier == &change && !table_.has_unanswered()) return false;
    }
    return !promises("readable") || std::ranges::any_of(log_, [&](const LoggedChange& read) {
      return read.key == change.key && read.value == event.told["read"].at(0) &&
             read.moment >= change.moment && has_begun(read);
    });
  }

  [[nodiscard]] bool is_torn_from(const LoggedChange& change, const Event& event) const {
    return change.call == event.change->call && change.call->invocation.verb == ApiVerb::kBatch &&
           std::ranges::none_of(events_, [&](const Event& other) {
             return other.change == &change && other.message == event.message;
           });
  }

  [[nodiscard]] bool misses_nothing() const {
    for (const LoggedChange& change : log_) {
      if (!change.changes_value || !watched_.contains(change.key) ||
          !precedes(*opening_, *change.call))
        continue;
      const bool has_come = std::ranges::count(events_, &change, &Event::change) != 0;
      for (const Event& event : events_) {
        if (event.told["late"].is_true()) continue;
        if (promises("complete") && !has_come && must_precede(change, *event.change)) return false;
        if (promises("atomic") && is_torn_from(change, event)) return false;
      }
      for (const ApiCall& call : table_.calls) {
        const auto is_earlier_fault = [&call](const ApiCall& other) {
          return other.reply.is_unknown() && !precedes(call, other);
        };
        if (!call.reply.result["timed_out"].is_true() || !precedes(*change.call, call) ||
            std::ranges::any_of(table_.calls, is_earlier_fault))
          continue;
        if (promises("complete") && !has_come) return false;
        const bool ends_with_latest =
            promises("latest") ||
            (promises("complete") && (promises("ordered") || promises("ordered-by-key")));
        if (ends_with_latest && call.invocation.arguments.at(0) == change.key) return false;
      }
    }
    return true;
  }

  const TableCase& table_;
  const ChangeLog& log_;
  const ApiCall* opening_ = nullptr;
  std::set<Datum> watched_{};
  std::vector<Event> events_{};
};

}  // namespace

bool is_legal_watch(const TableCase& table) {
  ChangeLog first;
  for (const Datum& key : table.keys()) first.push_back({key});
  std::vector<AtomicStep<ChangeLog>> steps;
  for (const ApiCall& call : table.calls) {
    if (!was_made(call) || !row_of(call.invocation.verb).writes) continue;
    steps.push_back({&call, [&call](ChangeLog log) { return log_after(call, std::move(log)); }});
  }
  return has_order<ChangeLog>(
      steps, first, [&](const ChangeLog& log) { return WatchJudge(table, log).matches_from(0); });
}

}  // namespace causalcheck::reference
