#include "harness/doctor/answered.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/run/record/checked_session.h"

namespace causalcheck {
namespace {

bool shows(const std::vector<Entry>& entries, const Answered& one) {
  return std::any_of(entries.begin(), entries.end(),
                     [&](const Entry& entry) { return entry.payload == one.payload; });
}

}  // namespace

Answered try_commit(ExaminedBackend::Client& client, std::string payload, Time patience) {
  const Result<Ack> ack =
      client.session().commit({"x", payload, false}, client.runtime().now() + patience);
  Answered answered{std::move(payload), std::nullopt};
  if (ack.has_error()) answered.error = ack.error();
  return answered;
}

void expect_kept(ExaminedBackend& examined, Runtime& runtime, const std::vector<Answered>& all) {
  // A drain need not show what something newer replaced.
  if (examined.keeps_latest()) return;
  std::vector<std::string> acknowledged;
  for (const Answered& one : all) {
    if (!one.error) acknowledged.push_back(one.payload);
  }
  const std::vector<Entry> entries = examined.drain(runtime, "x", acknowledged);
  for (const Answered& one : all) {
    expect(one.error || shows(entries, one),
           fmt::format("the write of {} was acknowledged, but the final read does not show it",
                       one.payload));
  }
}

void expect_no_denial(ExaminedBackend& examined, Runtime& runtime,
                      const std::vector<Answered>& all) {
  const std::vector<Entry> entries = examined.drain(runtime);
  for (const Answered& one : all) {
    if (!one.error || outcome_of(one.error->code) != Outcome::kFail) continue;
    expect(!shows(entries, one), fmt::format("the write of {} ended with {}, which means that it "
                                             "did not happen, but the final read shows it",
                                             one.payload, examined.said(*one.error)));
  }
}

}  // namespace causalcheck
