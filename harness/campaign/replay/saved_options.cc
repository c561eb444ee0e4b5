#include "harness/campaign/replay/saved_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "checker/model/table_offer.h"
#include "checker/visible.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/parsed_offers.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

/// Where choice `index` of the list `then` stands in the list `now`.
std::optional<std::uint32_t> moved_choice(const Datum& then, std::uint32_t index,
                                          const Datum& now) {
  if (index >= then.items().size()) return std::nullopt;
  const Datum& value = then.at(index);
  if (index < now.items().size() && now.at(index) == value) return index;
  const auto found = std::ranges::find(now.items(), value);
  if (found != now.items().end()) return static_cast<std::uint32_t>(found - now.items().begin());
  // An address or a path differs from process to process, so only the position identifies it.
  const bool varies = value["$"].text().contains("0x") || value.json().contains('/');
  return varies && then.items().size() == now.items().size() ? std::optional(index) : std::nullopt;
}

/// `name`, or if that option is gone the only new one with the same choices.
std::string option_name_now(const std::string& name, const Datum& then, const Datum& now) {
  const auto is_heir = [&](const auto& option) {
    return then[option.first].is_null() && option.second == then[name];
  };
  const Datum::Members options = now.members();
  if (!now[name].is_null() || std::ranges::count_if(options, is_heir) != 1) return name;
  return std::ranges::find_if(options, is_heir)->first;
}

Refusal lost_choice(const std::string& what) {
  return Refusal::because(
      "it failed with " + what +
      ", which the store no longer draws. Draw that again, or delete the saved failure");
}

/// Gives `plan` plain keys in place of those that `offer` has given up. Returns one of those.
Datum replace_lost_keys(Plan& plan, const TableOffer& offer) {
  std::set<Datum> lost;
  for (const KeyFamily& family : key_families()) lost.insert_range(family.keys);
  for (const KeyFamily& family : pools_for(offer).families) {
    for (const Datum& key : family.keys) lost.erase(key);
  }
  std::erase_if(lost, [&offer](const Datum& key) {
    return is_plain(key) || std::ranges::contains(offer.contract.dictionary["keys"].items(), key);
  });
  Datum example;
  const auto replace = [&](const Datum& key) {
    const auto found = lost.find(key);
    if (found == lost.end()) return key;
    example = key;
    return Datum(fmt::format("u{}", std::distance(lost.begin(), found)));
  };
  for (ScriptEntry& entry : plan.script) {
    if (entry.is(Verb::kInvoke) && row_of(entry.invocation.verb).names_keys())
      entry.invocation = with_keys(entry.invocation, replace);
  }
  return example;
}

}  // namespace

Attempt<std::string> fit_saved_options(Recorded& recorded, Backend& backend) {
  const OffersApi* const api = powers_of(backend).api;
  if (api == nullptr || !is_of_api(recorded.plan.script)) return std::string();
  const Datum now = offer_of(api).options;
  // The history of an edited plan says nothing about its indices.
  const Datum then = recorded.entry                ? recorded.entry->choices
                     : recorded.calls() != nullptr ? offer_in(*recorded.calls()).options
                                                   : Datum();
  std::map<std::string, std::uint32_t>& chosen = recorded.plan.options;
  std::map<std::string, std::uint32_t> fitted;
  for (const auto& [name, index] : chosen) {
    if (!then[name].is_null()) continue;
    if (index >= now[name].items().size())
      return lost_choice(fmt::format("choice {} of the option {}", index + 1, visible(name)));
    fitted[name] = index;
  }
  std::string lost;
  for (const auto& [name, choices] : then.members()) {
    const std::uint32_t index = chosen.contains(name) ? chosen.at(name) : 0;
    const std::string heir = option_name_now(name, then, now);
    if (const std::optional<std::uint32_t> moved = moved_choice(choices, index, now[heir])) {
      if (*moved != 0 || (index == 0 && chosen.contains(name))) fitted[heir] = *moved;
      continue;
    }
    const std::string what = visible(name + " = " + choices.at(index).json());
    if (index != 0) return lost_choice(what);
    lost += (lost.empty() ? "it failed with " : " and ") + what;
  }
  chosen = std::move(fitted);
  // Under other options the contract may have other keys, and a script by hand has no choices.
  if (const TableOffer offer = offer_of(api);
      chosen.empty() && recorded.plan.choices && !offer.contract.key_families.is_null()) {
    if (const Datum key = replace_lost_keys(recorded.plan, offer); !key.is_null())
      return "it failed with the key " + brief_text(key) +
             ", whose family the contract no longer lists";
  }
  return lost.empty() ? lost : lost + ", which the store no longer draws";
}

}  // namespace causalcheck
