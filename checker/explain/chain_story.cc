#include "checker/explain/chain_story.h"

#include <algorithm>
#include <map>

#include "checker/explain/model_counterexample.h"

namespace causalcheck {
namespace {

std::string link_text(const ChainCall& from, const ChainCall& to) {
  if (from.client == to.client) return to.client + " then calls " + to.text;
  if (to.verb == ApiVerb::kReconnect) {
    return to.client + " connects with the session token of " + from.client;
  }
  if (returns_notifications(to.verb)) return to.client + " is notified of that write";
  return to.client + " sees that write in " + to.text;
}

bool is_linked(const Operation& from, const Operation& to) {
  if (from.is_drain()) return false;
  if (from.client == to.client) return from.outcome == Outcome::kOk && from.end < to.start;
  return from.is_write() && !to.is_write() && to.outcome == Outcome::kOk &&
         to.message != kNothing && from.message == to.message;
}

}  // namespace

std::string missed_cause_clause(const ChainCall& cause) {
  return "although " + cause.client + "'s " + cause.text + " happened before it";
}

std::vector<ChainCall> chain_of(const model::Failure& failure, const History& history) {
  std::vector<ChainCall> chain;
  for (const std::size_t i : failure.chain) {
    const ApiCall& call = history.api_calls[i];
    chain.push_back({client_label(call.client), invocation_text(call.invocation), call.start,
                     call.invocation.verb});
  }
  return chain;
}

std::vector<OperationIndex> chain_of(const Violation& violation, OperationIndex read,
                                     const History& history) {
  using enum Guarantee;
  constexpr std::size_t kOperationsMax = 5000;  // the search is quadratic
  const std::vector<Operation>& all = history.operations;
  const GuaranteeSet of_order{kMonotonicWrites, kWritesFollowReads, kFifo, kCausal};
  if (!of_order.contains(violation.guarantee) || all.size() > kOperationsMax) return {};
  const auto cause = std::ranges::find_if(violation.operations, [&](OperationIndex i) {
    return all[i].is_write() && all[i].topic == all[read].topic &&
           all[i].message != all[read].message;
  });
  if (cause == violation.operations.end() || all[read].is_drain()) return {};
  std::map<OperationIndex, OperationIndex> next{{read, read}};
  std::vector<OperationIndex> reached{read};
  for (std::size_t done = 0; done < reached.size() && !next.contains(*cause); ++done) {
    const OperationIndex to = reached[done];
    for (OperationIndex from = 0; from < all.size(); ++from) {
      if (is_linked(all[from], all[to]) && next.emplace(from, to).second) reached.push_back(from);
    }
  }
  if (!next.contains(*cause)) return {};
  std::vector<OperationIndex> chain{*cause};
  while (chain.back() != read) chain.push_back(next[chain.back()]);
  return chain;
}

void add_chain_story(const std::vector<ChainCall>& chain, Counterexample& made) {
  made.cycle = "  the cause: " + chain.front().client + "'s " + chain.front().text + '\n';
  for (std::size_t i = 1; i < chain.size(); ++i) {
    const ChainCall& from = chain[i - 1];
    const ChainCall& to = chain[i];
    const bool is_own = from.client == to.client;
    made.links.push_back(
        {from.start, to.start, is_own ? Principle::kClientOrder : Principle::kSendBeforeReceive});
    made.cycle +=
        std::string(is_own ? "  P1 client order:        " : "  P2 send before receive: ") +
        link_text(from, to) + '\n';
  }
  made.cycle += "  P3 observed order:      so " + chain.back().client +
                " must see the cause or a later write, and it sees an older state\n\n";
}

}  // namespace causalcheck
