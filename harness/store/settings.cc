#include "harness/store/settings.h"

#include <algorithm>
#include <string>

#include "checker/claims.h"
#include "harness/store/guarantee_ids.h"

namespace causalcheck {
namespace {

std::optional<Level> highest_level(const GuaranteeSet& set) {
  std::optional<Level> highest;
  for (const Guarantee id : all_guarantees()) {
    const std::optional<Level> level = level_of(id);
    if (level && set.contains(id)) highest = std::max(level, highest);
  }
  return highest;
}

/// What is judged, or was by `before`, and is neither offered nor asked for by name.
void waive_the_rest(const SettingsOverride& settings, const Declaration& before,
                    Declaration& declared) {
  const GuaranteeSet asked_for = settings.claims.value_or(GuaranteeSet{});
  const bool has_level =
      settings.level || settings.level_at_least || highest_level(declared.offers);
  for (const Guarantee id : all_guarantees()) {
    const bool is_judged = is_claimed(declared, id);
    const bool wanted = level_of(id) ? has_level && is_judged
                                     : declared.offers.contains(id) || asked_for.contains(id);
    if (!wanted && (is_judged || is_claimed(before, id))) declared.waived.insert(id);
  }
}

}  // namespace

std::optional<Level> level_of(Guarantee id) {
  switch (id) {
    case Guarantee::kFifo:
      return Level::kFifo;
    case Guarantee::kCausal:
      return Level::kCausal;
    case Guarantee::kTotal:
      return Level::kTotal;
    default:
      return std::nullopt;
  }
}

std::string known_guarantees() { return guarantee_ids_of(CheckerKind::kLogs); }

namespace {

/// `declared` without what changes nothing beside its other members: histories need not say it.
Declaration without_the_needless(Declaration declared) {
  const auto reads_alike = [](const Declaration& a, const Declaration& b) {
    return keeps_only_latest(a) == keeps_only_latest(b) && may_forget(a) == may_forget(b) &&
           deletes_read_as_nothing(a) == deletes_read_as_nothing(b);
  };
  if (declared.revisions == Revisions::kForEver) declared.revisions = Revisions::kUndeclared;
  // That a delete leaves nothing is always said: a program that does not know of it would accuse.
  if (declared.deletes != Deletes::kLeaveNothing) {
    Declaration silent = declared;
    silent.deletes = Deletes::kUndeclared;
    if (reads_alike(silent, declared)) declared = silent;
  }
  Declaration silent = declared;
  silent.keeps = Keeps::kUndeclared;
  return reads_alike(silent, declared) ? silent : declared;
}

/// What the user has listed. `--level` names a guarantee too, but lists none.
GuaranteeSet listed_by(const SettingsOverride& settings) {
  GuaranteeSet listed;
  for (const Guarantee id : all_guarantees()) {
    const bool is_given = level_of(id) ? level_of(id) == settings.level_at_least
                                       : settings.claims && settings.claims->contains(id);
    if (is_given && (settings.claim_all || settings.named.contains(id))) listed.insert(id);
  }
  return listed;
}

}  // namespace

bool replaces_claims(const SettingsOverride& settings, const Declaration& declared) {
  return settings.claim_offered || (settings.claims && !adds_claims(declared, listed_by(settings)));
}

Declaration apply(const SettingsOverride& settings, Declaration declared) {
  const Declaration before = declared;
  if (settings.reads) declared.reads = *settings.reads;
  if (settings.slots) declared.slots = *settings.slots;
  if (settings.scope) declared.scope = *settings.scope;
  if (settings.retries) declared.retries = *settings.retries;
  if (settings.keeps) declared.keeps = *settings.keeps;
  if (settings.deletes) declared.deletes = *settings.deletes;
  if (settings.revisions) declared.revisions = *settings.revisions;
  if (replaces_claims(settings, declared)) {
    declared.claims = settings.claims.value_or(GuaranteeSet{});
    if (settings.claim_offered) {
      for (const Guarantee id : all_guarantees()) {
        if (declared.offers.contains(id) && !level_of(id)) declared.claims.insert(id);
      }
      // Where offers are listed and no level is, none is offered: as good as fifo, which is waived.
      const Level otherwise = declared.offers.empty() ? declared.level : Level::kFifo;
      declared.level = highest_level(declared.offers).value_or(otherwise);
    }
  } else if (settings.claims) {
    declared.claims = with_listed(declared, listed_by(settings)).claims;
    for (const Guarantee id : all_guarantees()) {
      if (level_of(id)) declared.claims.erase(id);
    }
  }
  if (settings.waived) declared.waived = *settings.waived;
  for (const Guarantee id : all_guarantees()) {
    if (!settings.named.contains(id)) continue;
    declared.waived.erase(id);
    if (!level_of(id) && !is_claimed(declared, id)) declared.claims.insert(id);
  }
  if (settings.level) declared.level = *settings.level;
  if (settings.level_at_least) declared.level = std::max(declared.level, *settings.level_at_least);
  if (settings.claim_offered && !declared.offers.empty())
    waive_the_rest(settings, before, declared);
  return without_the_needless(declared);
}

SettingsOverride settings_of(const Declaration& declared) {
  SettingsOverride settings;
  settings.reads = declared.reads;
  settings.slots = declared.slots;
  settings.level = declared.level;
  settings.scope = declared.scope;
  if (declared.retries != Retries::kUndeclared) settings.retries = declared.retries;
  if (declared.keeps != Keeps::kUndeclared) settings.keeps = declared.keeps;
  if (declared.deletes != Deletes::kUndeclared) settings.deletes = declared.deletes;
  if (declared.revisions != Revisions::kUndeclared) settings.revisions = declared.revisions;
  settings.claims = declared.claims;
  settings.waived = declared.waived;
  return settings;
}

Attempt<SettingsOverride> with_claims(SettingsOverride settings, std::string_view list) {
  const Attempt<GuaranteeList> parsed = parse_guarantee_list(list, CheckerKind::kLogs);
  if (!parsed) return parsed.error();
  settings.claims.emplace();
  settings.claim_offered = parsed->offered;
  settings.claim_all = parsed->all;
  settings.level_at_least.reset();
  settings.named = {};
  for (const GuaranteeId& entry : parsed->named) settings.named.insert(*entry.of_logs);
  for (const Guarantee id : all_guarantees()) {
    if (!settings.named.contains(id) && (!parsed->all || is_opt_in(id))) continue;
    if (const std::optional<Level> level = level_of(id)) {
      settings.level_at_least = std::max(settings.level_at_least, level);
    } else {
      settings.claims->insert(id);
    }
  }
  return settings;
}

std::string claim_list(const SettingsOverride& settings) {
  std::string list;
  const auto add = [&list](std::string_view word) {
    if (!list.empty()) list += ',';
    list += word;
  };
  if (settings.claim_offered) add("offered");
  if (settings.claim_all) add("all");
  if (settings.claims) {
    for (const Guarantee id : all_guarantees()) {
      const bool is_implied = settings.claim_all && !settings.named.contains(id);
      if (settings.claims->contains(id) && !is_implied) add(to_string(id));
    }
  }
  if (settings.level_at_least && !settings.claim_all) add(to_string(*settings.level_at_least));
  return list;
}

}  // namespace causalcheck
