// The session guarantees (Terry et al. 1994) and causal consistency, over the accesses of a table.
//
// The check follows the recorded order. Each session keeps a log of the writes that happened before
// its next call, one log for each scope. The past of a write is a prefix of its author's log, and a
// read of that write appends the prefix to the reader's log. The guarantees differ only in which
// entries the session must reflect. Such an entry makes the older versions of its key stale, and a
// read is wrong if every write that it may show is stale.
//
// A read may fit several writes, as `has` does. It then depends only on what they all depend on, so
// ambiguity can hide a violation and never makes one.
//
// A session passes over each entry of another one once, and a read looks at a bounded number of
// writes, so the time is about linear in the accesses.
#include <algorithm>
#include <limits>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "checker/model/models.h"
#include "checker/model/replicas.h"
#include "checker/model/version_index.h"

namespace causalcheck::model {
namespace {

class SessionOrder {
 public:
  SessionOrder(Guarantee id, const History& history, const Contract& contract,
               const Accesses& accesses)
      : id_(id),
        history_(history),
        calls_(history.api_calls),
        contract_(contract),
        accesses_(accesses),
        reads_of_key_(accesses.keys.size()),
        pasts_(accesses.writes.size()),
        session_of_(calls_.size()) {
    assign_scopes();
    if (contract.has_revisions) sort_by_revision();
  }

  Result check() && {
    std::vector<std::pair<Position, std::size_t>> events;
    events.reserve(2 * calls_.size());
    entries_.reserve(4 * calls_.size());
    for (std::size_t i = 1; i < calls_.size(); ++i) {
      events.emplace_back(calls_[i].start, i);
      if (calls_[i].reply.is_ok()) events.emplace_back(calls_[i].end, i);
    }
    // Sessions live in the process of a store in a folder, and end with it.
    for (const FaultWindow& fault : history_.faults) {
      if (contract_.is_in_folder && !fault.detail.empty()) events.emplace_back(fault.start, 0);
    }
    std::ranges::sort(events);
    for (const auto& [position, call] : events) {
      now_ = position;
      if (call == 0) {
        current_.clear();
      } else {
        position == calls_[call].start ? start(call) : finish(call);
      }
      if (result_.failure) break;
    }
    return std::move(result_);
  }

 private:
  static constexpr std::size_t kNone = std::numeric_limits<std::size_t>::max();
  // A read that fits so many writes depends on none of them.
  static constexpr std::size_t kSourcesMax = 32;

  /// How a session came to depend on a write.
  struct Entry {
    enum class How : std::uint8_t { kWrote, kRead, kInherited };
    How how = How::kWrote;
    std::size_t write = 0;
    std::size_t call = 0;        // of this session
    std::size_t parent = kNone;  // the entry of another session that it comes from
    std::size_t source = kNone;  // the write that `call` read; none for a token
  };
  /// What one session knows of one write.
  struct Known {
    std::size_t entry = kNone;  // its first one
    bool was_read = false;
    bool is_reflected = false;
    bool has_whole_call = false;    // the other writes of its atomic call were added with it
    std::size_t stale_by = kNone;   // an entry
    std::size_t hidden_by = kNone;  // an entry that read a sibling instead of it
  };
  /// What one session knows of one key.
  struct KeyView {
    std::vector<std::size_t> writes{};  // in the order of their first entries
    /// Of each session's `writes`, and of `by_revision_`, how many are stale here.
    std::map<std::size_t, std::size_t> outdated{};
    std::size_t revisions_outdated = 0;
    std::size_t last_read = kNone;  // an entry
    Position stale_from = kNever;   // since when some version is stale
    Position chain_from = kNever;   // since when a chain waits for the read that completes it
  };
  struct Log {
    std::vector<std::size_t> entries{};
    std::map<std::size_t, std::size_t> merged{};  // of each other session's log, how many entries
    std::map<std::size_t, std::size_t> taken{};   // the same, through tokens
  };
  struct Session {
    std::vector<Known> known{};
    std::vector<KeyView> keys{};
    StaleSlots stale;
    std::map<std::size_t, Log> logs{};  // by scope
  };
  /// The entries of `session` below the index `until`.
  struct Past {
    std::size_t session = 0;
    std::size_t until = 0;
  };
  using How = Entry::How;

  void assign_scopes() {
    const bool is_of_one_key = id_ == Guarantee::kReadYourWrites ||
                               id_ == Guarantee::kMonotonicReads ||
                               contract_.scope == Contract::OrderScope::kKey;
    std::map<Datum, std::size_t> spaces;
    for (const AccessedKey& key : accesses_.keys) {
      const Datum space = contract_.scope == Contract::OrderScope::kAll ? Datum() : key.space;
      scope_of_.push_back(is_of_one_key ? scope_of_.size()
                                        : spaces.try_emplace(space, spaces.size()).first->second);
    }
  }

  void sort_by_revision() {
    for (const AccessedKey& key : accesses_.keys) {
      std::vector<std::size_t>& writes = by_revision_.emplace_back(key.writes);
      std::erase_if(writes, [this](std::size_t i) { return !call_of(i).reply.revision; });
      std::ranges::sort(writes, {}, [this](std::size_t i) { return call_of(i).reply.revision; });
    }
  }

  [[nodiscard]] const ApiCall& call_of(std::size_t i) const { return calls_[write_at(i).call]; }
  [[nodiscard]] bool has_begun(std::size_t write) const { return call_of(write).start <= now_; }
  [[nodiscard]] const KeyWrite& write_at(std::size_t i) const { return accesses_.writes[i]; }
  [[nodiscard]] Session& session(std::size_t call) { return sessions_[session_of_[call]]; }

  void start(std::size_t call) {
    const bool reopens = calls_[call].invocation.verb == ApiVerb::kReopen;
    if (reopens && !contract_.has_tokens) current_.clear();
    const auto [found, is_new] = current_.try_emplace(calls_[call].client, sessions_.size());
    if (is_new) {
      sessions_.push_back({std::vector<Known>(accesses_.writes.size()),
                           std::vector<KeyView>(accesses_.keys.size()),
                           StaleSlots(index_.writes().size())});
    }
    session_of_[call] = found->second;
    fix_pasts(call);
  }

  void fix_pasts(std::size_t call) {
    for (const std::size_t write : accesses_.calls[call].writes) {
      pasts_[write] = {session_of_[call], entries_.size()};
    }
  }

  void finish(std::size_t call) {
    const CallAccesses& made = accesses_.calls[call];
    const ApiVerb verb = calls_[call].invocation.verb;
    if (verb == ApiVerb::kReconnect && calls_[call].reply.result.is_true()) take_token(call);
    if (made.as_of == 0 && !contract_.notifications_are_reads) return;
    if (made.count) check_count(call, *made.count);
    for (const KeyRead& read : made.reads) ++reads_of_key_[read.key];
    for (const KeyRead& read : made.reads) {
      const std::vector<std::size_t> sources = check_read(call, read, limit_of(call));
      if (made.observes && !sources.empty() && sources.size() < kSourcesMax) observe(call, sources);
    }
    for (const KeyRead& read : made.reads) reads_of_key_[read.key] = 0;
    if (id_ == Guarantee::kCausal && is_one_view(call)) {
      for (const KeyRead& read : made.reads) static_cast<void>(check_read(call, read, kNever));
    }
    if (row_of(verb).reach == ApiReach::kKey) fix_pasts(call);
    for (const std::size_t write : made.writes) {
      if (write_at(write).is_certain) add({How::kWrote, write, call}, reflects(How::kWrote));
    }
  }

  /// Whether the reads of `call` are of one moment, so that each must reflect the others.
  [[nodiscard]] bool is_one_view(std::size_t call) const {
    const CallAccesses& made = accesses_.calls[call];
    return made.as_of == call && made.reads.size() > 1 &&
           contract_.declares_atomic(calls_[call].invocation.verb);
  }

  /// The versions that were stale before this position are wrong in `call`.
  [[nodiscard]] Position limit_of(std::size_t call) const {
    const std::size_t as_of = accesses_.calls[call].as_of;
    return session_of_[as_of] == session_of_[call] ? calls_[as_of].start : 0;
  }

  /// Up to `most` writes that `read` may show and that were not stale before `limit`.
  [[nodiscard]] std::vector<std::size_t> fresh_sources(std::size_t call, const KeyRead& read,
                                                       Position limit, std::size_t most) {
    const StaleSlots& stale = session(call).stale;
    std::vector<std::size_t> sources;
    for (const auto [begin, end] : index_.lists_for(read)) {
      for (std::size_t slot = begin; slot < end && sources.size() < most; ++slot) {
        slot = stale.next_fresh(slot, limit);
        if (slot >= end || !has_begun(index_.writes()[slot])) break;
        const KeyWrite& write = write_at(index_.writes()[slot]);
        if (write.call != call && read.may_show(write)) sources.push_back(index_.writes()[slot]);
      }
    }
    return sources;
  }

  /// Those of `writes`, which are in the order of their starts, that have begun.
  [[nodiscard]] std::span<const std::size_t> begun(std::span<const std::size_t> writes) const {
    return {writes.begin(),
            std::ranges::partition_point(writes, [this](std::size_t i) { return has_begun(i); })};
  }

  [[nodiscard]] std::pair<std::size_t, std::size_t> rank_of(std::size_t write) const {
    return {write_at(write).call, write};
  }

  /// The last write that `read` may show, stale or not.
  [[nodiscard]] std::optional<std::size_t> last_source(std::size_t call,
                                                       const KeyRead& read) const {
    std::optional<std::size_t> last;
    for (const auto [begin, end] : index_.lists_for(read)) {
      const auto writes = begun(std::span(index_.writes()).subspan(begin, end - begin));
      const auto found = std::find_if(writes.rbegin(), writes.rend(), [&](std::size_t i) {
        return write_at(i).call != call && read.may_show(write_at(i));
      });
      if (found != writes.rend() && (!last || rank_of(*last) < rank_of(*found))) last = *found;
    }
    return last;
  }

  /// Returns the writes that `read` may show. The model reports a value that nobody wrote.
  std::vector<std::size_t> check_read(std::size_t call, const KeyRead& read, Position limit) {
    count_evidence(call, read.key, limit);
    std::vector<std::size_t> sources = fresh_sources(call, read, limit, kSourcesMax);
    if (const auto stale = sources.empty() ? last_source(call, read) : std::nullopt) {
      fail(call, *stale);
    }
    if (sources.size() == 1) check_sibling(call, sources.front(), limit);
    return sources;
  }

  void check_count(std::size_t call, const KeyCount& counted) {
    bool explains = false;
    const auto fit_of = [&](const KeyRead& read) {
      count_evidence(call, read.key, limit_of(call));
      if (!fresh_sources(call, read, limit_of(call), 1).empty()) return ReadFit{true};
      const std::optional<std::size_t> last = last_source(call, read);
      return ReadFit{false, last,
                     last && explains ? chain_to(session(call).known[*last].stale_by).size() : 0};
    };
    explains = write_behind_count(counted, accesses_, fit_of).has_value();
    if (!explains) return;
    if (const auto stale = write_behind_count(counted, accesses_, fit_of)) fail(call, *stale);
  }

  // A sibling that another one has hidden shows again only if a third write replaces that one
  // alone.
  void check_sibling(std::size_t call, std::size_t shown, Position limit) {
    std::size_t& hidden_by = session(call).known[shown].hidden_by;
    if (hidden_by == kNone || calls_[entries_[hidden_by].call].end >= limit) return;
    const std::size_t entry = std::exchange(hidden_by, kNone);
    const std::size_t hider = entries_[entry].write;
    const auto may_uncover = [&](std::size_t third) {
      if (third == shown || third == hider || happened_before(shown, third)) return false;
      return !write_at(third).is_certain ||
             (call_of(third).end > call_of(hider).start && !happened_before(third, hider));
    };
    const auto writes = begun(accesses_.keys[write_at(shown).key].writes);
    if (std::any_of(writes.rbegin(), writes.rend(), may_uncover)) return;
    make_stale(shown, entry);
    fail(call, shown);
  }

  // For `causal` only the read that completes a chain counts. The final reads complete none, since
  // they are repeated until everything has arrived.
  void count_evidence(std::size_t call, std::size_t key, Position limit) {
    KeyView& view = session(call).keys[key];
    if (view.stale_from >= limit) return;
    result_.decide(call);
    if (id_ == Guarantee::kCausal) {
      if (view.chain_from >= limit || call > settle_) return;
      view.chain_from = kNever;
    }
    if (std::exchange(last_decided_, call) != call) ++result_.checked;
  }

  /// Whether `entry` is the cause of a chain that spans its scope: another session's write, which
  /// this one knows of through another key. Inside one key, it is enough to have read it.
  [[nodiscard]] bool is_cause_of_chain(const Entry& entry) const {
    if (entry.source == kNone || pasts_[entry.write].session == session_of_[entry.call]) {
      return false;
    }
    return contract_.scope == Contract::OrderScope::kKey ||
           (entry.how == How::kInherited &&
            write_at(entry.source).key != write_at(entry.write).key);
  }

  [[nodiscard]] bool happened_before(std::size_t one, std::size_t other) const {
    const Past& past = pasts_[other];
    return past.until > 0 && sessions_[past.session].known[one].entry < past.until;
  }

  /// Makes the versions stale that are older than the write of `entry`.
  void outdate_older(std::size_t entry) {
    const std::size_t newer = entries_[entry].write;
    const std::size_t key = write_at(newer).key;
    KeyView& view = session(entries_[entry].call).keys[key];
    // `done` moves past the writes that no later call of this function has to look at.
    const auto outdate = [&](const std::vector<std::size_t>& writes, std::size_t& done,
                             const auto& is_older) {
      for (std::size_t i = done; i < writes.size() && is_older(writes[i]); ++i) {
        if (writes[i] == newer || !has_begun(writes[i])) continue;
        // A write without an answer may land again, so nothing replaces it.
        if (write_at(writes[i]).is_certain) make_stale(writes[i], entry);
        if (i == done) ++done;
      }
    };
    make_stale(accesses_.keys[key].writes.front(), entry);
    const std::size_t author = pasts_[newer].session;
    outdate(sessions_[author].keys[key].writes, view.outdated[author],
            [&](std::size_t i) { return happened_before(i, newer); });
    if (!contract_.has_revisions) return;
    outdate(by_revision_[key], view.revisions_outdated, [&](std::size_t i) {
      return call_of(i).reply.revision < call_of(newer).reply.revision;
    });
  }

  void observe(std::size_t call, const std::vector<std::size_t>& sources) {
    const std::size_t oldest =
        std::ranges::min(sources, {}, [this](std::size_t i) { return rank_of(i); });
    const auto follows = [&](std::size_t i) { return i == oldest || happened_before(oldest, i); };
    if (write_at(oldest).call == 0 || !std::ranges::all_of(sources, follows)) return;
    const bool is_exact = sources.size() == 1;
    if (!is_exact && !reflects(How::kRead)) return;
    inherit(call, oldest);
    const std::size_t entry = add({How::kRead, oldest, call, kNone, oldest}, reflects(How::kRead));
    if (id_ == Guarantee::kMonotonicReads && is_exact) forbid_return(call, entry);
    const std::size_t writer = write_at(oldest).call;
    if (id_ != Guarantee::kCausal || !is_exact) return;
    const ApiVerb verb = calls_[writer].invocation.verb;
    if (row_of(verb).reach != ApiReach::kKeys || !contract_.declares_atomic(verb)) return;
    if (session(call).known[oldest].has_whole_call) return;
    for (const std::size_t other : accesses_.calls[writer].writes) {
      if (scope_of_[write_at(other).key] != scope_of_[write_at(oldest).key]) continue;
      add({How::kRead, other, call, kNone, oldest}, true);
      session(call).known[other].has_whole_call = true;
    }
  }

  // A value that the session has seen replaced must not come back, even if the two are concurrent.
  void forbid_return(std::size_t call, std::size_t entry) {
    const CallAccesses& made = accesses_.calls[call];
    const std::size_t key = write_at(entries_[entry].write).key;
    if (made.as_of != call || reads_of_key_[key] > 1) return;
    const std::size_t last = std::exchange(session(call).keys[key].last_read, entry);
    if (last == kNone) return;
    const Entry& before = entries_[last];
    const KeyWrite& replaced = write_at(before.write);
    if (before.write == entries_[entry].write || calls_[before.call].end > calls_[call].start ||
        !replaced.is_certain || replaced.leaves != KeyWrite::Leaves::kValue) {
      return;
    }
    if (!contract_.has_siblings) return make_stale(before.write, entry);
    session(call).known[before.write].hidden_by = entry;
  }

  /// Whether the guarantee binds a session to what it came to know in this way.
  [[nodiscard]] bool reflects(How how) const {
    if (id_ == Guarantee::kCausal) return how != How::kWrote || contract_.reads_own_writes;
    return (id_ == Guarantee::kReadYourWrites && how == How::kWrote) ||
           (id_ == Guarantee::kMonotonicReads && how == How::kRead);
  }
  /// The same, for what the author of a write that it read came to know in this way.
  [[nodiscard]] bool reflects_of_author(How how) const {
    return id_ == Guarantee::kCausal ||
           (id_ == Guarantee::kMonotonicWrites && how == How::kWrote) ||
           (id_ == Guarantee::kWritesFollowReads && how == How::kRead);
  }

  void inherit(std::size_t call, std::size_t source) {
    const Past past = pasts_[source];
    if (past.session == session_of_[call]) return;
    const std::size_t scope = scope_of_[write_at(source).key];
    const std::vector<std::size_t>& theirs = sessions_[past.session].logs[scope].entries;
    std::size_t& next = session(call).logs[scope].merged[past.session];
    for (; next < theirs.size() && theirs[next] < past.until; ++next) {
      const Entry parent = entries_[theirs[next]];
      add({How::kInherited, parent.write, call, theirs[next], source},
          reflects_of_author(parent.how));
    }
  }

  // Whoever holds a token continues the session that it comes from.
  void take_token(std::size_t call) {
    const auto giver = std::ranges::find_if(current_, [&](const auto& one) {
      return client_label(one.first) == calls_[call].invocation.arguments.at(0).text();
    });
    if (giver == current_.end() || giver->second == session_of_[call]) return;
    for (const auto& [scope, log] : sessions_[giver->second].logs) {
      std::size_t& next = session(call).logs[scope].taken[giver->second];
      for (; next < log.entries.size(); ++next) {
        const std::size_t i = log.entries[next];
        const Entry parent = entries_[i];
        if (calls_[parent.call].end > calls_[call].start) break;
        add({parent.how, parent.write, call, i}, reflects(parent.how));
      }
    }
  }

  std::size_t add(const Entry& entry, bool must_reflect) {
    const std::size_t index = entries_.size();
    entries_.push_back(entry);
    Session& own = session(entry.call);
    Known& known = own.known[entry.write];
    const std::size_t key = write_at(entry.write).key;
    const bool is_first_read = entry.how == How::kRead && !std::exchange(known.was_read, true);
    if (known.entry == kNone || is_first_read) own.logs[scope_of_[key]].entries.push_back(index);
    if (known.entry == kNone) own.keys[key].writes.push_back(entry.write);
    known.entry = std::min(known.entry, index);
    if (!must_reflect || std::exchange(known.is_reflected, true)) return index;
    outdate_older(index);
    return index;
  }

  void make_stale(std::size_t write, std::size_t entry) {
    Session& own = session(entries_[entry].call);
    if (own.known[write].stale_by != kNone) return;
    own.known[write].stale_by = entry;
    for (const std::size_t slot : index_.slots_of(write)) own.stale.set(slot, now_);
    KeyView& view = own.keys[write_at(write).key];
    view.stale_from = std::min(view.stale_from, now_);
    if (is_cause_of_chain(entries_[entry])) view.chain_from = std::min(view.chain_from, now_);
  }

  /// The calls from the write of `entry` to the call that it belongs to.
  [[nodiscard]] std::vector<std::size_t> chain_to(std::size_t entry) const {
    std::vector<std::size_t> chain;
    for (; entry != kNone; entry = entries_[entry].parent) {
      chain.push_back(entries_[entry].call);
      if (entries_[entry].source != kNone) chain.push_back(write_at(entries_[entry].source).call);
    }
    std::ranges::reverse(chain);
    chain.erase(std::unique(chain.begin(), chain.end()), chain.end());
    return chain;
  }

  void fail(std::size_t call, std::size_t stale) {
    if (result_.failure) return;
    const std::size_t entry = session(call).known[stale].stale_by;
    const std::size_t newer = entries_[entry].write;
    const KeyWrite& missed = write_at(newer);
    Failure failure{.call = call, .chain = chain_to(entry)};
    if (failure.chain.back() != call) failure.chain.push_back(call);
    failure.mismatch.cause = missed.call;
    failure.mismatch.expected =
        key_text(accesses_.keys[missed.key]) +
        (missed.leaves == KeyWrite::Leaves::kValue     ? " to hold " + brief_text(missed.value)
         : missed.leaves == KeyWrite::Leaves::kNothing ? " to be deleted"
                                                       : " to be updated");
    // Why the version that was read is the older one.
    const std::size_t knower =
        happened_before(stale, newer) ? pasts_[newer].session : session_of_[call];
    failure.related = chain_to(sessions_[knower].known[stale].entry);
    if (write_at(stale).call != 0) failure.related.push_back(write_at(stale).call);
    result_.failure = std::move(failure);
  }

  const Guarantee id_;
  const History& history_;
  const std::vector<ApiCall>& calls_;
  const Contract& contract_;
  const Accesses& accesses_;
  const VersionIndex index_{accesses_};
  const std::size_t settle_ = settle_in(history_);
  std::vector<std::vector<std::size_t>> by_revision_{};  // the puts of each key
  std::vector<std::size_t> reads_of_key_;                // in the call that is being checked
  std::vector<std::size_t> scope_of_{};                  // by key
  std::vector<Past> pasts_;                              // by write
  std::vector<std::size_t> session_of_;                  // by call
  std::vector<Session> sessions_{};
  std::map<ClientId, std::size_t> current_{};  // the session of each client
  std::vector<Entry> entries_{};               // of all sessions, in the recorded order
  Position now_ = 0;
  std::size_t last_decided_ = 0;
  Result result_{};
};

}  // namespace

Result check_session_order(Guarantee id, const History& history, const Contract& contract,
                           const Accesses& accesses) {
  return SessionOrder(id, history, contract, accesses).check();
}

}  // namespace causalcheck::model
