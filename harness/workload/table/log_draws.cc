#include "harness/workload/table/log_draws.h"

#include <algorithm>
#include <vector>

#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace log_draws {
namespace {

constexpr std::uint32_t kFinalReadersMax = 6;
constexpr std::size_t kRecordBytesOfARun = 150'000;  // each read returns them all

void add_call_on(const ScriptDraws& with, const Invocation& method, const Datum& topic,
                 const std::string& client) {
  with.arguments.focus_on(topic);
  with.calls.add_drawn_call(method, client);
  with.arguments.focus_on({});
}

void read_topics(const ScriptDraws& with, const std::string& client) {
  for (const Datum& topic : with.arguments.keys()) {
    add_call_on(with, first_way_of(with.menu, ApiVerb::kRead), topic, client);
    if (with.methods.uses(ApiVerb::kCommitOffset) && menu_has(with.menu, ApiVerb::kCommittedOffset))
      add_call_on(with, first_way_of(with.menu, ApiVerb::kCommittedOffset), topic, client);
  }
}

/// Subscribers that begin before or between the calls, and catch up after them. A restart would
/// end them.
class Subscribers {
 public:
  explicit Subscribers(const ScriptDraws& with) : with_(with) {}

  void add_one() {
    const std::string client = client_label(with_.draws.below(with_.plan.clients));
    Invocation& call = with_.calls.add_call(first_way_of(with_.menu, ApiVerb::kSubscribe), client);
    call.arguments = Datum::of_list({with_.arguments.key()});
    call.handle = static_cast<std::uint32_t>(opened_.size() + 1);
    opened_.push_back(with_.plan.script.back());
  }

  void add_for_each(ApiVerb verb) {
    for (const ScriptEntry& opening : opened_) {
      Invocation& call = with_.calls.add_call({verb}, opening.client);
      call.on = Datum::of_number(opening.invocation.handle);
      if (verb == ApiVerb::kCatchUp) call.arguments = opening.invocation.arguments;
    }
  }

 private:
  const ScriptDraws& with_;
  std::vector<ScriptEntry> opened_{};
};

}  // namespace
}  // namespace log_draws

void choose_topics(const ScriptDraws& with, std::size_t count) {
  const std::vector<KeyFamily>& families = with.menu.pools.families;
  const auto nested = std::ranges::find(families, "prefixes", &KeyFamily::name);
  const bool is_plain = nested == families.end() || !with.draws.one_in(4);
  with.arguments.choose_keys(is_plain ? families.front() : *nested,
                             with.menu.contract.has_single_topic ? 1 : count);
}

void add_log_calls(const ScriptDraws& with, const Variety& variety, const RunLayout& layout) {
  using enum ApiVerb;
  choose_topics(with, with.draws.one_of<4>({1, 1, 2, 3}));
  if (variety.values && with.draws.one_in(4)) with.arguments.vary_records();
  if (variety.values && with.draws.one_in(3)) {
    const std::size_t bytes = with.draws.one_of<3>({200, 1500, 5000});
    with.arguments.use_long_values(std::min(bytes, log_draws::kRecordBytesOfARun / layout.length));
  }
  if (variety.values) with.arguments.try_own_sizes();
  const bool subscribes = menu_has(with.menu, kSubscribe) && !with.faults.restarts_process() &&
                          !with.faults.has_long_faults() && with.draws.one_in(2);
  // A truncation that comes late, or reaches a replica late, would cut at an offset that is stale.
  const bool may_truncate = with.menu.contract.sees_latest() && !with.menu.offer.network &&
                            !with.faults.has_long_faults() &&
                            (faults_of(with.plan.faults) - kFaultsOfFolder).empty();
  with.methods.choose([&](ApiVerb verb) {
    if (verb == kTrim || verb == kTruncate || verb == kReopen)
      return !subscribes && (verb != kTruncate || may_truncate) &&
             (verb != kReopen || !with.faults.has_long_faults());
    return row_of(verb).is_on_log() || row_of(verb).group == ApiGroup::kUpkeep;
  });
  with.methods.weigh(false);
  with.faults.read_back_by([with] { log_draws::read_topics(with, "A"); });
  if (subscribes) {
    log_draws::Subscribers subscribers(with);
    for (int part = 0; part < 2; ++part) {
      subscribers.add_one();
      with.calls.add_calls();
      subscribers.add_for_each(part == 0 ? kNotifications : kCatchUp);
    }
    subscribers.add_for_each(kClose);
  } else {
    with.calls.add_calls();
  }
  log_draws::read_topics(with, "A");
}

void add_log_chains(const ScriptDraws& with, std::size_t length) {
  choose_topics(with, with.draws.one_of<4>({1, 2, 2, 3}));
  const std::uint32_t clients = std::min(with.plan.clients, log_draws::kFinalReadersMax);
  const Invocation& read = first_way_of(with.menu, ApiVerb::kRead);
  const bool awaits = with.menu.host.takes_faults_and_waits && !with.menu.contract.sees_latest() &&
                      !with.faults.has_long_faults() && (with.plan.turn || with.draws.one_in(2));
  const auto add = [&](const Invocation& method, const Datum& topic, ClientId client) {
    log_draws::add_call_on(with, method, topic, client_label(client));
    with.faults.after_call();
  };
  with.faults.spread_over(length);
  with.faults.read_back_by([with] { log_draws::read_topics(with, "A"); });
  Datum cause;
  for (ClientId client = 0; with.plan.script.size() < length;) {
    const Datum effect = with.draws.pick(with.arguments.keys());
    add(first_way_of(with.menu, ApiVerb::kCommitRecord), effect, client);
    if (with.draws.one_in(3)) add(read, effect, client);
    if (!with.draws.one_in(4)) client = (client + 1) % clients;
    const std::size_t link = with.plan.script.size();
    add(read, effect, client);
    if (awaits) with.plan.script[link].awaits = ScriptEntry::Await::kLink;
    if (!cause.is_null()) add(read, cause, client);
    cause = effect;
  }
  with.faults.add_last_cut();
}

void add_final_log_reads(const ScriptDraws& with, std::uint32_t clients) {
  const bool settles = with.menu.offer.library.settles;
  if (settles) with.calls.add_call({ApiVerb::kSettle}, "A");
  if (!with.menu.offer.network) clients = std::min(clients, log_draws::kFinalReadersMax);
  for (ClientId client = 0; client < clients; ++client)
    log_draws::read_topics(with, client_label(client));
}

}  // namespace causalcheck
