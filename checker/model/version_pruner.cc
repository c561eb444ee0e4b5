#include "checker/model/version_pruner.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "checker/model/models.h"

namespace causalcheck::model {

void VersionPruner::note_shown(const Datum& value, Position end, int depth) {
  Position& until = shown_until_[value];
  until = std::max(until, end);
  if (depth == 0) return;
  for (const Datum& item : value.items()) note_shown(item, end, depth - 1);
}

void VersionPruner::read_history() {
  using enum ApiVerb;
  constexpr int kDepth = 3;  // a value in a row of a scan in a transaction
  for (const ApiCall& call : history_.api_calls) {
    const ApiVerb verb = call.invocation.verb;
    note_shown(call.reply.result, end_of(call), kDepth);
    if (verb == kPutIf || verb == kKeysWith) note_shown(call.invocation.arguments, end_of(call), 1);
    derives_values_ = derives_values_ || verb == kIncrement || verb == kAppend || verb == kTransact;
  }
}

void VersionPruner::prune(Cell& cell, Position now) {
  if (shown_until_.empty()) read_history();
  const auto kind_of_version = [&](const Version& v) {
    const auto shown = shown_until_.find(v.value);
    const bool matters = v.holds == Version::Holds::kCounter ||
                         (contract_.sees_latest() && derives_values_) ||
                         (shown != shown_until_.end() && shown->second >= now);
    return std::tuple(v.holds, v.writer, v.hidden_from, v.may_land_late,
                      v.expires_from == kNoExpiry, matters, matters ? v.value : Datum());
  };
  std::map<decltype(kind_of_version({})), std::vector<std::size_t>> kinds;
  std::vector<Version>& versions = cell.versions;
  for (std::size_t i = 0; i < versions.size(); ++i) {
    if (versions[i].call != 0 && (versions[i].may_land_late || !contract_.sees_latest())) {
      kinds[kind_of_version(versions[i])].push_back(i);
    }
  }
  std::vector<bool> is_dropped(versions.size());
  for (const auto& [kind, alike] : kinds) {
    Version& last = versions[alike.back()];
    for (std::size_t i = 1; i + 1 < alike.size(); ++i) {
      last.expires_from = std::min(last.expires_from, versions[alike[i]].expires_from);
      last.expires_by = std::max(last.expires_by, versions[alike[i]].expires_by);
      last.ended = std::max(last.ended, versions[alike[i]].ended);
      is_dropped[alike[i]] = true;
    }
  }
  std::vector<Version> kept;
  for (std::size_t i = 0; i < versions.size(); ++i) {
    if (!is_dropped[i]) kept.push_back(std::move(versions[i]));
  }
  versions = std::move(kept);
  cell.prune_above = std::max(Cell{}.prune_above, 2 * versions.size());
}

}  // namespace causalcheck::model
