#include "adapters/hosts/exec/network_frames.h"

#include <algorithm>
#include <array>
#include <stdexcept>
#include <string>
#include <string_view>

#include "adapters/hosts/exec/adapter_line.h"
#include "adapters/hosts/exec/call_frames.h"
#include "harness/backend.h"
#include "harness/formats/json/json_datum.h"

namespace causalcheck {
namespace {

// By the enumerations of NetworkStep.
constexpr std::array<std::string_view, 14> kStepNames{"run",   "call",  "link",   "heal", "crash",
                                                      "start", "pause", "resume", "skew", "connect",
                                                      "disk",  "check", "points", "watch"};
constexpr std::array<std::string_view, 5> kUntilNames{"", "call", "send", "receipt", "crash"};
constexpr std::array<std::string_view, 4> kModeNames{"drop", "delay", "reorder", "copy"};

// From NetworkEvent::Kind::kState on.
constexpr std::array<std::string_view, 3> kNoteNames{"state", "sync", "synced"};
constexpr auto kFirstNote = static_cast<std::size_t>(NetworkEvent::Kind::kState);

template <class Word, std::size_t kCount>
Word step_word(const Datum& given, const std::array<std::string_view, kCount>& names) {
  const auto found = std::ranges::find(names, given.text());
  if (found == names.end())
    throw std::invalid_argument("a step of a network has no word " + given.json());
  return static_cast<Word>(found - names.begin());
}

template <class Number = std::uint32_t>
Number whole_at(const Datum& list, std::size_t place) {
  constexpr double kLargest = 4e9;
  constexpr double kLargestTime = 1e12;  // waits are large multiples of a timer
  return static_cast<Number>(std::clamp(list.at(place).number(),
                                        std::is_signed_v<Number> ? -kLargest : 0,
                                        sizeof(Number) > 4 ? kLargestTime : kLargest));
}

NetworkMoment moment_at(const Datum& list, std::size_t place) {
  return {whole_at<Position>(list, place), whole_at<std::int64_t>(list, place + 1)};
}

template <class... Numbers>
std::vector<Datum> numbers_of(Numbers... numbers) {
  return {Datum::of_number(static_cast<double>(numbers))...};
}

void write_network_step(JsonWriter& out, const NetworkStep& step, bool has_revisions) {
  using enum NetworkStep::Kind;
  out.text(kStepNames.at(static_cast<std::size_t>(step.kind)));
  if (step.kind == kRun) {
    out.number(step.ms);
    out.text(kUntilNames.at(static_cast<std::size_t>(step.until)));
  }
  out.number(step.node);
  if (step.kind == kLink || step.kind == kHeal || step.kind == kConnect) out.number(step.peer);
  if (step.kind == kLink) out.text(kModeNames.at(static_cast<std::size_t>(step.mode)));
  if (step.kind == kLink || step.kind == kSkew || step.kind == kDisk) out.number(step.ms);
  if (step.kind == kRun || step.kind == kCall || step.kind == kLink) out.number(step.count);
  if (step.kind == kLink) out.number(step.fault);
  if (step.kind == kCrash) out.truth(step.keeps_messages);
  if (step.is_synced) out.truth(true);
  if (step.list != nullptr) out.datum(*step.list);
  if (step.kind == kCall) write_api_call(out, *step.call, step.client, has_revisions);
}

NetworkStep read_network_step(const Datum& frame, std::deque<Invocation>& calls) {
  using enum NetworkStep::Kind;
  NetworkStep step{step_word<NetworkStep::Kind>(frame.at(0), kStepNames), whole_at(frame, 1),
                   whole_at(frame, 2)};
  if (step.kind == kRun) {
    return {.node = whole_at(frame, 3),
            .ms = whole_at<std::int64_t>(frame, 1),
            .count = whole_at(frame, 4),
            .until = step_word<NetworkStep::Until>(frame.at(2), kUntilNames)};
  }
  if (step.kind == kCall) {
    ApiCall call = api_call_of(frame.at(3));
    step.count = step.peer;
    step.client = call.client;
    step.call = &calls.emplace_back(std::move(call.invocation));
  } else if (step.kind == kLink) {
    step.mode = step_word<NetworkStep::Mode>(frame.at(3), kModeNames);
    step.ms = whole_at<std::int64_t>(frame, 4);
    step.count = whole_at(frame, 5);
    step.fault = whole_at(frame, 6);
    step.list = &frame.at(7);
  } else if (step.kind == kPoints || step.kind == kWatch) {
    step.list = &frame.at(2);
  } else if (step.kind == kSkew || step.kind == kDisk) {
    step.ms = whole_at<std::int64_t>(frame, 2);
  }
  (step.kind == kStart ? step.is_synced : step.keeps_messages) = frame.at(2).is_true();
  return step;
}

void require_of_report(bool holds, const char* what) {
  if (holds) return;
  throw AdapterMisuse(std::string("the adapter's response to network needs ") + what +
                      "; see docs/spec/network-protocol.md");
}

void add_traced(std::string_view list, const Datum& row, NetworkReport& report) {
  if (list == "sends") {
    report.sends.push_back({moment_at(row, 0), whole_at(row, 2), whole_at(row, 3), whole_at(row, 4),
                            row.at(5).text()});
  } else if (list == "receipts") {
    report.receipts.push_back({moment_at(row, 0), whole_at<Position>(row, 2)});
  } else if (list == "fired") {
    report.fired.push_back({moment_at(row, 0), whole_at(row, 2), whole_at(row, 3)});
  } else if (list == "watched") {
    report.watched.push_back({moment_at(row, 0), whole_at(row, 2), row.at(3)});
  } else if (list == "notes") {
    const auto kind = static_cast<std::size_t>(std::ranges::find(kNoteNames, row.at(3).text()) -
                                               kNoteNames.begin());
    require_of_report(kind < kNoteNames.size(), "a known kind for each note");
    report.notes.push_back({moment_at(row, 0), whole_at(row, 2),
                            static_cast<NetworkEvent::Kind>(kFirstNote + kind), row.at(4).text()});
  }
}

/// Ticks out of order would accuse a correct store, and a run would wait for ever for a clock that
/// stands still.
void check_moments(const NetworkReport& report, const std::vector<NetworkStep>& steps) {
  Position last_tick = 0;
  const auto check_next = [&](const NetworkMoment& moment) {
    require_of_report(last_tick < moment.tick && moment.tick <= report.now.tick,
                      R"(ticks that grow up to "now")");
    last_tick = moment.tick;
  };
  for (const NetworkMoment& moment : report.at) check_next(moment);
  last_tick = 0;
  for (const NetworkReport::Ended& call : report.ended) check_next(call.at);

  std::size_t ticks = 0;
  std::int64_t waited_ms = 0;
  for (const NetworkStep& step : steps) {
    if (step.kind != NetworkStep::Kind::kRun) {
      ++ticks;
    } else if (step.until == NetworkStep::Until::kTime) {
      waited_ms += step.ms;
    }
  }
  // After the end of a run, the other steps were not performed.
  require_of_report(report.is_over() ? report.at.size() <= ticks : report.at.size() == ticks,
                    R"("at" for each step other than run)");
  require_of_report(report.is_over() || report.now.ms >= waited_ms,
                    "a clock that its steps have moved");
}

}  // namespace

void write_network_steps(JsonWriter& out, const std::vector<NetworkStep>& steps,
                         bool has_revisions) {
  out.key("steps").open('[');
  for (const NetworkStep& step : steps) {
    out.open('[');
    write_network_step(out, step, has_revisions);
    out.close(']');
  }
  out.close(']');
}

std::vector<NetworkStep> read_network_steps(const Datum& steps, std::deque<Invocation>& calls) {
  std::vector<NetworkStep> all;
  for (const Datum& step : steps.items()) all.push_back(read_network_step(step, calls));
  return all;
}

Datum network_report_json(const NetworkReport& report) {
  std::vector<Datum> at;
  for (const NetworkMoment& moment : report.at) {
    for (const Datum& number : numbers_of(moment.tick, moment.ms)) at.push_back(number);
  }
  std::vector<Datum> ended;
  for (const NetworkReport::Ended& one : report.ended) {
    std::vector<Datum> row = numbers_of(one.call, one.at.tick, one.at.ms, one.node);
    row.push_back(one.reply.is_ok() ? one.reply.result : Datum());
    if (!one.reply.is_ok()) row.push_back(Datum::of_list(with_problem({}, one.reply)));
    ended.push_back(Datum::of_list(std::move(row)));
  }
  std::vector<Datum> hits;
  for (const std::uint32_t fault : report.hits) hits.push_back(Datum::of_number(fault));
  std::vector<Datum> sends;
  for (const NetworkReport::Send& send : report.sends) {
    std::vector<Datum> row = numbers_of(send.at.tick, send.at.ms, send.from, send.to, send.fault);
    row.emplace_back(send.text);
    sends.push_back(Datum::of_list(std::move(row)));
  }
  std::vector<Datum> receipts;
  for (const NetworkReport::Receipt& one : report.receipts) {
    receipts.push_back(Datum::of_list(numbers_of(one.at.tick, one.at.ms, one.sent)));
  }
  std::vector<Datum> passed;
  for (const NetworkReport::Passed& one : report.passed) {
    passed.push_back(Datum::of_list(numbers_of(one.call, one.tick, one.node)));
  }
  std::vector<Datum> notes;
  for (const NetworkReport::Note& note : report.notes) {
    std::vector<Datum> row = numbers_of(note.at.tick, note.at.ms, note.node);
    row.emplace_back(std::string(kNoteNames.at(static_cast<std::size_t>(note.kind) - kFirstNote)));
    row.emplace_back(note.text);
    notes.push_back(Datum::of_list(std::move(row)));
  }
  std::vector<Datum> fired;
  for (const NetworkReport::Fired& one : report.fired)
    fired.push_back(Datum::of_list(numbers_of(one.at.tick, one.at.ms, one.node, one.number)));
  std::vector<Datum> watched;
  for (const NetworkReport::Watched& one : report.watched) {
    std::vector<Datum> row = numbers_of(one.at.tick, one.at.ms, one.node);
    row.push_back(one.fields);
    watched.push_back(Datum::of_list(std::move(row)));
  }
  return Datum::of_object({
      {"fired", Datum::of_list(std::move(fired))},
      {"watched", Datum::of_list(std::move(watched))},
      {"at", Datum::of_list(std::move(at))},
      {"broken", report.broken
                     ? Datum::of_list({Datum::of_number(report.broken->node), report.broken->text})
                     : Datum()},
      {"depth", Datum::of_number(report.depth)},
      {"ended", Datum::of_list(std::move(ended))},
      {"failure", report.failure ? Datum::of_list(with_problem(numbers_of(report.failure->node),
                                                               report.failure->error))
                                 : Datum()},
      {"full", Datum::of_boolean(report.has_full_queue)},
      {"hits", Datum::of_list(std::move(hits))},
      {"notes", Datum::of_list(std::move(notes))},
      {"now", Datum::of_list(numbers_of(report.now.tick, report.now.ms))},
      {"passed", Datum::of_list(std::move(passed))},
      {"receipts", Datum::of_list(std::move(receipts))},
      {"sends", Datum::of_list(std::move(sends))},
      {"storm", report.storm ? Datum::of_number(*report.storm) : Datum()},
      {"syncs", Datum::of_boolean(report.has_syncs)},
      {"timers", Datum::of_list(numbers_of(report.shortest_timer, report.longest_timer))},
  });
}

NetworkReport read_network_report(const Datum& frame, const std::vector<NetworkStep>& steps) {
  require_of_report(frame["now"].items().size() == 2, R"("now")");
  NetworkReport report{.now = moment_at(frame["now"], 0),
                       .shortest_timer = whole_at<std::int64_t>(frame["timers"], 0),
                       .longest_timer = whole_at<std::int64_t>(frame["timers"], 1),
                       .depth = whole_at(Datum::of_list({frame["depth"]}), 0)};
  const Datum& at = frame["at"];
  for (std::size_t i = 0; i + 1 < at.items().size(); i += 2) report.at.push_back(moment_at(at, i));
  for (const Datum& row : frame["ended"].items()) {
    report.ended.push_back({whole_at(row, 0), moment_at(row, 1), whole_at(row, 3),
                            row.at(5).is_list() ? reply_of_problem(row.at(5), 0)
                                                : ApiReply{ApiReply::Status::kOk, row.at(4)}});
  }
  const Datum& hits = frame["hits"];
  for (std::size_t i = 0; i < hits.items().size(); ++i) report.hits.push_back(whole_at(hits, i));
  for (const char* const list : {"sends", "receipts", "notes", "fired", "watched"}) {
    for (const Datum& row : frame[list].items()) add_traced(list, row, report);
  }
  for (const Datum& row : frame["passed"].items())
    report.passed.push_back({whole_at(row, 0), whole_at<Position>(row, 1), whole_at(row, 2)});
  if (const Datum& failure = frame["failure"]; failure.is_list())
    report.failure = {whole_at(failure, 0), reply_of_problem(failure, 1)};
  if (frame["storm"].is_number()) report.storm = whole_at(Datum::of_list({frame["storm"]}), 0);
  if (const Datum& broken = frame["broken"]; broken.is_list())
    report.broken = {whole_at(broken, 0), broken.at(1).text()};
  report.has_syncs = frame["syncs"].is_true();
  // Earlier libraries do not say so.
  report.has_full_queue = frame["full"].is_true() || (report.storm && report.depth < kStormDepth);
  check_moments(report, steps);
  return report;
}

NetworkReport read_network_journal(std::string_view lines) {
  NetworkReport report;
  // The last line may be cut off.
  for (std::size_t end = 0; (end = lines.find('\n')) != std::string_view::npos;
       lines.remove_prefix(end + 1)) {
    const Datum line = parse_datum(without_lone_surrogates(lines.substr(0, end)));
    const Datum& row = line.at(1);
    if (!row.is_list()) continue;
    add_traced(line.at(0).text(), row, report);
    if (line.at(0) == "node") report.last_node = whole_at(row, 2);
    report.now = moment_at(row, 0);
  }
  return report;
}

}  // namespace causalcheck
