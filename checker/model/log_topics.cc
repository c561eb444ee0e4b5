#include "checker/model/log_topics.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <utility>

#include "checker/model/models.h"
#include "checker/model/own_calls.h"
#include "checker/model/unsynced.h"

namespace causalcheck::model {
namespace log_topics {
namespace {

std::optional<double> number_in(const Datum& given) {
  return given.is_number() ? std::optional(given.number()) : std::nullopt;
}

class Sorter {
 public:
  Sorter(const History& history, const Contract& contract)
      : history_(history), calls_(history.api_calls), contract_(contract) {}

  std::vector<LogTopic> sort() && {
    // The harness may repeat a failed commit at the very end, to see that it works again.
    Position last_read = 0;
    for (const ApiCall& call : calls_) {
      if (call.reply.is_ok() && !row_of(call.invocation.verb).writes)
        last_read = std::max(last_read, call.end);
    }
    for (std::size_t i = 0; i < calls_.size() && calls_[i].start < last_read; ++i) {
      if (calls_[i].reply.status != ApiReply::Status::kSkipped) add(i);
    }
    const std::vector<PossibleLoss> losses = possible_losses(history_, contract_);
    std::vector<LogTopic> all;
    for (auto& [name, topic] : topics_) {
      match_rows(topic);
      add_removals(losses, topic);
      all.push_back(std::move(topic));
    }
    return all;
  }

 private:
  LogTopic& topic_of(const Invocation& call) {
    const Datum& name = call.arguments.at(0);
    return topics_.try_emplace(contract_.has_single_topic ? Datum() : name, name).first->second;
  }

  [[nodiscard]] std::optional<double> offset_of(const Invocation& call) const {
    const std::optional<std::uint32_t> handle = handle_behind(call.arguments.at(1));
    if (!handle) return number_in(call.arguments.at(1));
    const auto maker = makers_.find(*handle);
    return maker == makers_.end() ? std::nullopt : number_in(calls_[maker->second].reply.result);
  }

  [[nodiscard]] std::optional<double> told_offset(const Datum& given) const {
    return contract_.offsets == Contract::Offsets::kNone ? std::nullopt : number_in(given);
  }

  void add(std::size_t index) {
    using enum ApiVerb;
    const ApiCall& call = calls_[index];
    const Invocation& made = call.invocation;
    if (returns_notifications(made.verb) && call.reply.is_ok()) return add_pushed(index);
    if (!row_of(made.verb).is_on_log()) return;
    LogTopic& topic = topic_of(made);
    if (commits_records(made.verb)) return add_records(index, topic);
    if (row_of(made.verb).writes && call.reply.status != ApiReply::Status::kRejected) {
      (made.verb == kTrim       ? topic.trims
       : made.verb == kTruncate ? topic.truncations
                                : topic.offset_commits)
          .push_back({index, offset_of(made)});
    }
    if (!call.reply.is_ok()) return;
    if (made.verb == kSubscribe) subscriptions_[made.handle] = {&topic, {}};
    if (made.verb == kCommittedOffset) topic.offset_reads.push_back(index);
    if (made.verb != kRead && (made.verb != kReadFrom || !offset_of(made))) return;
    LogRead& read = topic.reads.emplace_back(index);
    if (made.verb == kReadFrom) read.from = offset_of(made);
    for (const Datum& row : call.reply.result.items()) {
      read.rows.push_back(row.is_list() ? LogRow{row.at(1), told_offset(row.at(0))} : LogRow{row});
    }
  }

  void add_records(std::size_t index, LogTopic& topic) const {
    const ApiCall& call = calls_[index];
    const Datum& given = call.invocation.arguments.at(1);
    const bool is_batch = call.invocation.verb == ApiVerb::kCommitMany;
    const std::vector<Datum> values = is_batch ? given.items() : std::vector{given};
    for (std::size_t place = 0; place < values.size(); ++place) {
      LogRecord& record =
          topic.records.emplace_back(index, place, place + 1 == values.size(), values[place]);
      if (!call.reply.is_ok()) continue;
      record.witnesses.push_back(index);
      const bool follows_first = contract_.offsets == Contract::Offsets::kDense &&
                                 contract_.is_atomic(ApiVerb::kCommitMany);
      if (told_offset(call.reply.result) && (place == 0 || follows_first))
        record.offset = call.reply.result.number() + static_cast<double>(place);
    }
  }

  void add_pushed(std::size_t index) {
    const auto found = subscriptions_.find(calls_[index].invocation.on.number());
    if (found == subscriptions_.end()) return;
    auto& [topic, rows] = found->second;
    if (calls_[index].reply.result["first"].number() != static_cast<double>(rows.size())) {
      subscriptions_.erase(found);  // a lost response has taken some of its records with it
      return;
    }
    for (const Datum& event : calls_[index].reply.result["events"].items()) {
      if (!event["late"].is_true())
        rows.push_back({event["value"], told_offset(event["revision"])});
    }
    topic->reads.push_back({.call = index, .rows = rows, .is_pushed = true});
  }

  void match_rows(LogTopic& topic) const {
    std::map<Datum, std::size_t> by_value;
    for (std::size_t i = 0; i < topic.records.size(); ++i)
      topic.is_ambiguous |= !by_value.emplace(topic.records[i].value, i).second;
    for (LogRead& read : topic.reads) {
      for (LogRow& row : read.rows) {
        const auto found = by_value.find(row.value);
        if (found == by_value.end()) continue;
        LogRecord& record = topic.records[found->second];
        if (calls_[record.call].start > calls_[read.call].end) continue;
        row.record = found->second;
        if (!record.offset) record.offset = row.offset;
        if (record.witnesses.empty() || record.witnesses.back() != read.call)
          record.witnesses.push_back(read.call);
      }
    }
  }

  void add_removals(const std::vector<PossibleLoss>& losses, LogTopic& topic) const {
    for (LogRecord& record : topic.records) {
      for (const PossibleLoss& loss : losses) {
        if (std::ranges::binary_search(loss.calls, record.call))
          record.removals.push_back({loss.start, loss.end});
      }
      for (const auto& [index, offset] : topic.truncations) {
        const ApiCall& cut = calls_[index];
        const Position end = cut.reply.is_ok() || is_settled_by_crash(cut, history_, contract_)
                                 ? end_of(cut)
                                 : kNever;
        if (end > calls_[record.call].start && !(offset && record.offset && record.offset < offset))
          record.removals.push_back({cut.start, end, true});
      }
    }
  }

  const History& history_;
  const std::vector<ApiCall>& calls_;
  const Contract& contract_;
  const std::map<std::uint32_t, std::size_t> makers_ = calls_by_handle(history_);
  std::map<Datum, LogTopic> topics_{};
  std::map<double, std::pair<LogTopic*, std::vector<LogRow>>> subscriptions_{};  // by handle
};

}  // namespace
}  // namespace log_topics

std::vector<LogTopic> topics_of_log(const History& history, const Contract& contract) {
  return log_topics::Sorter(history, contract).sort();
}

bool lacks_latest_record(const History& history, const Contract& contract) {
  const std::size_t last = history.api_calls.size() - 1;
  for (const LogTopic& topic : topics_of_log(history, contract)) {
    if (topic.reads.empty() || topic.reads.back().call != last) continue;
    for (const LogRecord& record : std::views::reverse(topic.records)) {
      if (history.api_calls[record.call].reply.is_ok()) return record.witnesses.back() != last;
    }
  }
  return false;
}

}  // namespace causalcheck::model
