#include "harness/campaign/levels/level_ladder.h"

#include <algorithm>
#include <array>
#include <utility>

#include "checker/checker.h"
#include "checker/consistency.h"
#include "checker/explain/counterexample.h"
#include "checker/explain/wrong_read.h"
#include "checker/model/model.h"
#include "checker/model/table_offer.h"
#include "harness/campaign/levels/completed_chains.h"
#include "harness/faults/fault_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/served_store.h"
#include "harness/store/speaks_exec.h"

namespace causalcheck {
namespace {

struct Rung {
  const char* name = "";
  Consistency level = Consistency::kEventual;
  Scope scope = Scope::kTopic;
  Guarantee decided_by = Guarantee::kConvergence;
};

/// The strongest first.
constexpr std::array<Rung, 5> kRungs{{
    {"linearizable", Consistency::kLinearizable, Scope::kAll, Guarantee::kRealTime},
    {"causal across keys", Consistency::kCausal, Scope::kAll, Guarantee::kCausal},
    {"causal for each key", Consistency::kCausal, Scope::kTopic, Guarantee::kCausal},
    {"session", Consistency::kSession, Scope::kTopic, Guarantee::kMonotonicReads},
    {"eventual", Consistency::kEventual, Scope::kTopic, Guarantee::kConvergence},
}};
// Coverage::levels also counts the runs by the scope that decided their verdict.
constexpr const char* kClaimForEachKey = "claimed for each key";
constexpr const char* kClaimAcrossKeys = "claimed across keys";

Declaration declaration_at(const Rung& rung, const Declaration& own) {
  Declaration declared = own;
  declared.claims = {};
  declared.level = Level::kCausal;
  declared = at_level(declared, rung.level);
  declared.scope = rung.scope;
  declared.waived.insert(Guarantee::kReadAtomic);
  declared.waived.insert(Guarantee::kAvailability);
  // Otherwise the run has not waited for its replicas.
  if (!is_claimed(own, Guarantee::kConvergence)) declared.claims.erase(Guarantee::kConvergence);
  return declared;
}

/// Whether the run has been checked for the guarantees of `rung` already.
bool is_table_at(const Rung& rung, const History& history) {
  const Declaration declared = declaration_at(rung, history.declared);
  return !history.api_calls.empty() && declared.scope == history.declared.scope &&
         std::ranges::all_of(all_guarantees(), [&](Guarantee id) {
           return id == Guarantee::kReadAtomic || id == Guarantee::kAvailability ||
                  is_claimed(declared, id) == is_claimed(history.declared, id);
         });
}

/// Counts a run that holds at the rung `checked` for the strongest level that it could have broken,
/// and for the weaker ones. Only a completed chain counts for causal order.
void credit_rungs(std::size_t checked, const Report& report, const History& history,
                  Coverage& coverage) {
  bool is_decided = false;
  for (std::size_t i = checked; i < kRungs.size(); ++i) {
    const Rung& rung = kRungs[i];
    if (rung.level == Consistency::kCausal) {
      if (kRungs[checked].level == Consistency::kLinearizable) continue;
      if (is_cascade_without_chain(history, rung.scope)) continue;
    }
    const Judgement& judgement = report[rung.decided_by];
    is_decided = is_decided || (judgement.answer == Answer::kHolds && judgement.judged > 0);
    if (is_decided) ++coverage.levels[rung.name];
  }
}

}  // namespace

LevelLadder::LevelLadder(Backend& backend) {
  const OffersApi* const api = powers_of(backend).api;
  const auto* const served = dynamic_cast<const ServesStore*>(&backend);
  is_plain_program_ = api == nullptr && dynamic_cast<const SpeaksExec*>(&backend) != nullptr &&
                      keeps_only_latest(backend.declare().promises);
  // A program that uses no library of ours does not say whether it has connections.
  const bool may_connect = served == nullptr || served->served_store().connects ||
                           served->served_store().language.empty() || backend.nodes().size() > 1;
  has_replicas_ = api == nullptr ? is_plain_program_ && may_connect : offer_of(api).connects;
}

void LevelLadder::add_run(const Runner& runner, const Report& own, const Save& save,
                          Coverage& coverage) {
  if (!has_replicas_ && !is_plain_program_) return;
  const History& history = runner.bare_history();
  const bool is_across =
      history.declared.scope == Scope::kAll && history.topics.size() + history.api_calls.size() > 1;
  ++coverage.levels[is_across ? kClaimAcrossKeys : kClaimForEachKey];
  // The history of own operations has only the steps of their model that its claims needed.
  if (!has_replicas_ || broken_ == kRungs.size() || model::has_own_model(history)) return;
  if (own.verdict == Verdict::kHolds && is_table_at(kRungs[broken_], history))
    return credit_rungs(broken_, own, history, coverage);
  History again = history;
  for (; broken_ < kRungs.size(); ++broken_) {
    const Rung& rung = kRungs[broken_];
    again.declared = declaration_at(rung, history.declared);
    const Report report = check(again);
    if (report.verdict != Verdict::kBreaks) return credit_rungs(broken_, report, history, coverage);
    std::string& text = coverage.broken_levels[rung.name] = save(rung.name, again.declared, report);
    again.calls = runner.history().calls;
    if (const auto shown = counterexample_of(main_violation(report, again), again)) {
      text += '\n' + shown->sentence;
    }
  }
}

LevelsFound levels_found(const Coverage& coverage) {
  LevelsFound found{.claims_each_key = coverage.levels.contains(kClaimForEachKey) &&
                                       !coverage.levels.contains(kClaimAcrossKeys)};
  for (auto rung = kRungs.rbegin(); rung != kRungs.rend(); ++rung) {
    if (const auto broken = coverage.broken_levels.find(rung->name);
        broken != coverage.broken_levels.end()) {
      const std::string& text = broken->second;
      found.next = rung->name;
      found.folder = text.substr(0, text.find('\n'));
      found.sentence = text.substr(std::min(found.folder.size() + 1, text.size()));
      break;
    }
    if (coverage.levels.contains(rung->name)) found.strongest = rung->name;
  }
  return found;
}

}  // namespace causalcheck
