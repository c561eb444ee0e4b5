#include "harness/workload/survey/store_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "checker/checker.h"
#include "checker/error_facts.h"
#include "checker/explain/model_counterexample.h"
#include "checker/model/map_state.h"
#include "checker/visible.h"
#include "harness/campaign/gaps.h"
#include "harness/report/broken_guarantee.h"
#include "harness/workload/survey/legal_variation.h"

namespace causalcheck {
namespace {

constexpr std::size_t kLongList = 1200;
constexpr std::size_t kShortValueMax = 100;  // bytes
constexpr const char* kMomentOfExpiry = "the moment of expiry";

std::string failed_call_text(const ApiCall& call) {
  return fmt::format("{} {}: {}", invocation_text(call.invocation),
                     is_clean_refusal(call) ? "was refused" : "failed",
                     visible(call.reply.result.text()));
}

/// The sentence for the violation, hang or error in `history`; empty if it has none.
std::string problem_of_trial(const History& history) {
  if (const Report report = check(history); report.verdict == Verdict::kBreaks) {
    return describe_broken(*first_broken(report), history).sentence;
  }
  const ApiCall* const call = model::first_unexplained(history);
  return call == nullptr ? std::string() : failed_call_text(*call);
}

/// A first run makes all probes, and takes the store's legal limits out of the pools. If anything
/// in it was wrong, a second one makes the probes that remain, and has to pass the checker.
class Survey {
 public:
  Survey(const ApiMenu& menu, const Variety& variety, Plan plan, const ApiTrial& trial,
         std::vector<TrialFinding>& findings)
      : menu_(menu),
        variety_(variety),
        contract_(menu.contract),
        trial_(trial),
        findings_(findings),
        plan_(std::move(plan)),
        pools_(menu.pools) {
    plan_.store = menu.contract.is_owned ? StoreNeed::kDisposable : StoreNeed::kAny;
  }

  Pools run() && {
    if (way_of(ApiVerb::kPut) == nullptr || way_of(ApiVerb::kGet) == nullptr) return pools_;
    const History* const history = make_probes();
    if (history == nullptr) return pools_;
    const std::size_t known_limits = pools_.left_out.size();
    const std::optional<TrialFinding> first = finding_in(*history);
    std::vector<ApiCall> calls(history->api_calls.begin() + 1, history->api_calls.end());
    const std::optional<TrialFinding> defect = first_defect(*history, calls);
    report(defect);
    const bool has_ended = note_fatal_call(*history, calls) || defect;
    if (calls.size() < plan_.script.size()) {
      if (!defect) report(first);
      return pools_;
    }
    for (const auto& judge : std::exchange(judges_, {})) judge(calls.data());
    std::erase_if(pools_.families, [](const KeyFamily& family) { return family.keys.empty(); });
    const std::optional<TrialFinding> of_many_keys = try_many_keys();
    if (first && !has_ended) {
      const bool is_explained = pools_.left_out.size() > known_limits || has_refused_;
      const History* const second = is_explained ? make_probes() : nullptr;
      if (!is_explained) report(first);
      if (second != nullptr) report(finding_in(*second));
    }
    report(of_many_keys);
    return std::move(pools_);
  }

 private:
  const History* make_probes() {
    begin_script();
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
    return run_script();
  }

  void begin_script() {
    plan_.script.clear();
    plan_.choices.emplace();  // so that it runs whole, however slow the store is
  }
  [[nodiscard]] const History* run_script() const {
    const History* const history = plan_.script.empty() ? nullptr : trial_(plan_);
    return history == nullptr || history->api_calls.empty() ? nullptr : history;
  }
  void report(const std::optional<TrialFinding>& finding) {
    if (finding) findings_.push_back(*finding);
  }

  /// The script that has just run, up to its first wrong call. None if all were right.
  [[nodiscard]] std::optional<TrialFinding> finding_in(const History& history) const {
    std::string sentence = problem_of_trial(history);
    if (sentence.empty()) return std::nullopt;
    Plan plan = plan_;
    plan.choices.emplace();
    if (const std::optional<model::Failure> wrong = model::failure_or_error(history)) {
      plan.script.resize(std::min(wrong->call, plan.script.size()));
    }
    return TrialFinding{std::move(sentence), std::move(plan)};
  }

  /// The call at `last`, with the calls before it that show nothing in which stores may differ.
  [[nodiscard]] TrialFinding finding_at(std::size_t last, const History& history,
                                        const std::vector<ApiCall>& calls) const {
    const std::optional<model::Failure> differs = model::check_calls(history).failure;
    Plan plan = plan_;
    plan.script.clear();
    std::string sentence = failed_call_text(calls[last]);
    for (std::size_t i = 0; i < last; ++i) {
      const Invocation& made = calls[i].invocation;
      const bool shows_nothing = !differs || i + 1 < differs->call ||
                                 row_of(made.verb).returns_nothing() ||
                                 made.verb == ApiVerb::kTransact;
      if (shows_nothing && !calls[i].reply.is_unknown()) plan.script.push_back(plan_.script[i]);
    }
    plan.script.push_back(plan_.script[last]);
    const auto error = std::find_if(calls.rend() - static_cast<std::ptrdiff_t>(last), calls.rend(),
                                    [](const ApiCall& call) { return call.reply.is_unknown(); });
    if (error != calls.rend()) sentence += "; before that, " + failed_call_text(*error);
    return {std::move(sentence), std::move(plan)};
  }

  /// An assertion or a panic counts even on a key or value that the store otherwise refuses.
  [[nodiscard]] std::optional<TrialFinding> first_defect(const History& history,
                                                         const std::vector<ApiCall>& calls) const {
    for (std::size_t i = 0; i < std::min(calls.size(), plan_.script.size()); ++i) {
      if (is_defect(calls[i].reply)) return finding_at(i, history, calls);
    }
    return std::nullopt;
  }

  /// Reports a hang or an exit. The probes from there on count as refused, so that later runs go
  /// without them. `history` is no longer valid afterwards.
  bool note_fatal_call(const History& history, std::vector<ApiCall>& calls) {
    const auto last =
        static_cast<std::size_t>(std::ranges::find_if(calls, model::is_fatal) - calls.begin());
    if (last >= std::min(calls.size(), plan_.script.size())) return false;
    TrialFinding finding = finding_at(last, history, calls);
    // A crash may need a call that was left out, such as a refused one.
    if (finding.plan && failure_in(history) != nullptr && !model::has_hung(calls[last]) &&
        finding.plan->script.size() <= last) {
      if (const History* const again = trial_(*finding.plan);
          again != nullptr && failure_in(*again) == nullptr) {
        finding.plan->script = plan_.script;
        finding.plan->script.resize(last + 1);
      }
    }
    findings_.push_back(std::move(finding));
    calls.resize(last + 1);
    while (calls.size() < plan_.script.size()) {
      calls.push_back(
          {plan_.script[calls.size()].invocation,
           {ApiReply::Status::kFailed, "the store had hung or exited before they were tried"}});
    }
    return true;
  }

  [[nodiscard]] const Invocation* way_of(ApiVerb verb) const {
    const auto found = std::ranges::find(menu_.methods, verb, &Invocation::verb);
    return found == menu_.methods.end() ? nullptr : &*found;
  }
  [[nodiscard]] const Datum& plain_key(std::size_t i) const { return pools_.families[0].keys[i]; }
  [[nodiscard]] Datum next_value() const {
    return plain_value(contract_.values, plan_.script.size() + 1);
  }

  /// Returns its place among the calls.
  std::size_t add(const Invocation& method, std::vector<Datum> arguments) {
    plan_.script.push_back({.verb = Verb::kInvoke, .invocation = method});
    plan_.script.back().invocation.arguments = Datum::of_list(std::move(arguments));
    return plan_.script.size() - 1;
  }
  std::size_t add(ApiVerb verb, std::vector<Datum> arguments) {
    return add(*way_of(verb), std::move(arguments));
  }

  static bool is_untried(const ApiCall& call) { return call.start == 0 || model::is_fatal(call); }
  static bool is_refused(const ApiCall& call) { return is_clean_refusal(call) || is_untried(call); }
  void leave_out(const std::string& what, const ApiCall& refused) {
    has_refused_ = true;
    if (refused.invocation.verb == ApiVerb::kPut &&
        refused.reply.status == ApiReply::Status::kRejected) {
      pools_.rejected_puts.push_back(refused.invocation.arguments);
    }
    pools_.left_out.try_emplace(
        what, refused.start == 0 ? refused.reply.result.text() : failed_call_text(refused));
  }

  // A store that fails on it's but takes it''s has no limit: it pastes text into SQL. This shows
  // even where the error has no telling type or code.
  bool is_refused_put(const ApiCall& put) {
    if (!is_refused(put)) return false;
    const Datum escaped = with_doubled_quotes(put.invocation.arguments);
    if (put.reply.status != ApiReply::Status::kThrew || escaped == put.invocation.arguments)
      return true;
    begin_script();
    add(ApiVerb::kPut, escaped.items());
    const History* const history = run_script();
    return history == nullptr || history->api_calls.size() < 2 ||
           !history->api_calls[1].reply.is_ok();
  }

  void try_family(KeyFamily& family) {
    const std::size_t first = plan_.script.size();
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
      if (family.may_differ) {
        drop_if_it_varies(family, puts, gets,
                          scans ? all[first + 2 * count].reply.result : Datum());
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
      } else if (gets[i].reply.status == ApiReply::Status::kRejected || is_untried(gets[i])) {
        refused.push_back(&gets[i]);
      }
    }
    if (refused.empty()) return;
    for (const ApiCall* const call : refused)
      std::erase(family.keys, call->invocation.arguments.at(0));
    leave_out("some keys of the family " + family.name, *refused.front());
  }

  // One result that no folding explains keeps the family, and the checker then rejects it.
  void drop_if_it_varies(KeyFamily& family, std::span<const ApiCall> puts,
                         std::span<const ApiCall> gets, const Datum& rows) {
    std::string differs = is_in_order(rows) ? "" : "they sort otherwise";
    bool has_lagged = false;
    for (std::size_t i = 0; i < puts.size(); ++i) {
      const Datum& written = puts[i].invocation.arguments;
      if (std::ranges::count(family.keys, written.at(0)) == 0) continue;
      if (gets[i].reply.result == written.at(1) || is_evicted(gets[i])) continue;
      const bool may_lag = !menu_.contract.reads_own_writes && gets[i].reply.is_ok();
      if (!shows_folded_key(puts, gets, i)) {
        if (!may_lag) return;
        has_lagged = true;
        continue;
      }
      differs = invocation_text(gets[i].invocation) + " did not return what was put there";
    }
    if (differs.empty() && has_lagged && folds_after_lag(family))
      differs = "some of them are one key";
    if (differs.empty()) return;
    family.keys.clear();
    pools_.left_out["keys of the family " + family.name] =
        differs + "; if that is not by design, list the family in the contract's keys";
  }

  // A stale read says nothing about keys. Only the value of another key shows that they are folded.
  bool folds_after_lag(const KeyFamily& family) {
    constexpr std::size_t kRounds = 3;
    const double pause_ms = std::clamp(contract_.lag_ms, 30.0, 300.0) / kRounds;
    const std::size_t count = family.keys.size();
    begin_script();
    for (const Datum& key : family.keys) add(ApiVerb::kPut, {key, next_value()});
    for (std::size_t round = 1; round <= kRounds; ++round) {
      for (const Datum& key : family.keys) add(ApiVerb::kGet, {key});
      plan_.script[round * count].delays.pause_us = static_cast<std::uint32_t>(1000 * pause_ms);
    }
    const History* const history = run_script();
    if (history == nullptr || history->api_calls.size() <= plan_.script.size()) return false;
    const std::span calls = std::span(history->api_calls).subspan(1, plan_.script.size());
    for (std::size_t i = 0; i < count; ++i) {
      if (shows_folded_key(calls.first(count), calls.last(count), i)) return true;
    }
    return false;
  }

  [[nodiscard]] bool is_evicted(const ApiCall& get) const {
    return finds_nothing(get) && (menu_.contract.evicts || menu_.contract.capacity);
  }
  [[nodiscard]] Datum numbered_key(std::size_t i) const {
    return plain_key(0).is_number() ? Datum::of_number(static_cast<double>(i))
                                    : Datum('k' + std::to_string(i));
  }

  static bool is_in_order(const Datum& rows) {
    const auto key = [](const Datum& row) { return row.is_list() ? row.at(0) : row; };
    return std::is_sorted(rows.items().begin(), rows.items().end(),
                          [&](const Datum& a, const Datum& b) { return key(a) < key(b); });
  }

  // A refusal is a limit only if it leaves the old value, and a plain one works in its place.
  void try_values() {
    const std::size_t first = add(ApiVerb::kPut, {plain_key(0), next_value()}) + 1;
    for (const Datum& value : pools_.unusual_values) {
      add(ApiVerb::kPut, {plain_key(0), value});
      add(ApiVerb::kGet, {plain_key(0)});
      add(ApiVerb::kPut, {plain_key(0), next_value()});
    }
    judges_.emplace_back([this, first, end = plan_.script.size()](const ApiCall* calls) {
      for (std::size_t put = first; put < end; put += 3) {
        const ApiCall& get = calls[put + 1];
        const bool is_unchanged = get.reply.result == calls[put - 1].invocation.arguments.at(1) ||
                                  is_evicted(get) || !menu_.contract.reads_own_writes;
        const bool is_harmless = is_unchanged && calls[put + 2].reply.is_ok();
        if (!is_refused_put(calls[put]) || !(is_harmless || is_untried(calls[put + 2]))) continue;
        const Datum& value = calls[put].invocation.arguments.at(1);
        leave_out(value.json().size() > kShortValueMax ? "long values" : "unusual values",
                  calls[put]);
        std::erase(pools_.unusual_values, value);
      }
    });
  }

  void try_edge(const Invocation& method, Datum argument, bool Pools::*flag, const char* what) {
    if (!(pools_.*flag)) return;
    const std::size_t place = add(method, {std::move(argument)});
    judges_.emplace_back([this, place, flag, what](const ApiCall* calls) {
      if (!is_refused(calls[place])) return;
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
      if (kind == ApiArgument::kSteps && contract_.steps.is_list() && !contract_.steps.lists("put")) {
        continue;
      }
      try_edge(method, list_for(kind, {}), &Pools::has_empty_lists, "empty lists");
      try_edge(method, list_for(kind, {plain_key(0), plain_key(0)}), &Pools::has_repeats,
               "a key twice in one call");
      if (!variety_.keys) continue;
      try_edge(method, list_for(kind, many), &Pools::has_long_lists, "long lists");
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
               &Pools::has_inverted_ranges, "ranges that end before they begin");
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
      leave_out("increments of a value that was put", sum);
    });
  }

  // Timers of 32 bits are a documented limit of many stores.
  void try_long_ttl() {
    if (way_of(ApiVerb::kPutExpiring) == nullptr || !pools_.has_long_ttls) return;
    add(ApiVerb::kPutExpiring, {plain_key(5), next_value(), Datum::of_number(kLongTtlMs)});
    add(ApiVerb::kWait, {Datum::of_number(25), Datum::of_boolean(false)});
    const std::size_t place = add(ApiVerb::kGet, {plain_key(5)});
    judges_.emplace_back([this, place](const ApiCall* calls) {
      const ApiCall& put = calls[place - 2];
      if (!is_refused(put) && !(put.reply.is_ok() && finds_nothing(calls[place]))) return;
      pools_.has_long_ttls = false;
      pools_.left_out["times to live of 26 days"] = "such a value was refused, or expired at once";
    });
  }

  struct Filled {
    std::size_t kept = 0;
    bool is_like_full = false;  // it kept the last key or refused it, and no result is wrong
    std::optional<TrialFinding> finding{};
  };

  /// Puts `count` keys, and reads them back. On a slow store it ends early, unless `is_whole`.
  Filled fill(std::size_t count, bool is_whole) {
    begin_script();
    if (!is_whole) plan_.choices.reset();
    for (std::size_t i = 1; i <= count; ++i) add(ApiVerb::kPut, {numbered_key(i), next_value()});
    for (std::size_t i = 1; i <= count; ++i) add(ApiVerb::kGet, {numbered_key(i)});
    const History* const history = run_script();
    if (history == nullptr) return {};
    Filled filled{.finding = finding_in(*history)};
    if (history->api_calls.size() <= 2 * count)
      return filled.finding && !is_whole ? fill(count, true) : filled;
    filled.is_like_full = !finds_nothing(history->api_calls[2 * count]) ||
                          is_clean_refusal(history->api_calls[count]);
    for (std::size_t i = 1; i <= count; ++i) {
      const ApiCall& put = history->api_calls[i];
      const ApiCall& get = history->api_calls[count + i];
      if (put.reply.is_ok() && get.reply.result == put.invocation.arguments.at(1)) {
        ++filled.kept;
      } else if (!finds_nothing(get) || !(put.reply.is_ok() || is_clean_refusal(put))) {
        filled.is_like_full = false;
      }
    }
    return filled;
  }

  // The shrinker would need hundreds of long runs for the same.
  std::optional<TrialFinding> with_fewer_keys(const std::optional<TrialFinding>& finding) {
    for (std::size_t count = 10; finding && count < kManyKeysMax; count *= 2) {
      if (Filled fewer = fill(count, true); fewer.finding) return std::move(fewer.finding);
    }
    return finding;
  }

  // A cache has a capacity, even if its adapter does not say so. But a store that drops keys and
  // later holds many more was not full.
  std::optional<TrialFinding> try_many_keys() {
    constexpr std::size_t kKeptLeast = 64;  // a run has up to 16 keys in each of its namespaces
    constexpr std::size_t kMoreKeys = 8000;
    const model::Contract& contract = menu_.contract;
    if (!variety_.keys || contract.evicts || contract_.says_it_evicts == false ||
        contract.capacity || contract.is_in_folder || contract_.is_persistent) {
      return std::nullopt;
    }
    const Filled first = fill(kManyKeysMax, false);
    if (!first.is_like_full || first.kept == kManyKeysMax || first.kept < kKeptLeast)
      return with_fewer_keys(first.finding);
    const Filled second = fill(kMoreKeys, true);
    // The shards of a cache do not fill up at the same time.
    if (!second.is_like_full || second.kept > kManyKeysMax * 11 / 10)
      return with_fewer_keys(first.finding);
    has_refused_ = true;
    pools_.keys_max = first.kept / 4;
    pools_.has_long_lists = false;
    pools_.left_out["many keys"] = fmt::format(
        "no run had more than {} keys, because the store kept {} of {}; if it is a cache, declare "
        "its capacity, and otherwise declare evicts: false",
        pools_.keys_max, first.kept, kManyKeysMax);
    return std::nullopt;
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
      pools_.left_out["lost values"] =
          "expiry may be a second early, which is all of ttl_ms; use a longer time to live";
    }
    if (!can_choose_ttl() && ttl_ms == 0) return;
    if (!pools_.moves_clock) {
      pools_.left_out.try_emplace(
          kMomentOfExpiry, "if the store reads the time in this process, set the option clock");
      return;
    }
    add_expiring_put(kMinute);
    // So long that a time to live in the wrong unit is over, too.
    const double ms = 2000 * std::max(kMinute, ttl_ms);
    add(ApiVerb::kWait, {Datum::of_number(ms), Datum::of_boolean(false)});
    const std::size_t place = add(ApiVerb::kGet, {plain_key(4)});
    judges_.emplace_back([this, place](const ApiCall* calls) {
      if (calls[place - 1].reply.status == ApiReply::Status::kSkipped) {
        pools_.moves_clock = false;
        pools_.left_out[kMomentOfExpiry] = "the store does not read the clock of its environment";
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
    const std::string gap = gap_name(kMomentOfExpiry);
    if (!contract_.untested.lists(gap)) {
      if (!can_choose_ttl() && menu_.contract.ttl_ms > model::kExpirySlackMs) {
        findings_.push_back({fmt::format(
            R"({}. If it has to read another clock, add untested: ["{}"] to the contract)", advice,
            gap)});
      } else if (!expires_in_real_time()) {
        return;
      }
    }
    pools_.moves_clock = false;
    pools_.left_out[kMomentOfExpiry] = advice;
  }

  bool expires_in_real_time() {
    constexpr std::uint32_t kPauseUs = 500'000;
    constexpr int kPauses = 5;
    begin_script();
    add_expiring_put(model::kExpirySlackMs);
    // A read of the key itself might renew it.
    for (int i = 0; i < kPauses; ++i) {
      add(ApiVerb::kGet, {plain_key(0)});
      plan_.script.back().delays.pause_us = kPauseUs;
    }
    add(ApiVerb::kGet, {plain_key(4)});
    const History* const history = run_script();
    return history == nullptr || finds_nothing(history->api_calls.back());
  }

  const ApiMenu& menu_;
  const Variety& variety_;
  const ContractTerms& contract_;
  const ApiTrial& trial_;
  std::vector<TrialFinding>& findings_;
  bool has_refused_ = false;
  Plan plan_;
  Pools pools_;
  /// Each gets the calls that were made, in the order of the script.
  std::vector<std::function<void(const ApiCall*)>> judges_{};
};

}  // namespace

Pools survey_limits(const ApiMenu& menu, const Variety& variety, const Plan& empty,
                    const ApiTrial& trial, std::vector<TrialFinding>& findings) {
  return Survey(menu, variety, empty, trial, findings).run();
}

}  // namespace causalcheck
