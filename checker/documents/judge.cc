#include "checker/documents/judge.h"

#include <algorithm>
#include <bitset>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace causalcheck::documents {
namespace {

/// Writes, by the indexes of their events.
using Writes = std::bitset<kEventsMax>;
using Indexes = std::vector<std::size_t>;

/// What is known of a replica, or of the server. `has` accuses, `can_have` excuses.
struct Holder {
  Writes has{};
  Writes can_have{};
  Writes stored{};
  Writes own{};
  const View* view = nullptr;
};

/// What the author of a write knew.
struct Origin {
  Writes had{};
  Writes past{};  // `had`, and so on back
  Writes can_have_had{};
  Indexes neighbours{};  // the other keys of its list, in order
};

/// What a view shows of one key.
struct Sight {
  const Entry* entry = nullptr;
  std::size_t index = 0;
  std::size_t count = 0;
};

class Judge {
 public:
  explicit Judge(const History& history)
      : history_(history), holders_(history.replicas.size() + 1), origins_(history.events.size()) {
    for (const Guarantee id : every<Guarantee>()) {
      if (applies(id)) report_.judged[id] = 0;
    }
  }

  Report run() && {
    for (; now_ < history_.events.size(); ++now_) {
      const Event& event = history_.events[now_];
      follow(event);
      for (const Shown& shown : event.shows) look_at(shown);
      if (!event.partly) compare(event.shows);
    }
    if (!report_.findings.empty()) {
      report_.verdict = Verdict::kBreaks;
    } else if (history_.events.empty() || history_.events.back().act != Act::kQuiet) {
      report_.why = "the history ends before the final sync, so replicas did not have to agree";
    } else if (surviving_.none()) {
      report_.why = "nothing was written that had to last";
    } else {
      report_.verdict = Verdict::kHolds;
    }
    return std::move(report_);
  }

 private:
  bool claims(Guarantee id) const { return history_.promises.claims.contains(id); }

  bool applies(Guarantee id) const {
    const bool list = history_.shape == Shape::kList;
    const auto some = [&](auto is) {
      return std::any_of(history_.events.begin(), history_.events.end(), is);
    };
    if (id == Guarantee::kOutcome) return some([](const Event& e) { return e.refused; });
    if (id == Guarantee::kOrder) return list;
    if (id == Guarantee::kCausal) return claims(id);
    if (id == Guarantee::kAddWins) return claims(id) && history_.shape == Shape::kSet;
    if (id == Guarantee::kMoves) return claims(id) && list;
    return true;
  }

  /// Whether a session guarantee is owed now.
  bool owes(Guarantee id) const { return !gaps_ || claims(id); }

  const Event& event_at(std::size_t index) const { return history_.events[index]; }

  std::size_t number_of(const std::string& key) {
    const auto [known, is_new] = numbers_.try_emplace(key, keys_.size());
    if (is_new) {
      keys_.push_back(&key);
      writes_to_.emplace_back();
    }
    return known->second;
  }

  void follow(const Event& event) {
    Holder& holder = holders_[event.replica];
    if (is_write(event.act)) {
      accept(event, holder);
    } else if (event.act == Act::kFlush || event.act == Act::kRestart) {
      holder.stored = holder.has;
    } else if (event.act == Act::kCrash) {
      // It may have stored more than it said, and may have forgotten a refusal.
      holder.has = holder.stored;
      holder.can_have |= holder.own;
    } else if (event.act == Act::kSync) {
      exchange(holder, event.peer ? holders_[*event.peer] : holders_.back(), event.partly);
      if (!event.peer && !event.partly) holder.can_have &= ~refused_;
    } else if (event.act == Act::kQuiet) {
      Writes anywhere;
      for (const Holder& one : holders_) {
        surviving_ |= one.has;
        anywhere |= one.can_have;
      }
      for (Holder& one : holders_) one.can_have = anywhere & ~refused_;
    }
  }

  void accept(const Event& write, Holder& author) {
    Origin& origin = origins_[now_];
    origin.had = origin.past = author.has;
    origin.can_have_had = author.can_have;
    for (std::size_t earlier = 0; earlier < now_; ++earlier) {
      if (author.has[earlier]) origin.past |= origins_[earlier].past;
    }
    if (places(write.act) && author.view != nullptr) {
      for (const Entry& entry : *author.view) {
        if (entry.key != write.entry.key) origin.neighbours.push_back(number_of(entry.key));
      }
    }
    const std::size_t key = number_of(write.entry.key);
    writes_to_[key].push_back(now_);
    author.own.set(now_);
    author.can_have.set(now_);
    (write.refused ? refused_ : author.has).set(now_);
  }

  void exchange(Holder& one, Holder& other, bool partly) {
    const Writes reach = (one.can_have | other.can_have) & ~refused_;
    one.can_have |= reach;
    other.can_have |= reach;
    if (!partly) one.has = other.has |= one.has;
    gaps_ = gaps_ || (partly && history_.promises.loses_messages);
  }

  bool leaves_what_is_shown(std::size_t write, std::size_t key) const {
    const Entry* const shown = sights_[key].entry;
    if (event_at(write).act == Act::kDelete) return shown == nullptr;
    return shown != nullptr && shown->value == event_at(write).entry.value;
  }

  /// The writes that can have left what is shown of `key`, and that none of `owed` replaced.
  Indexes sources(std::size_t key, const Writes& owed) const {
    Writes standing = holders_[viewer_].can_have;
    for (const std::size_t write : writes_to_[key]) {
      if (owed[write]) standing &= ~origins_[write].had;
    }
    Indexes found;
    for (const std::size_t write : writes_to_[key]) {
      if (standing[write] && leaves_what_is_shown(write, key)) found.push_back(write);
    }
    return found;
  }

  std::optional<std::size_t> last_of(std::size_t key, const Writes& writes) const {
    const Indexes& all = writes_to_[key];
    const auto last = std::find_if(all.rbegin(), all.rend(), [&](auto w) { return writes[w]; });
    return last == all.rend() ? std::nullopt : std::optional(*last);
  }

  /// The one of `owed` to name when `key` has no source: best one that replaced what is shown.
  std::optional<std::size_t> missed_write(std::size_t key, const Writes& owed) const {
    const Indexes shown = sources(key, {});
    for (const std::size_t write : writes_to_[key]) {
      if (!shown.empty() && owed[write] && origins_[write].had[shown.back()]) return write;
    }
    return last_of(key, owed);
  }

  /// Notes that the view breaks `id`. Null when it is not the first to do so.
  Finding* found(Guarantee id, std::size_t key, std::optional<std::size_t> write = {}) {
    if (report_.finding_of(id) != nullptr) return nullptr;
    return &report_.findings.emplace_back(Finding{id, now_, viewer_, *keys_[key], write});
  }

  void look_at(const Shown& shown) {
    viewer_ = shown.replica;
    Holder& holder = holders_[viewer_];
    holder.view = &shown.view;
    sights_.assign(keys_.size() + shown.view.size(), {});
    for (std::size_t index = 0; index < shown.view.size(); ++index) {
      Sight& sight = sights_[number_of(shown.view[index].key)];
      sight = {&shown.view[index], index, sight.count + 1};
    }
    const Writes own = owes(Guarantee::kReadYourWrites) ? holder.has & holder.own : Writes();
    const Writes others = owes(Guarantee::kMonotonicReads) ? holder.has & ~holder.own : Writes();
    const Writes owed = own | others | surviving_;
    judge_entries(owed);
    expect_reflected(Guarantee::kReadYourWrites, own);
    expect_reflected(Guarantee::kMonotonicReads, others);
    // Each of several sources may have been replaced by a write of another kind.
    if (others.any() && !first_unreflected(own)) {
      if (const auto key = first_unreflected(own | others)) {
        found(Guarantee::kMonotonicReads, *key, missed_write(*key, others));
      }
    }
    expect_reflected(Guarantee::kNoLostWrites, surviving_);
    if (history_.shape == Shape::kList) judge_order(owed);
    const Indexes evident = evident_writes(owed);
    if (claims(Guarantee::kCausal)) judge_causal(evident);
    if (report_.judged.contains(Guarantee::kAddWins)) judge_add_wins(owed);
    for (const std::size_t write : evident) holder.has.set(write);
  }

  /// That all that is shown was written, and is shown once.
  void judge_entries(const Writes& owed) {
    if ((refused_ & ~holders_[viewer_].can_have).any()) ++report_.judged[Guarantee::kOutcome];
    if (holders_[viewer_].view->empty()) return;
    ++report_.judged[Guarantee::kIntegrity];
    ++report_.judged[Guarantee::kNoDuplicates];
    for (std::size_t key = 0; key < keys_.size(); ++key) {
      if (sights_[key].count == 0) continue;
      if (sources(key, {}).empty()) accuse_of_showing(key);
      const std::size_t copies = history_.shape == Shape::kList ? sources(key, owed).size() : 1;
      const bool moves_at_stake = copies > 1 && claims(Guarantee::kMoves);
      if (moves_at_stake) ++report_.judged[Guarantee::kMoves];
      if (sights_[key].count == 1) continue;
      if (sights_[key].count > copies) {
        found(Guarantee::kNoDuplicates, key);
      } else {
        report_.doubled_by_moves = true;
        if (moves_at_stake) found(Guarantee::kMoves, key);
      }
    }
  }

  void accuse_of_showing(std::size_t key) {
    std::optional<std::size_t> source;
    for (const std::size_t write : writes_to_[key]) {
      if (leaves_what_is_shown(write, key)) source = write;
    }
    found(source && refused_[*source] ? Guarantee::kOutcome : Guarantee::kIntegrity, key, source);
  }

  std::optional<std::size_t> first_unreflected(const Writes& owed) const {
    for (std::size_t key = 0; key < keys_.size(); ++key) {
      if (last_of(key, owed) && sources(key, owed).empty()) return key;
    }
    return std::nullopt;
  }

  Finding* expect_reflected(Guarantee id, const Writes& owed) {
    if (owed.none()) return nullptr;
    ++report_.judged[id];
    const std::optional<std::size_t> key = first_unreflected(owed);
    return key ? found(id, *key, missed_write(*key, owed)) : nullptr;
  }

  /// The writes without which the view cannot be explained.
  Indexes evident_writes(const Writes& owed) const {
    Indexes evident;
    for (std::size_t key = 0; key < keys_.size(); ++key) {
      if (sights_[key].count == 0 && !last_of(key, owed)) continue;  // maybe no write yet
      const Indexes possible = sources(key, owed);
      if (possible.size() == 1 && !refused_[possible.front()]) evident.push_back(possible.front());
    }
    return evident;
  }

  void judge_causal(const Indexes& evident) {
    Writes past;
    for (const std::size_t write : evident) past |= origins_[write].past;
    Finding* const finding = expect_reflected(Guarantee::kCausal, past);
    if (finding == nullptr) return;
    for (const std::size_t write : evident) {
      if (origins_[write].past[*finding->write]) finding->through = write;
    }
  }

  void judge_add_wins(const Writes& owed) {
    for (std::size_t key = 0; key < keys_.size(); ++key) {
      Writes untouched = owed;
      bool deleted = false;
      for (const std::size_t write : writes_to_[key]) {
        if (event_at(write).act != Act::kDelete || !holders_[viewer_].can_have[write]) continue;
        untouched &= ~origins_[write].can_have_had;
        untouched.reset(write);
        deleted = true;
      }
      const std::optional<std::size_t> add = last_of(key, untouched);
      if (!add || !deleted) continue;
      ++report_.judged[Guarantee::kAddWins];
      if (sights_[key].count == 0) found(Guarantee::kAddWins, key, add);
    }
  }

  void judge_order(const Writes& owed) {
    // Of each item the one write that can have given it its place.
    std::vector<std::optional<std::size_t>> placed_by(keys_.size());
    for (std::size_t key = 0; key < keys_.size(); ++key) {
      if (sights_[key].count != 1) continue;
      const Indexes possible = sources(key, owed);
      if (possible.size() == 1) placed_by[key] = possible.front();
    }
    bool judged = false;
    for (std::size_t key = 0; key < keys_.size(); ++key) {
      if (!placed_by[key]) continue;
      const std::size_t write = *placed_by[key];
      const Indexes& neighbours = origins_[write].neighbours;
      for (std::size_t index = 0; index < neighbours.size(); ++index) {
        const std::size_t other = neighbours[index];
        if (!placed_by[other] || event_at(*placed_by[other]).act != Act::kInsert) continue;
        judged = true;
        const bool other_first = sights_[other].index < sights_[key].index;
        if (other_first == (index < event_at(write).at)) continue;
        Finding* const finding = found(Guarantee::kOrder, other_first ? other : key, write);
        if (finding != nullptr) finding->other_key = *keys_[other_first ? key : other];
      }
    }
    if (judged) ++report_.judged[Guarantee::kOrder];
  }

  void compare(const std::vector<Shown>& shows) {
    if (shows.size() < 2 || keys_.empty()) return;
    ++report_.judged[Guarantee::kConvergence];
    const View& first = shows.front().view;
    for (const Shown& shown : shows) {
      if (shown.view == first) continue;
      const auto [mine, theirs] =
          std::mismatch(shown.view.begin(), shown.view.end(), first.begin(), first.end());
      const bool lacks =
          theirs != first.end() && std::find(mine, shown.view.end(), *theirs) == shown.view.end();
      viewer_ = shown.replica;
      Finding* const finding =
          found(Guarantee::kConvergence, number_of((lacks ? theirs : mine)->key));
      if (finding != nullptr) finding->other_replica = shows.front().replica;
    }
  }

  const History& history_;
  std::vector<Holder> holders_;  // the last one is the server
  std::vector<Origin> origins_;
  std::unordered_map<std::string_view, std::size_t> numbers_{};
  std::vector<const std::string*> keys_{};
  std::vector<Indexes> writes_to_{};
  Writes refused_{};
  Writes surviving_{};  // once all is quiet: what somebody still had
  bool gaps_ = false;   // single messages may have been lost
  std::size_t now_ = 0;
  std::size_t viewer_ = 0;
  std::vector<Sight> sights_{};
  Report report_{};
};

}  // namespace

const Finding* Report::finding_of(Guarantee id) const {
  for (const Finding& finding : findings) {
    if (finding.guarantee == id) return &finding;
  }
  return nullptr;
}

Report judge(const History& history) { return Judge(history).run(); }

}  // namespace causalcheck::documents
