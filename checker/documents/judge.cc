#include "checker/documents/judge.h"

#include <algorithm>
#include <bitset>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "checker/documents/containers.h"
#include "checker/documents/edits.h"
#include "checker/documents/whole_views.h"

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
  Writes had{};     // before its latest sync
  Writes unseen{};  // own writes that no view has followed yet
  View list{};      // as last shown, with its own writes since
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

/// A view of a custom document, and its event.
struct Witness {
  const Shown* shown = nullptr;
  std::size_t event = 0;
};

/// Checks a flat list, set, map or counter, or a custom document.
class Judge {
 public:
  explicit Judge(const History& history, const Indexes& inner_writes = {})
      : history_(history), holders_(history.replicas.size() + 1), origins_(history.events.size()) {
    for (const Guarantee id : every<Guarantee>()) {
      if (applies(id)) report_.judged[id] = 0;
    }
    for (const std::size_t write : inner_writes) inner_.set(write);
  }

  Report run() && {
    for (; now_ < history_.events.size(); ++now_) {
      const Event& event = history_.events[now_];
      follow(event);
      for (const Shown& shown : event.shows) {
        if (history_.shape == Shape::kCustom) {
          judge_same_edits(shown);
          continue;
        }
        look_at_published(shown);
        look_at(shown);
      }
      if (event.is_complete()) compare(event.shows);
    }
    if (!quiet_) {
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
    if (history_.shape == Shape::kCustom) return id == Guarantee::kConvergence;
    if (id == Guarantee::kOutcome) return some([](const Event& e) { return e.refused; });
    if (id == Guarantee::kOrder) return list;
    if (id >= Guarantee::kReload) return false;  // compare_whole_views counts these
    if (history_.shape == Shape::kCounter &&
        (id == Guarantee::kNoDuplicates || id == Guarantee::kCausal)) {
      return false;
    }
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
      exchange(holder, event.peer ? holders_[*event.peer] : holders_.back(), event);
      if (!event.peer && event.is_complete()) holder.can_have &= ~refused_;
    } else if (event.act == Act::kQuiet) {
      quiet_ = true;
      Writes anywhere;
      for (const Holder& one : holders_) {
        surviving_ |= one.has & ~inner_;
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
    if (places(write.act)) {
      for (const Entry& entry : author.list) {
        if (entry.key != write.entry.key) origin.neighbours.push_back(number_of(entry.key));
      }
    }
    const std::size_t key = number_of(write.entry.key);
    writes_to_[key].push_back(now_);
    if (history_.shape == Shape::kList && !inner_[now_]) {
      apply_write(write, author.list, Shape::kList);
    }
    author.own.set(now_);
    author.can_have.set(now_);
    if (write.during_sync) author.unseen.set(now_);
    if (!write.failed) (write.refused ? refused_ : author.has).set(now_);
  }

  void exchange(Holder& one, Holder& other, const Event& sync) {
    one.had = one.has;
    other.had = other.has;
    const Writes reach = (one.can_have | other.can_have) & ~refused_;
    one.can_have |= reach;
    other.can_have |= reach;
    if (sync.is_complete()) one.has = other.has |= one.has;
    gaps_ = gaps_ || (sync.partly && history_.promises.loses_messages);
  }

  bool leaves_what_is_shown(std::size_t write, std::size_t key) const {
    const Entry* const shown = sights_[key].entry;
    if (event_at(write).act == Act::kDelete) return shown == nullptr;
    if (shown == nullptr) return false;
    if (inner_[write]) return shown->container.has_value();
    const Entry& written = event_at(write).entry;
    return shown->value == written.value && shown->container == written.container;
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
    const auto is_inner = [&](std::size_t write) { return inner_[write]; };
    if (!std::all_of(found.begin(), found.end(), is_inner)) std::erase_if(found, is_inner);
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
    Finding& finding =
        report_.findings.emplace_back(Finding{id, now_, viewer_, *keys_[key], write});
    finding.published = published_;
    return &finding;
  }

  void take_sights(const View& view) {
    sights_.assign(keys_.size() + view.size(), {});
    for (std::size_t index = 0; index < view.size(); ++index) {
      Sight& sight = sights_[number_of(view[index].key)];
      sight = {&view[index], index, sight.count + 1};
    }
  }

  /// What the replica had before a sync has to show all through it. Where messages can be lost
  /// they can also come in any order, so that takes the claim.
  void look_at_published(const Shown& shown) {
    viewer_ = shown.replica;
    const Holder& holder = holders_[viewer_];
    const auto owed = [&](Guarantee id, const Writes& writes) {
      const bool is_owed = !history_.promises.loses_messages || claims(id);
      return is_owed ? writes & holder.had & ~holder.unseen & ~inner_ : Writes();
    };
    for (std::size_t number = 0; number < shown.published.size(); ++number) {
      published_ = number;
      const Writes own = owed(Guarantee::kReadYourWrites, holder.own);
      const Writes others = owed(Guarantee::kMonotonicReads, ~holder.own);
      if (history_.shape == Shape::kCounter) {
        judge_counter(counter_of(shown.published[number]), own, others);
        continue;
      }
      take_sights(shown.published[number]);
      expect_reflected(Guarantee::kReadYourWrites, own);
      expect_reflected(Guarantee::kMonotonicReads, others);
    }
    published_.reset();
  }

  void look_at(const Shown& shown) {
    viewer_ = shown.replica;
    Holder& holder = holders_[viewer_];
    holder.unseen.reset();
    const Writes has = holder.has & ~inner_;
    const Writes own = owes(Guarantee::kReadYourWrites) ? has & holder.own : Writes();
    const Writes others = owes(Guarantee::kMonotonicReads) ? has & ~holder.own : Writes();
    const Writes owed = own | others | surviving_;
    if (history_.shape == Shape::kCounter)
      return judge_counter(counter_of(shown.view), own, others);
    if (history_.shape == Shape::kList) holder.list = shown.view;
    take_sights(shown.view);
    judge_entries(shown.view, owed);
    expect_reflected(Guarantee::kReadYourWrites, own);
    expect_reflected(Guarantee::kMonotonicReads, others);
    // Each of several sources may have been replaced by a write of another kind.
    if (others.any() && !first_unreflected(own)) {
      if (const auto key = first_unreflected(own | others)) {
        found(Guarantee::kMonotonicReads, *key, missed_write(*key, others));
      }
    }
    if (quiet_) expect_reflected(Guarantee::kNoLostWrites, owed);
    if (history_.shape == Shape::kList) judge_order(owed);
    const Indexes evident = evident_writes(owed);
    if (claims(Guarantee::kCausal)) judge_causal(evident);
    if (report_.judged.contains(Guarantee::kAddWins)) judge_add_wins(owed);
    for (const std::size_t write : evident) holder.has.set(write);
  }

  /// That the same edits always give the same view, wherever it is certain which ones it has.
  void judge_same_edits(const Shown& shown) {
    if (may_follow_quiet(event_at(now_).act)) return;  // compare_whole_views checks those
    const Holder& holder = holders_[shown.replica];
    const Writes has = holder.has | surviving_;
    if (has != holder.can_have) return;
    const auto [first, is_new] = witnesses_.try_emplace(has, Witness{&shown, now_});
    if (is_new) return;
    ++report_.judged[Guarantee::kConvergence];
    const Witness& witness = first->second;
    if (shown.view == witness.shown->view) return;
    add_finding(report_, {.guarantee = Guarantee::kConvergence,
                          .event = now_,
                          .replica = shown.replica,
                          .key = text_of(shown.view),
                          .other_replica = witness.shown->replica,
                          .earlier = witness.event});
  }

  /// That `value` lies between the least and the greatest sum of `owed` and of any other increments
  /// that the replica can have.
  bool expect_sum(Guarantee id, std::int64_t value, const Writes& owed) {
    std::int64_t low = 0;
    std::int64_t high = 0;
    for (std::size_t write = 0; write <= now_; ++write) {
      if (!holders_[viewer_].can_have[write]) continue;
      const std::int64_t by = event_at(write).by;
      if (owed[write] || by < 0) low += by;
      if (owed[write] || by > 0) high += by;
    }
    ++report_.judged[id];
    if (value >= low && value <= high) return true;
    std::string expected = std::to_string(low);
    if (high > low) expected += " to " + std::to_string(high);
    add_finding(report_, {.guarantee = id,
                          .event = now_,
                          .replica = viewer_,
                          .key = std::to_string(value),
                          .expected = expected,
                          .published = published_});
    return false;
  }

  /// A sum does not tell which increment is wrong, so only the weakest guarantee is blamed.
  void judge_counter(std::int64_t value, const Writes& own, const Writes& others) {
    if (!expect_sum(Guarantee::kIntegrity, value, {})) return;
    if (own.any() && !expect_sum(Guarantee::kReadYourWrites, value, own)) return;
    if (others.any() && !expect_sum(Guarantee::kMonotonicReads, value, own | others)) return;
    if (surviving_.any()) expect_sum(Guarantee::kNoLostWrites, value, surviving_);
  }

  /// That all that is shown was written, and is shown once.
  void judge_entries(const View& view, const Writes& owed) {
    if ((refused_ & ~holders_[viewer_].can_have).any()) ++report_.judged[Guarantee::kOutcome];
    if (view.empty()) return;
    ++report_.judged[Guarantee::kIntegrity];
    ++report_.judged[Guarantee::kNoDuplicates];
    for (std::size_t key = 0; key < keys_.size(); ++key) {
      if (sights_[key].count == 0) continue;
      if (sources(key, {}).empty()) accuse_of_showing(key);
      const bool can_move = history_.shape == Shape::kList && !sights_[key].entry->container;
      const std::size_t copies = can_move ? sources(key, owed).size() : 1;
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
    for (const std::size_t write : evident) past |= origins_[write].past & ~inner_;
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
      if (possible.size() == 1 && !inner_[possible.front()]) placed_by[key] = possible.front();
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
      add_finding(report_, {.guarantee = Guarantee::kConvergence,
                            .event = now_,
                            .replica = shown.replica,
                            .key = first_difference(shown.view, first).key,
                            .other_replica = shows.front().replica});
    }
  }

  const History& history_;
  std::vector<Holder> holders_;  // the last one is the server
  std::vector<Origin> origins_;
  std::unordered_map<std::string_view, std::size_t> numbers_{};
  std::vector<const std::string*> keys_{};
  std::vector<Indexes> writes_to_{};
  Writes refused_{};
  Writes inner_{};  // ContainerHistory::inner_writes: never owed
  bool quiet_ = false;
  Writes surviving_{};  // once all is quiet: what somebody still had
  bool gaps_ = false;   // single messages may have been lost
  std::size_t now_ = 0;
  std::size_t viewer_ = 0;
  std::optional<std::size_t> published_{};  // of the view that is being checked
  std::vector<Sight> sights_{};
  std::unordered_map<Writes, Witness> witnesses_{};  // the first view with these edits
  Report report_{};
};

/// Checks each container of a text or a nested document by itself.
Report judge_containers(const History& history) {
  Report whole;
  for_each_container(history, [&](const ContainerHistory& part) {
    Report report = Judge(part.history, part.inner_writes).run();
    if (part.path.empty()) whole = {report.verdict, report.why, report.judged};
    for (const auto& [id, times] : report.judged) {
      if (!part.path.empty() && times > 0) whole.judged[id] += times;
    }
    for (Finding& finding : report.findings) {
      finding.path = part.path;
      finding.event = part.origins[finding.event];
      if (finding.write) finding.write = part.origins[*finding.write];
      if (finding.through) finding.through = part.origins[*finding.through];
      add_finding(whole, std::move(finding));
    }
  });
  return whole;
}

}  // namespace

const Finding* Report::finding_of(Guarantee id) const {
  for (const Finding& finding : findings) {
    if (finding.guarantee == id) return &finding;
  }
  return nullptr;
}

Report judge(const History& history) {
  const bool flat = history.shape != Shape::kText && history.shape != Shape::kNested;
  Report report = flat ? Judge(history).run() : judge_containers(history);
  compare_whole_views(history, report);
  if (!report.findings.empty()) {
    report.verdict = Verdict::kBreaks;
    report.why.clear();
  }
  return report;
}

}  // namespace causalcheck::documents
