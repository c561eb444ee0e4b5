#include "adapters/hosts/exec/store_probe.h"

#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "checker/model/table_offer.h"
#include "harness/support/files/store_lock.h"
#include "harness/workload/table/store_access.h"

namespace causalcheck {
namespace {

// Shrinking starts an adapter many times, and need not wait for the same hang each time.
Result<ExecFrame> ask_for_probe(ExecChannel& channel, std::chrono::nanoseconds wait) {
  static std::mutex mutex;
  static std::map<std::string, Error> hangs;  // by command
  std::unique_lock lock(mutex);
  if (const auto known = hangs.find(channel.command()); known != hangs.end()) return known->second;
  lock.unlock();
  Result<ExecFrame> answer =
      channel.ask(0, wait, [](const ExecCall& call) { return plain_line(call, "probe"); });
  if (answer.has_value()) return answer;
  const bool has_hung = !channel.end() || channel.hung();
  channel.kill();
  lock.lock();
  if (has_hung) hangs.emplace(channel.command(), answer.error());
  return answer;
}

}  // namespace

void probe_store(ExecChannel& channel, std::chrono::nanoseconds start_time, ExecHello& hello) {
  Datum& offer = hello.api;
  const TableOffer said(offer);
  if (!said.takes_probe) return;
  const bool is_declared = said.is_disposable || is_disposable_by_flag();
  std::optional<StoreLock> turn;
  if (is_declared && !hello.in_folder)
    turn.emplace(StoreLock::Mode::kProbe, std::chrono::seconds(10));
  // It opens three stores, and hello has opened one.
  const std::chrono::nanoseconds wait = channel.stretched(RunInfo{}.call_timeout + 6 * start_time);
  const Result<ExecFrame> answer = ask_for_probe(channel, wait);
  bool is_apart = is_declared || hello.in_folder;
  if (answer.has_value()) {
    is_apart = answer->api["apart"].is_true();
    offer = offer.with("synchronous", answer->api["synchronous"]);
  } else {
    offer = offer.with("probe_failure", answer.error().text);
  }
  if (is_declared && !is_apart && !hello.in_folder &&
      !StoreAccess::recorded_in(said).removal_of("")) {
    // The probe could not delete its key, and a new process has a new fixture. If that does not
    // start, the first run says so.
    channel.stop();
    if (!channel.start() || !channel.ask(0, wait, &hello_line)) channel.kill();
  }
  offer = offer.with("probes", {})
              .with("apart", Datum::of_boolean(is_apart))
              .with("owned", Datum::of_boolean(is_apart && said.is_disposable));
  hello.declared.starts_afresh = is_apart;
}

}  // namespace causalcheck
