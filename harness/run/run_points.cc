#include "harness/run/run_points.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "checker/model/call_errors.h"
#include "harness/store/point_channel.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {

Datum order_to_arm(const ArmedPoint& point, std::size_t number) {
  return Datum::of_list({Datum::of_number(static_cast<double>(number)), point.name,
                         Datum::of_number(point.skip),
                         point.node ? Datum::of_number(*point.node) : Datum()});
}

std::string buggify_text(const std::string& name) { return "buggify(" + Datum(name).json() + ')'; }

void RunPoints::begin() {
  armed_.clear();
  carriers_.clear();
  visits_.clear();
  open_ = 0;
  if (PointChannel* const points = channel()) points->begin_run();
}

// The fault is recorded before it is known to occur. Otherwise an error that it causes in another
// client's call could come first.
void RunPoints::before_call(const ScriptEntry& entry) {
  PointChannel* const points = armed_.empty() && entry.points.empty() ? nullptr : channel();
  if (points == nullptr) return;
  if (open_ == 0) points->post(kDisarmOrder);
  if (entry.points.empty()) return;
  ++open_;
  carriers_.insert(client_index(entry.client).value_or(0));
  for (const ArmedPoint& point : entry.points) {
    points->post(order_to_arm(point, armed_.size()));
    armed_.push_back({recorder_.begin_fault(model::kBuggifyFault, entry.client, 0), point.name});
    recorder_.end_fault(armed_.back().fault);
  }
}

void RunPoints::after_call(const ScriptEntry& entry) {
  if (!entry.points.empty() && open_ > 0) --open_;
}

void RunPoints::heal() {
  if (armed_.empty()) return;
  channel()->post(kDisarmOrder);
  // A call of no handle is skipped, but takes the order to its client's process.
  for (const ClientId client : carriers_) {
    ApiCall nothing{{.verb = ApiVerb::kClose, .on = Datum::of_number(0)}, {}, client, 1, 2};
    if (api_->make_calls({&nothing, 1}).has_error()) break;  // its owner reports the store's end
  }
  take_reports();
  for (; !armed_.empty(); armed_.pop_back()) {
    const Armed& one = armed_.back();
    if (one.fate == Armed::Fate::kFalse) {
      recorder_.take_back_fault(one.fault);
    } else {
      recorder_.describe_fault(
          one.fault, buggify_text(one.name) +
                         (one.fate == Armed::Fate::kTrue ? " is true" : " may have been true"));
    }
  }
}

void RunPoints::take_reports() {
  for (Datum& row : channel()->take_reports()) {
    const double number = row.at(1).number();
    if (row.at(1).is_text()) {
      visits_.push_back(std::move(row));
    } else if (number >= 0 && number < static_cast<double>(armed_.size())) {
      Armed::Fate& fate = armed_[static_cast<std::size_t>(number)].fate;
      fate = std::max(fate, row.at(0) == kLostRow ? Armed::Fate::kUnknown : Armed::Fate::kTrue);
    }
  }
}

void RunPoints::count(RunResult& result) {
  if (channel() == nullptr) return;
  take_reports();
  for (const Datum& row : std::exchange(visits_, {})) {
    const std::string& name = row.at(1).text();
    if (names_.insert(name); names_.size() > kPointNamesMax || !is_name_of_point(name)) {
      result.failure = {RunFailure::Kind::kMisuse,
                        fmt::format("the store has a point named {}, but buggify and sometimes "
                                    "take at most {} names, each "
                                    "of 1 to {} bytes; use constants",
                                    brief_text(name), kPointNamesMax, kPointNameBytesMax)};
      return;
    }
    result.coverage.runs_at_point[name] = 1;
    if (row.at(2).is_true()) result.coverage.runs_with_true_point[name] = 1;
    if (row.at(0) == kBuggifyRow) result.buggify_names.push_back(name);
  }
}

}  // namespace causalcheck
