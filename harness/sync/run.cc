#include "harness/sync/run.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "checker/documents/edits.h"
#include "checker/history.h"
#include "harness/sync/explain.h"
#include "harness/sync/write_maker.h"
#include "harness/workload/plan/choices.h"

namespace causalcheck::documents {
namespace {

constexpr std::uint64_t kStepMs = 1000;
constexpr std::size_t kTurnsMax = 1000;

/// `messages` over a link that loses, repeats and reorders.
Messages jumbled(const Messages& messages, Choices& luck) {
  Messages arrived;
  for (const std::string& message : messages) {
    if (luck.chance(400)) continue;
    for (int copies = luck.chance(200) ? 2 : 1; copies > 0; --copies) {
      const std::uint32_t place = luck.next(static_cast<std::uint32_t>(arrived.size() + 1));
      arrived.insert(arrived.begin() + place, message);
    }
  }
  return arrived;
}

void shuffle_messages(Messages& messages, Choices& luck) {
  for (std::size_t left = messages.size(); left > 1; --left) {
    std::swap(messages[left - 1], messages[luck.next(static_cast<std::uint32_t>(left))]);
  }
}

/// Whether `next` is in the transaction of `step`.
bool continues(const Step& step, const Step& next) {
  return step.more && is_write(next.act) && next.replica == step.replica && !next.refused;
}

class Player {
 public:
  Player(Engine& engine, Run& run)
      : engine_(engine),
        can_(engine.abilities()),
        plan_(run.plan),
        history_(run.history),
        taken_(run.taken),
        devices_(run.plan.replicas),
        maker_(run.plan.shape, run.history.replicas) {}

  Attempt<void> play() {
    if (auto begun = engine_.begin(plan_.shape, clock_); !begun) return begun;
    for (std::size_t replica = 0; replica < devices_.size(); ++replica) {
      devices_[replica].name = history_.replicas[replica];
      if (auto opened = open_empty(replica); !opened) return opened;
    }
    for (std::span<const Step> left = plan_.steps; !left.empty();) {
      std::size_t count = 1;
      while (count < left.size() && continues(left[count - 1], left[count])) ++count;
      auto taken = is_write(left[0].act) ? take_writes(left.first(count)) : take(left[0]);
      if (!taken) return taken;
      left = left.subspan(count);
    }
    if (auto taken = take({.act = Act::kQuiet}); !taken) return taken;
    for (const Step& step : plan_.ending) {
      if (auto taken = take(step); !taken) return taken;
    }
    for (Device& device : devices_) {
      if (auto closed = device.replica->close(); !closed) return closed;
    }
    return {};
  }

 private:
  struct Device {
    WallClock clock{};
    std::unique_ptr<Replica> replica{};
    View view{};
    std::string name{};  // a replacement has a new one
  };

  Attempt<void> open(std::size_t replica) {
    auto opened = engine_.open(devices_[replica].name, devices_[replica].clock);
    if (!opened) return opened.error();
    devices_[replica].replica = *std::move(opened);
    return {};
  }

  Attempt<void> open_empty(std::size_t replica) {
    if (auto opened = open(replica); !opened) return opened;
    const Attempt<View> view = devices_[replica].replica->read();
    if (!view) return view.error();
    if (view->empty()) return {};
    return Refusal::because(fmt::format(
        "{} shows {} before anything was written. Each run needs a new document: keep nothing "
        "outside the folder that open is given",
        history_.replicas[replica], view_text(*view, plan_.shape)));
  }

  void pass(std::uint64_t ms) {
    clock_.ms += static_cast<std::int64_t>(ms);
    for (Device& device : devices_) device.clock.ms += static_cast<std::int64_t>(ms);
  }

  Attempt<void> take(const Step& step) {
    Event event{.act = step.act,
                .replica = step.replica,
                .peer = step.peer,
                .partly = step.partly.has_value(),
                .ms = step.ms};
    pass(step.act == Act::kWait ? step.ms : kStepMs);
    if (reopens(step.act)) {
      const auto behind = static_cast<std::uint64_t>(clock_.ms - devices_[step.replica].clock.ms);
      event.ms = std::min(step.ms, can_.clock_bound_ms - behind);
    }
    if (step.via != Route::kSync &&
        source_of(event).has(step.via == Route::kUpdates ? Extra::kUpdates : Extra::kSnapshot)) {
      event.via = step.via;
    }
    const Attempt<void> done = carry_out(event, step.partly);
    return record(done, {std::move(event)}, {step});
  }

  /// Takes one write, or those of a transaction.
  Attempt<void> take_writes(std::span<const Step> steps) {
    Device& device = devices_[steps.front().replica];
    View view = device.view;
    std::vector<Write> writes;
    std::vector<Event> events;
    std::vector<Step> taken;
    for (const Step& step : steps) {
      if (step.more && !device.replica->has(Extra::kTransact)) continue;
      std::optional<MadeWrite> made = maker_.make(step, view);
      if (!made) continue;
      apply_write(made->event, view, plan_.shape);
      if (!events.empty()) events.back().more = true;
      writes.push_back(std::move(made->write));
      events.push_back(std::move(made->event));
      taken.push_back(step);
    }
    if (writes.empty()) return {};
    pass(kStepMs);
    const Attempt<void> done =
        writes.size() == 1 ? device.replica->write(writes[0]) : device.replica->transact(writes);
    return record(done, std::move(events), taken);
  }

  /// Reads the views after `events`, which came to `done`, and adds them to the history.
  Attempt<void> record(Attempt<void> done, std::vector<Event> events,
                       const std::vector<Step>& steps) {
    if (done) done = look(events.back());
    if (!done) {
      std::string what;
      for (const Event& event : events)
        what += (what.empty() ? "" : " ") + event_text(event, history_);
      return Refusal::because(
          fmt::format("event {} ({}): {}", history_.events.size() + 1, what, done.error().text));
    }
    for (Event& event : events) history_.events.push_back(std::move(event));
    taken_.insert(taken_.end(), steps.begin(), steps.end());
    return {};
  }

  /// The replica that exports for a resend or a replacement.
  Replica& source_of(const Event& event) {
    return *devices_[event.peer.value_or(event.replica)].replica;
  }

  Attempt<void> receive_all(const Event& event) {
    Device& device = devices_[event.replica];
    Attempt<Messages> messages =
        event.via == Route::kSync ? Messages() : source_of(event).exported(event.via);
    if (!messages) return messages.error();
    if (event.act == Act::kReplace) {
      if (auto closed = device.replica->close(); !closed) return closed;
      device.replica.reset();
      device.clock = clock_;
      device.name = client_label(static_cast<ClientId>(devices_.size() + replacements_++));
      if (auto opened = open(event.replica); !opened) return opened;
      // Its change events start from this view.
      if (const Attempt<View> view = device.replica->read(); !view) return view.error();
    }
    if (event.via != Route::kSync) {
      Choices luck(plan_.seed);
      shuffle_messages(*messages, luck);
      const Attempt<Messages> answers = device.replica->receive(*messages);
      return answers ? Attempt<void>() : answers.error();
    }
    if (event.peer) return converse({event.replica, *event.peer}, std::nullopt);
    for (std::uint64_t round = 0; round < can_.exchanges; ++round) {
      if (auto synced = device.replica->sync(std::nullopt); !synced) return synced;
    }
    return {};
  }

  Attempt<void> carry_out(const Event& event, std::optional<std::uint32_t> partly) {
    Device& device = devices_[event.replica];
    if (receives_all(event.act)) return receive_all(event);
    if (event.act == Act::kFlush) return device.replica->flush();
    if (event.act == Act::kWait) return {};
    if (event.act == Act::kQuiet) return get_quiet();
    if (event.act == Act::kSync) {
      return event.peer ? converse({event.replica, *event.peer}, partly)
                        : device.replica->sync(partly);
    }
    if (event.act == Act::kRestart) {
      if (auto closed = device.replica->close(); !closed) return closed;
    }
    device.replica.reset();
    device.clock.ms -= static_cast<std::int64_t>(event.ms);
    return open(event.replica);
  }

  /// Carries messages between two replicas until both are silent, or the connection breaks.
  Attempt<void> converse(std::array<std::size_t, 2> sides, std::optional<std::uint32_t> partly) {
    std::array<Messages, 2> said;
    for (std::size_t side = 0; side < 2; ++side) {
      Attempt<Messages> first = devices_[sides[side]].replica->connect(
          devices_[sides[1 - side]].name, partly.has_value());
      if (!first) return first.error();
      said[side] = *std::move(first);
    }
    Choices luck(std::uint64_t{partly.value_or(0)});
    for (std::size_t turn = 0; !said[0].empty() || !said[1].empty(); ++turn) {
      if (turn == kTurnsMax) {
        return Refusal::because(
            fmt::format("they still exchange messages after {} turns. A replica with nothing new "
                        "must send nothing",
                        turn));
      }
      const std::size_t hearer = 1 - turn % 2;
      Messages sent = std::exchange(said[1 - hearer], {});
      const bool breaks = partly && luck.chance(400);
      if (partly && can_.promises.loses_messages) sent = jumbled(sent, luck);
      if (sent.empty()) continue;
      if (breaks) sent.resize(1 + luck.next(static_cast<std::uint32_t>(sent.size())));
      const Attempt<Messages> answers = devices_[sides[hearer]].replica->receive(sent);
      if (!answers) return answers.error();
      if (breaks) break;
      said[hearer].insert(said[hearer].end(), answers->begin(), answers->end());
    }
    return {};
  }

  Attempt<void> get_quiet() {
    for (std::uint64_t round = 0; round < can_.exchanges; ++round) {
      for (std::size_t replica = can_.has_server ? 0 : 1; replica < devices_.size(); ++replica) {
        pass(kStepMs);
        auto synced = can_.has_server ? devices_[replica].replica->sync(std::nullopt)
                                      : converse({0, replica}, std::nullopt);
        if (!synced) return synced;
      }
    }
    return {};
  }

  Attempt<void> look(Event& event) {
    for (const std::size_t replica : viewers_of(event, devices_.size())) {
      Attempt<View> view = devices_[replica].replica->read();
      if (!view) return view.error();
      std::optional<View> by_events = devices_[replica].replica->by_events();
      if (!is_sequence(plan_.shape)) {
        std::sort(view->begin(), view->end());
        if (by_events) std::sort(by_events->begin(), by_events->end());
      }
      devices_[replica].view = *view;
      event.shows.push_back({replica, *std::move(view), std::move(by_events)});
    }
    return {};
  }

  Engine& engine_;
  const Abilities& can_;
  const Plan& plan_;
  History& history_;
  std::vector<Step>& taken_;
  WallClock clock_{};
  std::vector<Device> devices_;
  WriteMaker maker_;
  std::size_t replacements_ = 0;
};

}  // namespace

Run run_plan(Engine& engine, const Plan& plan) {
  Run run{plan, {plan.shape, engine.abilities().promises, replica_names(plan.replicas)}};
  if (plan.claims) run.history.promises.claims = *plan.claims;
  const Attempt<void> played = Player(engine, run).play();
  run.report = judge(run.history);
  if (played) return run;
  run.error = played.error().text;
  if (run.report.verdict != Verdict::kBreaks) {
    run.report.verdict = Verdict::kUnknown;
    run.report.why = run.error;
  }
  return run;
}

bool fails_like(const Run& run, const Run& model) {
  if (model.report.findings.empty()) return !model.error.empty() && !run.error.empty();
  return run.report.finding_of(model.report.findings.front().guarantee) != nullptr;
}

}  // namespace causalcheck::documents
