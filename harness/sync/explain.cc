#include "harness/sync/explain.h"

#include <fmt/format.h>

#include <algorithm>

#include "checker/documents/edits.h"
#include "harness/report/markup.h"
#include "harness/support/text/words.h"
#include "harness/sync/board.h"

namespace causalcheck::documents {
namespace {

constexpr std::size_t kColumnMax = 60;
constexpr std::size_t kRowsMax = 60;

std::string span_text(std::uint64_t ms) {
  if (ms % kDayMs == 0) return counted(ms / kDayMs, "day");
  return ms % 1000 == 0 ? grouped(ms / 1000) + " s" : grouped(ms) + " ms";
}

/// " in k4/A1"; empty for the document itself.
std::string path_text(const Path& path) {
  std::string text;
  for (const std::string& key : path) text += (text.empty() ? " in " : "/") + visible(key);
  return text;
}

std::string route_text(const Event& event, const History& history) {
  const std::string peer = event.peer ? visible(history.replicas[*event.peer]) : "";
  if (event.via == Route::kSync) return "syncs with " + (event.peer ? peer : "the server");
  return (event.via == Route::kUpdates ? "gets all updates" : "gets a snapshot") +
         (event.peer ? " of " + peer : "");
}

std::string deed_text(const Event& event, const History& history) {
  const std::string key = entry_text({event.entry.key, {}, event.entry.container}, Shape::kList);
  switch (event.act) {
    case Act::kInsert:
      return fmt::format("inserts {} at {}", key, event.at);
    case Act::kMove:
      return fmt::format("moves {} to {}", key, event.at);
    case Act::kAdd:
      return "adds " + key;
    case Act::kPut:
      return "puts " + entry_text(event.entry, Shape::kMap);
    case Act::kIncrement:
      return fmt::format("adds {}", event.by);
    case Act::kEdit:
      return "edits with " + key;
    case Act::kResend:
      return route_text(event, history) + " again";
    case Act::kReplace:
      return "starts empty and " + route_text(event, history);
    case Act::kDelete:
      return "deletes " + key;
    case Act::kFlush:
      return "flushes";
    case Act::kRestart:
      return "closes and opens again";
    case Act::kCrash:
      return "is killed and opens again";
    case Act::kSync:
      if (event.part == Part::kEnd) return event.partly ? "gives that sync up" : "ends that sync";
      return fmt::format("{} with {}",
                         event.part == Part::kStart ? "starts to sync"
                         : event.partly             ? "syncs partly"
                                                    : "syncs",
                         event.peer ? visible(history.replicas[*event.peer]) : "the server");
    case Act::kWait:
      return span_text(event.ms) + " later";
    case Act::kQuiet:
      break;
  }
  return "all sync until it is quiet";
}

const Shown* shown_in(const Event& event, std::size_t replica) {
  const auto is_its = [&](const Shown& shown) { return shown.replica == replica; };
  const auto found = std::find_if(event.shows.begin(), event.shows.end(), is_its);
  return found == event.shows.end() ? nullptr : &*found;
}

/// What the replica of `finding` showed last before its event.
View view_before(const Finding& finding, const History& history) {
  for (std::size_t at = finding.event; at-- > 0;) {
    if (const Shown* const shown = shown_in(history.events[at], finding.replica)) {
      return shown->view;
    }
  }
  return {};
}

/// What follows "At event 3, A shows ".
std::string complaint(const Finding& finding, const History& history) {
  const Event& event = history.events[finding.event];
  const Shown& shown = *shown_in(event, finding.replica);
  const auto part_of = [&](const View& document) {
    const auto part = container_at(document, history.shape, finding.path);
    return part ? view_text(*part->view, part->shape) : "nothing";
  };
  const std::string where = path_text(finding.path);
  const View& view = finding.published ? shown.published[*finding.published] : shown.view;
  const std::string all = part_of(view) + where;
  std::string seen = "no " + visible(finding.key) + where;
  if (const auto part = container_at(view, history.shape, finding.path)) {
    for (const Entry& entry : *part->view) {
      if (entry.key == finding.key) seen = entry_text(entry, part->shape) + where;
    }
  }
  if (finding.earlier) {
    const Event& earlier = history.events[*finding.earlier];
    return fmt::format("{}, but with the same edits {} showed {} at event {}", all,
                       visible(history.replicas[finding.other_replica]),
                       part_of(shown_in(earlier, finding.other_replica)->view),
                       *finding.earlier + 1);
  }
  if (finding.guarantee == Guarantee::kConvergence && finding.other_replica == finding.replica) {
    return fmt::format("{} as a fresh replica that has received everything, but showed {} before",
                       all, part_of(view_before(finding, history)));
  }
  if (!finding.expected.empty() && finding.guarantee < Guarantee::kConvergence) {
    return fmt::format("{}, but the increments that it {} add up to {}", all,
                       finding.guarantee == Guarantee::kIntegrity ? "can have" : "has",
                       finding.expected);
  }
  const auto cite = [&](std::optional<std::size_t> index) {
    if (!index) return std::string();
    return fmt::format("event {} ({})", *index + 1, event_text(history.events[*index], history));
  };
  const std::string write = cite(finding.write);
  switch (finding.guarantee) {
    case Guarantee::kIntegrity:
      if (!finding.write) return seen + ", which nobody wrote";
      return seen + ", although no sync can have brought it " + write;
    case Guarantee::kOutcome:
      return seen + ", although the server refused " + write;
    case Guarantee::kNoDuplicates:
      return seen + " more often than it was written";
    case Guarantee::kReadYourWrites:
      return seen + ", against its own write of " + write;
    case Guarantee::kMonotonicReads:
      return seen + ", although it has received " + write;
    case Guarantee::kNoLostWrites:
      return seen + " when all is quiet: " + write + " is lost";
    case Guarantee::kConvergence:
      return fmt::format("{} and {} shows {}, although they have synced", all,
                         visible(history.replicas[finding.other_replica]),
                         part_of(shown_in(event, finding.other_replica)->view));
    case Guarantee::kOrder:
      return fmt::format("{} before {}, although {} put them the other way round", seen,
                         visible(finding.other_key), write);
    case Guarantee::kCausal:
      return fmt::format("the effect of {} without its cause, {}: it shows {}",
                         cite(finding.through), write, seen);
    case Guarantee::kAddWins:
      return seen + ", although nobody who deleted it can have had " + write;
    case Guarantee::kReload:
      return fmt::format("{} after a clean restart, but showed {} before", all,
                         part_of(view_before(finding, history)));
    case Guarantee::kIdempotence:
      return fmt::format("{} after receiving what it already had, but showed {} before", all,
                         part_of(view_before(finding, history)));
    case Guarantee::kChangeEvents:
      return fmt::format("{}, but its change events turn {} into {}", all,
                         part_of(view_before(finding, history)), part_of(shown.by_events.value()));
    case Guarantee::kMoves:
      break;
  }
  return seen + " more than once after concurrent moves";
}

/// The events in columns; of a long history those that lead up to the first finding.
std::string board_text(const History& history, const Report& report) {
  const std::vector<Row> rows = board_of(history, report);
  const std::size_t focus = report.findings.empty() ? 0 : report.findings.front().event;
  const std::size_t end = std::min(rows.size(), std::max(kRowsMax, focus + 1));
  std::vector<std::vector<std::string>> lines{{"", ""}};
  for (const std::string& name : history.replicas) lines.back().push_back(visible(name));
  for (std::size_t at = end - std::min(end, kRowsMax); at < end; ++at) {
    std::vector<std::string> line{std::to_string(at + 1), rows[at].text};
    line.resize(2 + history.replicas.size());
    for (const Shown& shown : history.events[at].shows) {
      line[2 + shown.replica] = shortened(view_text(shown.view, history.shape), kColumnMax);
    }
    if (!rows[at].breaks.empty()) line.push_back("<- " + rows[at].breaks);
    lines.push_back(std::move(line));
  }
  std::vector<std::size_t> widths(3 + history.replicas.size(), 1);
  for (const auto& line : lines) {
    for (std::size_t at = 0; at < line.size(); ++at) {
      widths[at] = std::max(widths[at], std::min(line[at].size(), kColumnMax));
    }
  }
  std::string text;
  for (const auto& line : lines) {
    for (std::size_t at = 0; at < line.size(); ++at) add(text, "  {:{}}", line[at], widths[at]);
    text.erase(text.find_last_not_of(' ') + 1) += '\n';
  }
  if (rows.size() > kRowsMax)
    add(text, "  `causalcheck report` shows all {} events\n", rows.size());
  return text;
}

}  // namespace

std::string entry_text(const Entry& entry, Shape shape) {
  const bool has_value = shape == Shape::kMap || shape == Shape::kNested;
  if (!entry.container) return visible(has_value ? entry.key + '=' + entry.value : entry.key);
  return visible(entry.key) + (has_value ? "=" : "") + view_text(entry.inside, *entry.container);
}

std::string view_text(const View& view, Shape shape) {
  if (shape == Shape::kText) return '"' + visible(text_of(view)) + '"';
  if (shape == Shape::kCounter) return std::to_string(counter_of(view));
  if (shape == Shape::kCustom) return visible(text_of(view));
  std::string text;
  for (const Entry& entry : view) text += (text.empty() ? "" : " ") + entry_text(entry, shape);
  return shape == Shape::kList ? '[' + text + ']' : '{' + text + '}';
}

std::string event_text(const Event& event, const History& history) {
  std::string text = deed_text(event, history) + path_text(event.path);
  if (has_replica(event.act)) text.insert(0, visible(history.replicas[event.replica]) + ' ');
  if (reopens(event.act) && event.ms > 0) text += ", clock " + span_text(event.ms) + " back";
  if (reopens(event.act) && event.part == Part::kStart) text += ", and while it loads";
  if (event.more) text += ", and in the same transaction";
  if (event.refused) text += ", to be refused";
  if (event.failed) text += ", and gets an error";
  return text;
}

std::string sentence(const Finding& finding, const History& history) {
  return fmt::format(
      fmt::runtime(finding.published ? "During event {}, the change events of {} show {}."
                                     : "At event {}, {} shows {}."),
      finding.event + 1, visible(history.replicas[finding.replica]), complaint(finding, history));
}

std::string tally_text(const Tally& tally) {
  if (tally.judged == 0) return "nothing could have broken it";
  std::string text = "checked " + counted(tally.judged, "time");
  if (tally.runs_judged == 1) return text;
  text += ", in " + counted(tally.runs_judged, "run");
  return tally.runs_broken == 0 ? text : text + "; broke in " + grouped(tally.runs_broken);
}

std::string tallies_text(const Tallies& tallies) {
  std::string text;
  for (const auto& [id, tally] : tallies) {
    add(text, "  {:18}{:9}{}\n", name_of(id), to_string(tally.verdict()), tally_text(tally));
  }
  return text;
}

std::string story(const History& history, const Report& report) {
  std::string text;
  for (const Finding& finding : report.findings) {
    add(text, "{} breaks: {}\n", name_of(finding.guarantee), sentence(finding, history));
  }
  return text + (text.empty() ? "" : "\n") + board_text(history, report);
}

std::string explain(const History& history, const Report& report, bool always) {
  std::string text(to_string(report.verdict));
  if (!report.why.empty()) text += ": " + report.why;
  text += "\n\n" + tallies_text(tallied(report));
  if (report.doubled_by_moves) add(text, "\n{}\n", kDoubledByMoves);
  if (always || !report.findings.empty()) text += '\n' + story(history, report);
  return text;
}

}  // namespace causalcheck::documents
