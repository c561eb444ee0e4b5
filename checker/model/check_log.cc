// The model of a log: check_log of checker/model/models.h.
//
// Each record is unique, so no search is needed. All reads have to show parts of one sequence: a
// record keeps its offset and the record before it for as long as it lives. A read also has to show
// each record that it, or the commit of a record that it shows, must take account of (LogOrder),
// unless a trim, a truncation or a crash may have removed that record in between.
//
// One bug often breaks several rules, so only the failure with the most telling name is reported.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "checker/model/log_order.h"
#include "checker/model/log_topics.h"
#include "checker/model/models.h"
#include "checker/model/unsynced.h"

namespace causalcheck::model {
namespace log_check {
namespace {

using enum Guarantee;

std::string offset_text(double offset) { return Datum::of_number(offset).json(); }

/// The lower, the more telling. A wrong shape explains what else the reads lack.
int rank_of(Guarantee id) {
  return id == kNoLostWrites ? 0 : id == kModel ? 1 : 2 + static_cast<int>(id);
}

/// Why a call has to take account of a record.
struct Debt {
  Guarantee guarantee = kModel;
  std::size_t witness = 0;
};

class TopicCheck {
 public:
  TopicCheck(const History& history, const Contract& contract, const LogOrder& order,
             const LogTopic& topic, Result& result)
      : history_(history),
        calls_(history.api_calls),
        contract_(contract),
        order_(order),
        topic_(topic),
        records_(topic.records),
        result_(result) {}

  void check() {
    // A store that does not claim to detect corruption may lose any record to it.
    const auto damage = std::ranges::find(history_.faults, "corruption", &FaultWindow::kind);
    const bool may_lose =
        damage != history_.faults.end() && !is_claimed(history_.declared, kNoLostWrites);
    const Position intact_until = may_lose ? damage->start : kNever;
    for (const LogRead& read : topic_.reads) {
      if (!take_rows(read) || calls_[read.call].end > intact_until) continue;
      count(read);
      if (read.is_pushed && contract_.has_retention) continue;  // it may have fallen behind
      check_missing(read);
      // A copy of a record may stand anywhere behind the first.
      if (contract_.delivers_once) check_offsets(read);
      if (contract_.delivers_once || is_whole(read)) check_neighbours(read);
      if (!read.is_pushed) check_truncated(read);
    }
    for (const std::size_t read : topic_.offset_reads) {
      if (calls_[read].end < intact_until) check_committed_offset(read);
    }
  }

 private:
  void fail(Failure failure) {
    const auto place = [](const Failure& one) {
      return std::pair(rank_of(one.guarantee), one.call);
    };
    if (!result_.failure || place(failure) < place(*result_.failure))
      result_.failure = std::move(failure);
  }
  void fail(std::size_t call, std::string detail, std::optional<std::size_t> cause = {}) {
    fail({call, {{}, std::move(detail), cause}});
  }

  [[nodiscard]] std::string text_of(std::size_t record) const {
    return brief_text(records_[record].value);
  }

  /// Fills `shown_` with the records of `read`. False if one of them cannot be there.
  bool take_rows(const LogRead& read) {
    shown_.clear();
    is_shown_.assign(records_.size(), false);
    for (const LogRow& row : read.rows) {
      if (!row.record) {
        fail(read.call, "nobody has committed " + brief_text(row.value) + " to this topic");
        return false;
      }
      const std::size_t commit = records_[*row.record].call;
      const bool was_refused = calls_[commit].reply.status == ApiReply::Status::kRejected;
      if (was_refused || (is_shown_[*row.record] && contract_.delivers_once)) {
        fail(read.call, text_of(*row.record) + (was_refused ? " was refused" : " is there twice"),
             commit);
        return false;
      }
      if (!is_shown_[*row.record]) shown_.push_back(*row.record);
      is_shown_[*row.record] = true;
    }
    return true;
  }

  /// Whether `read` has to begin with the first record that the log ever had.
  [[nodiscard]] bool is_whole(const LogRead& read) const {
    return !read.from && !contract_.has_retention &&
           std::ranges::none_of(topic_.trims, [&](const OffsetCall& trim) {
             return calls_[trim.call].start < calls_[read.call].end;
           });
  }

  /// Whether `record` may lie before the start of `read`.
  [[nodiscard]] bool may_precede(const LogRecord& record, const LogRead& read) const {
    const auto is_below = [&](std::optional<double> bound) {
      return !record.offset || !bound || record.offset < bound;
    };
    if (read.from && is_below(read.from)) return true;
    const auto trims_it = [&](const OffsetCall& trim) {
      return calls_[trim.call].start < calls_[read.call].end && is_below(trim.offset);
    };
    if (!contract_.has_retention && std::ranges::none_of(topic_.trims, trims_it)) return false;
    if (shown_.empty()) return true;
    const LogRecord& first = records_[shown_.front()];
    if (record.offset && first.offset) return record.offset < first.offset;
    return !contract_.sees_latest() || !calls_[first.call].reply.is_ok() ||
           calls_[first.call].end > calls_[record.call].start;
  }

  /// The strongest reason why `later` has to find `record`, which nothing may remove before
  /// `until`.
  [[nodiscard]] std::optional<Debt> debt_of(const LogRecord& record, std::size_t later,
                                            Position until) const {
    std::optional<Debt> best;
    for (const std::size_t witness : record.witnesses) {
      // A replica may show a record long after it was removed.
      const bool is_current =
          contract_.sees_latest() && !returns_notifications(calls_[witness].invocation.verb);
      const Position since = calls_[is_current ? witness : record.call].start;
      if (std::ranges::any_of(record.removals, [&](const Removal& one) {
            return one.start <= until && one.end >= since;
          }))
        continue;
      const std::vector<Guarantee> promises = order_.promises_between(witness, later);
      if (!promises.empty() && (!best || promises.front() < best->guarantee))
        best = {promises.front(), witness};
    }
    return best;
  }

  /// Until when the commit of `record` can have taken effect, if `read` shows it.
  [[nodiscard]] Position landed_by(std::size_t record, const LogRead& read) const {
    const ApiCall& commit = calls_[records_[record].call];
    return commit.reply.is_ok() ? commit.end : calls_[read.call].end;
  }

  void check_missing(const LogRead& read) {
    const ApiCall& call = calls_[read.call];
    for (std::size_t i = 0; i < records_.size() && calls_[records_[i].call].start < call.end; ++i) {
      const LogRecord& record = records_[i];
      if (is_shown_[i] || may_precede(record, read)) continue;
      std::optional<Debt> debt =
          read.is_pushed ? std::nullopt : debt_of(record, read.call, call.end);
      for (const std::size_t later : shown_) {
        if (debt && debt->guarantee < kRealTime) break;
        if (records_[later].call <= record.call) continue;
        const auto other = debt_of(record, records_[later].call, landed_by(later, read));
        if (other && (!debt || other->guarantee < debt->guarantee)) debt = other;
      }
      if (debt) return fail_by_missing(read, i, *debt);
      if (call.reply.result["timed_out"].is_true() && history_.faults.empty() &&
          record.removals.empty() && calls_[record.call].reply.is_ok() &&
          calls_[record.call].end < call.start) {
        return fail(read.call, text_of(i) + " never came", record.call);
      }
    }
  }

  /// Whether the record is gone, and `read` not just stale.
  [[nodiscard]] bool is_lost(const LogRecord& record, const LogRead& read) const {
    const ApiCall& commit = calls_[record.call];
    const auto still_shows = [&](std::size_t i) { return calls_[i].end > calls_[read.call].start; };
    if (!commit.reply.is_ok() || read.is_pushed ||
        std::ranges::any_of(record.witnesses, still_shows))
      return false;
    const auto is_newer = [&](std::size_t i) {
      return records_[i].offset && record.offset ? records_[i].offset >= record.offset
                                                 : end_of(calls_[records_[i].call]) > commit.start;
    };
    return order_.is_final(read.call) || contract_.is_one_session ||
           (contract_.sees_latest() && (std::ranges::any_of(history_.faults, &restarts_store) ||
                                        std::ranges::any_of(shown_, is_newer)));
  }

  void fail_by_missing(const LogRead& read, std::size_t missing, const Debt& debt) {
    const LogRecord& record = records_[missing];
    Failure failure{read.call, {{}, text_of(missing) + " is missing", record.call}};
    failure.related = {debt.witness};
    failure.guarantee = debt.guarantee;
    if (is_lost(record, read) && is_claimed(history_.declared, kNoLostWrites)) {
      failure.guarantee = kNoLostWrites;
      failure.mismatch.detail = "the acknowledged record " + text_of(missing) + " is missing";
    } else if (debt.guarantee < kRealTime) {
      failure.chain = order_.chain(record.call, read.call);
    }
    fail(std::move(failure));
  }

  void check_offsets(const LogRead& read) {
    for (std::size_t i = 0; i < shown_.size(); ++i) {
      const LogRecord& record = records_[shown_[i]];
      if (!record.offset) continue;
      const std::string has = text_of(shown_[i]) + " has the offset " + offset_text(*record.offset);
      if (read.rows[i].offset.value_or(*record.offset) != record.offset)
        return fail(read.call, has + " in another call", record.call);
      if (read.from && record.offset < read.from) return fail(read.call, has, record.call);
      const std::optional<double> before = i == 0 ? std::nullopt : records_[shown_[i - 1]].offset;
      if (before && (contract_.offsets == Contract::Offsets::kDense ? *before + 1 != record.offset
                                                                    : before >= record.offset)) {
        return fail(read.call, has + ", and the record before it " + offset_text(*before),
                    record.call);
      }
    }
  }

  void check_neighbours(const LogRead& read) {
    for (std::size_t i = is_whole(read) ? 0 : 1; i < shown_.size(); ++i) {
      const auto before = i == 0 ? std::nullopt : std::optional(shown_[i - 1]);
      const auto [known, is_new] = predecessors_.try_emplace(shown_[i], before, read.call);
      if (is_new) check_place(read, i);
      if (const auto& [other, shown_by] = known->second; other != before) {
        const std::string place = other ? " follows " + text_of(*other) : " is the first";
        return fail({.call = read.call,
                     .mismatch = {{}, text_of(shown_[i]) + place + " in another read"},
                     .related = {shown_by}});
      }
    }
    if (!shown_.empty() && !read.is_pushed) check_batch(read, shown_.back(), std::nullopt);
  }

  /// Checks the row `place` against those before it.
  void check_place(const LogRead& read, std::size_t place) {
    const LogRecord& record = records_[shown_[place]];
    check_batch(read, place == 0 ? std::nullopt : std::optional(shown_[place - 1]), shown_[place]);
    for (std::size_t i = 0; i < place; ++i) {
      const LogRecord& ahead = records_[shown_[i]];
      if (shown_[i] < shown_[place]) continue;
      const std::optional<Debt> debt =
          ahead.call == record.call ? Debt{kModel, record.call} : debt_of(record, ahead.call, 0);
      if (!debt) continue;
      return fail({.call = read.call,
                   .mismatch = {{},
                                text_of(shown_[place]) + " was committed before " +
                                    text_of(shown_[i]) + ", and comes behind it",
                                record.call},
                   .related = {debt->witness, ahead.call},
                   .guarantee = debt->guarantee});
    }
  }

  /// `one` and `next` are neighbours. None stands for an end of the log.
  void check_batch(const LogRead& read, std::optional<std::size_t> one,
                   std::optional<std::size_t> next) {
    if (!contract_.is_atomic(ApiVerb::kCommitMany) || (one && next == *one + 1)) return;
    const bool lacks_rest =
        one && !records_[*one].is_last &&
        std::ranges::none_of(records_[*one + 1].removals, &Removal::is_truncation);
    if (!lacks_rest && !(next && records_[*next].place > 0)) return;
    const std::size_t torn = lacks_rest ? *one : *next;
    fail(read.call, "the batch of " + text_of(torn) + " is not whole", records_[torn].call);
  }

  [[nodiscard]] bool may_be_undone(std::size_t write, std::size_t before) const {
    return std::ranges::any_of(losses_, [&](const PossibleLoss& loss) {
      return loss.start <= calls_[before].end && std::ranges::binary_search(loss.calls, write);
    });
  }

  /// Whether `read` has to show the effect of `write`.
  [[nodiscard]] bool binds(std::size_t write, std::size_t read) const {
    const ApiCall& call = calls_[write];
    const bool is_own = contract_.reads_own_writes && call.client == calls_[read].client;
    return call.reply.is_ok() && call.end < calls_[read].start &&
           (contract_.sees_latest() || is_own) && !may_be_undone(write, read);
  }

  void check_truncated(const LogRead& read) {
    for (const auto& [cut, offset] : topic_.truncations) {
      if (!offset || !binds(cut, read.call)) continue;
      result_.decide(cut);
      for (const std::size_t i : shown_) {
        const LogRecord& record = records_[i];
        if (record.offset >= offset && calls_[record.witnesses.front()].end < calls_[cut].start)
          return fail(read.call, text_of(i) + " was cut off", cut);
      }
    }
  }

  // A store may ignore an offset that is lower than the committed one.
  void check_committed_offset(std::size_t read) {
    const Datum& got = calls_[read].reply.result;
    const auto replaces = [&](const OffsetCall& newer, Position older_end) {
      return binds(newer.call, read) && older_end < calls_[newer.call].start && newer.offset &&
             (!got.is_number() || got.number() < *newer.offset);
    };
    const auto replacement_of = [&](Position end) {
      return std::ranges::find_if(topic_.offset_commits,
                                  [&](const OffsetCall& newer) { return replaces(newer, end); });
    };
    std::optional<std::size_t> newer;
    const auto is_possible = [&](Position end) {
      const auto found = replacement_of(end);
      if (found != topic_.offset_commits.end()) newer = found->call;
      return found == topic_.offset_commits.end();
    };
    if (contract_.is_absent(got) && is_possible(0)) return;
    for (const auto& [write, offset] : topic_.offset_commits) {
      const ApiCall& call = calls_[write];
      if (call.start > calls_[read].end || !got.is_number() ||
          offset.value_or(got.number()) != got.number() ||
          !is_possible(call.reply.is_ok() ? call.end : kNever))
        continue;
      ++result_.checked;
      result_.decide(write);
      return result_.decide(read);
    }
    fail(read, newer ? "a later offset was committed" : "nobody has committed that offset", newer);
  }

  /// Counts what the last rows of `read` show to hold.
  void count(const LogRead& read) {
    constexpr std::size_t kRowsCounted = 4;
    if (shown_.empty()) return;
    ++result_.checked;
    ++result_.judged[kIntegrity];
    result_.decide(read.call);
    for (const std::size_t i : shown_) result_.decide(records_[i].call);
    for (const OffsetCall& trim : topic_.trims) {
      if (calls_[trim.call].end < calls_[read.call].start) result_.decide(trim.call);
    }
    std::set<Guarantee> judged;
    for (std::size_t i = shown_.size() - std::min(shown_.size(), kRowsCounted); i < shown_.size();
         ++i) {
      const LogRecord& record = records_[shown_[i]];
      for (const std::size_t witness : record.witnesses) {
        const std::vector<Guarantee> owed =
            read.is_pushed ? std::vector<Guarantee>() : order_.promises_between(witness, read.call);
        judged.insert_range(owed);
        if (witness == record.call && !owed.empty()) judged.insert(kNoLostWrites);
        if (i + 1 < shown_.size())
          judged.insert_range(order_.promises_between(witness, records_[shown_[i + 1]].call));
      }
    }
    if (judged.contains(kMonotonicWrites)) judged.insert(kFifo);
    for (const Guarantee id : judged) ++result_.judged[id];
  }

  const History& history_;
  const std::vector<ApiCall>& calls_;
  const Contract& contract_;
  const LogOrder& order_;
  const LogTopic& topic_;
  const std::vector<LogRecord>& records_;
  Result& result_;
  const std::vector<PossibleLoss> losses_ = possible_losses(history_, contract_);
  /// By record: the one before it, or none for the first, and the read that has shown that.
  std::map<std::size_t, std::pair<std::optional<std::size_t>, std::size_t>> predecessors_{};
  // Of the read that is being checked.
  std::vector<std::size_t> shown_{};
  std::vector<bool> is_shown_{};
};

}  // namespace
}  // namespace log_check

Result check_log(const History& history, const Contract& contract) {
  const std::vector<LogTopic> topics = topics_of_log(history, contract);
  const LogOrder order(history, contract, topics);
  Result result;
  for (const LogTopic& topic : topics) {
    result.is_undecided = result.is_undecided || topic.is_ambiguous;
    if (!topic.is_ambiguous) log_check::TopicCheck(history, contract, order, topic, result).check();
  }
  return result;
}

}  // namespace causalcheck::model
