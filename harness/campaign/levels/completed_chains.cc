#include "harness/campaign/levels/completed_chains.h"

#include <algorithm>
#include <map>
#include <set>

#include "checker/model/table_offer.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/parsed_offers.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {

bool is_cascade_without_chain(const History& history, Scope scope) {
  struct CauseOfWrite {
    ClientId author = 0;
    TopicId topic = 0;
  };
  std::map<ClientId, TopicId> last_topic;  // in which the client wrote or found a value
  std::map<MessageId, CauseOfWrite> causes;
  std::map<ClientId, std::set<TopicId>> due;
  bool is_complete = false;
  for (const Operation& o : history.operations) {
    if (o.is_drain() || o.outcome != Outcome::kOk) continue;
    if (o.is_write()) {
      if (is_complete) return false;
      const TopicId before = last_topic.try_emplace(o.client, o.topic).first->second;
      if (scope == Scope::kTopic) {
        causes[o.message] = {o.client, o.topic};
      } else if (before != o.topic) {
        causes[o.message] = {o.client, before};
      }
    } else {
      is_complete = is_complete || due[o.client].contains(o.topic);
      const auto cause = causes.find(o.message);
      if (cause != causes.end() && cause->second.author != o.client) {
        due[o.client].insert(cause->second.topic);
      }
    }
    if (o.message != kNothing) last_topic[o.client] = o.topic;
  }
  return history.api_calls.empty();
}

void require_completed_chains(Backend& backend, const History& history, RunResult& result) {
  const Declaration& declared = history.declared;
  if (!is_claimed(declared, Guarantee::kCausal) || is_claimed(declared, Guarantee::kRealTime)) {
    return;
  }
  const TableOffer offer = offer_of(powers_of(backend).api);
  if (!offer.connects) return;
  const std::vector<Invocation> methods = methods_in(offer);
  for (const ApiVerb verb : {ApiVerb::kPut, ApiVerb::kGet}) {
    if (std::ranges::count(methods, verb, &Invocation::verb) == 0) return;
  }
  if (offer.contract.declares_scope) result.named.insert(Guarantee::kCausal);
  Judgement& causal = result.report[Guarantee::kCausal];
  if (!result.named.contains(Guarantee::kCausal) || causal.answer == Answer::kBreaks) return;
  if (causal.judged > 0 && !is_cascade_without_chain(history, declared.scope)) return;
  causal.answer = Answer::kNotApplicable;
  causal.judged = 0;
  causal.claimed = true;
  causal.why = "no client saw another's write in time to complete a causal chain";
}

}  // namespace causalcheck
