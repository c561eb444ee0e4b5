#include "harness/campaign/api/api_survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "checker/checker.h"
#include "checker/explain/model_counterexample.h"
#include "checker/model/map_state.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::size_t kOptionsRemembered = 10'000;
constexpr std::size_t kLongList = 1200;

Plan trial_plan(const Plan& like, const std::map<std::string, std::uint32_t>& options) {
  Plan plan{.backend = like.backend, .clients = 1, .environment = like.environment};
  plan.records_calls = true;
  plan.options = options;
  return plan;
}

/// One run that tries what a store may refuse by design.
class Survey {
 public:
  Survey(const ApiMenu& menu, Plan plan)
      : menu_(menu),
        contract_(menu.contract.declared),
        plan_(std::move(plan)),
        pools_(menu.pools) {}

  /// If the store hangs or exits, `fatal` gets the calls that led there.
  Pools run(const ApiTrial& trial, std::optional<Plan>& fatal) && {
    if (way_of(ApiVerb::kPut) == nullptr || way_of(ApiVerb::kGet) == nullptr) return pools_;
    for (std::size_t i = 1; i < pools_.families.size() && contract_["keys"].is_null(); ++i) {
      try_family(pools_.families[i]);
    }
    for (const Datum& value : menu_.pools.unusual_values) try_value(value);
    try_lists();
    try_ranges();
    try_counter();
    try_clock();
    try_long_ttl();
    plan_.choices.emplace();  // so that it runs whole, however slow the store is
    const History* const history = plan_.script.empty() ? nullptr : trial(plan_);
    if (history == nullptr || history->api_calls.empty()) return pools_;
    std::vector<ApiCall> calls(history->api_calls.begin() + 1, history->api_calls.end());
    const auto last = std::ranges::find_if(calls, model::is_fatal);
    if (last != calls.end()) {
      fatal = plan_up_to(calls, static_cast<std::size_t>(last - calls.begin()));
      // What was not tried is left out.
      calls.erase(last + 1, calls.end());
      while (calls.size() < plan_.script.size()) {
        calls.push_back({plan_.script[calls.size()].invocation,
                         {ApiReply::Status::kFailed, "the store had failed before"}});
      }
    }
    if (calls.size() < plan_.script.size()) return pools_;
    for (const auto& judge : judges_) judge(calls.data());
    std::erase_if(pools_.families, [](const KeyFamily& family) { return family.keys.empty(); });
    try_many_keys(trial);
    return std::move(pools_);
  }

 private:
  /// The call at `last`, and the writes before it. They show nothing in which stores may differ.
  [[nodiscard]] Plan plan_up_to(const std::vector<ApiCall>& calls, std::size_t last) const {
    Plan plan = plan_;
    plan.script.clear();
    for (std::size_t i = 0; i <= last; ++i) {
      const Invocation& made = calls[i].invocation;
      const bool shows_nothing = row_of(made.verb).returns == '-' ||
                                 made.verb == ApiVerb::kTransact ||
                                 made.arguments.at(0) == Datum::of_list({});
      if (i == last || (calls[i].reply.is_ok() && shows_nothing))
        plan.script.push_back(plan_.script[i]);
    }
    plan.events = static_cast<std::uint32_t>(plan.script.size());
    return plan;
  }

  [[nodiscard]] const Invocation* way_of(ApiVerb verb) const {
    const auto found = std::ranges::find(menu_.methods, verb, &Invocation::verb);
    return found == menu_.methods.end() ? nullptr : &*found;
  }
  [[nodiscard]] const Datum& plain_key(std::size_t i) const { return pools_.families[0].keys[i]; }
  [[nodiscard]] Datum next_value() const { return plain_value(contract_, plan_.script.size() + 1); }

  /// Returns its place among the calls.
  std::size_t add(const Invocation& method, std::vector<Datum> arguments) {
    plan_.script.push_back({.verb = Verb::kInvoke, .invocation = method});
    plan_.script.back().invocation.arguments = Datum::of_list(std::move(arguments));
    return plan_.script.size() - 1;
  }
  std::size_t add(ApiVerb verb, std::vector<Datum> arguments) {
    return add(*way_of(verb), std::move(arguments));
  }

  static bool is_refused(const ApiCall& call) {
    return call.reply.status >= ApiReply::Status::kRejected;
  }
  void leave_out(const std::string& what, const ApiCall& refused) {
    pools_.left_out.try_emplace(
        what, fmt::format("{} was refused: {}", invocation_text(refused.invocation),
                          visible(refused.reply.result.text())));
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
      const ApiCall* const calls = all + first;
      std::string differs;
      for (std::size_t i = 0; i < count; ++i) {
        const ApiCall& get = calls[count + i];
        if (is_refused(calls[i]) || is_refused(get)) {
          leave_out("some keys of the family " + family.name,
                    is_refused(calls[i]) ? calls[i] : get);
          std::erase(family.keys, get.invocation.arguments.at(0));
        } else if (get.reply.result != calls[i].invocation.arguments.at(1) && !is_evicted(get)) {
          differs = invocation_text(get.invocation) + " did not return what was put there";
        }
      }
      if (scans && !is_in_order(calls[2 * count].reply.result)) differs = "they sort otherwise";
      if (differs.empty() || !family.may_differ) return;
      family.keys.clear();
      pools_.left_out["keys of the family " + family.name] =
          differs + "; if that is not by design, list the family in the contract's keys";
    });
  }

  static bool finds_nothing(const ApiCall& get) {
    return get.reply.result.is_null() || get.reply.result["$"] == "undefined";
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

  // A refusal is a limit only if a plain value works in its place.
  void try_value(const Datum& value) {
    const std::size_t put = add(ApiVerb::kPut, {plain_key(0), value});
    add(ApiVerb::kPut, {plain_key(0), next_value()});
    judges_.emplace_back([this, value, put](const ApiCall* calls) {
      const bool is_untried = calls[put + 1].start == 0;
      if (!is_refused(calls[put]) || (is_refused(calls[put + 1]) && !is_untried)) return;
      leave_out("some unusual values", calls[put]);
      std::erase(pools_.unusual_values, value);
    });
  }

  void try_edge(const Invocation& method, Datum argument, bool Pools::*flag, const char* what) {
    const std::size_t place = add(method, {std::move(argument)});
    judges_.emplace_back([this, place, flag, what](const ApiCall* calls) {
      if (!is_refused(calls[place])) return;
      pools_.*flag = false;
      leave_out(what, calls[place]);
    });
  }

  Datum list_for(char letter, std::vector<Datum> keys) const {
    for (Datum& key : keys) {
      if (letter == 'P') key = Datum::of_list({key, next_value()});
      if (letter != 'B' && letter != 'T') continue;
      key = Datum::of_object({{"key", key}, {"op", "put"}, {"value", next_value()}});
    }
    return Datum::of_list(std::move(keys));
  }

  void try_lists() {
    std::vector<Datum> many;
    for (std::size_t i = 1; i <= kLongList; ++i) many.push_back(numbered_key(i));
    for (const Invocation& method : menu_.methods) {
      const std::string_view letters = row_of(method.verb).arguments;
      if (letters.empty() || std::string_view("KPBT").find(letters[0]) == std::string_view::npos) {
        continue;
      }
      if (letters[0] == 'T' && contract_["steps"].is_list() && !contract_["steps"].lists("put")) {
        continue;
      }
      try_edge(method, list_for(letters[0], {}), &Pools::has_empty_lists, "empty lists");
      try_edge(method, list_for(letters[0], {plain_key(0), plain_key(0)}), &Pools::has_repeats,
               "a key twice in one call");
      try_edge(method, list_for(letters[0], many), &Pools::has_long_lists, "long lists");
    }
  }

  void try_ranges() {
    const Datum& named = contract_["ranges"];
    const char* const low = named.is_null() || named.lists("gte") ? "gte" : "gt";
    const char* const high = named.is_null() || named.lists("lt") ? "lt" : "lte";
    if (!named.is_null() && !(named.lists(low) && named.lists(high))) return;
    for (const Invocation& method : menu_.methods) {
      const std::string_view letters = row_of(method.verb).arguments;
      if (letters != "r" && letters != "b") continue;
      try_edge(method, Datum::of_object({{low, plain_key(2)}, {high, plain_key(1)}}),
               &Pools::has_inverted_ranges, "ranges that end before they begin");
    }
  }

  void try_counter() {
    if (way_of(ApiVerb::kIncrement) == nullptr) return;
    const bool is_text = contract_["values"].is_null() || contract_["values"] == "text";
    add(ApiVerb::kPut, {plain_key(3), is_text ? Datum("5") : Datum::of_number(5)});
    const std::size_t place = add(ApiVerb::kIncrement, {plain_key(3), Datum::of_number(1)});
    judges_.emplace_back([this, place](const ApiCall* calls) {
      if (contract_["values"] != "bytes" && model::counter_in(calls[place].reply.result) == 6)
        return;
      pools_.puts_counters = false;
      pools_.left_out["increments of a value that was put"] =
          "after a put of 5, an increment by 1 gave " + brief_text(calls[place].reply.result);
    });
  }

  // Timers of 32 bits are a documented limit of many stores.
  void try_long_ttl() {
    if (way_of(ApiVerb::kPutExpiring) == nullptr) return;
    add(ApiVerb::kPutExpiring, {plain_key(5), next_value(), Datum::of_number(kLongTtlMs)});
    add(ApiVerb::kWait, {Datum::of_number(25), Datum::of_boolean(false)});
    const std::size_t place = add(ApiVerb::kGet, {plain_key(5)});
    judges_.emplace_back([this, place](const ApiCall* calls) {
      if (!is_refused(calls[place - 2]) && !finds_nothing(calls[place])) return;
      pools_.has_long_ttls = false;
      pools_.left_out["times to live of 26 days"] = "such a value was refused, or expired at once";
    });
  }

  // A cache has a capacity, even if its adapter does not say so.
  void try_many_keys(const ApiTrial& trial) {
    const model::Contract& contract = menu_.contract;
    if (contract.evicts || contract_["evicts"].is_false() || contract.capacity ||
        contract.is_in_folder || contract_["persistent"].is_true()) {
      return;
    }
    plan_.script.clear();
    plan_.choices.reset();
    for (std::size_t i = 1; i <= kManyKeysMax; ++i)
      add(ApiVerb::kPut, {numbered_key(i), next_value()});
    for (std::size_t i = 1; i <= kManyKeysMax; ++i) add(ApiVerb::kGet, {numbered_key(i)});
    const History* const history = trial(plan_);
    if (history == nullptr || history->api_calls.size() <= plan_.script.size()) return;
    const auto kept = static_cast<std::size_t>(
        std::count_if(history->api_calls.end() - kManyKeysMax, history->api_calls.end(),
                      [](const ApiCall& get) { return !finds_nothing(get); }));
    // A run has up to 16 keys in each of its namespaces anyway.
    constexpr std::size_t kKeptLeast = 64;
    if (kept == kManyKeysMax || kept < kKeptLeast || finds_nothing(history->api_calls.back()))
      return;
    pools_.keys_max = kept / 4;
    pools_.has_long_lists = false;
    pools_.left_out[fmt::format("more than {} keys", pools_.keys_max)] = fmt::format(
        "the store kept {} of {}; if it is a cache, declare its capacity, and otherwise declare "
        "evicts: false",
        kept, kManyKeysMax);
  }

  // A store that reads another clock would be accused of never expiring.
  void try_clock() {
    constexpr double kMinute = 60'000;
    const bool can_expire = way_of(ApiVerb::kPutExpiring) != nullptr ||
                            way_of(ApiVerb::kExpire) != nullptr || menu_.contract.ttl_ms > 0;
    if (!can_expire) return;
    if (!pools_.moves_clock) {
      if (pools_.left_out.contains("the moment of expiry")) return;
      pools_.left_out["the moment of expiry"] =
          "if the store reads the time in the adapter's process, pass serve the option clock";
      return;
    }
    if (way_of(ApiVerb::kPutExpiring) != nullptr) {
      add(ApiVerb::kPutExpiring, {plain_key(4), next_value(), Datum::of_number(kMinute)});
    } else {
      add(ApiVerb::kPut, {plain_key(4), next_value()});
      if (way_of(ApiVerb::kExpire) != nullptr) {
        add(ApiVerb::kExpire, {plain_key(4), Datum::of_number(kMinute)});
      }
    }
    // So long that a time to live in the wrong unit is over, too.
    const double ms = 2000 * std::max(kMinute, menu_.contract.ttl_ms);
    add(ApiVerb::kWait, {Datum::of_number(ms), Datum::of_boolean(false)});
    const std::size_t place = add(ApiVerb::kGet, {plain_key(4)});
    judges_.emplace_back([this, place](const ApiCall* calls) {
      if (finds_nothing(calls[place])) return;
      pools_.moves_clock = false;
      pools_.left_out["the moment of expiry"] =
          "a value did not expire when the clock was moved; load the store inside the function "
          "that makes it, or give it the clock `now`";
    });
  }

  const ApiMenu& menu_;
  const Datum& contract_;
  Plan plan_;
  Pools pools_;
  /// Each gets the calls that were made, in the order of the script.
  std::vector<std::function<void(const ApiCall*)>> judges_{};
};

/// A stricter contract that a store may turn out to keep.
struct Candidate {
  const char* field;
  Datum value;
  std::vector<ApiVerb> needs;  // one of them has to be offered
  bool holds = true;
};

bool holds_under(History history, const Candidate& candidate) {
  Datum& offer = history.api_calls.front().reply.result;
  offer = offer.with("contract", offer["contract"].with(candidate.field, candidate.value));
  return !model::check_calls(history).failure;
}

std::vector<Candidate> candidates_for(const ApiMenu& menu) {
  const Datum yes = Datum::of_boolean(true);
  const std::vector cursors{ApiVerb::kIterate, ApiVerb::kCursor};
  const std::vector updates{ApiVerb::kIncrement, ApiVerb::kAppend};
  std::vector<Candidate> all{{"sorted", yes, {ApiVerb::kKeys, ApiVerb::kEntries, ApiVerb::kList}},
                             {"cursors", "snapshot", cursors},
                             {"cursors", "live", cursors},
                             {"queue", "fifo", {ApiVerb::kDequeue}},
                             {"duplicates", Datum::of_boolean(false), {ApiVerb::kDequeue}}};
  if (menu.contract.capacity) {
    all.push_back({"eviction", "lru", {ApiVerb::kPut}});
    all.push_back({"eviction", "fifo", {ApiVerb::kPut}});
  }
  if (menu.pools.moves_clock) {
    all.push_back({"exact_expiry", yes, {ApiVerb::kPutExpiring}});
    all.push_back({"updates_keep_ttl", yes, updates});
    all.push_back({"updates_keep_ttl", Datum::of_boolean(false), updates});
  }
  std::erase_if(all, [&](const Candidate& one) {
    return !menu.contract.declared[one.field].is_null() ||
           std::ranges::none_of(menu.methods, [&](const Invocation& method) {
             return std::ranges::count(one.needs, method.verb) > 0;
           });
  });
  return all;
}

}  // namespace

const ApiMenu& ApiPlanner::menu_for(const Plan& like, const Options& options) {
  if (const auto known = by_options_.find(options); known != by_options_.end()) {
    return *known->second;
  }
  const ApiMenu* const usual = options.empty() ? nullptr : &menu_for(like, {});
  Plan opening = trial_plan(like, options);
  opening.script.push_back({.verb = Verb::kInvoke, .invocation = {ApiVerb::kClose}});
  // If the store cannot be made, the run will say so.
  const History* const history = trial_(opening);
  const bool has_opened = history != nullptr && !history->api_calls.empty();
  const Datum offer = has_opened ? history->api_calls.front().reply.result : offer_;
  const Declaration declared = has_opened ? history->declared : Declaration{};
  const auto [place, is_new] = by_offer_.try_emplace(offer);
  ApiMenu& menu = place->second;
  if (is_new) {
    const auto is_as_usual = [&](const char* field) {
      return usual != nullptr && usual->offer["contract"][field] == offer["contract"][field];
    };
    const bool is_known =
        is_as_usual("keys") && is_as_usual("values") && is_as_usual("stores_null");
    menu = menu_of(offer, declared, is_known ? usual->pools : pools_for(offer));
    if (has_opened) menu.pools = Survey(menu, trial_plan(like, options)).run(trial_, fatal_);
    news_.push_back(&menu);
  }
  if (by_options_.size() < kOptionsRemembered) by_options_[options] = &menu;
  return menu;
}

void ApiPlanner::add_news(Coverage& coverage) {
  for (const ApiMenu* const menu : std::exchange(news_, {})) {
    for (const Invocation& method : menu->methods) {
      if (method.verb != ApiVerb::kWait) coverage.api_calls.try_emplace(method.method());
    }
    coverage.left_out.insert(menu->pools.left_out.begin(), menu->pools.left_out.end());
  }
}

void ApiPlanner::complete(const PlanOptions& options, Plan& plan) {
  if (!stays_a_cascade(plan, menu(plan))) {
    draw_options(offer_, plan);
    draw_api_script(options, menu_for(plan, plan.options), plan);
  }
  if (!fatal_) return;
  fatal_->seed = plan.seed;
  plan = *std::move(fatal_);
  fatal_.reset();
}

ApiFindings examine_api(const Datum& offer, const ApiTrial& trial) {
  constexpr std::uint64_t kRuns = 300;
  constexpr std::chrono::seconds kTime{10};
  const PlanOptions options{.variety = Variety{.keys = true, .values = true}};
  ApiPlanner planner(offer, trial);
  const ApiMenu& menu = planner.menu({});
  ApiFindings found{.left_out = menu.pools.left_out};
  for (const Invocation& method : menu.methods) {
    if (method.verb != ApiVerb::kWait) found.methods.push_back(method.method());
  }
  std::vector<Candidate> candidates = candidates_for(menu);
  const auto until = std::chrono::steady_clock::now() + kTime;
  for (std::uint64_t seed = 1; seed <= kRuns && std::chrono::steady_clock::now() < until; ++seed) {
    Plan plan = draw_plan(options, seed);
    draw_api_script(options, menu, plan);
    const History* const history = trial(plan);
    if (history == nullptr) continue;
    if (const ApiCall* const call = model::first_unexplained(*history);
        call && model::is_fatal(*call)) {
      found.failure =
          invocation_text(call->invocation) + " failed: " + visible(call->reply.result.text());
      return found;
    }
    if (const Report report = check(*history); report.verdict == Verdict::kBreaks) {
      found.failure = model_counterexample(*first_broken(report), *history).sentence;
      return found;
    }
    for (Candidate& one : candidates) one.holds = one.holds && holds_under(*history, one);
  }
  for (const Candidate& one : candidates) {
    // Where both of two opposites hold, no run told them apart.
    const auto holds_too = [&](const Candidate& other) {
      return &other != &one && other.holds && std::string_view(other.field) == one.field;
    };
    if (!one.holds || std::ranges::any_of(candidates, holds_too)) continue;
    found.declarations.push_back(fmt::format("{}: {}", one.field, one.value.json()));
  }
  return found;
}

}  // namespace causalcheck
