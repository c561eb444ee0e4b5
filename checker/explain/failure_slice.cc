#include "checker/explain/failure_slice.h"

#include <algorithm>
#include <cstddef>

#include "checker/explain/call_text.h"
#include "checker/model/models.h"

namespace causalcheck {
namespace {

// In lines. A run in virtual time gets more, since each change of its network is a line.
constexpr std::size_t kLinesOfAWholeRun = 20;
constexpr std::size_t kLinesOfASlice = 12;
constexpr std::size_t kLinesOfOneBearing = 4;
constexpr std::size_t kTimedLinesOfAWholeRun = 40;
constexpr std::size_t kTimedLinesOfOneBearing = 10;

class Slice {
 public:
  explicit Slice(const std::vector<ShownCall>& calls) : calls_(calls) {}

  /// Adds the last lines for which `fits` holds, until the slice has `size` lines.
  template <class Fits>
  void fill_to(std::size_t size, const Fits& fits) {
    for (std::size_t i = calls_.size(); i-- > 0 && kept_.size() < size;) {
      if (fits(calls_[i])) kept_.insert(i);
    }
  }

  /// Adds the first and the last lines for which `fits` holds, `count` in all. The fault right
  /// after a write and the one right before the read are the likeliest to have lost it.
  template <class Fits>
  void add_both_ends(std::size_t count, const Fits& fits) {
    std::vector<std::size_t> places;
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      if (fits(calls_[i])) places.push_back(i);
    }
    for (std::size_t i = 0; i < std::min(count, places.size()); ++i)
      kept_.insert(places[i % 2 == 0 ? i / 2 : places.size() - 1 - i / 2]);
  }

  [[nodiscard]] std::size_t size() const { return kept_.size(); }
  [[nodiscard]] std::vector<ShownCall> lines() const { return excerpt_of(calls_, kept_); }

 private:
  const std::vector<ShownCall>& calls_;
  std::set<std::size_t> kept_{};
};

bool has_part(const Datum& result, const Datum& value) {
  return result == value || std::ranges::any_of(result.items(), [&value](const Datum& item) {
           return has_part(item, value);
         });
}

}  // namespace

std::vector<ShownCall> failure_slice(std::vector<ShownCall> calls) {
  using enum ShownCall::Bearing;
  const bool is_timed =
      std::ranges::any_of(calls, [](const ShownCall& call) { return call.ms.has_value(); });
  if (calls.size() <= (is_timed ? kTimedLinesOfAWholeRun : kLinesOfAWholeRun)) return calls;
  const std::size_t size = is_timed ? kTimedLinesOfAWholeRun : kLinesOfASlice;
  const std::size_t few = is_timed ? kTimedLinesOfOneBearing : kLinesOfOneBearing;
  const auto is_proof = [](const ShownCall& line) {
    return line.bearing == kOwed || (line.is_involved && line.bearing != kNone);
  };
  const auto first = std::ranges::find_if(calls, [](const ShownCall& line) {
    return line.bearing == kOwed || (line.is_involved && line.kind != ShownCall::Kind::kGap);
  });
  const Position since = first == calls.end() ? kNever : first->start;

  Slice slice(calls);
  slice.fill_to(calls.size(), is_proof);
  slice.fill_to(calls.size(), [&](const ShownCall& line) {
    return &line == calls.data() && line.kind == ShownCall::Kind::kGap;  // the store's options
  });
  for (const ShownCall::Bearing bearing : {kMayLoseData, kDisturbs, kRewrites}) {
    slice.add_both_ends(bearing == kRewrites ? 2 : few, [&](const ShownCall& line) {
      return line.bearing == bearing && line.end >= since;
    });
  }
  slice.fill_to(slice.size() + few, [](const ShownCall& line) { return line.bearing == kOnKeys; });
  // A fault before the involved calls may have left the store in the state in which it failed.
  const auto is_fault = [](const ShownCall& line) { return line.kind == ShownCall::Kind::kFault; };
  slice.fill_to(slice.size() + 1, [&](const ShownCall& line) {
    return line.bearing == kMayLoseData && line.end < since;
  });
  slice.fill_to(std::max(slice.size() + 2, size / 2), is_fault);
  slice.fill_to(size, [](const ShownCall& line) { return line.bearing != kNone; });
  return slice.lines();
}

ShownCall::Bearing bearing_of(const FaultWindow& fault, bool hits_involved_call) {
  using enum ShownCall::Bearing;
  if (model::restarts_store(fault) || fault.kind == "io-error" || fault.kind == "disk-loss")
    return kMayLoseData;
  return fault.call == 0 || hits_involved_call ? kDisturbs : kUnknown;
}

Bearings::Bearings(const std::optional<model::Failure>& failure, const History& history) {
  if (!failure) return;
  for (std::size_t i = 1; i < history.api_calls.size(); ++i) {
    if (!failure->involves(i)) continue;
    const ApiCall& call = history.api_calls[i];
    keys_.add(call.invocation);
    clients_.insert(call.client);
    starts_.insert(call.start);
  }
  if (const auto owed = model::owed_write(*failure, history))
    owed_ = history.api_calls[*owed].start;
  const ApiCall& wrong = history.api_calls[failure->call];
  for (const ApiCall& call : history.api_calls) {
    if (call.start < wrong.end && call.reply.status == ApiReply::Status::kRejected &&
        row_of(call.invocation.verb).takes_key_and_value() &&
        keys_.may_be_reached_by(call.invocation) &&
        has_part(wrong.reply.result, call.invocation.arguments.at(1)))
      shown_rejected_ = call.start;
  }
}

ShownCall::Bearing Bearings::of(const ApiCall& call) const {
  using enum ShownCall::Bearing;
  const ApiVerb verb = call.invocation.verb;
  if (starts_.empty()) return kUnknown;
  if (call.start == owed_ || call.start == shown_rejected_) return kOwed;
  if (verb == ApiVerb::kReopen || verb == ApiVerb::kMaintain)
    return call.reply.is_ok() ? kRewrites : kNone;
  if (verb == ApiVerb::kSettle) return kDisturbs;
  if (verb == ApiVerb::kReconnect) return clients_.contains(call.client) ? kOnKeys : kNone;
  if (row_of(verb).writes && call.reply.status != ApiReply::Status::kRejected &&
      keys_.may_be_reached_by(call.invocation))
    return kOnKeys;
  return call.reply.is_ok() && verb != ApiVerb::kSync ? kUnknown : kNone;
}

}  // namespace causalcheck
