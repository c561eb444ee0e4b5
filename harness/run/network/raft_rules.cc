#include "harness/run/network/raft_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "harness/backend.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

// The paper has a node save its term and vote before it sends, and no sooner. A library may also
// send a message of an earlier term while it is still saving them, or wait for a tick to do so.
constexpr std::int64_t kTimeToSaveMs = 200;
constexpr std::int64_t kSyncsToSave = 4;

[[noreturn]] void refuse_state(std::uint32_t node, const std::string& problem) {
  throw AdapterMisuse(fmt::format(
      "the contract has raft: true, but the state of {} {}; see docs/reference/networks.md#raft",
      node_name(node), problem));
}

std::string vote_text(const std::optional<double>& candidate) {
  return candidate ? fmt::format("{}", *candidate) : "none";
}

}  // namespace

const Datum& RaftRules::fields() {
  static const Datum kFields = Datum::of_list(
      {"role", "term", "vote", "commit_index", "commit_term", "last_index", "last_term"});
  return kFields;
}

RaftRules::State RaftRules::state_of(const NetworkReport::Watched& watched) {
  const Datum& given = watched.fields;
  const Datum::Members members = given.members();
  std::vector<std::string> missing;
  for (const Datum& name : fields().items()) {
    if (std::ranges::count(members, name.text(), &Datum::Members::value_type::first) == 0)
      missing.push_back(name.text());
  }
  if (!missing.empty()) refuse_state(watched.node, "lacks " + listed(missing));
  std::string role = given["role"].text();
  for (char& c : role) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (role.find_first_not_of("-0123456789") == std::string::npos && !given["role"].is_boolean()) {
    refuse_state(watched.node, fmt::format(R"(has the role {}, and not a name such as "leader")",
                                           brief_text(given["role"])));
  }
  const auto number = [&](const char* name) {
    if (!given[name].is_number() && !given[name].is_null())
      refuse_state(watched.node, fmt::format("has {} for {}", brief_text(given[name]), name));
    return given[name].number();
  };
  const bool has_voted = number("vote") >= 0 && given["vote"].is_number();
  return {given["role"].is_true() || role.ends_with("leader"),
          {number("term"), has_voted ? std::optional(number("vote")) : std::nullopt},
          {number("commit_index"), number("commit_term")},
          {number("last_index"), number("last_term")}};
}

std::optional<std::pair<NetworkReport::Watched, std::string>> RaftRules::check(
    const std::vector<NetworkStep>& steps, const NetworkReport& report) {
  shortest_timer_ms_ = report.shortest_timer;
  auto step = steps.begin();
  auto at = report.at.begin();
  auto fired = report.fired.begin();
  auto send = report.sends.begin();
  // A send may come before a change of the same event, so it counts for the state shown earlier.
  const auto note_events_until = [&](Position tick) {
    for (; send != report.sends.end() && send->at.tick <= tick; ++send) {
      if (send->from == send->to) continue;
      Node& node = nodes_[send->from % nodes_.size()];
      node.sent_ms = send->at.ms;
      note_sent_vote(node);
    }
    for (; fired != report.fired.end() && fired->at.tick <= tick; ++fired)
      nodes_[fired->node % nodes_.size()].has_failed_point = true;
  };
  const auto note_steps_until = [&](Position tick) {
    for (; at != report.at.end() && at->tick <= tick; ++at) {
      while (step->kind == NetworkStep::Kind::kRun) ++step;
      note_events_until(at->tick - 1);
      note_step(*step++, at->ms);
    }
    note_events_until(tick);
  };
  for (const NetworkReport::Watched& watched : report.watched) {
    note_steps_until(watched.at.tick);
    const State state = state_of(watched);
    const auto id = static_cast<std::uint32_t>(watched.node % nodes_.size());
    std::string broken = check_vote(id, state, watched.at.ms);
    if (broken.empty()) broken = check_commit(id, state);
    if (broken.empty() && state.leads) broken = check_leader(id, state);
    if (!broken.empty()) return std::pair(watched, std::move(broken));
  }
  note_steps_until(kNever);
  return std::nullopt;
}

void RaftRules::note_sent_vote(Node& node) {
  if (node.vote && *node.vote != (node.unsaved.empty() ? node.saved : node.unsaved.back().vote))
    node.unsaved.push_back({*node.vote, node.since_ms});
}

void RaftRules::note_time(Node& node, std::int64_t ms) const {
  const std::int64_t time_to_save =
      std::max(kTimeToSaveMs, 2 * shortest_timer_ms_) + kSyncsToSave * node.sync_ms;
  if (node.is_paused || node.has_failed_point) return;
  for (; !node.unsaved.empty() && ms - node.unsaved.front().since_ms >= time_to_save;
       node.unsaved.pop_front()) {
    node.saved = node.unsaved.front().vote;
  }
}

void RaftRules::note_step(const NetworkStep& step, std::int64_t ms) {
  using enum NetworkStep::Kind;
  Node& node = nodes_[step.node];
  note_time(node, ms);
  if (step.kind == kDisk) node.sync_ms = std::max(node.sync_ms, step.ms);
  if (step.kind == kCrash) node = {.saved = node.saved, .sync_ms = node.sync_ms};
  if (step.kind == kPause || step.kind == kResume) {
    node.is_paused = step.kind == kPause;
    node.since_ms = ms;
    for (Sent& sent : node.unsaved) sent.since_ms = ms;
  }
}

std::string RaftRules::check_vote(std::uint32_t id, const State& state, std::int64_t ms) {
  Node& node = nodes_[id];
  note_time(node, ms);
  const Vote& now = state.vote;
  if (changes_members_ && now.term == 0 && state.last.index == 0) {
    node.saved = *(node.vote = now);
    node.unsaved.clear();
  }
  const char* const when = node.vote ? "" : " across a restart";
  const bool was_shown = node.vote && !node.has_failed_point;
  const Vote before = was_shown ? *node.vote : node.saved;
  needs_trace_ = !was_shown && !is_traced_;
  if (node.vote != now) node.since_ms = ms;
  node.vote = now;
  // A node that casts a vote sends afterwards, to ask for more or to grant it.
  if (!is_traced_ || (now.candidate && node.sent_ms == ms)) note_sent_vote(node);
  if (now.term < before.term) {
    return fmt::format("terms persist: that of {} goes back from {} to {}{}", node_name(id),
                       before.term, now.term, when);
  }
  // Some libraries note the elected leader as their vote.
  const auto leader = leaders_.find(now.term);
  const bool follows_leader =
      now.candidate && leader != leaders_.end() && leader->second.second == now;
  if (now.term > before.term || !before.candidate || now == before || follows_leader) {
    needs_trace_ = false;
    return {};
  }
  return fmt::format("votes persist: that of {} in term {} changes from {} to {}{}", node_name(id),
                     now.term, vote_text(before.candidate), vote_text(now.candidate), when);
}

std::string RaftRules::check_commit(std::uint32_t id, const State& state) {
  const Entry& entry = state.committed;
  if (entry.index <= 0 || entry.term <= 0) return {};  // the node does not know that entry
  Entry& known = known_in_term_[state.vote.term];
  if (entry.index > known.index) known = entry;
  const auto place = committed_.try_emplace(entry.index, id, entry.term).first;
  // The terms of a log never decrease.
  auto other = place;
  if (place != committed_.begin() && std::prev(place)->second.second > entry.term) --other;
  if (const auto next = std::next(place);
      next != committed_.end() && next->second.second < entry.term)
    other = next;
  if (other->second.second == entry.term) return {};
  return fmt::format(
      "log matching: {} commits entry {} of term {}, but {} has committed entry {} of term {}",
      node_name(id), entry.index, entry.term, node_name(other->second.first), other->first,
      other->second.second);
}

std::string RaftRules::check_leader(std::uint32_t id, const State& state) {
  const double term = state.vote.term;
  const std::uint32_t first = leaders_.try_emplace(term, id, state.vote).first->second.first;
  if (first != id) {
    return fmt::format("election safety: {} leads in term {}, in which {} has led", node_name(id),
                       term, node_name(first));
  }
  // An entry was committed in the term of the node that knew of it, or earlier.
  for (const auto& [known_in, entry] : known_in_term_) {
    if (known_in > term) break;
    const bool has_it = state.last.index >= entry.index &&
                        (state.last.term <= 0 || state.last.term >= entry.term) &&
                        (state.last.index > entry.index || state.last.term <= entry.term);
    if (has_it) continue;
    return fmt::format(
        "leader completeness: {} leads in term {} with a log that ends at entry {} of term {}, but "
        "entry {} of term {} is committed",
        node_name(id), term, state.last.index, state.last.term, entry.index, entry.term);
  }
  return {};
}

}  // namespace causalcheck
