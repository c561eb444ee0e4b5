#include "harness/documents/run.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "harness/documents/explain.h"
#include "harness/plan/choices.h"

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

class Player {
 public:
  Player(Engine& engine, Run& run)
      : engine_(engine),
        can_(engine.abilities()),
        plan_(run.plan),
        history_(run.history),
        taken_(run.taken),
        devices_(run.plan.replicas) {}

  Attempt<void> play() {
    if (auto begun = engine_.begin(plan_.shape, clock_); !begun) return begun;
    for (std::size_t replica = 0; replica < devices_.size(); ++replica) {
      if (auto opened = open_empty(replica); !opened) return opened;
    }
    for (const Step& step : plan_.steps) {
      if (auto taken = take(step); !taken) return taken;
    }
    if (auto taken = take({.act = Act::kQuiet}); !taken) return taken;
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
    std::size_t writes = 0;
  };

  Attempt<void> open(std::size_t replica) {
    auto opened = engine_.open(history_.replicas[replica], devices_[replica].clock);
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
                .refused = step.refused,
                .peer = step.peer,
                .partly = step.partly.has_value(),
                .ms = step.ms};
    const std::optional<Write> write = is_write(step.act) ? write_of(step) : Write();
    if (!write) return {};
    event.entry = write->entry;
    event.at = write->at;
    pass(step.act == Act::kWait ? step.ms : kStepMs);
    if (reopens(step.act)) {
      const auto behind = static_cast<std::uint64_t>(clock_.ms - devices_[step.replica].clock.ms);
      event.ms = std::min(step.ms, can_.clock_bound_ms - behind);
    }
    Attempt<void> done = carry_out(event, *write, step.partly);
    if (done) done = look(event);
    if (!done) {
      return Refusal::because(fmt::format("event {} ({}): {}", history_.events.size() + 1,
                                          event_text(event, history_), done.error().text));
    }
    history_.events.push_back(std::move(event));
    taken_.push_back(step);
    return {};
  }

  /// What `step` comes to in the view that its replica has now; none where it makes no sense.
  std::optional<Write> write_of(const Step& step) {
    Device& device = devices_[step.replica];
    const View& view = device.view;
    Write write{step.act};
    if (step.act == Act::kDelete || step.act == Act::kMove) {
      if (view.empty()) return std::nullopt;
      write.from = step.which % view.size();
      write.entry.key = view[write.from].key;
      // Of an item that stands twice, a write by index would reach one copy alone.
      if (std::count(view.begin(), view.end(), view[write.from]) > 1) return std::nullopt;
      if (write.entry.key.starts_with(kRefusedMark)) return std::nullopt;
      if (step.act == Act::kDelete) return write;
      write.at = step.at % view.size();
      return write.at == write.from ? std::nullopt : std::optional(write);
    }
    const std::string mark(step.refused ? 1 : 0, kRefusedMark);
    if (step.act == Act::kAdd) {
      write.entry.key = fmt::format("{}e{}", mark, step.which);
      if (std::count(view.begin(), view.end(), write.entry) > 0) return std::nullopt;
      return write;
    }
    const std::string fresh =
        fmt::format("{}{}{}", mark, history_.replicas[step.replica], ++device.writes);
    if (step.act == Act::kPut) return Write{step.act, {fmt::format("k{}", step.which), fresh}};
    return Write{step.act, {fresh}, 0, step.at % (view.size() + 1)};
  }

  Attempt<void> carry_out(const Event& event, const Write& write,
                          std::optional<std::uint32_t> partly) {
    Device& device = devices_[event.replica];
    if (is_write(event.act)) return device.replica->write(write);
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
          history_.replicas[sides[1 - side]], partly.has_value());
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
      if (plan_.shape != Shape::kList) std::sort(view->begin(), view->end());
      devices_[replica].view = *view;
      event.shows.push_back({replica, *std::move(view)});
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
