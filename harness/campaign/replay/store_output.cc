#include "harness/campaign/replay/store_output.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "checker/model/table_offer.h"
#include "harness/report/html_report.h"
#include "harness/run/run_again.h"
#include "harness/shrink/replay/classes.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/output_marks.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/server_logs.h"
#include "harness/store/simulated.h"
#include "harness/support/files/output_capture.h"
#include "harness/support/scope_end.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

/// Whether a language's runtime begins its report of an error with `line`.
bool begins_stack_dump(std::string_view line) {
  constexpr std::array<std::string_view, 9> kSigns{
      "panic: ",   "fatal error: ",  " panicked at ",          "terminate called ",
      "Sanitizer", "fatal signal, ", "Traceback (most recent", "Fatal Python error",
      "    at "};
  return std::ranges::any_of(
      kSigns, [line](std::string_view sign) { return line.find(sign) != line.npos; });
}

/// Gives the lines of one process's marked output their places in a history.
class OutputPlacer {
 public:
  explicit OutputPlacer(const History& history) : history_(history) {
    for (const ApiCall& call : history.api_calls) {
      starts_[mark_of_call(call)].push_back(call.start);
      has_frames_ = has_frames_ || (call.reply.is_unknown() && call.reply.facts);
    }
  }

  std::vector<OutputLine> place(std::string_view output) && {
    for (std::size_t at = output.find(kMarkStart); at != output.npos;) {
      output.remove_prefix(at + kMarkStart.size());
      at = output.find(kMarkStart);
      const std::vector<std::string> lines = lines_of(output.substr(0, at));
      if (lines.empty() || !follow(lines.front())) continue;
      for (auto line = lines.begin() + 1; line != lines.end(); ++line) {
        if (has_frames_ && begins_stack_dump(*line)) break;
        placed_.emplace_back(here_).text = *line;
      }
    }
    return std::move(placed_);
  }

 private:
  /// False if the lines after `mark` are no part of the run.
  bool follow(const std::string& mark) {
    if (mark == kMarkOfOpen) return follow_open();
    if (mark.starts_with(kMarkOfNode)) return follow_node(mark.substr(kMarkOfNode.size()));
    std::deque<Position>& starts = starts_[mark];
    if (starts.empty()) return false;
    here_.after = starts.front();
    starts.pop_front();
    return true;
  }

  // The store opens after a fault, for a `reopen`, or at the start, where earlier ones were probes.
  bool follow_open() {
    const auto call =
        std::ranges::upper_bound(history_.api_calls, here_.after, {}, &ApiCall::start);
    const auto fault = std::ranges::find_if(history_.faults, [&](const FaultWindow& one) {
      return !one.is_failure && one.start > here_.after &&
             (call == history_.api_calls.end() || one.start < call->start);
    });
    if (here_.after == 0 || is_on_network(history_)) {
      here_ = {};
      placed_.clear();
    } else if (fault != history_.faults.end()) {
      here_.after = fault->start;
    }
    return true;
  }

  bool follow_node(const std::string& numbers) {
    Position tick = 0;
    double ms = 0;
    std::uint32_t node = 0;
    std::istringstream words(numbers);
    if (!(words >> tick >> ms >> node)) return false;
    // Each tick has two positions. The mark of a message comes just before the tick of its receipt.
    here_ = {2 * tick + 2, node, ms};
    const auto next =
        std::ranges::lower_bound(history_.network_events, here_.after + 2, {}, &NetworkEvent::at);
    if (next != history_.network_events.end() && next->kind == NetworkEvent::Kind::kReceipt &&
        next->at == here_.after + 2 && next->to == node && next->ms == ms) {
      here_.after = next->at;
    }
    return true;
  }

  const History& history_;
  bool has_frames_ = failure_in(history_) != nullptr;     // which the failure shows by itself
  std::map<std::string, std::deque<Position>> starts_{};  // of the calls still to come, by mark
  OutputLine here_{};
  std::vector<OutputLine> placed_{};
};

/// What each process of an adapter has printed in the last run, if anything.
std::vector<std::string> adapter_outputs(Backend& backend) {
  std::vector<std::string> outputs;
  const OwnsServers* const owner = powers_of(backend).servers;
  for (const ServerLog& log : owner == nullptr ? std::vector<ServerLog>() : owner->server_logs()) {
    if (log.is_of_adapter && log.text && !log.text->empty()) outputs.push_back(*log.text);
  }
  return outputs;
}

}  // namespace

bool prints_in_this_process(Backend& backend) {
  const FaultPowers powers = powers_of(backend);
  if (powers.api == nullptr || powers.servers != nullptr) return false;
  const TableOffer offer = offer_of(powers.api);
  return offer.is_in_memory && !(offer.network && offer.network->is_real_time);
}

void add_store_output(Backend& backend, const Report& report,
                      const std::function<RunResult()>& run_again, History& history) {
  const bool is_here = prints_in_this_process(backend);
  const FaultPowers powers = powers_of(backend);
  if (history.api_calls.empty() || adapter_is_debugged || powers.remote != nullptr) return;
  // A store in C++ may have printed into a buffer. Any other has printed by now, or never does.
  const bool may_buffer = powers.folder != nullptr || offer_of(powers.api).is_in_memory;
  const auto network = offer_in(history).network;
  if ((network && network->is_real_time) || (!may_buffer && adapter_outputs(backend).empty()))
    return;
  output_is_marked = true;
  const AtScopeEnd unmark([] { output_is_marked = false; });
  const std::set<std::string> classes = classes_of(report);
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  for (std::uint32_t tries = 0;
       tries < kReplaysOnThreads && std::chrono::steady_clock::now() < until; ++tries) {
    std::optional<OutputCapture> capture;
    if (is_here) capture.emplace().discard();
    const RunResult run = run_again();
    if (run.failure) return;
    if (classes.empty() ? run.errors.empty() : !shows_any(classes, run.report)) continue;
    for (const std::string& output :
         is_here ? std::vector{scrub_secrets(capture->text())} : adapter_outputs(backend)) {
      for (OutputLine& line : OutputPlacer(history).place(output))
        history.output.push_back(std::move(line));
    }
    std::ranges::stable_sort(history.output, {}, &OutputLine::after);
    return;
  }
}

}  // namespace causalcheck
