#include "harness/workload/survey/capacity.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "checker/checker.h"
#include "harness/workload/survey/legal_variation.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {
namespace {

// The shards of a store do not fill up at the same time, so a run uses only a part of its room.
constexpr std::size_t kRoomOfAKey = 4;
constexpr std::size_t kKeptLeast = 64;  // a run has up to 16 keys in each of its namespaces
constexpr std::size_t kMoreKeys = 8000;

bool may_hide_capacity(const ApiMenu& menu) {
  const model::Contract& contract = menu.contract;
  return contract.is_owned && !contract.evicts && contract.says_it_evicts != false &&
         !contract.capacity && !contract.is_in_folder && !contract.is_persistent;
}

}  // namespace

CapacitySurvey::CapacitySurvey(const ApiMenu& menu, const Variety& variety, Plan empty,
                               Trials& trials)
    : menu_(menu),
      trials_(trials),
      script_(menu, std::move(empty), trials),
      is_finished_(!variety.keys || !may_hide_capacity(menu) ||
                   script_.way_of(ApiVerb::kPut) == nullptr ||
                   script_.way_of(ApiVerb::kGet) == nullptr) {}

bool CapacitySurvey::has_room_for(std::size_t keys) {
  const std::size_t room = kRoomOfAKey * keys;
  if (!is_finished_ && room > std::max(kept_, kKeptLeast)) {
    const bool is_small = 2 * room < kManyKeysMax;
    if (is_small && fill(room, TrialScript::Length::kShort).kept == room) {
      kept_ = room;
    } else {
      finish();
    }
  }
  return !bounded_ || keys <= bounded_->pools.keys_max;
}

// A store that refuses keys and later holds many more was not full.
void CapacitySurvey::finish() {
  if (std::exchange(is_finished_, true) || trials_.is_late()) return;
  const Filled first = fill(kManyKeysMax, TrialScript::Length::kShort);
  if (!first.is_like_full || first.kept == kManyKeysMax || first.kept < kKeptLeast) {
    return report_with_fewer_keys(first.finding);
  }
  const Filled second = fill(kMoreKeys, TrialScript::Length::kWhole);
  if (!second.is_like_full || second.kept > kManyKeysMax * 11 / 10) {
    return report_with_fewer_keys(first.finding);
  }
  Pools& pools = bounded_.emplace(menu_).pools;
  pools.keys_max = first.kept / kRoomOfAKey;
  pools.has_long_lists = false;
  note_gap(pools.left_out, Gap::kManyKeys, {},
           fmt::format("no run had more than {} keys, because the store took only {} of {}",
                       pools.keys_max, first.kept, kManyKeysMax));
}

CapacitySurvey::Filled CapacitySurvey::fill(std::size_t count, TrialScript::Length length) {
  script_.begin();
  for (std::size_t i = 1; i <= count; ++i) {
    script_.add(ApiVerb::kPut, {script_.numbered_key(i), script_.next_value()});
  }
  for (std::size_t i = 1; i <= count; ++i) script_.add(ApiVerb::kGet, {script_.numbered_key(i)});
  const History* const history = script_.run(length);
  if (history == nullptr) return {};
  Filled filled{.finding = script_.finding_in(*history, check(*history))};
  if (history->api_calls.size() <= 2 * count) {
    const bool was_cut = length != TrialScript::Length::kWhole;
    return filled.finding && was_cut ? fill(count, TrialScript::Length::kWhole) : filled;
  }
  filled.is_like_full = true;
  for (std::size_t i = 1; i <= count; ++i) {
    const ApiCall& put = history->api_calls[i];
    const ApiCall& get = history->api_calls[count + i];
    if (put.reply.is_ok() && get.reply.result == put.invocation.arguments.at(1)) {
      ++filled.kept;
    } else if (!finds_nothing(get) || !is_clean_refusal(put)) {
      filled.is_like_full = false;
    }
  }
  return filled;
}

// The shrinker would need hundreds of long runs for the same.
void CapacitySurvey::report_with_fewer_keys(std::optional<TrialFinding> finding) {
  for (std::size_t count = 10; finding && count < kManyKeysMax; count *= 2) {
    if (Filled fewer = fill(count, TrialScript::Length::kWhole); fewer.finding) {
      finding = std::move(fewer.finding);
      break;
    }
  }
  if (finding) trials_.findings.push_back(*std::move(finding));
}

}  // namespace causalcheck
