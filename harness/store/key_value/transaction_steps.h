#pragma once

#include <cstdint>
#include <vector>

#include "harness/key_value_store.h"
#include "harness/key_value_transactions.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// How the steps of a transaction are run: as one, or as by a program that uses no transactions.
enum class TransactionSteps : std::uint8_t { kWhole, kApart };

inline constexpr SettingHelp kTransactionsSetting{
    "transactions", "whole|apart",
    "with keeps=latest: run a transaction atomically, or its steps as separate requests"};

/// What `settings`, of an adapter that lists kTransactionsSetting, say of it.
[[nodiscard]] inline TransactionSteps transaction_steps(SettingsReader& settings) {
  return settings.is(kTransactionsSetting, "whole") ? TransactionSteps::kWhole
                                                    : TransactionSteps::kApart;
}
/// `offers` without what steps apart do not give.
[[nodiscard]] GuaranteeSet offered_by(TransactionSteps steps, GuaranteeSet offers);
/// Errors: kRejected when `url` sets it and is that of a log, which has no transactions.
[[nodiscard]] Result<void> refuse_steps_of_a_log(const BackendUrl& url);

/// Runs `steps` one by one, so that others may go on in between. Errors: those of the step that
/// failed, and the steps after it are not run; never kRejected or kUnavailable once one has
/// written.
[[nodiscard]] Result<std::vector<StepAnswer>> run_apart(KeyValues& store,
                                                        const std::vector<KeyStep>& steps,
                                                        Runtime& runtime, Time deadline);

}  // namespace causalcheck
