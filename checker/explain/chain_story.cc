#include "checker/explain/chain_story.h"

#include "checker/explain/model_counterexample.h"

namespace causalcheck {
namespace {

std::string call_of_client(const ApiCall& call) {
  return client_label(call.client) + "'s " + invocation_text(call.invocation);
}

std::string link_text(const ApiCall& from, const ApiCall& to) {
  const std::string client = client_label(to.client);
  if (from.client == to.client) return client + " then calls " + invocation_text(to.invocation);
  if (to.invocation.verb == ApiVerb::kReconnect) {
    return client + " connects with the session token of " + client_label(from.client);
  }
  if (returns_notifications(to.invocation.verb)) return client + " is notified of that write";
  return client + " sees that write in " + invocation_text(to.invocation);
}

}  // namespace

std::string missed_cause_clause(const model::Failure& failure, const History& history) {
  const ApiCall& cause = history.api_calls[failure.chain.front()];
  return "although " + call_of_client(cause) + " happened before it";
}

void add_chain_story(const model::Failure& failure, const History& history, Counterexample& made) {
  const std::vector<ApiCall>& calls = history.api_calls;
  const ApiCall& cause = calls[failure.chain.front()];
  const ApiCall& read = calls[failure.call];
  made.cycle = "  the cause: " + call_of_client(cause) + '\n';
  for (std::size_t i = 1; i < failure.chain.size(); ++i) {
    const ApiCall& from = calls[failure.chain[i - 1]];
    const ApiCall& to = calls[failure.chain[i]];
    const bool is_own = from.client == to.client;
    made.links.push_back(
        {from.start, to.start, is_own ? Principle::kClientOrder : Principle::kSendBeforeReceive});
    made.cycle +=
        std::string(is_own ? "  P1 client order:        " : "  P2 send before receive: ") +
        link_text(from, to) + '\n';
  }
  made.cycle += "  P3 observed order:      so " + client_label(read.client) +
                " must see the cause or a later write, and it sees an older state\n\n";
}

}  // namespace causalcheck
