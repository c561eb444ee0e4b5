#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "harness/support/result.h"
#include "harness/sync/plan.h"

/// What the words of a command line mean for a sync engine.
namespace causalcheck::cli {

/// Whether `spec` names a planted bug of the reference sync engine, or its control.
[[nodiscard]] bool is_planted_engine(const std::string& spec);

/// Errors: kRejected when `spec` is wrong, kUnavailable when its program does not start.
[[nodiscard]] Result<std::unique_ptr<documents::Engine>> engine_of(
    const std::string& spec, const std::atomic<bool>* stop = nullptr);

/// Of --claim; none where it is empty. Errors: a word that is not known.
[[nodiscard]] Attempt<std::optional<std::set<documents::Guarantee>>> document_claims(
    const std::string& list);

/// Of --faults. Errors: a word that is not known, or a fault that is none of `possible`.
[[nodiscard]] Attempt<documents::Faults> document_faults(const std::string& list,
                                                         const documents::Faults& possible);

/// Of the engine's name, --clients, --events and --claim. Errors: one that does not fit.
[[nodiscard]] Attempt<documents::PlanOptions> document_plan_options(const std::string& engine,
                                                                    std::uint32_t clients,
                                                                    std::uint32_t events,
                                                                    const std::string& claim);

}  // namespace causalcheck::cli
