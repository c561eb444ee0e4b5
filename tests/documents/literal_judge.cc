#include "tests/documents/literal_judge.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <vector>

namespace causalcheck::documents {
namespace {

using Ids = std::set<std::size_t>;

/// Asks of each write and each moment by going back through the history. The server is the
/// replica behind the last one.
class Literal {
 public:
  explicit Literal(const History& history)
      : history_(history), events_(history.events), server_(history.replicas.size()) {}

  std::map<Guarantee, std::size_t> breaks() {
    for (now_ = 0; now_ < events_.size(); ++now_) {
      const Event& event = events_[now_];
      for (const Shown& shown : event.shows) {
        judge_published(shown);
        judge_view(shown);
        expect(Guarantee::kConvergence,
               !event.is_complete() || shown.view == event.shows.front().view);
      }
      for (const Shown& shown : event.shows) judge_change(event, shown);
    }
    return breaks_;
  }

 private:
  void expect(Guarantee id, bool holds) {
    if (!holds) breaks_.emplace(id, now_);
  }
  bool claimed(Guarantee id) const { return history_.promises.claims.contains(id); }

  /// The index of the final sync; past the end if there is none.
  std::size_t quiet() const {
    const auto is_quiet = [](const Event& event) { return event.act == Act::kQuiet; };
    return static_cast<std::size_t>(std::ranges::find_if(events_, is_quiet) - events_.begin());
  }

  void judge_change(const Event& event, const Shown& shown) {
    expect(Guarantee::kChangeEvents, shown.by_events.value_or(shown.view) == shown.view);
    View before;
    bool refused = false;
    for (std::size_t at = 0; at < now_; ++at) {
      refused = refused || (events_[at].refused && events_[at].replica == shown.replica);
      for (const Shown& earlier : events_[at].shows) {
        if (earlier.replica == shown.replica) before = earlier.view;
      }
    }
    if (before == shown.view) return;
    expect(Guarantee::kIdempotence, event.act != Act::kResend);
    expect(Guarantee::kConvergence, event.act != Act::kReplace || shown.replica != event.replica);
    const bool explained = breaks_.size() > breaks_.count(Guarantee::kChangeEvents);
    expect(Guarantee::kReload,
           event.act != Act::kRestart || explained || (refused && now_ < quiet()));
  }

  Ids writes_that(const std::function<bool(std::size_t)>& is) const {
    Ids ids;
    for (std::size_t w = 0; w <= now_; ++w) {
      if (is_write(events_[w].act) && is(w)) ids.insert(w);
    }
    return ids;
  }

  std::optional<std::size_t> partner(const Event& event, std::size_t who) const {
    if (event.act != Act::kSync) return std::nullopt;
    if (event.replica == who) return event.peer.value_or(server_);
    if (event.peer.value_or(server_) == who) return event.replica;
    return std::nullopt;
  }

  /// Whether `who` has `w` for certain after the first `count` events.
  bool has(std::size_t who, std::size_t w, std::size_t count) const {
    if (count <= w || events_[w].refused) return false;
    const std::size_t last = count - 1;
    const Event& event = events_[last];
    if (last == w) return event.replica == who && !event.failed;
    if (const auto seen = shows_.find({last, who});
        seen != shows_.end() && seen->second.contains(w)) {
      return true;
    }
    if (event.act == Act::kCrash && event.replica == who) {
      for (std::size_t at = last; at-- > 0;) {
        const bool stores = events_[at].act == Act::kFlush || events_[at].act == Act::kRestart;
        if (stores && events_[at].replica == who) return has(who, w, at);
      }
      return false;
    }
    const auto other = partner(event, who);
    return has(who, w, last) || (other && event.is_complete() && has(*other, w, last));
  }

  bool can_have(std::size_t who, std::size_t w, std::size_t count) const {
    if (count <= w) return false;
    const std::size_t last = count - 1;
    const Event& event = events_[last];
    if (last == w) return event.replica == who;
    if (event.act == Act::kQuiet) return !events_[w].refused;
    const auto other = partner(event, who);
    if (!events_[w].refused) return can_have(who, w, last) || (other && can_have(*other, w, last));
    if (events_[w].replica != who || (other == server_ && event.is_complete())) return false;
    return (event.act == Act::kCrash && event.replica == who) || can_have(who, w, last);
  }

  const std::string& key_of(std::size_t w) const { return events_[w].entry.key; }

  static std::size_t copies(const View& view, const std::string& key) {
    std::size_t count = 0;
    for (const Entry& entry : view) count += entry.key == key ? 1U : 0U;
    return count;
  }

  Ids sources(const Shown& shown, const std::string& key, const Ids& owed) const {
    return writes_that([&](std::size_t w) {
      if (key_of(w) != key || !can_have(shown.replica, w, now_ + 1)) return false;
      for (const std::size_t later : owed) {
        if (key_of(later) == key && has(events_[later].replica, w, later)) return false;
      }
      if (events_[w].act == Act::kDelete) return copies(shown.view, key) == 0;
      return std::count(shown.view.begin(), shown.view.end(), events_[w].entry) > 0;
    });
  }

  bool reflects(const Shown& shown, const Ids& owed) const {
    return std::none_of(owed.begin(), owed.end(),
                        [&](std::size_t w) { return sources(shown, key_of(w), owed).empty(); });
  }

  void judge_published(const Shown& shown) {
    const auto is_unseen = [&](std::size_t w) {
      for (std::size_t at = w; at < now_; ++at) {
        if (shows_.contains({at, shown.replica})) return false;
      }
      return events_[w].during_sync && events_[w].replica == shown.replica;
    };
    for (const Guarantee id : {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads}) {
      if (history_.promises.loses_messages && !claimed(id)) continue;
      const Ids owed = writes_that([&](std::size_t w) {
        const bool is_own = events_[w].replica == shown.replica;
        return is_own == (id == Guarantee::kReadYourWrites) && has(shown.replica, w, now_) &&
               !is_unseen(w);
      });
      for (const View& view : shown.published) expect(id, reflects({shown.replica, view}, owed));
    }
  }

  void judge_view(const Shown& shown) {
    bool gaps = false;
    for (std::size_t at = 0; at <= now_; ++at) {
      gaps = gaps || (events_[at].partly && history_.promises.loses_messages);
    }
    const auto is_own = [&](std::size_t w) { return events_[w].replica == shown.replica; };
    Ids owed = writes_that([&](std::size_t w) {
      const Guarantee id = is_own(w) ? Guarantee::kReadYourWrites : Guarantee::kMonotonicReads;
      return (!gaps || claimed(id)) && has(shown.replica, w, now_ + 1);
    });
    const Ids own = writes_that([&](std::size_t w) { return owed.contains(w) && is_own(w); });
    const Ids received = writes_that([&](std::size_t w) { return owed.contains(w) && !is_own(w); });
    expect(Guarantee::kReadYourWrites, reflects(shown, own));
    expect(Guarantee::kMonotonicReads, reflects(shown, reflects(shown, own) ? owed : received));
    for (std::size_t who = 0; now_ >= quiet() && who <= server_; ++who) {
      owed.merge(writes_that([&](std::size_t w) { return has(who, w, quiet()); }));
    }
    if (now_ >= quiet()) expect(Guarantee::kNoLostWrites, reflects(shown, owed));
    for (const Entry& entry : shown.view) judge_entry(shown, entry, owed);
    if (history_.shape == Shape::kList) judge_order(shown, owed);
    if (history_.shape == Shape::kSet && claimed(Guarantee::kAddWins)) judge_add_wins(shown, owed);
    const Ids evident = writes_that([&](std::size_t w) {
      const bool written = copies(shown.view, key_of(w)) > 0 ||
                           std::any_of(owed.begin(), owed.end(),
                                       [&](std::size_t o) { return key_of(o) == key_of(w); });
      return written && !events_[w].refused && sources(shown, key_of(w), owed) == Ids{w};
    });
    if (claimed(Guarantee::kCausal)) expect(Guarantee::kCausal, reflects(shown, past_of(evident)));
    shows_[{now_, shown.replica}] = evident;
  }

  Ids past_of(const Ids& effects) const {
    Ids past;
    for (std::size_t w = now_ + 1; w-- > 0;) {
      if (!effects.contains(w) && !past.contains(w)) continue;
      past.merge(writes_that([&](std::size_t cause) { return has(events_[w].replica, cause, w); }));
    }
    return past;
  }

  void judge_entry(const Shown& shown, const Entry& entry, const Ids& owed) {
    const Ids leaving = writes_that(
        [&](std::size_t w) { return events_[w].act != Act::kDelete && events_[w].entry == entry; });
    const bool refused = !leaving.empty() && events_[*leaving.rbegin()].refused;
    expect(refused ? Guarantee::kOutcome : Guarantee::kIntegrity,
           !sources(shown, entry.key, {}).empty());
    const std::size_t count = copies(shown.view, entry.key);
    if (count == 1) return;
    const bool by_moves =
        history_.shape == Shape::kList && count <= sources(shown, entry.key, owed).size();
    expect(Guarantee::kNoDuplicates, by_moves);
    expect(Guarantee::kMoves, !by_moves || !claimed(Guarantee::kMoves));
  }

  /// The list as the author of `w` asked for it to be.
  View asked_for(std::size_t w) const {
    View list;
    for (std::size_t at = 0; at <= w; ++at) {
      const Event& event = events_[at];
      if (is_write(event.act) && event.replica == events_[w].replica) {
        std::erase(list, event.entry);
        const auto index = static_cast<std::ptrdiff_t>(std::min(event.at, list.size()));
        if (places(event.act)) list.insert(list.begin() + index, event.entry);
      }
      for (const Shown& shown : event.shows) {
        if (at < w && shown.replica == events_[w].replica) list = shown.view;
      }
    }
    return list;
  }

  static bool stands_before(const View& list, const Entry& first, const Entry& second) {
    return std::find(std::find(list.begin(), list.end(), first), list.end(), second) != list.end();
  }

  void judge_order(const Shown& shown, const Ids& owed) {
    Ids placings;
    for (const Entry& item : shown.view) {
      Ids possible = sources(shown, item.key, owed);
      if (possible.size() == 1 && copies(shown.view, item.key) == 1) placings.merge(possible);
    }
    for (const std::size_t w : placings) {
      const View asked = asked_for(w);
      for (const std::size_t other : placings) {
        if (other == w || events_[other].act != Act::kInsert) continue;
        const Entry& x = events_[w].entry;
        const Entry& y = events_[other].entry;
        expect(Guarantee::kOrder, stands_before(shown.view, x, y) ? !stands_before(asked, y, x)
                                                                  : !stands_before(asked, x, y));
      }
    }
  }

  void judge_add_wins(const Shown& shown, const Ids& owed) {
    for (const std::size_t add : owed) {
      if (events_[add].act != Act::kAdd || copies(shown.view, key_of(add)) > 0) continue;
      const Ids deletes = sources(shown, key_of(add), {});
      const auto knew = [&](std::size_t w) { return can_have(events_[w].replica, add, w); };
      expect(Guarantee::kAddWins,
             deletes.empty() || std::any_of(deletes.begin(), deletes.end(), knew));
    }
  }

  const History& history_;
  const std::vector<Event>& events_;
  std::size_t server_;
  std::size_t now_ = 0;
  std::map<std::pair<std::size_t, std::size_t>, Ids> shows_{};  // by event and replica
  std::map<Guarantee, std::size_t> breaks_{};
};

}  // namespace

std::map<Guarantee, std::size_t> literal_breaks(const History& history) {
  return Literal(history).breaks();
}

}  // namespace causalcheck::documents
