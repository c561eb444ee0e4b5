#include "checker/model/contract.h"

namespace causalcheck::model {

bool Contract::declares_atomic(ApiVerb verb) const {
  return declared["atomic"].is_true() || declared["atomic"].lists(row_of(verb).name);
}

bool Contract::is_atomic(ApiVerb verb) const {
  const Datum& atomic = declared["atomic"];
  const ApiVerbRow& row = row_of(verb);
  if (verb == ApiVerb::kTransact && is_serializable) return true;
  if (verb == ApiVerb::kCommit) return !atomic.is_false();
  if (row.returns == 'h' || verb >= ApiVerb::kNext) return false;
  if (declares_atomic(verb)) return true;
  if (!atomic.is_null() && verb > ApiVerb::kHas) return false;
  if (is_linearizable) return row.reach == ApiReach::kKey;
  // These exist only to be atomic.
  return atomic.is_null() && (verb == ApiVerb::kPutIf || verb == ApiVerb::kPutIfAbsent ||
                              verb == ApiVerb::kIncrement || verb == ApiVerb::kAppend);
}

bool Contract::checks_expiry(ApiVerb verb) const {
  const Datum& exact = declared["exact_expiry"];
  return exact.is_true() || exact.lists(row_of(verb).name);
}

bool Contract::follows_eviction() const {
  return declared["eviction"].is_text() && capacity && (is_owned || is_alone) && is_one_session &&
         reads_own_writes && !evicts && ttl_ms == 0;
}

Contract contract_of(const Datum& offer, const Declaration& declared) {
  const Datum& given = offer["contract"];
  Contract contract{.declared = given,
                    .is_sorted = given["sorted"].is_true(),
                    .stores_null = given["stores_null"].is_true(),
                    .ttl_ms = given["ttl_ms"].number()};
  if (given["capacity"].is_number()) contract.capacity = given["capacity"].number();
  contract.evicts = given["evicts"].is_true() || (may_forget(declared) && !contract.capacity);
  if (given["cursors"] == "snapshot") contract.cursors = Contract::Cursors::kSnapshot;
  if (given["cursors"] == "live") contract.cursors = Contract::Cursors::kLive;
  if (given["updates_keep_ttl"].is_boolean()) {
    contract.updates_keep_ttl = given["updates_keep_ttl"].is_true();
  }
  contract.needs_sync = given["durability"] == "sync";
  contract.is_isolated = given["isolated"].is_true();
  contract.is_owned = offer["owned"].is_true();
  contract.is_alone = offer["alone"].is_true();
  contract.is_in_folder = offer["folder"].is_true();
  contract.is_one_session = !offer["connects"].is_true();
  // `--claim serializable` replaces the claims, and is not meant to weaken the model.
  contract.reads_own_writes = is_claimed(declared, Guarantee::kReadYourWrites) ||
                              (declared.offers.contains(Guarantee::kReadYourWrites) &&
                               !declared.waived.contains(Guarantee::kReadYourWrites));
  contract.is_linearizable = is_claimed(declared, Guarantee::kRealTime);
  contract.is_strictly_serializable = is_claimed(declared, Guarantee::kStrictSerializable);
  contract.is_serializable = contract.is_strictly_serializable ||
                             is_claimed(declared, Guarantee::kSerializable) ||
                             is_claimed(declared, Guarantee::kStrongSessionSerializable);
  if (given["scope"] == "namespace") contract.scope = Contract::OrderScope::kNamespace;
  if (declared.scope == Scope::kTopic) contract.scope = Contract::OrderScope::kKey;
  contract.has_tokens = offer["tokens"].is_true();
  contract.has_revisions =
      slots_tell_order(declared) && declared.revisions != Revisions::kUntilDeleted;
  contract.notifications_are_reads =
      given["watch"].lists("readable") ||
      (is_claimed(declared, Guarantee::kCausal) && declared.scope == Scope::kAll);
  contract.may_lose_updates = !is_claimed(declared, Guarantee::kNoLostUpdates);
  return contract;
}

}  // namespace causalcheck::model
