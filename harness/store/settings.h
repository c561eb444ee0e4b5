#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "checker/declaration.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// What the command line says about how a history is to be judged. What is not set is left as the
/// header, the backend or the defaults have it.
struct SettingsOverride {
  std::optional<Reads> reads{};
  std::optional<Slots> slots{};
  std::optional<Level> level{};
  std::optional<Scope> scope{};
  std::optional<Retries> retries{};
  /// `--claim`. They replace the claims, unless `named` has a stronger guarantee among them.
  std::optional<GuaranteeSet> claims{};
  /// `--claim offered`: what is offered replaces the claims, beside those of `claims`; the level
  /// becomes the highest one offered, and what every backend owes is waived where it is not
  /// offered. A backend that lists no offers at all is judged as ever.
  bool claim_offered = false;
  /// Replaces what is waived.
  std::optional<GuaranteeSet> waived{};
  /// A level named by `--claim`: raises the level to this one, never lowers it.
  std::optional<Level> level_at_least{};
  std::optional<Keeps> keeps{};
  std::optional<Deletes> deletes{};
  std::optional<Revisions> revisions{};
  /// The guarantees that the user named one by one, levels included. Each has to be checked, or
  /// the verdict is unknown. `all` and `offered` name none: they ask for whatever applies.
  GuaranteeSet named{};
  /// `--claim all` was given; `claims` and `level_at_least` have what it stands for.
  bool claim_all = false;
  /// They come from a corpus entry of an earlier release, which left out what the contract of a
  /// simulated table claims.
  bool may_lack_contract = false;
  bool operator==(const SettingsOverride&) const = default;
};

/// `declared` as `settings` would have it. In this order: claims, level, level_at_least.
[[nodiscard]] Declaration apply(const SettingsOverride& settings, Declaration declared);

/// Whether `settings` replace the claims of `declared`, and do not add to them.
[[nodiscard]] bool replaces_claims(const SettingsOverride& settings, const Declaration& declared);

/// What judges a backend as `declared` says, whatever it declares itself.
[[nodiscard]] SettingsOverride settings_of(const Declaration& declared);

/// Adds what `--claim LIST` says to `settings`: ids of guarantees separated by commas, "all", or
/// "offered". "all" leaves out the opt-in guarantees. An id of a level raises the level. Replaces
/// an earlier `--claim`. Errors: an empty list, an id that is not known (with the known ones).
[[nodiscard]] Attempt<SettingsOverride> with_claims(SettingsOverride settings,
                                                    std::string_view list);

/// The value of `--claim` that with_claims reads back into `settings`; empty when there is none.
[[nodiscard]] std::string claim_list(const SettingsOverride& settings);

/// The level that an id stands for: fifo, causal or total.
[[nodiscard]] std::optional<Level> level_of(Guarantee id);

/// "fifo, causal, ...": every id of a guarantee, for messages.
[[nodiscard]] std::string known_guarantees();

}  // namespace causalcheck
