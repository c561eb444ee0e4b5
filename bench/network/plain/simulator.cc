// The plain random simulator of `scripts/network-benchmark peer`: what the author of a protocol
// would write to test it. It is linked with tests/network/stores in place of the harness, so both
// tools run the same nodes and invariants. Of CausalCheck it uses the key checker.

#include <cstdint>
#include <cstdlib>
#include <deque>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "adapters/folder/store_test.h"
#include "bench/network/plain/cluster.h"
#include "checker/keys/history_builder.h"
#include "checker/keys/judge.h"

namespace plain {
namespace {

namespace keys = causalcheck::keys;
using causalcheck::ApiReply;
using causalcheck::Datum;
using causalcheck::Outcome;

constexpr int kClients = 3;
constexpr int kCalls = 60;
constexpr Time kCallTimeout = 500;
constexpr Time kBackoff = 100;
constexpr Time kRecoveryLimit = 30'000;

struct Call {
  int client = 0;
  std::string verb{};
  std::vector<Datum> arguments{};
  Outcome outcome = Outcome::kInfo;
  Datum result{};
  std::uint64_t start = 0;
  std::uint64_t end = 0;
  std::function<void()> then{};
};

/// Random clients under random faults, then recovery, and then a check of the history.
class Run {
 public:
  Run(const causalcheck::ApiTable& nodes, std::uint64_t seed) : cluster_(nodes.nodes, seed) {
    if (cluster_.percent(25)) {
      for (int i = 0; i < contract_["tolerates"].number(); ++i)
        dead_.insert(cluster_.below(cluster_.size()));
    }
    for (const std::string& verb : cluster_.table(0).order) {
      if (!verb.starts_with("maintain")) {
        verbs_.insert(verbs_.end(), verb == "get" ? 3 : verb == "put" ? 2 : 1, verb);
      } else if (dead_.empty() || !lists("removes_node", verb)) {
        maintenance_.push_back(verb);
      }
    }
  }

  /// Throws what breaks. Returns whether the checker could decide.
  bool check() {
    for (int client = 0; client < kClients; ++client) schedule_call(client, 0);
    schedule_fault();
    while (busy_clients_ > 0) cluster_.step();
    cluster_.heal(dead_);
    const Time deadline = cluster_.now() + kRecoveryLimit;
    do {
      if (cluster_.now() > deadline) throw std::runtime_error("no progress or no convergence");
      cluster_.after(kCallTimeout, [] {});
      for (const Time until = cluster_.now() + kCallTimeout; cluster_.now() < until;)
        cluster_.step();
    } while (!serves_and_agrees());
    return check_history();
  }

 private:
  bool lists(const char* field, const std::string& verb) const {
    return contract_[field].lists(verb.substr(verb.find('.') + 1));
  }
  const std::string& pick(const std::vector<std::string>& all) {
    return all.begin()[cluster_.below(static_cast<int>(all.size()))];
  }
  Datum new_value() { return "v" + std::to_string(calls_.size()); }

  void schedule_fault() {
    cluster_.after(1 + cluster_.below(fault_gap_max_), [this] {
      if (busy_clients_ == 0) return;
      cluster_.inject_fault();
      schedule_fault();
    });
  }

  Call random_call(int client) {
    if (!maintenance_.empty() && cluster_.percent(maintenance_percent_)) {
      const std::string& verb = pick(maintenance_);
      if (!lists("takes_node", verb) && !lists("removes_node", verb)) return {client, verb};
      return {client, verb, {Datum::of_number(cluster_.below(cluster_.size()))}};
    }
    const Datum key = std::to_string(cluster_.below(key_count_));
    Call call{client, pick(verbs_), {key}};
    if (call.verb.starts_with("put")) call.arguments.push_back(new_value());
    if (call.verb == "putIf") call.arguments.push_back(last_put_[key]);
    if (call.verb == "put") last_put_[key] = call.arguments[1];
    return call;
  }

  void schedule_call(int client, Time backoff) {
    cluster_.after(backoff + cluster_.below(think_max_), [this, client] {
      if (calls_.size() >= kCalls) {
        --busy_clients_;
        return;
      }
      Call& call = calls_.emplace_back(random_call(client));
      call.then = [this, &call] {
        schedule_call(call.client, call.outcome == Outcome::kFail ? kBackoff : 0);
      };
      begin(call, is_linearizable_ ? cluster_.below(cluster_.size()) : client);
    });
  }

  void begin(Call& call, int node) {
    call.start = ++tick_;
    cluster_.after(kCallTimeout, [this, &call] { end(call, Outcome::kInfo, {}); });
    attempt(call, node, is_linearizable_ ? cluster_.size() - 1 : 0);
  }

  void attempt(Call& call, int node, int retries) {
    const auto handle = [this, &call, node, retries](const ApiReply& reply) {
      if (reply.is_ok()) return end(call, Outcome::kOk, reply.result);
      if (reply.is_unknown()) return end(call, Outcome::kInfo, {});
      if (retries == 0) return end(call, Outcome::kFail, {});
      if (call.end == 0) attempt(call, (node + 1) % cluster_.size(), retries - 1);
    };
    cluster_.call(node, call.verb, call.arguments,
                  [this, handle, is_answered = std::make_shared<bool>()](const ApiReply& reply) {
                    if (!std::exchange(*is_answered, true))
                      cluster_.after(0, [=] { handle(reply); });
                  });
  }

  void end(Call& call, Outcome outcome, const Datum& result) {
    if (call.end != 0) return;
    call.end = ++tick_;
    call.outcome = outcome;
    call.result = result;
    if (call.then) call.then();
  }

  const Call& call_and_wait(int node, const char* verb, std::vector<Datum> arguments) {
    Call& call = calls_.emplace_back(Call{node, verb, std::move(arguments)});
    begin(call, node);
    while (call.end == 0) cluster_.step();
    return call;
  }

  /// Writes a further key through each live node, and then reads all keys through each.
  bool serves_and_agrees() {
    for (int node = 0; node < cluster_.size(); ++node) {
      if (dead_.contains(node) || has_written_.contains(node)) continue;
      const Call& put = call_and_wait(node, "put", {std::to_string(key_count_), new_value()});
      if (put.outcome != Outcome::kOk) return false;
      has_written_.insert(node);
    }
    for (int key = 0; key <= key_count_; ++key) {
      std::set<Datum> values;
      for (const int node : has_written_) {
        const Call& get = call_and_wait(node, "get", {std::to_string(key)});
        values.insert(get.result);
        if (get.outcome != Outcome::kOk || values.size() > 1) return false;
      }
    }
    return true;
  }

  keys::KeyedHistory history() const {
    keys::HistoryBuilder builder;
    const auto value = [&](const Datum& datum) {
      return datum.is_null() ? keys::kNoValue : builder.text(datum.text());
    };
    for (const Call& call : calls_) {
      if (call.verb.starts_with("maintain")) continue;
      if (call.verb == "get" && call.outcome != Outcome::kOk) continue;
      const auto one = builder.begin(builder.session(std::to_string(call.client)));
      const keys::KeyIndex key = builder.key(call.arguments[0].text());
      if (call.verb == "get") {
        builder.add(one, {value(call.result), key, keys::Action::kRead});
      } else if (call.verb == "delete") {
        builder.add(one, {keys::kNoValue, key, keys::Action::kDelete});
      } else if (call.result.is_false()) {
        builder.add(one, {value(call.arguments[2]), key, keys::Action::kReadOther});
      } else {
        builder.add(
            one, {value(call.arguments[1]), key, keys::Action::kWrite},
            {.expected = call.verb == "put" ? keys::kUnconditional : value(call.arguments[2])});
      }
      builder.end(one, call.outcome);
      builder.time(one, call.start,
                   call.outcome == Outcome::kInfo ? causalcheck::kNever : call.end);
    }
    keys::KeyedHistory built = std::move(builder).build();
    built.rules.retries = causalcheck::Retries::kNone;
    return built;
  }

  bool check_history() const {
    using enum keys::Guarantee;
    const keys::Guarantee level = is_linearizable_ ? kRealTime : kCausal;
    const keys::Verdicts verdicts =
        keys::judge(history(), {kIntegrity, kOutcome, kMonotonicReads, level});
    for (const keys::Guarantee id : {kIntegrity, kOutcome, kMonotonicReads, level}) {
      if (verdicts[id].answer == keys::Answer::kBreaks)
        throw std::runtime_error(std::string(to_string(id)));
    }
    return verdicts[level].answer == keys::Answer::kHolds;
  }

  Cluster cluster_;
  Datum contract_ = cluster_.table(0).contract;
  bool is_linearizable_ = contract_["consistency"] == "linearizable";
  int key_count_ = cluster_.one_of({1, 2, 4});
  int think_max_ = cluster_.one_of({5, 50, 200});
  int fault_gap_max_ = cluster_.one_of({100, 300, 1000});
  int maintenance_percent_ = cluster_.one_of({10, 25, 50});
  std::vector<std::string> verbs_{};
  std::vector<std::string> maintenance_{};
  /// These nodes stay down at the end.
  std::set<int> dead_{};
  std::set<int> has_written_{};
  std::map<Datum, Datum> last_put_{};
  std::deque<Call> calls_{};
  int busy_clients_ = kClients;
  std::uint64_t tick_ = 0;
};

class NoEnvironment final : public causalcheck::ApiEnvironment {
  Datum draw(const std::string&, const std::vector<Datum>&) override { refuse(); }
  const std::string& folder() override { refuse(); }
  double now_ms() const override { refuse(); }
  [[noreturn]] static void refuse() { throw std::logic_error("env is not simulated"); }
};

std::uint64_t setting(const char* name, std::uint64_t otherwise) {
  const char* const text = std::getenv(name);
  return text == nullptr ? otherwise : std::stoull(text);
}

}  // namespace
}  // namespace plain

namespace causalcheck {

// `verbs` refers to these two for `stable_results`, which no store here has.
bool is_result_kept() { return false; }
void keep_current_result(std::function<Datum()>) {}

void expect_store_holds(const MakeApiTable& make, const StoreOptions&, const char* file, int line) {
  const std::uint64_t first = plain::setting("CAUSALCHECK_SEED", 1);
  const std::uint64_t cap = plain::setting("CAUSALCHECK_RUNS", 1000);
  std::uint64_t runs = 0;
  std::uint64_t undecided = 0;
  try {
    for (plain::NoEnvironment env; runs < cap;) {
      if (!plain::Run(make(env), first + runs++).check()) ++undecided;
    }
    std::cout << "holds in " << runs << " runs, " << undecided << " of them undecided\n";
  } catch (const std::exception& error) {
    ADD_FAILURE_AT(file, line) << "seed " << first + runs - 1 << " breaks: " << error.what();
  }
  ::testing::Test::RecordProperty("causalcheck_runs", std::to_string(runs));
}

}  // namespace causalcheck
