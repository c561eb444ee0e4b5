#include "harness/run/steering.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace causalcheck {

Steering::Steering(Backend& backend, Scheduler& scheduler)
    : backend_(backend), scheduler_(scheduler), powers_(powers_of(backend)) {}

void Steering::begin(const Plan& plan, bool routes_taken) {
  problem_.reset();
  const auto is_slow = [](const auto& call) { return call.delays.slow_us > 0; };
  routed_ = powers_.proxied != nullptr && !routes_taken &&
            (std::ranges::any_of(plan.calls, is_slow) || std::ranges::any_of(plan.script, is_slow));
  if (!routed_) return;
  if (links_ == nullptr) links_ = std::make_unique<ClientLinks>();
  links_->begin_log();
  powers_.proxied->use_routes(links_.get());
}

void Steering::before_call(const std::string& client, const CallDelays& delays) {
  if (routed_ && delays.slow_us > 0) {
    // It fails where another call of this client has slowed its connections already.
    static_cast<void>(links_->strike(client, Direction::kAnswers,
                                     {.delay = std::chrono::microseconds(delays.slow_us)}));
  }
  if (powers_.lag == nullptr || delays.lag_us == 0) return;
  const std::vector<std::string> nodes =
      delays.lag_node.empty() ? backend_.nodes() : std::vector{delays.lag_node};
  for (const std::string& node : nodes) {
    const Result<void> done = [&] {
      const BackendScope there(scheduler_);
      return powers_.lag->slow(node, std::chrono::microseconds(delays.lag_us));
    }();
    if (done.has_value()) lagging_.insert(node);
    note(done, node);
  }
}

void Steering::after_call(const std::string& client, const CallDelays& delays) {
  if (routed_ && delays.slow_us > 0) links_->lift(client);
}

void Steering::catch_up() {
  for (const std::string& node : std::exchange(lagging_, {})) {
    note(powers_.lag->catch_up(node), node);
  }
}

void Steering::end() {
  catch_up();
  if (!std::exchange(routed_, false)) return;
  links_->heal();
  powers_.proxied->use_routes(nullptr);
}

void Steering::note(const Result<void>& done, const std::string& node) {
  if (done.has_value() || problem_) return;
  problem_ = "the plan lets node '" + node + "' lag, which failed: " + done.error().text;
}

}  // namespace causalcheck
