#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "checker/model/table_offer.h"
#include "harness/run/call_outcomes.h"
#include "harness/workload/survey/store_limits.h"
#include "harness/workload/table/api_script.h"

namespace causalcheck {

/// Turns seeds into runs of a store's whole API. It first tries unusual keys, values and arguments
/// on the store, and leaves out those in which stores may legally differ and this one does.
class ApiPlanner {
 public:
  /// `json` is the offer with the default options.
  ApiPlanner(Datum json, ApiTrial trial) : offer_(std::move(json)), trial_(std::move(trial)) {}

  /// Gives `plan`, which draw_plan made, options and a script, unless it stays a cascade. If a
  /// trial went wrong, `plan` gets its calls instead, and its sentence is returned.
  [[nodiscard]] std::string complete(const PlanOptions& options, Plan& plan);
  /// Gives `plan` options, and returns their menu.
  [[nodiscard]] const ApiMenu& draw_menu(const PlanOptions& options, Plan& plan);
  /// Adds the methods and limits that were met since the last call.
  void add_news(Coverage& coverage);
  /// Of the default options.
  [[nodiscard]] const ApiMenu& menu(const Plan& like) { return menu_for(like, {}); }
  /// Those that no plan has taken yet.
  [[nodiscard]] const std::vector<TrialFinding>& findings() const { return findings_; }

 private:
  using Options = std::map<std::string, std::uint32_t>;
  [[nodiscard]] const ApiMenu& menu_for(const Plan& like, const Options& options);

  const TableOffer offer_;
  const ApiTrial trial_;
  std::map<Options, const ApiMenu*> by_options_{};
  std::map<Datum, ApiMenu> by_offer_{};
  std::vector<const ApiMenu*> news_{};
  Variety variety_{.keys = true, .values = true};
  std::vector<TrialFinding> findings_{};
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
