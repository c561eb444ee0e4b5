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
#include <algorithm>
#include <limits>
#include <map>
#include <utility>
#include <vector>

#include "checker/model/models.h"
#include "checker/model/replicas.h"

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
        pasts_(accesses.writes.size()),
        session_of_(calls_.size()) {
    assign_scopes();
  }

  Result check() && {
    std::vector<std::pair<Position, std::size_t>> events;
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
    Position stale_from = kNever;
    std::size_t stale_by = kNone;  // an entry
  };
  struct Log {
    std::vector<std::size_t> entries{};
    std::map<std::size_t, std::size_t> merged{};  // of each other session's log, how many entries
  };
  struct Session {
    std::vector<Known> known{};
    std::map<std::size_t, Log> logs{};               // by scope
    std::map<std::size_t, std::size_t> last_read{};  // by key, an entry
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

  [[nodiscard]] const KeyWrite& write_at(std::size_t i) const { return accesses_.writes[i]; }
  [[nodiscard]] Session& session(std::size_t call) { return sessions_[session_of_[call]]; }

  void start(std::size_t call) {
    const bool reopens = calls_[call].invocation.verb == ApiVerb::kReopen;
    if (reopens && !contract_.has_tokens) current_.clear();
    const auto [found, is_new] = current_.try_emplace(calls_[call].client, sessions_.size());
    if (is_new) sessions_.push_back({std::vector<Known>(accesses_.writes.size())});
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
    for (const KeyRead& read : made.reads) {
      const std::vector<std::size_t> sources = check_read(call, read, limit_of(call));
      if (made.observes && !sources.empty()) observe(call, sources);
    }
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

  /// Returns the writes that `read` may show. The model reports a value that nobody wrote.
  std::vector<std::size_t> check_read(std::size_t call, const KeyRead& read, Position limit) {
    std::vector<std::size_t> sources;
    std::size_t last_stale = kNone;
    for (const std::size_t write : accesses_.keys[read.key].writes) {
      if (calls_[write_at(write).call].start > now_) break;
      if (write_at(write).call == call) continue;
      const bool is_stale = session(call).known[write].stale_from < limit;
      if (is_stale) decide(call);
      if (!read.may_show(write_at(write))) continue;
      is_stale ? static_cast<void>(last_stale = write) : sources.push_back(write);
    }
    if (sources.empty() && last_stale != kNone) fail(call, last_stale);
    return sources;
  }

  void check_count(std::size_t call, const KeyCount& counted) {
    const auto stale =
        write_behind_count(counted, accesses_, now_, history_, [&](std::size_t write) {
          const bool is_stale = session(call).known[write].stale_from < limit_of(call);
          if (is_stale) decide(call);
          return !is_stale;
        });
    if (stale) fail(call, *stale);
  }

  void decide(std::size_t call) {
    if (std::exchange(last_decided_, call) != call) ++result_.checked;
    result_.decide(call);
  }

  [[nodiscard]] bool happened_before(std::size_t one, std::size_t other) const {
    const Past& past = pasts_[other];
    return past.until > 0 && sessions_[past.session].known[one].entry < past.until;
  }

  /// Of two writes of one key. One without an answer may land again, so nothing replaces it.
  [[nodiscard]] bool is_older(std::size_t one, std::size_t other) const {
    const KeyWrite& old = write_at(one);
    if (one == other || !old.is_certain) return false;
    if (old.call == 0 || happened_before(one, other)) return true;
    const std::optional<double>& before = calls_[old.call].reply.revision;
    const std::optional<double>& after = calls_[write_at(other).call].reply.revision;
    return contract_.has_revisions && before && after && *before < *after;
  }

  void observe(std::size_t call, const std::vector<std::size_t>& sources) {
    const std::size_t oldest = sources.front();
    const auto follows = [&](std::size_t other) { return happened_before(oldest, other); };
    if (write_at(oldest).call == 0 || !std::all_of(sources.begin() + 1, sources.end(), follows)) {
      return;
    }
    const bool is_exact = sources.size() == 1;
    if (!is_exact && !reflects(How::kRead)) return;
    inherit(call, oldest);
    const std::size_t entry = add({How::kRead, oldest, call, kNone, oldest}, reflects(How::kRead));
    if (id_ == Guarantee::kMonotonicReads && is_exact) forbid_return(call, entry);
    const std::size_t writer = write_at(oldest).call;
    if (id_ != Guarantee::kCausal || !is_exact) return;
    const ApiVerb verb = calls_[writer].invocation.verb;
    if (row_of(verb).reach != ApiReach::kKeys || !contract_.declares_atomic(verb)) return;
    for (const std::size_t sibling : accesses_.calls[writer].writes) {
      if (scope_of_[write_at(sibling).key] != scope_of_[write_at(oldest).key]) continue;
      add({How::kRead, sibling, call, kNone, oldest}, true);
    }
  }

  // A value that the session has seen replaced must not come back, even if the two are concurrent.
  void forbid_return(std::size_t call, std::size_t entry) {
    const CallAccesses& made = accesses_.calls[call];
    const std::size_t key = write_at(entries_[entry].write).key;
    if (made.as_of != call || std::ranges::count(made.reads, key, &KeyRead::key) > 1) return;
    std::size_t& last = session(call).last_read.try_emplace(key, entry).first->second;
    const Entry& before = entries_[std::exchange(last, entry)];
    const KeyWrite& replaced = write_at(before.write);
    if (before.write != entries_[entry].write && calls_[before.call].end < calls_[call].start &&
        replaced.is_certain && replaced.leaves == KeyWrite::Leaves::kValue) {
      make_stale(before.write, entry);
    }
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
      for (const std::size_t i : log.entries) {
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
    known.entry = std::min(known.entry, index);
    if (!must_reflect || std::exchange(known.is_reflected, true)) return index;
    for (const std::size_t other : accesses_.keys[key].writes) {
      if (calls_[write_at(other).call].start > now_) break;
      if (own.known[other].stale_by == kNone && is_older(other, entry.write)) {
        make_stale(other, index);
      }
    }
    return index;
  }

  void make_stale(std::size_t write, std::size_t entry) {
    Known& known = session(entries_[entry].call).known[write];
    if (known.stale_by != kNone) return;
    known.stale_from = now_;
    known.stale_by = entry;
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
  std::vector<std::size_t> scope_of_{};  // by key
  std::vector<Past> pasts_;              // by write
  std::vector<std::size_t> session_of_;  // by call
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
