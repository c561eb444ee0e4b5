// A run whose clients follow the lists of a program, and not each other's messages.

#include "harness/workload/cascade/cascade.h"
#include "harness/workload/cascade/listed_pause.h"
#include "harness/workload/plan/guide.h"

namespace causalcheck {

// Does all that comes before and after the listed calls, one thing after another.
void Cascade::conduct() {
  const FiberId conductor = scheduler_.current();
  const auto active = clients_.begin() + plan_->clients;
  for (auto client = clients_.begin(); client != active; ++client) {
    if (connect(*client)) continue;
    failure_ = "no session for client " + client->base + ": " + open_problem_;
    return;
  }
  Guide* const guide = clients_.front().choices->guide();
  for (auto client = clients_.begin(); client != active; ++client) {
    client->main.fiber = conductor;  // whom the end of all publishes wakes
    if (plan_->program[client->index].empty()) continue;
    ++workers_;
    scheduler_.spawn(client->index, client->base, [this, &one = *client] { follow_list(one); });
  }
  if (guide != nullptr) guide->program_begins();
  wait_for_all(clients_.front());
  let_replicas_catch_up(*clients_.front().runtime);
  for (auto client = clients_.begin(); client != active; ++client) last_reads(*client);
  drain();
}

void Cascade::follow_list(Client& client) {
  const std::vector<ListedCall>& calls = plan_->program[client.index];
  Guide* const guide = client.choices->guide();
  for (std::size_t i = 0; i < calls.size() && !client.gone; ++i) {
    make_call(client, calls[i]);
    if (const Time pause = draw_listed_pause(*client.choices); pause > Time::zero()) {
      client.runtime->sleep_until(client.runtime->now() + pause);
    } else if (i + 1 < calls.size()) {
      client.runtime->yield();
    }
  }
  if (++arrived_ < workers_) return;
  if (guide != nullptr) guide->program_ends();
  stop();
  begin_last_reads();
}

void Cascade::make_call(Client& client, const ListedCall& call) {
  using Kind = ListedCall::Kind;
  if (call.kind == Kind::kRead) {
    const bool is_feed = declared_.promises.reads == Reads::kFeed;
    const Observed seen = is_feed ? receive(client, times_.receive_wait) : poll(client, call.topic);
    if (seen.unknown) client.reconnects = true;
    return settle(client);
  }
  Held condition;
  if (call.kind == Kind::kConditional) {
    if (client.powers.conditional_writes == nullptr) {
      failure_ = "the program has a conditional write, and this backend's sessions have none";
      return;
    }
    condition = recorder_.held(client.id, call.topic);
    if (condition.message == kNoCondition) condition = {kNothing};
  }
  std::optional<std::size_t> offline;
  if (client.choices->chance(chance_of(FaultKind::kOffline, 0))) {
    offline = faults_->began(FaultKind::kOffline, recorder_.history().clients[client.id]);
  }
  const bool is_delete = call.kind == Kind::kDelete;
  const Verb verb = call.kind == Kind::kConditional ? Verb::kPutIf
                    : is_delete                     ? Verb::kDelete
                                                    : Verb::kPut;
  ClientCall write{client.id, {verb}, condition};
  write.add(call.topic, is_delete ? StepAction::kDelete : StepAction::kPut);
  recorder_.begin_call(write);
  if (offline) {
    client.runtime->sleep_until(client.runtime->now() + kListedPauses[1]);
    faults_->ended(*offline);
  }
  // A crash comes before the answer or after it.
  const std::uint32_t crashes = chance_of(FaultKind::kRestartClient, 0);
  const bool answer_is_lost = client.choices->chance(crashes);
  commit(client.main, write, answer_is_lost);
  if (client.may_call() && (answer_is_lost || client.choices->chance(crashes))) restart(client);
}

}  // namespace causalcheck
