#include "harness/run/burst.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "checker/model/model.h"
#include "harness/run/response_size.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

// The clients start together in each request, and no call is open between two.
constexpr std::size_t kCallsOfARequest = 512;
// Above the values that scripts draw.
constexpr std::size_t kFirstRenewedValue = 100'000;

/// Gives the writes of later rounds values of their own, so that a stale read shows.
class ValueRenewal {
 public:
  explicit ValueRenewal(std::span<const ScriptEntry> entries) {
    for (const ScriptEntry& entry : entries) {
      const Invocation& call = entry.invocation;
      if (call.verb == ApiVerb::kPutIf) expected_.insert(call.arguments.at(2));
      if (call.verb == ApiVerb::kKeysWith) expected_.insert(call.arguments.at(0));
      counts_ = counts_ || call.verb == ApiVerb::kIncrement;
    }
  }

  [[nodiscard]] Invocation renewed(const Invocation& call) {
    if (counts_ || !row_of(call.verb).takes_values()) return call;
    return with_values(call, [this](const Datum& value) {
      const bool stays = value.is_null() || !is_plain(value) || expected_.contains(value);
      return stays ? value : plain_value(type_of(value), next_++);
    });
  }

 private:
  std::set<Datum> expected_{};
  bool counts_ = false;
  std::size_t next_ = kFirstRenewedValue;
};

/// The rounds of one client.
std::vector<ApiCall> loop_of(std::vector<const ScriptEntry*> own, ValueRenewal& values) {
  const ClientId client = client_index(own.front()->client).value_or(0);
  std::vector<ApiCall> calls;
  for (std::uint32_t round = 0; !own.empty(); ++round) {
    for (const ScriptEntry* const entry : own) {
      calls.push_back(
          {.invocation = round == 0 ? entry->invocation : values.renewed(entry->invocation),
           .client = client,
           .is_in_burst = true});
    }
    std::erase_if(own, [round](const ScriptEntry* entry) { return entry->burst == round + 1; });
  }
  return calls;
}

/// Nothing is known of a request that had no response. One call of each client stands for the one
/// in which the store ended: its close, or else its first.
std::vector<ApiCall> calls_lost_to(const Error& error, std::span<const ApiCall> sent) {
  const bool has_hung = error.fatal == FatalEnd::kHang || error.code == ErrorCode::kDeadline;
  const ApiReply reply{.result = has_hung ? std::string(model::kNoReturn)
                                          : error.text.substr(0, error.text.find('\n')),
                       .fatal = has_hung ? FatalEnd::kHang : FatalEnd::kExit};
  std::vector<ApiCall> calls;
  for (const ApiCall& call : sent) {
    const auto own = std::ranges::find(calls, call.client, &ApiCall::client);
    if (own == calls.end()) {
      calls.push_back({call.invocation, reply, call.client, calls.size() + 1});
    } else if (call.invocation.closes_while_busy()) {
      own->invocation = call.invocation;
    }
  }
  for (ApiCall& call : calls) call.end = call.start + calls.size();
  return calls;
}

}  // namespace

std::vector<ApiCall> calls_of_burst(std::span<const ScriptEntry> entries) {
  std::map<std::string, std::vector<const ScriptEntry*>> by_client;
  for (const ScriptEntry& entry : entries) by_client[entry.client].push_back(&entry);
  ValueRenewal values(entries);
  std::vector<std::vector<ApiCall>> loops;
  loops.reserve(by_client.size());
  for (auto& [client, own] : by_client) loops.push_back(loop_of(std::move(own), values));
  std::vector<std::pair<double, ApiCall*>> places;
  for (std::vector<ApiCall>& loop : loops) {
    for (std::size_t i = 0; i < loop.size(); ++i) {
      places.emplace_back((static_cast<double>(i) + 0.5) / static_cast<double>(loop.size()),
                          &loop[i]);
    }
  }
  std::ranges::stable_sort(places, {}, &std::pair<double, ApiCall*>::first);
  std::vector<ApiCall> calls;
  calls.reserve(places.size());
  for (const auto& [share, call] : places) calls.push_back(std::move(*call));
  return calls;
}

bool run_burst(std::span<const ScriptEntry> entries, OffersApi& api, Recorder& recorder, Time limit,
               std::size_t listings_max) {
  std::vector<ApiCall> all = calls_of_burst(entries);
  const auto until = std::chrono::steady_clock::now() + limit;
  for (std::span<ApiCall> rest(all); !rest.empty();) {
    std::size_t count = 0;
    for (std::size_t listings = 0;
         count < std::min(rest.size(), kCallsOfARequest) && listings < listings_max; ++count) {
      if (is_listing(rest[count])) ++listings;
    }
    const std::span<ApiCall> sent = rest.first(count);
    rest = rest.subspan(sent.size());
    if (const Result<std::size_t> answered = api.make_calls(sent); answered.has_error()) {
      std::vector<ApiCall> lost = calls_lost_to(answered.error(), sent);
      recorder.add_api_calls(lost);
      return false;
    }
    std::ranges::sort(sent, {}, &ApiCall::start);
    const std::span made(std::ranges::upper_bound(sent, 0U, {}, &ApiCall::start), sent.end());
    bool has_hung = false;
    bool is_over = made.size() < sent.size() || std::chrono::steady_clock::now() > until;
    for (ApiCall& call : made) {
      call.is_in_burst = false;
      has_hung = has_hung || call.end == 0;
      is_over = is_over || call.reply.is_unknown();
    }
    recorder.add_api_calls(made);
    if (is_over) return !has_hung;
  }
  return true;
}

// A thread that loses its core inside a call overlaps thousands of calls, but races with one.
void count_burst_overlaps(const History& history, Coverage& coverage) {
  const std::vector<ApiCall>& calls = history.api_calls;
  coverage.burst_calls += calls.size();
  for (std::size_t i = 1; i < calls.size(); ++i) {
    if (calls[i].start < calls[i - 1].end) ++coverage.burst_overlaps;
  }
}

}  // namespace causalcheck
