#include "harness/store/nodes/node_network.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "harness/store/output_marks.h"
#include "harness/store/table/user_code.h"
#include "harness/support/files/files.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

constexpr std::size_t kSendsTraced = 20'000;
constexpr std::uint32_t kStormSends = 10'000;
constexpr std::size_t kStormEvents = 1'000'000;

/// While a verb of a node runs: what `defer_current_call` does.
thread_local const std::function<std::function<void(ApiReply)>()>* defer_call = nullptr;
thread_local ClientId calling_client = 0;

std::uint32_t mix_bits(std::uint32_t x) {
  x = (x ^ x >> 16U) * 0x21f0aaadU;
  x = (x ^ x >> 15U) * 0x735a2d97U;
  return x ^ x >> 15U;
}

std::size_t checked_node_count(const NodeSet& set) {
  const bool fits_real_time =
      set.wait_until && set.count >= 1 && set.count <= static_cast<int>(kRealTimeNodesMax);
  if (!fits_real_time && (set.count < 2 || set.count > static_cast<int>(kNodesMax))) {
    throw AdapterMisuse(
        fmt::format("nodes needs a number from 2 to {}, not {}", kNodesMax, set.count));
  }
  return static_cast<std::size_t>(set.count);
}

Datum row_number(std::uint64_t number) { return Datum::of_number(static_cast<double>(number)); }

}  // namespace

std::function<void(ApiReply)> defer_current_call() {
  if (defer_call == nullptr) {
    throw AdapterMisuse("only a verb of causalcheck::nodes may take a callback for its result");
  }
  return (*defer_call)();
}

ClientId client_of_current_call() { return calling_client; }

NodeNetwork::NodeNetwork(std::shared_ptr<const NodeSet> set, const RunInfo& run,
                         StorePoints& points)
    : set_(std::move(set)),
      points_(points),
      seed_(run.network_seed),
      traces_(run.traces_messages),
      burst_max_(std::max(run.burst_max, kStormSends)),
      journal_(run.journal.empty() ? -1
                                   : ::open(run.journal.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC)),
      nodes_(checked_node_count(*set_)),
      links_(nodes_.size() * nodes_.size()) {
  points_.set_network(this);
  try {
    for (std::uint32_t id = 0; id < nodes_.size(); ++id) start(id);
    if (invariant_ && !lives_.front().state.read) {
      throw AdapterMisuse(
          "the nodes have an invariant, so each has to call node.state when it starts");
    }
  } catch (...) {
    close_all();
    throw;
  }
}

NodeNetwork::~NodeNetwork() { close_all(); }

void NodeNetwork::close_all() {
  points_.disarm();
  points_.set_network(nullptr);
  for (NodeLife& life : lives_) close(life);
}

void NodeNetwork::note_fired(const Datum& number) {
  told_.fired.push_back({{tick_, clock_}, current_, static_cast<std::uint32_t>(number.number())});
  journal("fired", {row_number(current_), number});
}

void NodeNetwork::perform(const std::vector<NetworkStep>& steps, NetworkReport& report) {
  told_.at.reserve(steps.size());
  told_.ended.reserve(steps.size() / 2);
  for (const NetworkStep& step : steps) {
    if (is_over()) break;
    if (step.kind != NetworkStep::Kind::kRun) told_.at.push_back({++tick_, clock_});
    perform(step);
  }
  told_.now = {tick_, clock_};
  told_.has_full_queue = queue_.size() >= kStormEvents;
  if (set_->report_starvation) set_->report_starvation(told_);
  NetworkReport next{.shortest_timer = told_.shortest_timer,
                     .longest_timer = told_.longest_timer,
                     .depth = told_.depth,
                     .has_syncs = told_.has_syncs};
  report = std::exchange(told_, std::move(next));
}

template <class Work>
void NodeNetwork::run_node_code(std::uint32_t node, const Work& work) {
  std::optional<ApiReply> error = run_user_code(std::cref(work));
  if (error && !told_.failure) told_.failure = {node, *std::move(error)};
}

void NodeNetwork::perform(const NetworkStep& step) {
  using enum NetworkStep::Kind;
  switch (step.kind) {
    case kRun:
      return run(step);
    case kCall:
      return call(step);
    case kLink:
      link(step.node, step.peer).rule = step;
      link(step.node, step.peer).delays = step.list == nullptr ? Datum() : *step.list;
      link(step.node, step.peer).messages = 0;
      return;
    case kHeal:
      return heal(link(step.node, step.peer));
    case kCrash:
      return crash(step.node, step.keeps_messages);
    case kStart:
      if (step.is_synced) nodes_[step.node].kept = nodes_[step.node].durable;
      if (!step.is_synced) nodes_[step.node].durable = nodes_[step.node].kept;
      return run_node_code(step.node, [&] { start(step.node); });
    case kPause:
      if (set_->pause) set_->pause(static_cast<int>(step.node), true);
      nodes_[step.node].is_paused = true;
      return;
    case kResume:
      if (set_->pause) set_->pause(static_cast<int>(step.node), false);
      return resume(step.node);
    case kSkew:
      nodes_[step.node].skew = step.ms;
      return;
    case kDisk:
      nodes_[step.node].sync_ms = step.ms;
      return;
    case kCheck:
      checks_events_ = true;
      return;
    case kPoints:
      return points_.apply(*step.list);
    case kWatch:
      watches_states_ = true;
      return;
    case kConnect:
      return connect(step.node, step.peer);
  }
}

void NodeNetwork::run(const NetworkStep& step) {
  using enum NetworkStep::Until;
  const std::int64_t end = clock_ + step.ms;
  const auto is_met = [this] {
    if (until_.until == kCall) return until_.node >= calls_.size() || !calls_[until_.node].is_open;
    return until_.until != kTime && until_.count == 0;
  };
  for (until_ = step; !is_over() && !is_met();) {
    const std::int64_t next = queue_.empty() ? end : std::min(end, queue_.front().due);
    if (set_->wait_until && next > clock_) {
      const std::int64_t before = clock_;
      clock_ = std::clamp(set_->wait_until(next), before, next);
      // What it has posted happened now, and not when the wait began.
      if (queue_.empty() || queue_.front().due > clock_) continue;
    } else {
      clock_ = std::max(clock_, next);
    }
    if (queue_.empty() || queue_.front().due > end) break;
    const Turn turn = queue_.front();
    queue_.pop();
    const std::optional<std::uint32_t> reached = run_event(turn);
    depth_ = 0;
    if (!finished_.empty()) end_finished();
    if (reached) inspect(*reached);
  }
  until_.until = kTime;
}

std::optional<std::uint32_t> NodeNetwork::run_event(const Turn& turn) {
  using enum Event::Kind;
  Event& queued = events_[turn.event];
  Node& node = nodes_[queued.node];
  const bool is_cancelled =
      queued.is_cancelled || (queued.kind == kCall && !calls_[queued.number].is_open) ||
      (queued.kind == kTimer && (queued.timer->is_cancelled || !queued.timer->life->is_alive));
  const bool waits =
      node.is_paused || (!node.life->is_alive && queued.kind == kMessage && node.keeps_messages);
  if (waits && !is_cancelled) {
    node.inbox.push_back(turn);
    return std::nullopt;
  }
  const Event event = std::move(queued);
  events_[turn.event].is_cancelled = true;
  free_events_.push_back(turn.event);
  if (is_cancelled) return std::nullopt;
  enter(event.node);
  if (!node.life->is_alive) {
    if (event.kind == kCall)
      end(event.number, {ApiReply::Status::kRejected, node_name(event.node) + " is down"});
  } else if (event.kind == kMessage) {
    receive(event);
  } else if (event.kind == kCall) {
    make(event.number);
  } else {
    if (event.timer->period > 0) schedule_timer(event.timer->period, event.timer);
    run_node_code(event.node, event.timer->fire);
  }
  return event.node;
}

void NodeNetwork::inspect(std::uint32_t id) {
  NodeLife& life = *nodes_[id].life;
  if (!life.is_alive || is_over()) return;
  if (life.state.read) {
    run_node_code(id, [&] {
      std::any state = life.state.read();
      if (traces_) {
        std::string text = life.state.describe(state);
        if (std::exchange(life.state_text, text) != text)
          note(id, NetworkEvent::Kind::kState, std::move(text));
      }
      if (watches_states_ && life.state.raft_members) {
        const Datum members = life.state.raft_members(state);
        if (std::exchange(life.watched, members) != members)
          told_.watched.push_back({{tick_, clock_}, id, members});
      }
      if (invariant_) take_verdict(id, invariant_(static_cast<int>(id), std::move(state)));
    });
  }
  if (checks_events_ && open_calls_ == 0) call_own_invariants(id);
}

void NodeNetwork::call_own_invariants(std::uint32_t id) {
  OpenApiStore& store = *nodes_[id].life->store;
  for (const auto& [method, function] : store.table().verbs) {
    if (!method.starts_with("invariant") || !checks_events_ || is_over()) continue;
    const auto answer = std::make_shared<std::optional<ApiReply>>();
    bool is_deferred = false;
    const std::function<std::function<void(ApiReply)>()> hook = [&] {
      is_deferred = true;
      return [answer](const ApiReply& reply) { *answer = answer->value_or(reply); };
    };
    const Position before = tick_;
    defer_call = &hook;
    const ApiReply returned =
        store.call(invocation_of(method).value_or(Invocation{ApiVerb::kInvariant}),
                   OpenApiStore::kUnconnected);
    defer_call = nullptr;
    const std::optional<ApiReply> reply = is_deferred && returned.is_ok() ? *answer : returned;
    if (!reply || tick_ != before) {
      checks_events_ = false;
    } else if (reply->is_ok()) {
      take_verdict(id, reply->result);
    } else if (reply->status == ApiReply::Status::kThrew) {
      told_.failure = {id, *reply};
    }
  }
}

void NodeNetwork::take_verdict(std::uint32_t id, const Datum& verdict) {
  if (verdict.is_false() || verdict.is_text()) told_.broken = {id, verdict.text()};
}

void NodeNetwork::note(std::uint32_t id, NetworkEvent::Kind kind, std::string text) {
  using enum NetworkEvent::Kind;
  if (!traces_ || ++notes_ > kSendsTraced) return;
  journal("notes", {row_number(id),
                    kind == kState  ? "state"
                    : kind == kSync ? "sync"
                                    : "synced",
                    text});
  told_.notes.push_back({{tick_, clock_}, id, kind, std::move(text)});
}

void NodeNetwork::enter(std::uint32_t id) {
  current_ = id;
  if (output_is_marked) write_mark(fmt::format("{} {} {} {}", kMarkOfNode, tick_, clock_, id));
  if (journal_.is_open()) journal("node", {row_number(id)});
}

void NodeNetwork::journal(const char* list, std::initializer_list<Datum> rest) const {
  if (!journal_.is_open()) return;
  std::string line = fmt::format(R"(["{}",[{},{})", list, tick_, clock_);
  for (const Datum& item : rest) line += ',' + item.json();
  static_cast<void>(write_all(journal_.get(), line + "]]\n"));  // a failure only shows less
}

void NodeNetwork::receive(const Event& event) {
  if (event.connection != link(event.number, event.node).connection) return;
  ++tick_;
  if (event.sent != 0) {
    told_.receipts.push_back({{tick_, clock_}, event.sent});
    journal("receipts", {row_number(event.sent)});
  }
  depth_ = event.depth;
  told_.depth = std::max(told_.depth, depth_);
  if (until_.until == NetworkStep::Until::kReceipt && until_.node == event.node) --until_.count;
  const auto& handler = nodes_[event.node].life->message_handler;
  if (!handler) return;
  run_node_code(event.node, [&] { handler(static_cast<int>(event.number), event.message.get()); });
}

void NodeNetwork::send(std::uint32_t from, std::uint32_t to, std::shared_ptr<const void> message) {
  using enum NetworkStep::Mode;
  Link& way = link(from, to);
  const bool is_traced = traces_ && ++sends_ <= kSendsTraced;
  ++tick_;
  if (is_traced) {
    told_.sends.push_back(
        {{tick_, clock_}, from, to, way.rule ? way.rule->fault : 0, set_->describe(message.get())});
    const NetworkReport::Send& sent = told_.sends.back();
    journal("sends", {row_number(from), row_number(to), row_number(sent.fault), sent.text});
  }
  Event event{.node = to,
              .number = from,
              .connection = way.known,
              .depth = depth_ + 1,
              .sent = is_traced ? tick_ : 0,
              .message = std::move(message)};
  const auto post = [&](std::int64_t due, Event&& posted) {
    const Turn turn = schedule(due, std::move(posted));
    if (due > clock_ + 1) way.delayed.push_back(turn);
  };
  const std::int64_t usual = std::max(clock_ + 1, way.floor);
  if (!way.rule) {
    post(usual, std::move(event));
  } else {
    const NetworkStep::Mode mode = way.rule->mode;
    const std::vector<Datum>& delays = way.delays.items();
    const std::int64_t late =
        clock_ + 1 +
        (delays.empty() ? way.rule->ms
                        : static_cast<std::int64_t>(delays[way.messages % delays.size()].number()));
    if (mode == kCopy) post(usual, Event(event));
    if (mode == kDelay) way.floor = std::max(usual, late);
    if (mode != kDrop) post(mode == kDelay ? way.floor : late, std::move(event));
    if (way.messages++ == 0) told_.hits.push_back(way.rule->fault);
    if (way.rule->count > 0 && --way.rule->count == 0) way.rule.reset();
  }
  watch_for_storm(from, depth_ + 1);
  const bool kills = until_.until == NetworkStep::Until::kCrash;
  const bool counts = kills || until_.until == NetworkStep::Until::kSend;
  if (counts && until_.node == from && until_.count > 0 && --until_.count == 0 && kills) die(from);
}

void NodeNetwork::watch_for_storm(std::uint32_t node, std::uint32_t depth) {
  if (burst_at_ != clock_) {
    earlier_burst_ = burst_at_ + 1 == clock_ && burst_ > kStormSends ? earlier_burst_ + burst_ : 0;
    burst_at_ = clock_;
    burst_ = 0;
  }
  const bool is_storm = (depth >= kStormDepth && earlier_burst_ + ++burst_ > burst_max_) ||
                        queue_.size() >= kStormEvents;
  if (is_storm && !told_.storm) told_.storm = node;
}

void NodeNetwork::schedule_timer(std::int64_t ms, std::shared_ptr<NodeTimer> timer) {
  if (ms > 0) {
    told_.shortest_timer = told_.shortest_timer == 0 ? ms : std::min(told_.shortest_timer, ms);
    told_.longest_timer = std::max(told_.longest_timer, ms);
  }
  const std::uint32_t node = timer->life->node;
  schedule(clock_ + ms, {.kind = Event::Kind::kTimer, .node = node, .timer = std::move(timer)});
  watch_for_storm(node, 0);
}

NodeNetwork::Turn NodeNetwork::schedule(std::int64_t due, Event&& event) {
  if (free_events_.empty()) {
    free_events_.push_back(events_.size());
    events_.emplace_back();
  }
  const Turn turn{due, ++scheduled_, free_events_.back()};
  free_events_.pop_back();
  events_[turn.event] = std::move(event);
  queue_.push(turn, clock_);
  return turn;
}

void NodeNetwork::heal(Link& link) {
  for (const Turn& turn : std::exchange(link.delayed, {})) {
    if (turn.due <= clock_ + 1) continue;
    Event event = std::exchange(events_[turn.event], {.is_cancelled = true});
    schedule(clock_ + 1, std::move(event));
  }
  link.rule.reset();
  link.floor = 0;
}

void NodeNetwork::connect(std::uint32_t a, std::uint32_t b) {
  for (const auto& [id, peer] : {std::pair(a, b), std::pair(b, a)}) {
    NodeLife& life = *nodes_[id].life;
    Link& way = link(id, peer);
    life.post([&life, &way, connection = ++way.connection, other = static_cast<int>(peer)] {
      way.known = connection;
      if (life.connect_handler) life.connect_handler(other);
    });
  }
}

void NodeNetwork::start(std::uint32_t id) {
  enter(id);
  NodeLife& life = lives_.emplace_back(*this, id, std::exchange(nodes_[id].kept, {}));
  nodes_[id].life = &life;
  // The store is made outside the table, so that its failed assertions are those of the start.
  life.make = [table = std::make_shared<ApiTable>(set_->start(life))](ApiEnvironment&) {
    return std::move(*table);
  };
  life.store = std::make_unique<OpenApiStore>(tokens_, life.make);
  resume(id);
  inspect(id);
}

void NodeNetwork::resume(std::uint32_t id) {
  nodes_[id].is_paused = false;
  for (Turn turn : std::exchange(nodes_[id].inbox, {})) {
    if (events_[turn.event].kind == Event::Kind::kCall) turn.due = -1;
    queue_.push(turn, clock_);
  }
}

void NodeNetwork::die(std::uint32_t id) {
  NodeLife& life = *nodes_[id].life;
  if (std::exchange(life.is_alive, false)) nodes_[id].kept = life.kept();
}

void NodeNetwork::crash(std::uint32_t id, bool keeps_messages) {
  die(id);
  if (invariant_) invariant_(static_cast<int>(id), {});
  Node& node = nodes_[id];
  node.is_paused = false;
  node.keeps_messages = keeps_messages;
  std::erase_if(node.inbox, [&](const Turn& turn) {
    return !keeps_messages || events_[turn.event].kind != Event::Kind::kMessage;
  });
  for (std::uint32_t number = 0; number < calls_.size(); ++number) {
    if (!calls_[number].is_open || calls_[number].node != id) continue;
    end(number, {ApiReply::Status::kFailed, node_name(id) + " crashed"});
  }
  enter(id);
  close(*node.life);
}

// Its handlers and timers may be what keeps the user's objects alive.
void NodeNetwork::close(NodeLife& life) {
  life.is_alive = false;
  if (life.store) life.store->close_connections();
  life.store.reset();
  life.message_handler = nullptr;
  life.connect_handler = nullptr;
  life.state = {};
  for (const Event& event : events_) {
    if (event.timer && event.timer->life == &life) event.timer->fire = nullptr;
  }
}

std::uint32_t NodeNetwork::moves_of(ClientId client) const {
  const auto found = moved_.find(client);
  return found == moved_.end() ? 0 : found->second.moves;
}

void NodeNetwork::call(const NetworkStep& step) {
  const bool reconnects = step.call->verb == ApiVerb::kReconnect;
  const auto moved = moved_.find(
      reconnects ? client_index(step.call->arguments.at(0).text()).value_or(0) : step.client);
  const std::uint32_t node = moved == moved_.end() ? step.node : moved->second.node;
  const auto number = static_cast<std::uint32_t>(calls_.size());
  const std::uint32_t moves = moves_of(step.client);
  calls_.push_back({*step.call, step.client, step.count, node, moves});
  ++open_calls_;
  if (!reconnects) {
    schedule(clock_, {.kind = Event::Kind::kCall, .node = node, .number = number});
  } else if (!is_alive(node)) {
    end(number, {ApiReply::Status::kRejected, node_name(node) + " is down"});
  } else {
    current_ = node;
    make(number);
    if (!finished_.empty() && finished_.back().second.result.is_true()) {
      moved_[step.client] = {static_cast<std::uint32_t>((node + 1) % nodes_.size()), moves + 1};
    }
    end_finished();
  }
}

void NodeNetwork::make(std::uint32_t number) {
  const Call& made = calls_[number];
  const NodeLife& life = *nodes_[made.node].life;
  if (made.moves != moves_of(made.client)) {
    return finish(number, life, {ApiReply::Status::kFailed, "its client has moved"});
  }
  bool is_deferred = false;
  const auto defer = [&]() -> std::function<void(ApiReply)> {
    is_deferred = true;
    return [this, number, &life](ApiReply reply) {
      if (life.is_alive && reply.is_ok())
        life.store->take_late_result(calls_[number].invocation, reply);
      finish(number, life, std::move(reply));
    };
  };
  const std::function<std::function<void(ApiReply)>()> hook = std::cref(defer);
  defer_call = &hook;
  calling_client = made.client;
  ApiReply reply = life.store->call(made.invocation, made.client);
  defer_call = nullptr;
  if (is_deferred && reply.is_ok()) return;
  // An error that follows the callback must not be lost.
  if (std::exchange(calls_[number].is_finished, false)) {
    std::erase_if(finished_, [number](const auto& one) { return one.first == number; });
  }
  finish(number, life, std::move(reply));
}

void NodeNetwork::finish(std::uint32_t number, const NodeLife& life, ApiReply reply) {
  Call& made = calls_[number];
  if (!life.is_alive || !made.is_open || made.node != life.node ||
      std::exchange(made.is_finished, true))
    return;
  finished_.emplace_back(number, std::move(reply));
}

void NodeNetwork::end_finished() {
  std::ranges::sort(finished_, {}, &std::pair<std::uint32_t, ApiReply>::first);
  for (auto& [number, reply] : finished_) {
    calls_[number].is_finished = false;
    if (is_alive(calls_[number].node)) end(number, std::move(reply));
  }
  finished_.clear();
}

void NodeNetwork::end(std::uint32_t number, ApiReply reply) {
  Call& made = calls_[number];
  if (reply.status == ApiReply::Status::kRejected && made.tries > 1) {
    --made.tries;
    made.node = static_cast<std::uint32_t>((made.node + 1) % nodes_.size());
    told_.passed.push_back({number, tick_, made.node});
    schedule(clock_, {.kind = Event::Kind::kCall, .node = made.node, .number = number});
    return;
  }
  made.is_open = false;
  --open_calls_;
  told_.ended.push_back({number, {++tick_, clock_}, made.node, std::move(reply)});
}

std::uint64_t NodeNetwork::random(std::uint32_t id) {
  Node& node = nodes_[id];
  if (std::exchange(node.drew_at, clock_) != clock_) node.draws = 0;
  auto a = static_cast<std::uint32_t>(clock_);
  std::uint32_t b = id << 24U | node.draws++;
  a ^= mix_bits(b + seed_);
  b ^= mix_bits(a + 0x9e3779b9U);
  a ^= mix_bits(b + 0x3c6ef372U);
  b ^= mix_bits(a + 0xdaa66d2bU);
  return std::uint64_t{a} << 32U | b;
}

}  // namespace causalcheck
