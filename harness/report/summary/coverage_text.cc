#include "harness/report/summary/coverage_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "checker/visible.h"
#include "harness/campaign/evidence.h"
#include "harness/campaign/gaps.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

bool claims_an_isolation_level(const CampaignSummary& summary) {
  return std::ranges::any_of(all_guarantees(), [&](Guarantee id) {
    return is_isolation_level(id) && summary[id].claimed;
  });
}

bool transacts_in_scripts(const Coverage& coverage) {
  return std::ranges::any_of(coverage.api_calls, [](const auto& method) {
    return verb_of_method(method.first) == ApiVerb::kTransact;
  });
}

std::string_view why_never_called(const CampaignSummary& summary, CallType type) {
  const bool takes_several_keys = type == CallType::kMultiRead || type == CallType::kTransaction ||
                                  type == CallType::kReadTransaction;
  if (takes_several_keys && summary.coverage.topics < 2) return "; that needs --topics 2 or more";
  const bool needs_calm = type == CallType::kSubscribe || type == CallType::kReopen;
  if (needs_calm && !summary.asked_faults().empty()) return "; fuzz without --faults too";
  if (type == CallType::kDelete && claims_an_isolation_level(summary)) {
    return "; runs that check an isolation level delete nothing";
  }
  return "";
}

void add_never_called(const CampaignSummary& summary, std::vector<Untested>& all) {
  const Coverage& coverage = summary.coverage;
  std::map<std::string_view, std::vector<std::string>> by_reason;
  for (std::size_t i = 0; i < kCallTypeCount; ++i) {
    const auto type = static_cast<CallType>(i);
    if (!coverage.offers(type) || summary.calls[i].calls > 0) continue;
    by_reason[why_never_called(summary, type)].emplace_back(to_string(type));
  }
  if (coverage.offers_expiry && coverage.expiring_writes == 0) by_reason[""].emplace_back("expiry");
  for (const auto& [reason, names] : by_reason) {
    all.push_back({"never-called",
                   fmt::format("{}: offered, but never called{}", listed(names), reason), names});
  }
  const auto calls_of = [&summary](CallType type) {
    return summary.calls[static_cast<std::size_t>(type)];
  };
  if (calls_of(CallType::kSubscribe).succeeded > 0 &&
      calls_of(CallType::kNotification).calls == 0) {
    all.push_back({"never-called",
                   "notifications: clients subscribed, but none was checked",
                   {"notifications"}});
  }
  std::vector<std::string> faults;
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    if ((coverage.offered_faults >> i & 1U) == 0 || summary.faults[i].asked) continue;
    faults.emplace_back(to_string(static_cast<FaultKind>(i)));
  }
  if (faults.empty()) return;
  all.push_back({"never-called", fmt::format("{}: offered, but never injected; add --faults {}",
                                             listed(faults), fmt::join(faults, ","))});
}

void add_missing_methods(const Coverage& coverage, std::vector<Untested>& all) {
  if (coverage.lacks_delete && !coverage.near_misses.contains("delete")) {
    all.push_back({"missing-method", "delete: the store has none, so nothing was deleted"});
  }
  for (const auto& [method, similar] : coverage.near_misses) {
    all.push_back({"missing-method",
                   fmt::format("{0}: the store has no such method; if its {1} does that, call it "
                               "from a method named {0}",
                               visible(method), visible(similar)),
                   {visible(similar)}});
  }
}

}  // namespace

bool leaves_out_lost_updates(const CampaignSummary& summary) {
  if (summary.calls[static_cast<std::size_t>(CallType::kTransaction)].calls == 0) return false;
  return summary.coverage.lacks_read_then_write ||
         std::ranges::none_of(all_guarantees(), [&](Guarantee id) {
           return is_isolation_level(id) && summary[id].runs_could_fail > 0;
         });
}

std::string why_partly_checked(const CampaignSummary& summary, Guarantee id) {
  const GuaranteeTally& tally = summary[id];
  if (id != Guarantee::kNoLostUpdates || !tally.named || tally.runs_could_fail == 0) return {};
  if (tally.runs_broken > 0 || tally.runs_known > 0) return {};
  // A transaction that cannot write a key that it read has no update to lose.
  if (!leaves_out_lost_updates(summary) || summary.coverage.lacks_read_then_write) return {};
  return fmt::format("it held for compare-and-set, and was not checked for transactions; {}",
                     claims_an_isolation_level(summary)
                         ? "none that conflict overlapped and committed"
                         : "claim snapshot-isolation too, or leave them out with --topics 1");
}

void add_untested_workload(const CampaignSummary& summary, std::vector<Untested>& all) {
  const Coverage& coverage = summary.coverage;
  if (summary.clients == 1) {
    all.push_back({"one-client",
                   "anything across clients: each run had one client; use --clients 2 or more"});
  }
  if (leaves_out_lost_updates(summary) ||
      (transacts_in_scripts(coverage) && !claims_an_isolation_level(summary))) {
    const char* const why =
        coverage.lacks_read_then_write
            ? "the adapter's transactions cannot read a key and then write it"
        : claims_an_isolation_level(summary)
            ? "none that conflict overlapped and committed"
            : "no isolation level was checked; add --claim snapshot-isolation or serializable";
    all.push_back(
        {"transaction-lost-updates", fmt::format("lost updates in transactions: {}", why)});
  }
  add_undecided(coverage, all);
  if (has_few_runs(summary) && summary.broke == 0) {
    all.push_back({"few-runs", fmt::format("the usual minimum of {} runs: this budget made {}",
                                           kRunsOfATableMin, usual_runs(summary))});
  }
  std::vector<std::string> missed;
  for (const auto& [name, tally] : summary.asked_faults())
    if (coverage.is_one_seed && tally.hit == 0) missed.push_back(name);
  if (!missed.empty() && summary.broke == 0) {
    all.push_back({"few-runs", fmt::format("the faults {}: they hit nothing in this one run",
                                           fmt::join(missed, ", "))});
  }
  if (!coverage.decided.empty() || !coverage.api_calls.empty()) return;
  add_never_called(summary, all);
  add_missing_methods(coverage, all);
  if (coverage.expiring_writes > 0) {
    all.push_back({"early-expiry",
                   "values that expire too early or too late: a time to live was 2 ms or an hour; "
                   "serve the store as a table with a clock (docs/reference/tables.md)"});
  }
  if (coverage.keys_alive > 0) {
    all.push_back({"more-keys", fmt::format("more than {}: no run had more with a value at once",
                                            counted(coverage.keys_alive, "key"))});
  }
}

}  // namespace causalcheck
