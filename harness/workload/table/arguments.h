#pragma once

#include <functional>
#include <string>

#include "checker/invocation.h"
#include "checker/model/table_offer.h"

namespace causalcheck {

using DatumEdit = std::function<Datum(const Datum&)>;

/// `call` with `edit` applied to each of its keys, bounds and prefixes, or to each of its values.
[[nodiscard]] Invocation with_keys(Invocation call, const DatumEdit& edit);
[[nodiscard]] Invocation with_values(Invocation call, const DatumEdit& edit);
/// Shows `visit` the same keys, or values, without making another call.
using DatumVisit = std::function<void(const Datum&)>;
void visit_keys(const Invocation& call, const DatumVisit& visit);
void visit_values(const Invocation& call, const DatumVisit& visit);
/// As `with_keys`, also for those of the operations in `offer`.
[[nodiscard]] Invocation with_all_keys(Invocation call, const TableOffer& offer,
                                       const DatumEdit& edit);

/// In a store that other runs or programs may share, a run keeps to the keys that begin with
/// `prefix`. That ends with a letter between a and z.
[[nodiscard]] Invocation with_prefix(const Invocation& call, const std::string& prefix);
/// `call` with the ends of `prefix` as the missing bounds of its ranges, as far as the contract's
/// `ranges` allow.
[[nodiscard]] Invocation with_closed_ranges(const Invocation& call, const std::string& prefix,
                                            const Datum& ranges);

/// Whether `verb` returns a list of keys or pairs; whether it returns one of them.
[[nodiscard]] bool lists_rows(ApiVerb verb);
[[nodiscard]] bool moves_cursor(ApiVerb verb);

/// Whether `verb` has to do with expiry; whether it writes values that it is given.
[[nodiscard]] bool needs_clock(ApiVerb verb);
[[nodiscard]] bool puts_values(ApiVerb verb);

/// `datum` with `edit` applied to all texts in it, and to the names of members.
[[nodiscard]] Datum with_texts(const Datum& datum,
                               const std::function<std::string(const std::string&)>& edit);
/// Whether `part` occurs in one of those.
[[nodiscard]] bool has_text(const Datum& datum, const std::string& part);
/// `datum` with `other` wherever `part` occurs in them. An empty `part` occurs nowhere.
[[nodiscard]] Datum with_replaced(const Datum& datum, const std::string& part,
                                  const std::string& other);

}  // namespace causalcheck
