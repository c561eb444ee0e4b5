#include "checker/model/contract.h"

#include <algorithm>

namespace causalcheck::model {

bool Contract::declares_atomic(ApiVerb verb) const {
  return atomic.is_true() || atomic.lists(row_of(verb).name);
}

bool Contract::is_atomic(ApiVerb verb) const {
  const ApiVerbRow& row = row_of(verb);
  if (verb == ApiVerb::kTransact && is_serializable) return true;
  if (verb == ApiVerb::kCommit) return !atomic.is_false();
  if (row.opens_handle() || !row.is_listed) return false;
  if (declares_atomic(verb)) return true;
  if (!atomic.is_null() && row.group != ApiGroup::kPlain) return false;
  if (row.reach == ApiReach::kKey && (is_linearizable || (sees_latest() && atomic.is_null())))
    return true;
  if (!atomic.is_null()) return false;
  switch (verb) {
    case ApiVerb::kPutIf:
    case ApiVerb::kPutIfAbsent:
    case ApiVerb::kIncrement:
    case ApiVerb::kAppend:
    case ApiVerb::kCommitMany:
      return true;
    // Where reads may be stale, the level says how these behave.
    case ApiVerb::kBatch:
      return sees_latest();
    case ApiVerb::kTransact:
      return sees_latest() && !names_level_of_transactions;
    default:
      return false;
  }
}

bool Contract::checks_expiry(ApiVerb verb) const {
  return exact_expiry.is_true() || exact_expiry.lists(row_of(verb).name);
}

bool Contract::follows_eviction() const {
  return eviction != Eviction::kUndeclared && capacity && (is_owned || is_alone) &&
         is_one_session && reads_own_writes && !evicts && ttl_ms == 0;
}

Contract contract_of(const TableOffer& offer, const Declaration& declared) {
  Contract contract{offer.contract};
  contract.evicts = contract.says_it_evicts == true || (may_forget(declared) && !contract.capacity);
  contract.is_owned = offer.is_owned;
  contract.is_alone = offer.is_alone;
  contract.is_in_folder = offer.is_in_folder;
  contract.is_one_session = !offer.connects;
  contract.is_linearizable = is_claimed(declared, Guarantee::kRealTime);
  // Histories of version 0.1 only offer read-your-writes if `--claim` named anything else.
  contract.reads_own_writes = contract.is_linearizable ||
                              is_claimed(declared, Guarantee::kReadYourWrites) ||
                              (declared.offers.contains(Guarantee::kReadYourWrites) &&
                               !declared.waived.contains(Guarantee::kReadYourWrites));
  contract.is_strictly_serializable = is_claimed(declared, Guarantee::kStrictSerializable);
  contract.is_serializable = contract.is_strictly_serializable ||
                             is_claimed(declared, Guarantee::kSerializable) ||
                             is_claimed(declared, Guarantee::kStrongSessionSerializable);
  // The declaration has the contract's scope already, unless a flag has replaced it.
  if (contract.scope == Contract::OrderScope::kKey) contract.scope = Contract::OrderScope::kAll;
  if (declared.scope == Scope::kTopic) contract.scope = Contract::OrderScope::kKey;
  contract.is_serial = offer.is_synchronous || !offer.overlaps;
  contract.claims_isolation = std::ranges::any_of(all_guarantees(), [&](Guarantee id) {
    return is_isolation_level(id) && is_claimed(declared, id);
  });
  contract.names_level_of_transactions = std::ranges::any_of(all_guarantees(), [&](Guarantee id) {
    return is_of_transactions(id) && (declared.claims.contains(id) || declared.waived.contains(id));
  });
  contract.has_tokens = offer.takes_tokens == true;
  contract.has_revisions =
      slots_tell_order(declared) && declared.revisions != Revisions::kUntilDeleted;
  contract.notifications_are_reads =
      contract.watch.lists("readable") ||
      (is_claimed(declared, Guarantee::kCausal) && declared.scope == Scope::kAll);
  contract.may_lose_updates = !is_claimed(declared, Guarantee::kNoLostUpdates);
  return contract;
}

}  // namespace causalcheck::model
