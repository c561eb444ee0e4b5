// Which calls go through the optional methods of a session. A method that the session lacks draws
// nothing, so the choices of other runs keep their meaning.
#include "harness/workload/cascade/cascade.h"

namespace causalcheck {

std::optional<Verb> Cascade::draw_upkeep(Client& client) const {
  // Pipelined commits have to reach the store in the order of their calls.
  if (client.committers_used > 1) return std::nullopt;
  const auto draws = [&client](Method method, std::uint32_t permille) {
    return client.powers.has(method) && client.choices->chance(permille);
  };
  // Under faults a request may still be in the store after its call has ended.
  if (faults_ == nullptr && draws(Method::kReopen, power_use_.reopen_permille))
    return Verb::kReopen;
  if (draws(Method::kMaintain, power_use_.maintain_permille)) return Verb::kMaintain;
  return std::nullopt;
}

// True if the client maintained or reopened the store in place of its next publish, which it still
// owes.
bool Cascade::keeps_up(Client& client) {
  if (std::exchange(client.has_kept_up, false)) return false;
  const std::optional<Verb> what = draw_upkeep(client);
  if (!what) return false;
  const std::uint32_t epoch = client.epoch;
  client.has_kept_up = true;
  ++client.calls_open;
  const Result<Reply> reply = upkeep(client.id, client.powers, *what);
  if (epoch != client.epoch) return true;
  --client.calls_open;
  if (reply.has_error() && faults_ != nullptr && outcome_of(reply.error().code) == Outcome::kInfo) {
    client.reconnects = true;
  }
  settle(client);
  return true;
}

Result<Reply> Cascade::upkeep(ClientId client, SessionPowers powers, Verb what) {
  ClientCall made{.client = client, .call = {what}};
  return calls_.methods().perform(made, powers, times_.call_deadline);
}

CallVariant Cascade::draw_variant(Client& client, const ClientCall& write) {
  CallVariant variant;
  if (client.powers.methods == nullptr || client.committers_used > 1) return variant;
  // An expiry has no revision and leaves no tombstone.
  const bool is_delete = write.call.steps[0].action == StepAction::kDelete;
  const bool can_expire = !is_delete || (declared_.promises.slots == Slots::kNone &&
                                         deletes_of(declared_) == Deletes::kLeaveNothing);
  if (write.condition.message == kNoCondition && can_expire && client.powers.has(Method::kExpiry) &&
      client.choices->chance(power_use_.expiry_permille)) {
    variant.via = !is_delete                     ? Via::kLongExpiry
                  : client.choices->next(2) == 0 ? Via::kShortExpiry
                                                 : Via::kAwaitedExpiry;
  }
  return variant;
}

bool Cascade::draws_listing(Client& client) const {
  return client.powers.has(Method::kList) && client.choices->chance(power_use_.list_permille);
}

}  // namespace causalcheck
