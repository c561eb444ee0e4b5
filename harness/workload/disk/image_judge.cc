#include "harness/workload/disk/image_judge.h"

#include <algorithm>
#include <string>
#include <utility>

#include "checker/judge/model_report.h"
#include "checker/model/model.h"
#include "harness/run/model_steps.h"
#include "harness/workload/table/plain_calls.h"

namespace causalcheck {
namespace {

/// Whether a result is wrong even for a store that may lose any write.
bool shows_foreign_value(History history) {
  history.faults.back().kind = to_string(FaultKind::kCorruption);
  history.declared.waived.insert(Guarantee::kNoLostWrites);
  return model::check_calls(history).failure.has_value();
}

}  // namespace

ImageJudge::ImageJudge(const ImageScript& script, const History& recorded, OffersApi* api,
                       bool detects_corruption)
    : api_(api), detects_corruption_(detects_corruption), calls_(recorded.api_calls) {
  for (const ScriptEntry& entry : script.reads) {
    const Invocation read = raised(entry);
    if (read.verb == ApiVerb::kSettle) {
      settles_ = true;
    } else {
      reads_.push_back({read});
    }
  }
  if (!calls_.empty()) {
    declared_ = recorded.declared;
    return;
  }
  const Datum yes = Datum::of_boolean(true);
  declared_.claims = {Guarantee::kReadYourWrites};
  calls_.push_back({{ApiVerb::kOpen},
                    {ApiReply::Status::kOk, Datum::of_object({{"folder", yes}, {"owned", yes}})}});
  for (const ScriptEntry& entry : script.calls) {
    // The recorded run has checked its reads.
    calls_.push_back(
        {raised(entry), {entry.writes() ? ApiReply::Status::kOk : ApiReply::Status::kSkipped}});
  }
}

History ImageJudge::history_of(const ImageReading& reading, const ImageCase& fault) const {
  // Each call leaves room for a fault, both inside it and after it.
  constexpr Position kHalfACall = 3;
  History history;
  history.declared = declared_;
  std::vector<ApiCall>& calls = history.api_calls;
  const std::size_t last = std::min(fault.calls, calls_.size() - 1);
  calls.assign(calls_.begin(), calls_.begin() + static_cast<std::ptrdiff_t>(last + 1));
  const bool is_interrupted = fault.is_in_call && last > 0;
  if (is_interrupted) calls.back().reply = {};
  if (settles_) calls.push_back({{ApiVerb::kSettle}, {ApiReply::Status::kOk}});
  for (std::size_t i = 0; i < reading.replies.size(); ++i) {
    calls.push_back({reads_[i].invocation, reading.replies[i]});
  }
  Position position = 0;
  for (ApiCall& call : calls) {
    call.start = position += kHalfACall;
    call.end = position += kHalfACall;
  }
  const Position start = 1 + (is_interrupted ? calls[last].start : calls[last].end);
  history.faults.push_back({std::string(to_string(fault.kind)), {}, start, start + 1});
  return history;
}

Result<ImageFlaw> ImageJudge::judge(History history, bool is_damaged) const {
  if (model::has_own_model(history)) {
    Result<ApiCall> steps = model_steps(*api_, history);
    if (steps.has_error()) return steps.error();
    history.api_calls.push_back(*std::move(steps));
  }
  const bool may_lose_writes = is_damaged && !detects_corruption_;
  if (!may_lose_writes && judge_against_model(history).verdict != Verdict::kBreaks) {
    return ImageFlaw::kNone;
  }
  if (shows_foreign_value(std::move(history))) return ImageFlaw::kForeignValue;
  return may_lose_writes ? ImageFlaw::kNone : ImageFlaw::kWrongResult;
}

Result<ImageFlaw> ImageJudge::flaw_of(const ImageReading& reading, const ImageCase& fault) {
  const bool is_damaged = fault.kind == FaultKind::kCorruption;
  if (reading.has_crashed || (reading.has_error && !is_damaged)) return ImageFlaw::kFailure;
  const std::tuple key(fault.calls, fault.is_in_call, fault.kind, reading.results());
  if (const auto known = known_.find(key); known != known_.end()) return known->second;
  Result<ImageFlaw> flaw = judge(history_of(reading, fault), is_damaged);
  if (flaw.has_value()) known_.emplace(key, *flaw);
  return flaw;
}

}  // namespace causalcheck
