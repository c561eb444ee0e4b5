#include "harness/workload/survey/store_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "checker/checker.h"
#include "checker/error_facts.h"
#include "checker/explain/model_counterexample.h"
#include "checker/model/call_errors.h"
#include "checker/model/map_state.h"
#include "checker/model/model.h"
#include "harness/workload/survey/legal_variation.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {
namespace {

constexpr std::size_t kLongList = model::kUsualListMax;
constexpr std::size_t kShortValueMax = 100;  // bytes

/// A first run makes all probes, and takes the store's legal limits out of the pools. If anything
/// in it was wrong, a second one makes the probes that remain, and has to pass the checker.
class Survey : TrialScript {
 public:
  Survey(const ApiMenu& menu, const Variety& variety, Plan empty, Trials& trials)
      : TrialScript(menu, std::move(empty), trials),
        menu_(menu),
        variety_(variety),
        contract_(menu.contract),
        trials_(trials),
        pools_(menu.pools) {}

  Pools make() && {
    if (way_of(ApiVerb::kPut) == nullptr || way_of(ApiVerb::kGet) == nullptr) return pools_;
    const History* const history = make_probes();
    if (history == nullptr) return pools_;
    const std::size_t known_limits = pools_.left_out.size();
    const Report checked = check(*history);
    const std::optional<TrialFinding> first = finding_in(*history, checked);
    const std::optional<Violation>& wrong = checked[Guarantee::kModel].violation;
    if (wrong) first_wrong_call_ = wrong->failure->call;
    std::vector<ApiCall> calls(history->api_calls.begin() + 1, history->api_calls.end());
    const std::optional<TrialFinding> defect = first_defect(calls);
    report(defect);
    const bool has_ended = note_fatal_call(*history, calls) || defect;
    if (!has_ended && trials_.is_late())
      add_untried(calls, "the time ended before they were tried");
    if (calls.size() < plan().script.size()) {
      if (!defect) report(first);
      return pools_;
    }
    for (const auto& judge : std::exchange(judges_, {})) judge(calls.data());
    std::erase_if(pools_.families, [](const KeyFamily& family) { return family.keys.empty(); });
    limit_length_of_keys();
    if (first && !has_ended) {
      const bool is_explained = pools_.left_out.size() > known_limits || has_refused_;
      const History* const second = is_explained ? make_probes() : nullptr;
      if (!is_explained) report(first);
      if (second != nullptr) report(finding_in(*second, check(*second)));
    }
    return std::move(pools_);
  }

 private:
  const History* make_probes() {
    begin();
    const bool has_families = variety_.keys && contract_.has_default_keys();
    for (std::size_t i = 1; i < pools_.families.size() && has_families; ++i) {
      try_family(pools_.families[i]);
    }
    if (variety_.values) try_values();
    try_lists();
    try_ranges();
    try_counter();
    try_clock();
    try_long_ttl();
    return run(Length::kInBudget);
  }

  // Runs make up further keys. With the prefix of a shared store, even a short one may be too long.
  void limit_length_of_keys() {
    std::size_t longest = 0;
    for (const KeyFamily& family : pools_.families) {
      for (const Datum& key : family.keys) longest = std::max(longest, key.text().size());
    }
    if (longest < longest_refused_key_) pools_.key_bytes_max = longest;
  }

  void report(const std::optional<TrialFinding>& finding) {
    if (finding) trials_.findings.push_back(*finding);
  }

  /// The call at `last`, with the calls before it that show nothing in which stores may differ.
  [[nodiscard]] TrialFinding finding_at(std::size_t last, const std::vector<ApiCall>& calls) const {
    Plan part = plan();
    part.script.clear();
    std::string sentence = failed_call_text(calls[last]);
    for (std::size_t i = 0; i < last; ++i) {
      const Invocation& made = calls[i].invocation;
      const bool shows_nothing = i + 1 < first_wrong_call_ || row_of(made.verb).returns_nothing() ||
                                 made.verb == ApiVerb::kTransact;
      if (shows_nothing && !calls[i].reply.is_unknown()) part.script.push_back(plan().script[i]);
    }
    part.script.push_back(plan().script[last]);
    const auto error = std::find_if(calls.rend() - static_cast<std::ptrdiff_t>(last), calls.rend(),
                                    [](const ApiCall& call) { return call.reply.is_unknown(); });
    if (error != calls.rend()) sentence += "; before that, " + failed_call_text(*error);
    return {std::move(sentence), std::move(part)};
  }

  /// An assertion or a panic counts even on a key or value that the store otherwise refuses.
  [[nodiscard]] std::optional<TrialFinding> first_defect(const std::vector<ApiCall>& calls) const {
    for (std::size_t i = 0; i < std::min(calls.size(), plan().script.size()); ++i) {
      if (is_defect(calls[i].reply)) return finding_at(i, calls);
    }
    return std::nullopt;
  }

  /// Reports a hang or an exit. The probes from there on count as refused, so that later runs go
  /// without them. `history` is no longer valid afterwards.
  bool note_fatal_call(const History& history, std::vector<ApiCall>& calls) {
    const auto last =
        static_cast<std::size_t>(std::ranges::find_if(calls, model::is_fatal) - calls.begin());
    if (last >= std::min(calls.size(), plan().script.size())) return false;
    TrialFinding finding = finding_at(last, calls);
    // A crash may need a call that was left out, such as a refused one.
    if (finding.plan && failure_in(history) != nullptr && !model::has_hung(calls[last]) &&
        finding.plan->script.size() <= last) {
      if (const History* const again = trials_.run(*finding.plan);
          again != nullptr && failure_in(*again) == nullptr) {
        finding.plan->script = plan().script;
        finding.plan->script.resize(last + 1);
      }
    }
    trials_.findings.push_back(std::move(finding));
    calls.resize(last + 1);
    add_untried(calls, "the store had hung or exited before they were tried");
    return true;
  }

  void add_untried(std::vector<ApiCall>& calls, const char* why) const {
    while (calls.size() < plan().script.size()) {
      calls.push_back({plan().script[calls.size()].invocation, {ApiReply::Status::kFailed, why}});
    }
  }

  [[nodiscard]] const Datum& plain_key(std::size_t i) const { return pools_.families[0].keys[i]; }

  static bool is_untried(const ApiCall& call) { return call.start == 0 || model::is_fatal(call); }
  /// A node may reject any call, so that shows no limit.
  [[nodiscard]] bool is_refused(const ApiCall& call) const {
    if (menu_.offer.network && call.reply.status == ApiReply::Status::kRejected) return false;
    return is_clean_refusal(call) || is_untried(call);
  }
  void leave_out(Gap what, const ApiCall& refused, const std::string& family = {}) {
    has_refused_ = true;
    if (refused.invocation.verb == ApiVerb::kPut &&
        refused.reply.status == ApiReply::Status::kRejected) {
      pools_.rejected_puts.push_back(refused.invocation.arguments);
    }
    // What a store does to a slash is a gap of `separators` already.
    note_gap(pools_.left_out, family == "paths" ? Gap::kPathKeys : what, family,
             refused.start == 0 ? refused.reply.result.text() : failed_call_text(refused));
  }

  bool new_store_takes(const Invocation& method, const Datum& arguments) {
    begin();
    add(method, arguments.items());
    const History* const history = run();
    return history != nullptr && history->api_calls.size() > 1 &&
           history->api_calls[1].reply.is_ok();
  }

  /// Whether the store has rejected the call only because it was busy or full.
  bool is_passing_refusal(const ApiCall& refused) {
    return refused.reply.status == ApiReply::Status::kRejected && !trials_.is_late() &&
           new_store_takes(refused.invocation, refused.invocation.arguments);
  }

  // A store that fails on it's but takes it''s has no limit: it pastes text into SQL. This shows
  // even where the error has no telling type or code.
  bool is_refused_put(const ApiCall& put) {
    if (!is_refused(put) || is_passing_refusal(put)) return false;
    const Datum escaped = with_doubled_quotes(put.invocation.arguments);
    return put.reply.status != ApiReply::Status::kThrew || escaped == put.invocation.arguments ||
           !new_store_takes(put.invocation, escaped);
  }

  void try_family(KeyFamily& family) {
    const std::size_t first = plan().script.size();
    const std::size_t count = family.keys.size();
    for (const Datum& key : family.keys) add(ApiVerb::kPut, {key, next_value()});
    for (const Datum& key : family.keys) add(ApiVerb::kGet, {key});
    const bool scans = way_of(ApiVerb::kScan) != nullptr;
    if (scans) add(ApiVerb::kScan, {Datum::of_object({})});
    for (const Datum& key : family.keys) {
      if (way_of(ApiVerb::kDelete) != nullptr) add(ApiVerb::kDelete, {key});
    }
    judges_.emplace_back([this, &family, first, count, scans](const ApiCall* all) {
      const std::span puts(all + first, count);
      const std::span gets(all + first + count, count);
      drop_refused_keys(family, puts, gets);
      if (scans && is_untried(all[first + 2 * count])) {
        leave_out(Gap::kRefusedKeys, all[first + 2 * count], family.name);
        family.keys.clear();
      }
    });
  }

  void drop_refused_keys(KeyFamily& family, std::span<const ApiCall> puts,
                         std::span<const ApiCall> gets) {
    std::vector<const ApiCall*> refused;
    for (std::size_t i = 0; i < puts.size(); ++i) {
      const bool is_stored = gets[i].reply.result == puts[i].invocation.arguments.at(1);
      if (!is_stored && is_refused_put(puts[i])) {
        refused.push_back(&puts[i]);
      } else if ((gets[i].reply.status == ApiReply::Status::kRejected && is_refused(gets[i]) &&
                  !is_passing_refusal(gets[i])) ||
                 is_untried(gets[i])) {
        refused.push_back(&gets[i]);
      }
    }
    if (refused.empty()) return;
    for (const ApiCall* const call : refused) {
      const Datum& key = call->invocation.arguments.at(0);
      longest_refused_key_ = std::max(longest_refused_key_, key.text().size());
      std::erase(family.keys, key);
    }
    leave_out(Gap::kRefusedKeys, *refused.front(), family.name);
  }

  [[nodiscard]] bool is_evicted(const ApiCall& get) const {
    return finds_nothing(get) && (menu_.contract.evicts || menu_.contract.capacity);
  }

  // A refusal is a limit only if it leaves the old value, and a plain one works in its place.
  void try_values() {
    const std::size_t first = add(ApiVerb::kPut, {plain_key(0), next_value()}) + 1;
    for (const Datum& value : pools_.unusual_values) {
      add(ApiVerb::kPut, {plain_key(0), value});
      add(ApiVerb::kGet, {plain_key(0)});
      add(ApiVerb::kPut, {plain_key(0), next_value()});
    }
    judges_.emplace_back([this, first, end = plan().script.size()](const ApiCall* calls) {
      for (std::size_t put = first; put < end; put += 3) {
        const ApiCall& get = calls[put + 1];
        const bool is_unchanged = get.reply.result == calls[put - 1].invocation.arguments.at(1) ||
                                  is_evicted(get) || !menu_.contract.reads_own_writes;
        const bool is_harmless = is_unchanged && calls[put + 2].reply.is_ok();
        if (!is_refused_put(calls[put]) || !(is_harmless || is_untried(calls[put + 2]))) continue;
        const Datum& value = calls[put].invocation.arguments.at(1);
        const bool is_long = value.json().size() > kShortValueMax;
        leave_out(is_long ? Gap::kLongValues : Gap::kUnusualValues, calls[put]);
        if (is_long) pools_.has_huge_values = false;
        std::erase(pools_.unusual_values, value);
      }
    });
  }

  void try_edge(const Invocation& method, Datum argument, bool Pools::*flag, Gap what) {
    if (!(pools_.*flag)) return;
    const std::size_t place = add(method, {std::move(argument)});
    judges_.emplace_back([this, place, flag, what](const ApiCall* calls) {
      if (!is_refused(calls[place]) || is_passing_refusal(calls[place])) return;
      pools_.*flag = false;
      leave_out(what, calls[place]);
    });
  }

  Datum list_for(ApiArgument kind, std::vector<Datum> keys) const {
    for (Datum& key : keys) {
      if (kind == ApiArgument::kPairs) key = Datum::of_list({key, next_value()});
      if (!has_steps(kind)) continue;
      key = Datum::of_object({{"key", key}, {"op", "put"}, {"value", next_value()}});
    }
    return Datum::of_list(std::move(keys));
  }

  void try_lists() {
    std::vector<Datum> many;
    for (std::size_t i = 1; i <= kLongList; ++i) many.push_back(numbered_key(i));
    for (const Invocation& method : menu_.methods) {
      if (row_of(method.verb).group != ApiGroup::kBulk) continue;
      const ApiArgument kind = row_of(method.verb).argument();
      if (kind == ApiArgument::kSteps && !contract_.has_step("put")) continue;
      try_edge(method, list_for(kind, {}), &Pools::has_empty_lists, Gap::kEmptyLists);
      try_edge(method, list_for(kind, {plain_key(0), plain_key(0)}), &Pools::has_repeats,
               Gap::kRepeatedKeys);
      if (!variety_.keys) continue;
      try_edge(method, list_for(kind, many), &Pools::has_long_lists, Gap::kLongLists);
    }
  }

  void try_ranges() {
    const Datum& named = contract_.ranges;
    const char* const low = named.is_null() || named.lists("gte") ? "gte" : "gt";
    const char* const high = named.is_null() || named.lists("lt") ? "lt" : "lte";
    if (!named.is_null() && !(named.lists(low) && named.lists(high))) return;
    for (const Invocation& method : menu_.methods) {
      const ApiVerbRow& row = row_of(method.verb);
      if (!is_range(row.argument()) || row.opens_handle()) continue;
      try_edge(method, Datum::of_object({{low, plain_key(2)}, {high, plain_key(1)}}),
               &Pools::has_inverted_ranges, Gap::kInvertedRanges);
    }
  }

  // A store with types may decline to add to a text, by any error.
  void try_counter() {
    if (contract_.values == ValueType::kBytes) pools_.puts_counters = false;
    if (way_of(ApiVerb::kIncrement) == nullptr || !pools_.puts_counters) return;
    const bool is_text = contract_.values == ValueType::kText;
    add(ApiVerb::kPut, {plain_key(3), is_text ? Datum("5") : Datum::of_number(5)});
    const std::size_t place = add(ApiVerb::kIncrement, {plain_key(3), Datum::of_number(1)});
    judges_.emplace_back([this, place, is_text](const ApiCall* calls) {
      const ApiCall& sum = calls[place];
      if (is_defect(sum.reply)) return;
      if (!is_refused(sum) && !(is_text && sum.reply.status == ApiReply::Status::kThrew)) return;
      pools_.puts_counters = false;
      leave_out(Gap::kPutCounters, sum);
    });
  }

  // It does not fit a timer of 32 bits.
  void try_long_ttl() {
    if (way_of(ApiVerb::kPutExpiring) == nullptr || !pools_.has_long_ttls) return;
    add(ApiVerb::kPutExpiring, {plain_key(5), next_value(), Datum::of_number(kLongTtlMs)});
    add(ApiVerb::kWait, {Datum::of_number(25), Datum::of_boolean(false)});
    const std::size_t place = add(ApiVerb::kGet, {plain_key(5)});
    judges_.emplace_back([this, place](const ApiCall* calls) {
      const ApiCall& put = calls[place - 2];
      if (!is_untried(calls[place]) && !is_refused(put)) return;
      pools_.has_long_ttls = false;
      leave_out(Gap::kLongTtls, is_refused(put) ? put : calls[place]);
    });
  }

  [[nodiscard]] bool can_choose_ttl() const {
    return way_of(ApiVerb::kPutExpiring) != nullptr || way_of(ApiVerb::kExpire) != nullptr;
  }
  void add_expiring_put(double ms) {
    if (way_of(ApiVerb::kPutExpiring) != nullptr) {
      add(ApiVerb::kPutExpiring, {plain_key(4), next_value(), Datum::of_number(ms)});
      return;
    }
    add(ApiVerb::kPut, {plain_key(4), next_value()});
    if (can_choose_ttl()) add(ApiVerb::kExpire, {plain_key(4), Datum::of_number(ms)});
  }

  void try_clock() {
    constexpr double kMinute = 60'000;
    const double ttl_ms = menu_.contract.ttl_ms;
    if (ttl_ms > 0 && ttl_ms <= model::kExpirySlackMs) {
      note_gap(pools_.left_out, Gap::kLostValues, {}, Datum::of_number(ttl_ms).json());
    }
    if (!can_choose_ttl() && ttl_ms == 0) return;
    if (!pools_.moves_clock) {
      note_gap(pools_.left_out, Gap::kMomentOfExpiry, {},
               "if the store reads the time in this process, set the option clock");
      return;
    }
    add_expiring_put(kMinute);
    // So long that a time to live in the wrong unit is over, too.
    const double ms = 2000 * std::max(kMinute, ttl_ms);
    add(ApiVerb::kWait, {Datum::of_number(ms), Datum::of_boolean(false)});
    const std::size_t place = add(ApiVerb::kGet, {plain_key(4)});
    judges_.emplace_back([this, place](const ApiCall* calls) {
      if (is_untried(calls[place])) {
        pools_.moves_clock = false;
        return leave_out(Gap::kMomentOfExpiry, calls[place]);
      }
      if (calls[place - 1].reply.status == ApiReply::Status::kSkipped) {
        pools_.moves_clock = false;
        note_gap(pools_.left_out, Gap::kMomentOfExpiry, {},
                 "the store does not read the clock of its environment");
        return;
      }
      const bool was_made = calls[place - 2].reply.is_ok() && calls[place].reply.is_ok();
      if (was_made && !finds_nothing(calls[place])) judge_unexpired_value();
    });
  }

  // The store reads another clock, or it never expires anything. Only real time tells which.
  void judge_unexpired_value() {
    const std::string advice =
        "a value did not expire when the clock was moved; load the store inside the function "
        "that makes it, or give it the clock `now`";
    const std::string gap = gap_name(gap_text(Gap::kMomentOfExpiry));
    if (!contract_.untested.lists(gap)) {
      if (!can_choose_ttl() && menu_.contract.ttl_ms > model::kExpirySlackMs) {
        trials_.findings.push_back({fmt::format(
            R"({}. If it has to read another clock, add untested: ["{}"] to the contract)", advice,
            gap)});
      } else if (!expires_in_real_time()) {
        return;
      }
    }
    pools_.moves_clock = false;
    note_gap(pools_.left_out, Gap::kMomentOfExpiry, {}, advice);
  }

  bool expires_in_real_time() {
    constexpr std::uint32_t kPauseUs = 500'000;
    constexpr int kPauses = 5;
    begin();
    add_expiring_put(model::kExpirySlackMs);
    // A read of the key itself might renew it.
    for (int i = 0; i < kPauses; ++i) {
      add(ApiVerb::kGet, {plain_key(0)});
      plan().script.back().delays.pause_us = kPauseUs;
    }
    add(ApiVerb::kGet, {plain_key(4)});
    const History* const history = run();
    return history == nullptr || finds_nothing(history->api_calls.back());
  }

  const ApiMenu& menu_;
  const Variety& variety_;
  const ContractTerms& contract_;
  Trials& trials_;
  std::size_t first_wrong_call_ = SIZE_MAX;  // of the first probes, as an index into their history
  bool has_refused_ = false;
  std::size_t longest_refused_key_ = 0;

  Pools pools_;
  /// Each gets the calls that were made, in the order of the script.
  std::vector<std::function<void(const ApiCall*)>> judges_{};
};

}  // namespace

Pools survey_limits(const ApiMenu& menu, const Variety& variety, const Plan& empty,
                    Trials& trials) {
  return Survey(menu, variety, empty, trials).make();
}

}  // namespace causalcheck
