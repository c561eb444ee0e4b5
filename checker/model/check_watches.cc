// Checks the notifications of each watch against the writes of a run (docs/reference/tables.md).
//
// Values may repeat, so a notification is attributed to the earliest write that it can stand for.
// That is the reading which leaves the most for later notifications.
#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "checker/model/models.h"
#include "checker/model/watch_changes.h"

namespace causalcheck::model {
namespace {

class WatchCheck {
 public:
  /// `opening` is the index of the call that made the watch.
  WatchCheck(const History& history, const Contract& contract, const KeyChanges& changes,
             std::size_t opening, Result& result)
      : history_(history),
        contract_(contract),
        changes_(changes),
        opening_(history.api_calls[opening]),
        absent_(absent_value(contract)),
        name_("watch #" + std::to_string(opening_.invocation.handle)),
        result_(result) {}

  std::optional<Failure> run() && {
    const Datum handle = Datum::of_number(opening_.invocation.handle);
    for (now_ = 0; now_ < history_.api_calls.size() && !failure_; ++now_) {
      const ApiCall& call = history_.api_calls[now_];
      if (call.invocation.on != handle) continue;
      if (call.invocation.verb == ApiVerb::kResume) has_resumed_ = true;
      if (call.reply.is_ok() && returns_notifications(call.invocation.verb)) take(call);
    }
    return std::move(failure_);
  }

 private:
  /// What the watch has shown of one key.
  struct Shown {
    std::vector<Datum> events{};
    Position floor = 0;                // the latest start of a write that it has announced
    std::size_t latest = 0;            // that write
    const KeyChange* spent = nullptr;  // no further event can stand for it
  };

  [[nodiscard]] bool promises(std::string_view word) const { return contract_.watch.lists(word); }
  [[nodiscard]] bool is_ordered() const {
    return promises("ordered") || promises("ordered-by-key");
  }
  [[nodiscard]] const ApiCall& current() const { return history_.api_calls[now_]; }
  [[nodiscard]] bool covers(const Datum& key) const {
    const Datum& asked = opening_.invocation.arguments.at(0);
    if (opening_.invocation.verb == ApiVerb::kWatch) return key == asked;
    return key.is_text() && key.text().starts_with(asked.text());
  }
  [[nodiscard]] std::span<const KeyChange> changes_of(const Datum& key) const {
    const auto found = changes_.find(key);
    return found == changes_.end() ? std::span<const KeyChange>() : found->second;
  }
  [[nodiscard]] std::string text_of(const Datum& key, const Datum& value) const {
    return value == absent_ ? "the delete of " + brief_text(key)
                            : brief_text(key) + " = " + brief_text(value);
  }
  [[nodiscard]] std::string got(const Datum& event) const {
    return name_ + " got " + text_of(event["key"], event["value"]);
  }
  void fail(const char* guarantee, std::string sentence, std::size_t cause = 0) {
    if (failure_) return;
    failure_ = {now_, {{}, std::move(sentence)}, {}, guarantee};
    if (cause != 0) failure_->mismatch.cause = cause;
  }

  /// Whether a watch without gaps has to announce it. A revision may stand for several changes, so
  /// resuming after one may skip some unless they come together.
  [[nodiscard]] bool is_owed(const KeyChange& change) const {
    const bool may_be_cut =
        has_resumed_ && !promises("atomic") &&
        row_of(history_.api_calls[change.call].invocation.verb).reach != ApiReach::kKey;
    return change.is_real && change.start > opening_.end && covers(change.key) && !may_be_cut;
  }

  /// Whether `fault` had ended with a new process of the store before the watch was opened.
  [[nodiscard]] bool has_recovered_from(const FaultWindow& fault) const {
    constexpr std::array kRestarts{"crash", "power-loss", "io-error", "upgrade", "restart"};
    return contract_.is_in_folder && fault.end < opening_.start &&
           std::ranges::count(kRestarts, fault.kind) > 0;
  }

  void take(const ApiCall& call) {
    const Datum& result = call.reply.result;
    const std::vector<Datum>& events = result["events"].items();
    // A fault may have taken an earlier response with it.
    has_seen_all_ = has_seen_all_ && result["first"].number() == static_cast<double>(count_);
    count_ += events.size();
    result_.checked += events.size();
    if (!events.empty()) result_.decide(now_);
    for (auto first = events.begin(); first != events.end() && !failure_;) {
      const auto last = std::find_if(first + 1, events.end(),
                                     [](const Datum& event) { return !event["joined"].is_true(); });
      for (auto event = first; event != last; ++event) take_event(*event, {first, last});
      first = last;
    }
    const auto is_harmless = [&](const FaultWindow& fault) {
      return fault.start > call.end || has_recovered_from(fault);
    };
    const bool has_had_time =
        result["timed_out"].is_true() && std::ranges::all_of(history_.faults, is_harmless);
    if (has_had_time && has_seen_all_) check_silence(call.invocation.arguments.at(0));
  }

  /// `together` are the events of the same notification.
  void take_event(const Datum& event, std::span<const Datum> together) {
    if (!covers(event["key"]))
      return fail("written", got(event) + ", a key that it does not watch");
    Shown& shown = shown_[event["key"]];
    const std::vector<const KeyChange*> sources = sources_of(event, shown);
    if (sources.empty()) {
      const bool is_empty_key = event["value"] == absent_ && changes_of(event["key"]).empty();
      if (!is_empty_key) fail("written", got(event) + ", which nobody wrote");
      return;
    }
    if (event["late"].is_true()) {
      if (promises("stops"))
        fail("stops", got(event) + " after it had been closed", sources.back()->call);
      return;
    }
    if (promises("unique")) check_unique(event, sources, shown);
    const KeyChange* const source = is_ordered() ? place(event, sources, shown) : sources.front();
    shown.events.push_back(event);
    if (source == nullptr) return;
    if (is_ordered() && comes_once(*source, sources)) shown.spent = source;
    if (promises("atomic") && sources.size() == 1) check_whole(event, *source, together);
    if (promises("complete") && is_ordered() && has_seen_all_) check_gaps(event, shown);
    if (promises("readable") && event["read"].is_list()) check_read(event, *source);
  }

  /// The writes that `event` may stand for. A watch may begin by saying that a key has no value.
  [[nodiscard]] std::vector<const KeyChange*> sources_of(const Datum& event,
                                                         const Shown& shown) const {
    const bool was_empty = std::ranges::all_of(
        shown.events, [this](const Datum& earlier) { return earlier["value"] == absent_; });
    std::vector<const KeyChange*> sources;
    for (const KeyChange& change : changes_of(event["key"])) {
      if (change.value != event["value"] || change.start > end_of(current())) continue;
      if (change.end != 0 || was_empty) sources.push_back(&change);
    }
    return sources;
  }

  // Under faults a client may send a write twice, so only a revision proves a duplicate.
  void check_unique(const Datum& event, const std::vector<const KeyChange*>& sources,
                    const Shown& shown) {
    const auto is_open = [](const KeyChange* one) { return one->end == kNever; };
    const bool may_repeat = !history_.faults.empty() || std::ranges::any_of(sources, is_open);
    if (may_repeat && event["revision"].is_null()) return;
    auto copies = std::ranges::count_if(shown.events, [&](const Datum& earlier) {
      return earlier["value"] == event["value"] &&
             (!may_repeat || earlier["revision"] == event["revision"]);
    });
    const bool began_empty = sources.front()->end != 0 && event["value"] == absent_ &&
                             !shown.events.empty() && shown.events.front()["value"] == absent_;
    if (began_empty) --copies;
    if (copies >= std::ssize(sources)) fail("unique", got(event) + " twice", sources.back()->call);
  }

  /// Whether the next event with the value of `source` has to stand for a later write.
  [[nodiscard]] bool comes_once(const KeyChange& source,
                                const std::vector<const KeyChange*>& sources) const {
    const auto overlaps = [&](const KeyChange* other) {
      return other != &source && other->start < source.end && source.start < other->end;
    };
    return promises("unique") && history_.faults.empty() && source.start > opening_.end &&
           source.end < current().start && std::ranges::none_of(sources, overlaps);
  }

  /// The earliest of `sources` that keeps the order. What was written before the watch began may
  /// come as a listing, in which keys have no order.
  const KeyChange* place(const Datum& event, const std::vector<const KeyChange*>& sources,
                         Shown& shown) {
    const auto is_across_keys = [this](const KeyChange* one) {
      return promises("ordered") && one->start > opening_.end;
    };
    const auto found = std::ranges::find_if(sources, [&](const KeyChange* one) {
      return one != shown.spent && one->end >= shown.floor &&
             (!is_across_keys(one) || one->end >= all_.floor);
    });
    if (found == sources.end() && sources.back() == shown.spent) {
      fail("unique", got(event) + " twice", shown.spent->call);
      return nullptr;
    }
    if (found == sources.end()) {
      const Shown& ahead = sources.back()->end < shown.floor ? shown : all_;
      const Datum& later = ahead.events[ahead.latest];
      fail("ordered",
           got(event) + " after " + text_of(later["key"], later["value"]) +
               ", which was written later",
           sources.back()->call);
      return nullptr;
    }
    const KeyChange* const source = *found;
    const Shown& peers = is_across_keys(source) ? all_ : shown;
    if (!peers.events.empty() && event["revision"].is_number() &&
        event["revision"].number() < peers.events.back()["revision"].number()) {
      fail("ordered",
           got(event) + " at revision " + event["revision"].json() + ", after revision " +
               peers.events.back()["revision"].json(),
           source->call);
    }
    raise_floor(shown, *source);
    if (is_across_keys(source)) {
      raise_floor(all_, *source);
      all_.events.push_back(event);
    }
    return source;
  }

  static void raise_floor(Shown& shown, const KeyChange& source) {
    if (source.start <= shown.floor) return;
    shown.floor = source.start;
    shown.latest = shown.events.size();
  }

  /// A change of `key` that is owed, ended before `bound`, and has not been announced.
  const KeyChange* first_missing(const Datum& key, Position bound) {
    std::map<Datum, std::ptrdiff_t> announced;
    for (const Datum& event : shown_[key].events) ++announced[event["value"]];
    for (const KeyChange& change : changes_of(key)) {
      if (change.end < bound && is_owed(change) && --announced[change.value] < 0) return &change;
    }
    return nullptr;
  }

  void check_gaps(const Datum& event, const Shown& shown) {
    for (const auto& [key, changes] : changes_) {
      const Position bound = std::max(all_.floor, key == event["key"] ? shown.floor : 0);
      if (const KeyChange* const missing = first_missing(key, bound)) {
        return fail("complete",
                    got(event) + ", but not " + text_of(key, missing->value) + " before it",
                    missing->call);
      }
    }
  }

  void check_whole(const Datum& event, const KeyChange& source, std::span<const Datum> together) {
    const ApiVerb verb = history_.api_calls[source.call].invocation.verb;
    if (source.start < opening_.end || (verb != ApiVerb::kBatch && verb != ApiVerb::kTransact))
      return;
    for (const auto& [key, changes] : changes_) {
      for (const KeyChange& change : changes) {
        const auto shows_it = [&](const Datum& one) {
          return one["key"] == change.key && one["value"] == change.value;
        };
        if (change.call != source.call || !is_owed(change) ||
            std::ranges::any_of(together, shows_it)) {
          continue;
        }
        return fail(
            "atomic",
            got(event) + " without " + text_of(key, change.value) + " of the same transaction",
            source.call);
      }
    }
  }

  void check_read(const Datum& event, const KeyChange& source) {
    const Datum& read = event["read"].at(0);
    const bool is_as_new = std::ranges::any_of(changes_of(source.key), [&](const KeyChange& one) {
      return one.value == read && one.end >= source.start && one.start < end_of(current());
    });
    if (is_as_new) return;
    fail("readable",
         got(event) + ", and a read of the key then returned " +
             (read == absent_ ? "nothing" : brief_text(read)),
         source.call);
  }

  /// The watch has had its time, and its last notification of `key` is not what a read returned.
  void check_silence(const Datum& key) {
    ++result_.checked;
    for (const auto& [other, changes] : changes_) {
      const KeyChange* const missing =
          promises("complete") ? first_missing(other, current().start) : nullptr;
      if (missing != nullptr) {
        return fail("complete", name_ + " never got " + text_of(other, missing->value),
                    missing->call);
      }
    }
    if (!promises("latest") && !(promises("complete") && is_ordered())) return;
    const KeyChange* newest = nullptr;
    bool is_settled = contract_.sees_latest();
    for (const KeyChange& change : changes_of(key)) {
      if (change.start > end_of(current())) break;
      is_settled = is_settled && change.end < current().start;
      if (change.end < current().start && is_owed(change)) newest = &change;
    }
    if (newest == nullptr) return;
    const std::vector<Datum>& events = shown_[key].events;
    if (events.empty()) {
      return fail("latest", name_ + " never got " + text_of(key, newest->value), newest->call);
    }
    const Datum& last = events.back();
    const bool may_be_newest = std::ranges::any_of(changes_of(key), [&](const KeyChange& one) {
      return one.value == last["value"] && one.end >= newest->start;
    });
    // After a transaction was cut by resuming, the key's value may be one that is not owed.
    if (!may_be_newest || (is_settled && (!has_resumed_ || promises("atomic")))) {
      fail("latest", got(last) + " last, but the key has another value", newest->call);
    }
  }

  const History& history_;
  const Contract& contract_;
  const KeyChanges& changes_;
  const ApiCall& opening_;
  const Datum absent_;
  const std::string name_;
  Result& result_;
  std::size_t now_ = 0;    // the call that is being checked
  std::size_t count_ = 0;  // of the events so far
  bool has_seen_all_ = true;
  bool has_resumed_ = false;
  std::map<Datum, Shown> shown_{};
  Shown all_{};  // of all keys together, where they have one order
  std::optional<Failure> failure_{};
};

}  // namespace

Result check_watches(const History& history, const Contract& contract) {
  const std::vector<ApiCall>& calls = history.api_calls;
  const auto is_watch = [](const ApiCall& call) {
    return opens_watch(call.invocation.verb) && call.reply.is_ok();
  };
  Result result;
  if (std::ranges::none_of(calls, is_watch)) return result;
  const std::optional<KeyChanges> changes = changes_in(history, contract);
  result.is_undecided = !changes;
  for (std::size_t i = 0; changes && i < calls.size(); ++i) {
    if (!is_watch(calls[i])) continue;
    std::optional<Failure> failure = WatchCheck(history, contract, *changes, i, result).run();
    if (failure && (!result.failure || failure->call < result.failure->call)) {
      result.failure = std::move(failure);
    }
  }
  return result;
}

}  // namespace causalcheck::model
