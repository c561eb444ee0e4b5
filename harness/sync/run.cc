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

/// Whether `write` is made during `sync`. With a server the view may change at any moment, which
/// only some writes can bear.
bool overlaps(const Step& write, const Step& sync, Shape shape) {
  if (sync.act != Act::kSync || sync.partly || !is_write(write.act) || !write.during ||
      write.more || write.refused)
    return false;
  if (sync.peer) return write.replica == sync.replica || write.replica == sync.peer;
  return write.replica == sync.replica && write.act == adding_to(shape) && write.path.empty() &&
         write.at == 0;
}

/// The first line of an error of the engine, without the call, the replica and any numbers.
std::string kind_of_error(std::string text) {
  text.resize(std::min(text.size(), text.find('\n')));
  if (const std::size_t colon = text.find(": "); colon != std::string::npos) text.erase(0, colon);
  std::erase_if(text, [](char one) { return one >= '0' && one <= '9'; });
  return text;
}

/// A connection between two replicas, with the messages that each has sent and that are on the way.
struct Conversation {
  std::array<std::size_t, 2> sides{};
  std::optional<std::uint32_t> partly{};
  std::array<Messages, 2> said{};
  std::size_t turn = 0;
};

class Player {
 public:
  Player(Engine& engine, Run& run)
      : engine_(engine),
        can_(engine.abilities()),
        plan_(run.plan),
        history_(run.history),
        taken_(run.taken),
        error_kind_(run.error_kind),
        devices_(run.plan.replicas),
        maker_(run.plan.shape, run.history.replicas) {}

  Attempt<void> play() {
    if (auto begun = engine_.begin(plan_.shape, clock_); !begun) return begun;
    for (std::size_t replica = 0; replica < devices_.size(); ++replica) {
      devices_[replica].name = history_.replicas[replica];
      if (auto opened = open_empty(replica); !opened) return opened;
    }
    for (std::span<const Step> left = plan_.steps; !left.empty();) {
      const std::size_t count = steps_taken_together(left);
      auto taken = is_write(left[0].act) ? take_writes(left.first(count))
                   : count == 1          ? take(left[0], overlaps_open(left))
                   : left[0].peer        ? write_between_peers(left[0], left.subspan(1, count - 1))
                                         : write_beside_server(left[0], left.subspan(1, count - 1));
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

  [[nodiscard]] std::size_t steps_taken_together(std::span<const Step> left) const {
    std::size_t count = 1;
    while (count < left.size() && continues(left[count - 1], left[count])) ++count;
    while (count < left.size() && can_.overlaps && overlaps(left[count], left[0], plan_.shape))
      ++count;
    return count;
  }

  /// Whether the second of `steps` is taken while the replica of the first still loads. A write
  /// cannot follow or replace what is not loaded yet, so it has to be independent of all that.
  [[nodiscard]] bool overlaps_open(std::span<const Step> steps) const {
    const Step& open = steps[0];
    if (!can_.loads_later || !reopens(open.act) || !open.during || steps.size() < 2) return false;
    const Step& next = steps[1];
    if (next.replica != open.replica || steps_taken_together(steps.subspan(1)) > 1) return false;
    if (next.act == Act::kSync) return true;
    const auto has_its_key = [&](const Step& one) {
      return one.act == next.act && one.which == next.which;
    };
    return open.act == Act::kRestart && can_write_unloaded(plan_.shape) &&
           next.act == adding_to(plan_.shape) && !next.more &&
           !history_.promises.claims.contains(Guarantee::kCausal) &&
           (next.act == Act::kIncrement || std::ranges::none_of(taken_, has_its_key));
  }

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
    if (view->empty() || plan_.shape == Shape::kCustom) return {};
    return Refusal::because(fmt::format(
        "{} shows {} before anything was written. Each run needs a new document: keep nothing "
        "outside the folder that open is given",
        history_.replicas[replica], view_text(*view, plan_.shape)));
  }

  void pass(std::uint64_t ms) {
    clock_.ms += static_cast<std::int64_t>(ms);
    for (Device& device : devices_) device.clock.ms += static_cast<std::int64_t>(ms);
  }

  Attempt<void> take(const Step& step, bool is_overlapped = false) {
    Event event{.act = step.act,
                .replica = step.replica,
                .peer = step.peer,
                .partly = step.partly.has_value(),
                .ms = step.ms,
                .part = is_overlapped ? Part::kStart : Part::kWhole};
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

  Attempt<void> write_between_peers(const Step& sync, std::span<const Step> writes) {
    Event event{
        .act = Act::kSync, .replica = sync.replica, .peer = sync.peer, .part = Part::kStart};
    Conversation talk{{sync.replica, sync.peer.value()}};
    pass(kStepMs);
    Attempt<void> done = connect(talk);
    if (done) done = carry_messages(talk, writes.front().during);
    done = record(done, {event}, {sync});
    for (const Step& write : writes) {
      if (done) done = take_writes({&write, 1});
    }
    event.part = Part::kEnd;
    return done ? record(carry_messages(talk, std::nullopt), {event}, {sync}) : done;
  }

  Attempt<void> write_beside_server(const Step& sync, std::span<const Step> writes) {
    Device& device = devices_[sync.replica];
    Event event{.act = Act::kSync, .replica = sync.replica, .part = Part::kStart};
    pass(kStepMs);
    if (auto begun = record(device.replica->begin_sync(), {event}, {sync}); !begun) return begun;
    for (const Step& step : writes) {
      std::optional<MadeWrite> made = maker_.make(step, device.view);
      if (!made) continue;
      pass(kStepMs);
      const Attempt<bool> taken = device.replica->write_in_sync(made->write, step.during.value());
      made->event.during_sync = true;
      made->event.failed = taken && !*taken;
      auto done = record(taken ? Attempt<void>() : taken.error(), {made->event}, {step});
      if (!done) return done;
    }
    const Attempt<bool> ended = device.replica->end_sync();
    event.part = Part::kEnd;
    event.partly = ended && !*ended;
    return record(ended ? Attempt<void>() : ended.error(), {event}, {sync});
  }

  /// Reads the views after `events`, which came to `done`, and adds them to the history.
  Attempt<void> record(Attempt<void> done, std::vector<Event> events,
                       const std::vector<Step>& steps) {
    if (done) done = look(events.back());
    if (!done) {
      error_kind_ = kind_of_error(done.error().text);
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

  Attempt<void> converse(std::array<std::size_t, 2> sides, std::optional<std::uint32_t> partly) {
    Conversation talk{sides, partly};
    const Attempt<void> connected = connect(talk);
    return connected ? carry_messages(talk, std::nullopt) : connected;
  }

  Attempt<void> connect(Conversation& talk) {
    for (std::size_t side = 0; side < 2; ++side) {
      Attempt<Messages> first = devices_[talk.sides[side]].replica->connect(
          devices_[talk.sides[1 - side]].name, talk.partly.has_value());
      if (!first) return first.error();
      talk.said[side] = *std::move(first);
    }
    return {};
  }

  /// Goes on until both sides are silent, the connection breaks, or the turn `until` has come.
  Attempt<void> carry_messages(Conversation& talk, std::optional<std::size_t> until) {
    auto& [sides, partly, said, turn] = talk;
    Choices luck(std::uint64_t{partly.value_or(0)});
    for (; turn != until && (!said[0].empty() || !said[1].empty()); ++turn) {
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
      std::vector<View> published;
      if (event.act == Act::kSync) published = devices_[replica].replica->published();
      if (!is_sequence(plan_.shape)) {
        for (View& one : published) std::sort(one.begin(), one.end());
        std::sort(view->begin(), view->end());
        if (by_events) std::sort(by_events->begin(), by_events->end());
      }
      devices_[replica].view = *view;
      event.shows.push_back(
          {replica, *std::move(view), std::move(by_events), std::move(published)});
    }
    return {};
  }

  Engine& engine_;
  const Abilities& can_;
  const Plan& plan_;
  History& history_;
  std::vector<Step>& taken_;
  std::string& error_kind_;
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
  if (model.report.findings.empty())
    return !model.error.empty() && !run.error.empty() && run.error_kind == model.error_kind;
  return run.report.finding_of(model.report.findings.front().guarantee) != nullptr;
}

}  // namespace causalcheck::documents
