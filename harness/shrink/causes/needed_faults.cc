#include "harness/shrink/causes/needed_faults.h"

#include <algorithm>
#include <regex>
#include <set>

#include "checker/cause_marks.h"
#include "checker/model/call_errors.h"
#include "checker/model/table_offer.h"
#include "harness/faults/file_sites.h"
#include "harness/shrink/causes/loss_extent.h"
#include "harness/shrink/replay/classes.h"
#include "harness/store/backend_powers.h"
#include "harness/store/owns_cluster.h"

namespace causalcheck {
namespace {

/// "a failed write of *.log", for the first call in the detail of an I/O error.
std::optional<std::string> failed_file_call(const FaultWindow& fault) {
  static const std::regex kFirstCall(R"(^(\w+ (of|to) )([^ ]*/)?([^ /]+) (failed with|\w+ only) )");
  std::smatch call;
  if (!std::regex_search(fault.detail, call, kFirstCall)) return std::nullopt;
  return std::string(kFailedFileCall) + call.str(1) + kind_of_file(call.str(4));
}

}  // namespace

bool can_name_faults(const History& history, Backend& backend) {
  if (history.api_calls.empty()) return false;
  if (const auto network = offer_in(history).network) return !network->is_real_time;
  const std::optional<std::vector<std::string>> faults = faults_left_in(history);
  return faults && !faults->empty() && dynamic_cast<OwnsCluster*>(&backend) == nullptr;
}

std::optional<std::vector<std::string>> faults_left_in(const History& history) {
  const bool has_only_points = !is_on_network(history) && !offer_in(history).is_in_folder;
  std::set<std::string> kinds;
  for (const FaultWindow& fault : history.faults) {
    const std::optional<FaultKind> kind = parse_fault_kind(fault.kind);
    // Its text is `buggify("name")`, and then where it was true.
    if (fault.kind == model::kBuggifyFault)
      kinds.insert(fault.detail.substr(0, fault.detail.rfind(')') + 1));
    // A slow disk only makes a bug more likely.
    if (has_only_points || !kind || kind == FaultKind::kSlowDisk) continue;
    if (const auto call = kind == FaultKind::kIoError ? failed_file_call(fault) : std::nullopt)
      kinds.insert(*call);
    // A write that is not atomic is another bug than one that is not durable.
    const auto is_interrupted = [&fault](const ApiCall& call) {
      return call.reply.is_unknown() && call.start < fault.end && call.end > fault.start;
    };
    const bool is_inside = (kind == FaultKind::kCrash || kind == FaultKind::kPowerLoss) &&
                           !is_on_network(history) &&
                           std::ranges::any_of(history.api_calls, is_interrupted);
    kinds.insert(fault.kind + (is_inside ? " inside a call" : ""));
  }
  if (has_only_points && kinds.empty()) return std::nullopt;
  return std::vector(kinds.begin(), kinds.end());
}

bool name_needed_faults(const RunnerSource& runners, const ShrinkOptions& options,
                        const std::function<bool(const Violation&)>& is_familiar,
                        FailedScript& failed) {
  std::vector<Violation*> open;
  for (Judgement& judgement : failed.report.guarantees) {
    if (judgement.answer != Answer::kBreaks || !judgement.violation) continue;
    open.push_back(&*judgement.violation);
    for (Violation& other : judgement.others) open.push_back(&other);
  }
  std::erase_if(
      open, [&](const Violation* one) { return names_one_bug(one->cause) || is_familiar(*one); });
  const auto is_familiar_in = [&](Violation one, const History& history) {
    one.needed_faults = faults_left_in(history);
    return is_familiar(one);
  };
  for (const Violation* const wanted : open) {
    if (wanted->needed_faults) continue;
    FailedScript one = failed;
    one.is_small_enough = [&](const History& history) {
      // Runs in a folder are slow, and its last fault has been tried without already.
      const bool is_last_fault = !is_on_network(history) && history.faults.size() == 1;
      return is_last_fault || is_familiar_in(*wanted, history);
    };
    const std::optional<ShrinkResult> shrunk = shrink_script(
        runners, one, {kind_fingerprint(*wanted), failed.report, failed.history, true}, options);
    if (!shrunk) continue;
    // One wrong read mostly breaks several guarantees.
    const History& history = shrunk->history.history;
    const bool is_smallest = !is_familiar_in(*wanted, history);
    for (Violation* const other : open) {
      if (!other->needed_faults && classes_of(shrunk->report).contains(kind_fingerprint(*other)) &&
          (is_smallest || is_familiar_in(*other, history))) {
        other->needed_faults = faults_left_in(history);
        if (const Violation* const same =
                broken_as(kind_fingerprint(*other), shrunk->report, nullptr))
          other->extent = extent_of_loss(runners, shrunk->plan, history, *same);
      }
    }
  }
  return !open.empty();
}

}  // namespace causalcheck
