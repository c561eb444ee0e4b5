#include "checker/consistency.h"

#include <algorithm>
#include <utility>

namespace causalcheck {
namespace {

/// The guarantees that depend on the level, each with the lowest one that has it.
constexpr std::array<std::pair<Guarantee, Consistency>, 10> kOfLevels{{
    {Guarantee::kConvergence, Consistency::kEventual},
    {Guarantee::kReadYourWrites, Consistency::kSession},
    {Guarantee::kMonotonicReads, Consistency::kSession},
    {Guarantee::kMonotonicWrites, Consistency::kCausal},
    {Guarantee::kWritesFollowReads, Consistency::kCausal},
    {Guarantee::kFifo, Consistency::kCausal},
    {Guarantee::kCausal, Consistency::kCausal},
    {Guarantee::kReadAtomic, Consistency::kLinearizable},
    {Guarantee::kNoLostUpdates, Consistency::kLinearizable},
    {Guarantee::kRealTime, Consistency::kLinearizable},
}};

/// Whether a store has chosen to claim `id`. The session guarantees are claimed by default, in
/// pairs: those of reads always, and those of writes if the store has revisions.
bool is_claimed_by_choice(const Declaration& declared, Guarantee id) {
  using enum Guarantee;
  const GuaranteeSet& claims = declared.claims;
  if (!claims.contains(id)) return false;
  if (!claims.contains(kReadYourWrites) || !claims.contains(kMonotonicReads)) return true;
  if (id != kMonotonicWrites && id != kWritesFollowReads) {
    return id != kReadYourWrites && id != kMonotonicReads;
  }
  const bool is_plain_map = declared.slots == Slots::kNone && declared.keeps == Keeps::kLatest;
  return is_plain_map || !claims.contains(kMonotonicWrites) || !claims.contains(kWritesFollowReads);
}

}  // namespace

std::optional<Consistency> parse_consistency(std::string_view text) {
  const auto* const found = std::ranges::find(kConsistencyNames, text);
  if (found == kConsistencyNames.end()) return std::nullopt;
  return static_cast<Consistency>(found - kConsistencyNames.begin());
}

Declaration at_level(Declaration declared, Consistency level) {
  if (level < Consistency::kLinearizable || declared.level < Level::kCausal) {
    declared.level = Level::kCausal;
  }
  declared.scope = level >= Consistency::kCausal ? Scope::kAll : Scope::kTopic;
  for (const auto& [id, lowest] : kOfLevels) {
    declared.waived.erase(id);
    declared.claims.erase(id);
    level >= lowest ? declared.offers.insert(id) : declared.offers.erase(id);
    if (is_claimed(declared, id) == (level >= lowest)) continue;
    (level >= lowest ? declared.claims : declared.waived).insert(id);
  }
  return declared;
}

Declaration with_contract(Declaration declared, const Datum& contract) {
  if (const auto level = parse_consistency(contract["consistency"].text())) {
    const Declaration own = std::exchange(declared, at_level(declared, *level));
    if (own.scope == Scope::kTopic) declared.scope = own.scope;
    for (const Guarantee id : all_guarantees()) {
      if (own.waived.contains(id)) {
        declared.waived.insert(id);
      } else if (is_claimed_by_choice(own, id) && !is_claimed(declared, id)) {
        declared.waived.erase(id);
        declared.claims.insert(id);
      }
    }
    if (own.claims.contains(Guarantee::kTotal)) declared.level = own.level;
  }
  if (const Datum& scope = contract["scope"]; scope.is_text()) {
    declared.scope = scope == "key" ? Scope::kTopic : Scope::kAll;
  }
  return declared;
}

}  // namespace causalcheck
