#include "checker/model/own_calls.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "checker/model/call_errors.h"
#include "checker/model/models.h"

namespace causalcheck::model {
namespace {

/// A store in a folder has recovered from a cut by the next call. Any other fault may linger.
bool may_refuse_for_fault(const ApiCall& call, const History& history, const Contract& contract) {
  // Nodes refuse while they elect a leader.
  return is_on_network(history) || std::ranges::any_of(history.faults, [&](const auto& fault) {
           const bool is_over = contract.is_in_folder && is_cut(fault) && fault.end < call.start;
           return fault.start < end_of(call) && !is_over;
         });
}

}  // namespace

std::vector<std::size_t> calls_of_own_model(const History& history, const Contract& contract) {
  const TableOffer offer = offer_in(history);
  const std::vector<bool> overlapped = overlapped_calls(history);
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    if (row_of(call.invocation.verb).reach == ApiReach::kNothing) continue;
    const bool is_binding_refusal = call.reply.status == ApiReply::Status::kRejected &&
                                    call.invocation.verb == ApiVerb::kOperation && !overlapped[i] &&
                                    !may_refuse_for_fault(call, history, contract);
    if (call.reply.is_ok() || is_binding_refusal ||
        (call.reply.is_unknown() && offer.changes_data(call.invocation)))
      places.push_back(i);
  }
  return places;
}

std::map<std::uint32_t, std::size_t> calls_by_handle(const History& history) {
  std::map<std::uint32_t, std::size_t> places;
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    if (call.invocation.handle != 0 && call.reply.is_ok()) places[call.invocation.handle] = i;
  }
  return places;
}

std::vector<OwnStep> answer_to(const OwnQuestion& asked, std::vector<OwnStep> known) {
  std::erase_if(known, [&](const OwnStep& step) {
    return step.end == OwnStep::End::kHalfDone && !asked.may_stop;
  });
  return known;
}

// [state, start of the call, next state, expected result, end, arguments]. The last two may be
// missing.
Datum recorded_step(const OwnQuestion& asked, const OwnStep& step, const History& history) {
  std::vector<Datum> row{Datum::of_number(asked.state),
                         Datum::of_number(static_cast<double>(history.api_calls[asked.call].start)),
                         Datum::of_number(step.next), step.expected};
  if (step.end != OwnStep::End::kDone || !asked.arguments.is_null())
    row.insert(row.end(), {Datum::of_number(std::to_underlying(step.end)), asked.arguments});
  return Datum::of_list(std::move(row));
}

OwnModel recorded_model(const History& history) {
  std::map<std::tuple<double, double, Datum>, std::vector<OwnStep>> steps;
  for (const Datum& row : history.api_calls.back().reply.result.items()) {
    if (history.api_calls.back().invocation.verb != ApiVerb::kModel) break;
    const auto end =
        static_cast<OwnStep::End>(static_cast<int>(std::clamp(row.at(4).number(), 0.0, 2.0)));
    steps[{row.at(0).number(), row.at(1).number(), row.at(5)}].push_back(
        {row.at(2).number(), row.at(3), end});
  }
  return [&history, steps = std::move(steps)](const OwnQuestion& asked) {
    const auto start = static_cast<double>(history.api_calls[asked.call].start);
    const auto found = steps.find({asked.state, start, asked.arguments});
    return found == steps.end() ? std::vector<OwnStep>() : answer_to(asked, found->second);
  };
}

}  // namespace causalcheck::model
