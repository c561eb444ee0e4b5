#pragma once

#include <array>

#include "checker/keys/judgement.h"
#include "checker/keys/keyed_history.h"

namespace causalcheck::keys {

/// What the definitions say of each guarantee, in the order of `Guarantee`.
using Answers = std::array<Answer, kGuaranteeCount>;

/// Judges a history of keys by the letter of docs/spec/keys.md, without a thought for time: the
/// fast judge is held to it. At most 32 transactions; fit for about a dozen operations.
[[nodiscard]] Answers literal_judge(const KeyedHistory& history,
                                    GuaranteeSet asked = kJudgedUnasked);

/// What the two judges are compared on.
inline GuaranteeSet everything() {
  GuaranteeSet all = kJudgedUnasked;
  all.insert(Guarantee::kCausalMemory);
  return all;
}

}  // namespace causalcheck::keys
