#pragma once

#include "checker/model/table_offer.h"

namespace causalcheck::model {

/// What the store of one run promises beyond its verbs.
struct Contract : ContractTerms {
  // What follows from the adapter and from its claims.
  bool evicts = false;
  bool is_owned = false;
  bool is_in_folder = false;
  bool is_one_session = false;  // all clients call one object
  bool reads_own_writes = false;
  bool is_linearizable = false;
  bool is_serializable = false;
  bool is_strictly_serializable = false;
  bool is_alone = false;       // the store is not owned, but has shown no keys of others
  bool has_tokens = false;     // `connect` takes what `close` returned
  bool has_revisions = false;  // they order the puts of a key
  bool notifications_are_reads = false;
  bool is_serial = false;         // its adapter finishes each call before it takes the next
  bool claims_isolation = false;  // snapshot isolation or more
  bool names_level_of_transactions = false;  // it claims or waives one
  bool may_lose_updates = false;             // its level promises no atomicity between replicas

  /// Whether a read sees every write that has returned, so that a key has one current value.
  [[nodiscard]] bool sees_latest() const {
    return is_linearizable || (is_one_session && reads_own_writes);
  }
  /// Whether `verb` takes effect at one moment, whatever overlaps it, and whole or not at all.
  [[nodiscard]] bool is_atomic(ApiVerb verb) const;
  /// Whether the contract says so itself.
  [[nodiscard]] bool declares_atomic(ApiVerb verb) const;
  /// Whether the condition of `verb` is decided in one place, although reads may be stale.
  [[nodiscard]] bool is_atomic_across_replicas(ApiVerb verb) const {
    return !may_lose_updates &&
           (declares_atomic(verb) || (verb == ApiVerb::kPutIf && is_atomic(verb)));
  }
  /// Whether the user's own operations may miss earlier ones.
  [[nodiscard]] bool has_weak_operations() const {
    return !sees_latest() && (may_lose_updates || atomic.is_false());
  }
  /// Whether a read with this result found no value.
  [[nodiscard]] bool is_absent(const Datum& result) const {
    return result.is_null() ? !stores_null : result["$"] == "undefined";
  }
  /// Whether `verb` looks at the clock itself, and so never shows an expired key.
  [[nodiscard]] bool checks_expiry(ApiVerb verb) const;
  /// Whether it declares an eviction policy, and nothing else can remove a key.
  [[nodiscard]] bool follows_eviction() const;
};

[[nodiscard]] Contract contract_of(const TableOffer& offer, const Declaration& declared);

}  // namespace causalcheck::model
