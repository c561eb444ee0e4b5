#include "checker/model/log_order.h"

#include <algorithm>
#include <tuple>

#include "checker/model/models.h"
#include "checker/model/replicas.h"

namespace causalcheck::model {

LogOrder::LogOrder(const History& history, const Contract& contract,
                   const std::vector<LogTopic>& topics)
    : history_(history),
      calls_(history.api_calls),
      sees_latest_(contract.sees_latest()),
      is_causal_(is_claimed(history.declared, Guarantee::kCausal) &&
                 (contract.scope != Contract::OrderScope::kKey || sees_latest_)),
      settle_(settle_in(history)) {
  for (const LogTopic& topic : topics) {
    for (const LogRead& read : topic.reads) {
      std::vector<std::size_t>& commits = commits_shown_[read.call];
      for (const LogRow& row : read.rows) {
        if (row.record) commits.push_back(topic.records[*row.record].call);
      }
    }
  }
  if (is_causal_) find_pasts();
}

void LogOrder::find_pasts() {
  std::vector<std::tuple<Position, bool, std::size_t>> events;  // with whether it is a return
  std::size_t clients = 0;
  for (std::size_t i = 0; i < calls_.size(); ++i) {
    clients = std::max<std::size_t>(clients, calls_[i].client + 1);
    events.emplace_back(calls_[i].start, false, i);
    if (calls_[i].reply.is_ok()) events.emplace_back(calls_[i].end, true, i);
  }
  std::ranges::sort(events);
  std::vector clocks(clients, std::vector<Position>(clients));
  pasts_.assign(calls_.size(), std::vector<Position>(clients));
  for (const auto& [position, is_return, i] : events) {
    std::vector<Position>& clock = clocks[calls_[i].client];
    if (!is_return) {
      pasts_[i] = clock;
      continue;
    }
    if (const auto shown = commits_shown_.find(i); shown != commits_shown_.end()) {
      for (const std::size_t commit : shown->second)
        std::ranges::transform(clock, pasts_[commit], clock.begin(), std::ranges::max);
    }
    clock[calls_[i].client] = position;
  }
}

std::vector<Guarantee> LogOrder::promises_between(std::size_t witness, std::size_t later) const {
  using enum Guarantee;
  const ApiCall& first = calls_[witness];
  const ApiCall& second = calls_[later];
  const bool is_commit = commits_records(first.invocation.verb);
  std::vector<Guarantee> all;
  if (first.end >= second.start) return all;
  const auto add = [&](bool applies, Guarantee id) {
    if (applies && is_claimed(history_.declared, id)) all.push_back(id);
  };
  add(first.client == second.client, commits_records(second.invocation.verb)
                                         ? (is_commit ? kMonotonicWrites : kWritesFollowReads)
                                         : (is_commit ? kReadYourWrites : kMonotonicReads));
  add(is_causal_ && pasts_[later][first.client] >= first.end, kCausal);
  add(sees_latest_, kRealTime);
  add(is_final(later), kConvergence);
  if (all.empty() && sees_latest_) all.push_back(kModel);
  return all;
}

std::vector<std::size_t> LogOrder::chain(std::size_t commit, std::size_t read) const {
  std::map<std::size_t, std::size_t> next{{read, read}};
  std::vector<std::size_t> reached{read};
  for (std::size_t done = 0; done < reached.size() && !next.contains(commit); ++done) {
    const std::size_t to = reached[done];
    const auto link = [&](std::size_t from) {
      if (next.emplace(from, to).second) reached.push_back(from);
    };
    for (std::size_t from = to; from-- > 0;) {
      const ApiCall& call = calls_[from];
      if (call.client == calls_[to].client && call.reply.is_ok() && call.end < calls_[to].start &&
          (commits_records(call.invocation.verb) || commits_shown_.contains(from)))
        link(from);
    }
    if (const auto shown = commits_shown_.find(to); shown != commits_shown_.end())
      std::ranges::for_each(shown->second, link);
  }
  if (!next.contains(commit)) return {};
  std::vector<std::size_t> calls{commit};
  while (calls.back() != read) calls.push_back(next[calls.back()]);
  return calls;
}

}  // namespace causalcheck::model
