#include "harness/store/table/kept_results.h"

#include <fmt/format.h>

#include <bit>
#include <mutex>
#include <utility>

#include "checker/error_facts.h"
#include "harness/api_store.h"
#include "harness/store/table/store_error.h"
#include "harness/support/scope_end.h"

namespace causalcheck {
namespace {

// A result is read again after each of the next few calls, and then at doubling ages.
constexpr std::size_t kAgesInARow = 4;
constexpr std::size_t kAgeMax = 64;

// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables): verbs take no context
thread_local std::function<Datum()>* current_result = nullptr;

}  // namespace

bool is_result_kept() { return current_result != nullptr; }

void keep_current_result(std::function<Datum()> read) {
  if (current_result != nullptr) *current_result = std::move(read);
}

void KeptResults::during(const std::string& method, const std::function<void()>& call) {
  std::function<Datum()> read;
  {
    current_result = &read;
    const AtScopeEnd forget([] { current_result = nullptr; });
    call();
  }
  if (!read) return;
  Datum was = read();
  const std::lock_guard lock(mutex_);
  kept_.push_back({method, std::move(read), std::move(was)});
}

std::optional<ApiReply> KeptResults::check() {
  const std::lock_guard lock(mutex_);
  while (!kept_.empty() && kept_.front().age > kAgeMax) kept_.pop_front();
  for (Kept& one : kept_) {
    const std::size_t age = one.age++;
    if (age == 0 || (age > kAgesInARow && !std::has_single_bit(age))) continue;
    const Datum now = one.read();
    if (now == one.was) continue;
    std::string text = fmt::format("an earlier result of {} has changed from {} to {}", one.method,
                                   brief_text(one.was), brief_text(now));
    kept_.clear();
    return error_reply(std::move(text), {.kind = ErrorFacts::Kind::kAssertion});
  }
  return std::nullopt;
}

}  // namespace causalcheck
