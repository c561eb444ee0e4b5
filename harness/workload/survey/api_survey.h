#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "checker/model/table_offer.h"
#include "harness/run/call_outcomes.h"
#include "harness/workload/survey/capacity.h"
#include "harness/workload/survey/store_limits.h"
#include "harness/workload/table/api_script.h"

namespace causalcheck {

/// Turns seeds into runs of a store's whole API. It first tries unusual keys, values and arguments
/// on the store, and leaves out those in which stores may legally differ and this one does.
class ApiPlanner {
 public:
  /// `offer` has the default options.
  /// Trials end early once `is_time_spent`, if that is given.
  ApiPlanner(TableOffer offer, ApiTrial trial, std::function<bool()> is_time_spent = {})
      : offer_(std::move(offer)), trials_{std::move(trial), std::move(is_time_spent)} {}
  ApiPlanner(const ApiPlanner&) = delete;
  ApiPlanner& operator=(const ApiPlanner&) = delete;

  /// For a store whose calls are slow, as in a simulation: a short campaign then looks for a hidden
  /// capacity only if a run needs many keys.
  void postpone_fill() { postpones_fill_ = true; }

  /// As RunnerOptions::is_late, for the runner of the trials.
  [[nodiscard]] bool is_trial_late() const { return trials_.may_stop && trials_.is_late(); }

  /// Whether the store may exit or hang in the current trial.
  [[nodiscard]] bool may_trial_fail() const { return trials_.may_fail; }
  /// A trial in a simulation has taken so many steps.
  void note_steps(std::uint64_t steps) { trials_.steps = steps; }

  /// For the KindDeck of a campaign with plans `like` this one.
  [[nodiscard]] StoreTraits traits(const PlanOptions& options, const Plan& like);
  /// Gives `plan`, which has its kind, options and a script, unless it stays a cascade. If a
  /// trial went wrong, `plan` gets its calls instead, and its sentence is returned.
  [[nodiscard]] std::string complete(const PlanOptions& options, Plan& plan);
  /// Gives `plan` options, and returns their menu.
  [[nodiscard]] const ApiMenu& draw_menu(const PlanOptions& options, Plan& plan);
  /// Adds the methods and limits that were met since the last call.
  void add_news(Coverage& coverage);
  /// Of the default options.
  [[nodiscard]] const ApiMenu& menu(const Plan& like) { return whole_menu(surveyed(like, {})); }
  /// Those that no plan has taken yet.
  [[nodiscard]] const std::vector<TrialFinding>& findings() const { return trials_.findings; }

 private:
  using Options = std::map<std::string, std::uint32_t>;
  /// What is known of the stores with one offer.
  struct Surveyed {
    ApiMenu menu{};
    std::optional<CapacitySurvey> capacity{};  // none if no such store could be made
    bool is_bound_told = false;
  };

  [[nodiscard]] Surveyed& surveyed(const Plan& like, const Options& options);
  [[nodiscard]] const ApiMenu& whole_menu(Surveyed& store);
  void note_bound(Surveyed& store);
  void draw_script(const PlanOptions& options, Plan& plan);

  const TableOffer offer_;
  Trials trials_;
  std::map<Options, Surveyed*> by_options_{};
  std::map<Datum, Surveyed> by_offer_{};
  std::vector<const ApiMenu*> news_{};
  std::uint64_t scripts_ = 0;  // that `complete` has drawn
  bool postpones_fill_ = false;
  Variety variety_{.keys = true, .values = true};
};

/// What `doctor` learns of a store's API.
struct ApiFindings {
  std::vector<std::string> methods{};
  std::map<std::string, std::string> left_out{};
  /// Fields that the contract lacks, and by which all runs held: `sorted: true`.
  std::vector<std::string> declarations{};
  std::optional<std::string> failure{};  // the sentence, if a run broke
};

/// Makes some runs of a store with `offer`.
[[nodiscard]] ApiFindings examine_api(const TableOffer& offer, const ApiTrial& trial);

}  // namespace causalcheck
