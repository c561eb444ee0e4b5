#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "checker/history.h"

// A small history of a table, and what its verbs do to a plain map. Nothing here uses
// checker/model.

namespace causalcheck::reference {

struct TableCase {
  Datum contract = Datum::of_object({});
  bool connects = false;
  bool has_acks = false;
  GuaranteeSet claims{};         // beside those of the contract
  std::vector<ApiCall> calls{};  // by start, without ApiVerb::kOpen

  [[nodiscard]] bool is_linearizable() const { return contract["consistency"] == "linearizable"; }

  /// Whether the contract's `field` is true, or lists `verb`.
  [[nodiscard]] bool lists(const char* field, ApiVerb verb) const;
  [[nodiscard]] bool is_atomic(ApiVerb verb) const;
  [[nodiscard]] bool has(ApiVerb verb) const;
  [[nodiscard]] bool has_unanswered() const;
  [[nodiscard]] bool has_overlaps() const;
  [[nodiscard]] bool overlaps_any(const ApiCall& call) const;
  /// Every key that a call names.
  [[nodiscard]] std::set<Datum> keys() const;
  [[nodiscard]] TableCase with(const char* field, Datum value) const;

  /// A fault accounts for each unanswered call.
  [[nodiscard]] History history() const;
  [[nodiscard]] std::string text() const;
};

using PlainMap = std::map<Datum, Datum>;

struct PlainEffect {
  Datum result{};
  PlainMap writes{};  // null deletes
};

/// What `call` returns and writes. `map` has every key that it covers, with null for no value.
[[nodiscard]] PlainEffect effect_of(const Invocation& call, const PlainMap& map);

/// Those of `keys` that `call` may read or write.
[[nodiscard]] std::set<Datum> keys_covered(const Invocation& call, const std::set<Datum>& keys);

/// Whether `call` returned `right`, in any order where the contract allows that.
[[nodiscard]] bool has_result(const ApiCall& call, const Datum& right, const Datum& contract);

[[nodiscard]] bool is_among(ApiVerb verb, std::initializer_list<ApiVerb> verbs);
[[nodiscard]] bool is_listing(ApiVerb verb);
[[nodiscard]] inline bool was_made(const ApiCall& call) {
  return call.reply.is_ok() || call.reply.is_unknown();
}
[[nodiscard]] inline bool precedes(const ApiCall& one, const ApiCall& other) {
  return one.reply.is_ok() && one.end < other.start;
}

}  // namespace causalcheck::reference
