#include "harness/faults/fault_injector.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "harness/faults/disk_faults.h"
#include "harness/faults/faulty_backend.h"
#include "harness/faults/faulty_store.h"
#include "harness/faults/long_fault_driver.h"
#include "harness/faults/wire/wire_fault.h"
#include "harness/store/owns_folder.h"
#include "harness/store/simulated.h"
#include "harness/workload/plan/guide.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

// About how many faults strike where every event makes one request, by run. Runs with few show what
// one of them does; runs with many, what they do together.
constexpr std::uint32_t kExpected[] = {1, 2, 5, 12};
// Only writes draw the cuts of a store in a folder, and many of its bugs take two cuts.
constexpr std::uint32_t kExpectedLeastInFolder = 5;
constexpr std::uint32_t kPermilleMax = 250;
constexpr std::uint32_t kStorageCallsPerEvent = 3;
// What nobody waits for any more: longer than any request may take.
constexpr Time kLateLimit = std::chrono::seconds(20);
// Real time is not spent on waiting for a deadline that is far away.
constexpr Time kPatienceOnThreads = milliseconds(20);
constexpr std::uint32_t kParameters = 256;
constexpr FaultSet kOfANetwork{
    FaultKind::kDelay, FaultKind::kDropRequest, FaultKind::kDropAnswer, FaultKind::kRefuse,
    FaultKind::kReset, FaultKind::kTruncate,    FaultKind::kPartition,  FaultKind::kFlip};
constexpr FaultSet kOfWrites{FaultKind::kLateRequest, FaultKind::kDuplicate};
constexpr FaultSet kOfSessions{FaultKind::kPause, FaultKind::kCrash, FaultKind::kPowerLoss,
                               FaultKind::kSkew};
constexpr FaultSet kOfPackets{FaultKind::kDelay, FaultKind::kDropRequest, FaultKind::kDropAnswer,
                              FaultKind::kDuplicate};

}  // namespace

FaultInjector::FaultInjector(CheckedBackend& checked, Backend& user, Scheduler& scheduler,
                             Recorder& recorder, const std::atomic<bool>* interrupt)
    : checked_(checked),
      scheduler_(scheduler),
      recorder_(recorder),
      interrupt_(interrupt),
      powers_(powers_of(user)),
      disk_(powers_.folder == nullptr ? nullptr : powers_.folder->disk_faults()),
      sessions_(std::make_unique<FaultyBackend>(*this)),
      store_(powers_.store == nullptr
                 ? nullptr
                 : std::make_unique<FaultyStore>(*this, powers_.store->store())) {}

FaultInjector::~FaultInjector() = default;

Attempt<void> FaultInjector::begin(const Plan& plan, std::function<void()> on_settled) {
  long_fault_.reset();
  armed_ = FaultSet();
  for (const std::string& name : plan.faults) {
    const auto kind = parse_fault_kind(name);
    if (!kind) return Refusal::because(fmt::format("there is no fault \"{}\"", name));
    if (const std::string_view lacks = lacks_for(*kind, powers_); !lacks.empty()) {
      return Refusal::because(fmt::format("this backend does not support {}: {}", name, lacks));
    }
    armed_.insert(*kind);
  }
  if (const auto begun = begin_long_fault(plan); !begun) return begun;
  is_scripted_ = !plan.script.empty();
  has_hold_ = has_hold(plan.script);
  scripts_offline_ = faults_in(plan.script).contains(FaultKind::kOffline);
  mask_sites();
  Choices& choices = scheduler_.choices_of(plan.clients, ChoiceUse::kFaults);
  on_settled_ = std::move(on_settled);
  const std::uint32_t expected =
      kExpected[Choices::bounded(choices.unrecorded_bits(), std::size(kExpected))];
  const std::uint32_t wanted =
      powers_.folder == nullptr ? expected : std::max(2 * expected, kExpectedLeastInFolder);
  permille_ = std::clamp(1000 * wanted / plan.events, 1U, kPermilleMax);
  // An operation of a simulated program makes several storage calls, and each may be struck.
  if (powers_.simulation != nullptr && powers_.folder == nullptr) {
    permille_ =
        std::clamp(1000 * expected / (kStorageCallsPerEvent * plan.events), 1U, kPermilleMax);
  }
  stopped_ = false;
  nodes_ = checked_.nodes();
  bases_ = recorder_.history().clients;
  clients_.clear();
  calls_.clear();
  noted_.clear();
  inside_calls_ = faults_inside_calls(plan);
  open_windows_.clear();
  node_windows_.clear();
  healed_at_.reset();
  exchanges_ = 0;
  late_.clear();
  late_open_ = 0;
  problem_.reset();
  not_injected_.clear();
  failure_.reset();
  cutting_ = false;
  aimed_error_.reset();
  error_windows_.clear();
  no_client_ = plan.clients;
  if (powers_.store != nullptr) powers_.store->use_store(store_.get());
  if (powers_.links != nullptr) powers_.links->use_link_faults(this);
  on_wire_ = powers_.proxied != nullptr && !(armed_ & kOfTheWire).empty();
  if (on_wire_) {
    if (links_ == nullptr) links_ = std::make_unique<ClientLinks>();
    links_->begin_log();
    links_->share(powers_.proxied->shared_links());
    powers_.proxied->use_routes(links_.get());
  }
  return {};
}

Attempt<void> FaultInjector::begin_long_fault(const Plan& plan) {
  if (!plan.long_fault || !has_long_fault(plan)) return {};
  for (const LongFault& fault : long_faults_of(plan)) {
    if (const auto fits = LongFaultDriver::check(fault, powers_.failover); !fits) return fits;
  }
  long_fault_ = std::make_unique<LongFaultDriver>(plan, *powers_.failover, checked_.nodes(),
                                                  scheduler_, recorder_, interrupt_, [this] {
                                                    if (!problem_)
                                                      problem_ = long_fault_->problem();
                                                    if (settled()) on_settled_();
                                                  });
  return {};
}

FaultSet FaultInjector::faults_inside_calls(const Plan& plan) const {
  if (powers_.simulation == nullptr) return {};
  FaultSet kinds = powers_.simulation->storage_faults() & armed_ & kFaultsInsideCalls;
  if (kinds.contains(FaultKind::kRestartClient) &&
      (!is_of_api(plan.script) ||
       !lacks_for_death_in_call(powers_, recorder_.history().declared).empty())) {
    kinds.erase(FaultKind::kRestartClient);
  }
  return kinds;
}

bool FaultInjector::settled() const {
  return late_open_ == 0 && (long_fault_ == nullptr || long_fault_->is_over());
}

Time FaultInjector::catch_up() const {
  return long_fault_ == nullptr ? Time::zero() : long_fault_->catch_up();
}

Time FaultInjector::during_long_fault(Time deadline) const {
  return long_fault_ == nullptr ? deadline : long_fault_->shorten(deadline);
}

void FaultInjector::calls(OperationIndex operation) {
  calls_at(recorder_.history().operations[operation].start);
}

void FaultInjector::calls_at(Position start) {
  FiberCall& call = fiber_call();
  call.start = start;
  if (!std::exchange(call.is_planned, false)) call.faults.reset();
  if (long_fault_ != nullptr) long_fault_->note_call(start);
}

void FaultInjector::plan_call(const PlannedCall& planned) {
  FiberCall& call = fiber_call();
  call.is_planned = true;
  call.faults.emplace(planned.faults);
  call.draws = planned.draws;
}

FaultInjector::FiberCall& FaultInjector::fiber_call() {
  const FiberId fiber = scheduler_.current();
  if (calls_.size() <= fiber) calls_.resize(fiber + 1);
  return calls_[fiber];
}

void FaultInjector::end() {
  if (long_fault_ != nullptr) {
    long_fault_->abort();
    if (!problem_) problem_ = long_fault_->problem();
  }
  stop();  // which a run that was given up did not come to
  if (disk_ != nullptr && disk_->is_suspect()) describe_last_error();  // the store has crashed
  if (powers_.store != nullptr) powers_.store->use_store(nullptr);
  if (powers_.links != nullptr) powers_.links->use_link_faults(nullptr);
  if (!std::exchange(on_wire_, false)) return;
  powers_.proxied->use_routes(nullptr);
  links_->share({});
}

// Requests of a session over an object store meet the network between the two.
void FaultInjector::mask_sites() {
  const auto set = [this](FaultSite site, FaultSet kinds) {
    possible_[static_cast<std::size_t>(site)] = kinds & armed_;
  };
  const bool stored = powers_.store != nullptr || powers_.simulation != nullptr;
  FaultSet reads = stored ? kOfSessions : kOfSessions | kOfANetwork;
  if (powers_.partition != nullptr) reads.insert(FaultKind::kPartition);
  FaultSet commits = stored ? reads : reads | kOfWrites;
  // What packets undergo a whole commit may not: it would be published twice.
  if (powers_.declared.promises.retries != Retries::kAtLeastOnce) {
    commits.erase(FaultKind::kDuplicate);
  }
  // A cut is aimed at the file calls of the request that drew it, and a read makes none.
  if (powers_.folder != nullptr) {
    reads.erase(FaultKind::kCrash);
    reads.erase(FaultKind::kPowerLoss);
    commits = commits | FaultSet{FaultKind::kIoError, FaultKind::kUpgrade};
    // A script says where they fall, and its later calls rely on that: a cut ends a transaction.
    if (is_scripted_) reads = reads | (commits & kFaultsOfFolder);
  }
  if (scripts_offline_) {
    reads.insert(FaultKind::kOffline);
    commits.insert(FaultKind::kOffline);
  }
  set(FaultSite::kCommit, commits);
  set(FaultSite::kRead, reads);
  set(FaultSite::kCreate, kOfANetwork | kOfWrites);
  set(FaultSite::kGet, kOfANetwork);
  set(FaultSite::kPacket, kOfPackets);
}

// A kind that is not armed is drawn in a saved plan from which the shrinker has taken it. Its
// parameter is consumed all the same, so that the choices behind it keep their meaning.
DrawnFault FaultInjector::draw(const FaultedClient& client, FaultSite site) {
  FiberCall& call = fiber_call();
  Choices& choices =
      call.faults ? *call.faults : scheduler_.choices_of(client.index, ChoiceUse::kFaults);
  const std::size_t before = choices.consumed().size();
  const DrawnFault fault = draw(choices, site);
  // Other runs in this process replay from their choices.
  if (call.start != 0 && (threads_ != nullptr || powers_.simulation != nullptr)) {
    const auto drawn = std::span(choices.consumed()).subspan(before);
    for (const std::uint32_t choice : drawn) noted_[call.start].faults.push_back(choice);
  }
  return fault;
}

DrawnFault FaultInjector::draw(Choices& choices, FaultSite site) {
  const FaultSet possible = possible_[static_cast<std::size_t>(site)];
  if (stopped_ || possible.empty()) return {};
  if (choices.guide() != nullptr) choices.guide()->fault_may_strike(possible);
  const std::uint32_t number = choices.next_by(kFaultChoices, [&] {
    const std::uint64_t bits = choices.unrecorded_bits();
    if (Choices::bounded(bits, 1000) >= permille_) return 0U;
    const auto drawn = static_cast<std::uint32_t>(bits & 0xFFFFFFFFU);
    return 1U + static_cast<std::uint32_t>(possible.nth(drawn % possible.size()));
  });
  if (number == 0) return {};
  DrawnFault fault;
  fault.parameter = choices.next(kParameters);
  const auto kind = static_cast<FaultKind>(number - 1);
  if (possible.contains(kind)) fault.kind = kind;
  return fault;
}

FaultSet FaultInjector::armed_for_storage(FaultSet possible) const {
  for (std::uint32_t i = 0; i < kFaultsInsideCalls.size(); ++i) {
    const FaultKind kind = kFaultsInsideCalls.nth(i);
    if (!inside_calls_.contains(kind)) possible.erase(kind);
  }
  return stopped_ ? FaultSet() : possible & armed_;
}

DrawnFault FaultInjector::draw_for_storage(FaultSet possible) {
  if (has_hold_) return {};
  possible_[static_cast<std::size_t>(FaultSite::kStorage)] = armed_for_storage(possible);
  return draw(scheduler_.choices_of(0, ChoiceUse::kFaults), FaultSite::kStorage);
}

void FaultInjector::late_request_landed() {
  if (--late_open_ == 0) on_settled_();
}

RequestFate FaultInjector::draw_fate(FaultedClient& client, FaultSite site) {
  ++exchanges_;
  if (late_open_ > 0) let_go_late_ones();
  sit_out_pause(client);
  const DrawnFault fault = draw(client, site);
  const bool strikes_more = fault.kind && unleash(client, fault);
  const RequestFate fate = fate_at_link(client, Direction::kRequests);
  return strikes_more || fate.end != RequestEnd::kAnswered ? fate : fate_by(fault);
}

RequestFate FaultInjector::fate_at_link(const FaultedClient& client, Direction direction) const {
  // A client inside a backend with links of its own sits at its process; what is cut is the links.
  if (stopped_ || has_own_links() || powers_.links != nullptr) return {};
  const Time now = client.raw->now();
  if (direction == Direction::kRequests) {
    if (client.is_down(now)) {
      return {.end = RequestEnd::kRefused, .told = "the connection was refused: the link is down"};
    }
    if (!client.loses_requests(now)) return {};
    return {.end = RequestEnd::kRequestLost, .told = "no answer: the client is cut off"};
  }
  if (client.is_down(now)) {
    return {.end = RequestEnd::kReset, .told = "the link went down before the answer came"};
  }
  if (!client.loses_answers(now)) return {};
  return {.end = RequestEnd::kAnswerLost, .told = "no answer: the client is cut off"};
}

bool FaultInjector::unleash(FaultedClient& client, const DrawnFault& fault) {
  const bool odd = fault.parameter % 2 == 1;
  const bool cuts_node = fault.kind == FaultKind::kPartition && powers_.partition != nullptr &&
                         (odd || powers_.store != nullptr);
  const bool slows_node = fault.kind == FaultKind::kDelay && powers_.lag != nullptr && odd;
  if (has_own_links() && !cuts_node && !slows_node && kOfTheWire.contains(*fault.kind)) {
    return unleash_on_wire(client, fault);
  }
  switch (*fault.kind) {
    case FaultKind::kPartition: {
      if (cuts_node) break;
      const std::uint32_t direction = (fault.parameter >> 4U) % 3;
      client.requests_cut = direction != 1;
      client.answers_cut = direction != 2;
      client.cut_until = client.raw->now() + fault_length(fault.parameter >> 1U);
      open_client_window(client, FaultKind::kPartition, fault_length(fault.parameter >> 1U));
      return true;
    }
    case FaultKind::kDelay:
      if (slows_node) break;
      return false;  // it is the request's own
    case FaultKind::kFlip: {
      client.flip_period = fault_length(fault.parameter % 4);
      client.flip_from = client.raw->now();
      // It may just have come up, so that the first request gets through.
      if (odd) client.flip_from -= client.flip_period;
      const Time length = client.flip_period * (3 + (fault.parameter >> 4U));
      client.flip_until = client.raw->now() + length;
      open_client_window(client, FaultKind::kFlip, length);
      return true;
    }
    case FaultKind::kPause:
      if (powers_.pause != nullptr && odd) break;
      [[fallthrough]];
    case FaultKind::kOffline:
      client.paused_until = client.raw->now() + fault_length(fault.parameter >> 1U);
      open_client_window(client, *fault.kind, fault_length(fault.parameter >> 1U));
      sit_out_pause(client);
      return true;
    case FaultKind::kRestartClient:
      // The script gives its later calls to a new client.
      ended(began(FaultKind::kRestartClient, client.label));
      return true;
    case FaultKind::kSkew: {
      // From a second behind to a second ahead, whatever the plan's own offset is.
      const auto off = milliseconds(static_cast<std::int32_t>(fault.parameter * 2000 / 255) - 1000);
      client.skew = off - (client.raw->wall_now() - client.raw->now());
      client.skew_seen = false;
      return true;
    }
    case FaultKind::kIoError:
      aim_error(client);
      return true;
    case FaultKind::kSlowDisk:
      slow_disk(fault.parameter);
      return true;
    case FaultKind::kCorruption:
    case FaultKind::kUpgrade:
      if (disk_ == nullptr) return true;
      break;
    case FaultKind::kCrash:
    case FaultKind::kPowerLoss:
      break;
    default:
      return false;
  }
  if (client.strike.kind) strike(client);
  client.strike = fault;
  client.steps_to_strike = (fault.parameter >> 1U) % 4;
  return true;
}

// The window of a client's connection ends by the clock; this writes down when.
void FaultInjector::open_client_window(FaultedClient& client, FaultKind kind, Time length) {
  const std::size_t window = began(kind, client.label);
  open_windows_.push_back({window, client.label, kind, false, {}});
  close_later(client, client.raw->now() + length, [this, window] { close_window(window); });
}

void FaultInjector::close_window(std::size_t window) {
  const auto open = std::find_if(open_windows_.begin(), open_windows_.end(),
                                 [&](const ClientWindow& w) { return w.window == window; });
  if (open == open_windows_.end()) return;
  const ClientWindow closing = *open;
  open_windows_.erase(open);
  close_client(closing);
}

void FaultInjector::close_client(const ClientWindow& window) {
  if (window.on_wire) {
    mend(window);
  } else {
    ended(window.window);
  }
}

void FaultInjector::close_later(FaultedClient& client, Time when, std::function<void()> close) {
  scheduler_.spawn(client.index, "fault", [runtime = client.raw, when, close = std::move(close)] {
    runtime->sleep_until(when);
    close();
  });
}

// The job waits in a fiber of its own until so many exchanges were made by anybody.
void FaultInjector::send_later(FaultedClient& client, std::uint32_t parameter,
                               std::function<void()> send) {
  const std::size_t window = began(FaultKind::kLateRequest, client.label, current_call());
  const std::size_t mine = late_.size();
  ++late_open_;
  late_.push_back({0, exchanges_ + 2 + (parameter >> 4U), stopped_});
  late_.back().fiber = scheduler_.spawn(
      client.index, client.label + " late", [this, mine, window, send = std::move(send)] {
        while (!late_[mine].let_go) scheduler_.park("its turn to be late");
        {
          const OperationScope away(
              scheduler_, {CallKind::kOther, "a late request", "", scheduler_.now() + kLateLimit});
          send();
        }
        ended(window);
        if (--late_open_ == 0) on_settled_();
      });
}

void FaultInjector::let_go_late_ones() {
  for (Late& late : late_) {
    if (late.let_go || (!stopped_ && exchanges_ < late.due)) continue;
    late.let_go = true;
    scheduler_.wake(late.fiber);
  }
}

void FaultInjector::stop() {
  if (std::exchange(stopped_, true)) return;
  if (long_fault_ != nullptr) long_fault_->stop();
  if (disk_ != nullptr) disk_->end_errors();
  for (FaultedClient& client : clients_) client.heal();
  for (const ClientWindow& window : std::exchange(open_windows_, {})) close_client(window);
  for (const NodeWindow& window : std::exchange(node_windows_, {})) close_node(window);
  if (on_wire_) {
    links_->heal();
    if (const auto problem = links_->take_problem(); problem && !problem_) problem_ = *problem;
  }
  let_go_late_ones();
}

void FaultInjector::sleep_for(FaultedClient& client, Time delay) {
  if (delay > Time{}) client.raw->sleep_until(client.raw->now() + delay);
}

void FaultInjector::sit_out_pause(FaultedClient& client) {
  while (client.raw->now() < client.paused_until) client.raw->sleep_until(client.paused_until);
}

// When a client that waits to the end gives up.
Time FaultInjector::limit_of(const FaultedClient& client, Time deadline) const {
  if (powers_.declared.execution != Execution::kThreads) return deadline;
  return std::min(deadline, client.raw->now() + kPatienceOnThreads);
}

// The client waits for an answer that does not come.
void FaultInjector::give_up(FaultedClient& client, std::uint32_t parameter, Time deadline) {
  const bool to_the_limit = parameter >> 4U == 15;
  const Time patience = client.raw->now() + fault_length(parameter);
  client.raw->sleep_until(to_the_limit ? limit_of(client, deadline) : std::min(patience, deadline));
}

Time FaultInjector::wall_now(FaultedClient& client) {
  const HarnessScope here(scheduler_);
  if (!std::exchange(client.skew_seen, true)) ended(began(FaultKind::kSkew, client.label));
  return client.raw->wall_now() + client.skew;
}

PacketFate FaultInjector::fate(std::string_view from, std::string_view to, Runtime& runtime) {
  PacketFate fate;
  if (stopped_) return fate;
  const Time now = runtime.now();
  for (const FaultedClient& client : clients_) {
    if (client.is_down(now) && (client.label == from || client.label == to)) fate.lost = true;
    if (client.loses_requests(now) && client.label == from) fate.lost = true;
    if (client.loses_answers(now) && client.label == to) fate.lost = true;
  }
  if (fate.lost) return fate;
  const DrawnFault fault = draw(scheduler_.choices_of(0, ChoiceUse::kFaults), FaultSite::kPacket);
  if (!fault.kind) return fate;
  ended(began(*fault.kind, fmt::format("{}>{}", from, to)));
  fate.lost = fault.kind == FaultKind::kDropRequest;
  fate.answer_lost = fault.kind == FaultKind::kDropAnswer;
  fate.twice = fault.kind == FaultKind::kDuplicate;
  if (fault.kind == FaultKind::kDelay) fate.delay = fault_length(fault.parameter);
  return fate;
}

FaultedClient& FaultInjector::client_of(const ClientInfo& info, Runtime& runtime) {
  const auto known =
      std::find_if(clients_.begin(), clients_.end(),
                   [&](const FaultedClient& client) { return client.label == info.label; });
  FaultedClient* client = known == clients_.end() ? nullptr : &*known;
  if (client == nullptr) {
    const auto base = std::find(bases_.begin(), bases_.end(), incarnation_of(info.label).base);
    client = &clients_.emplace_back(*this, info.label,
                                    static_cast<std::uint32_t>(base - bases_.begin()));
  }
  if (client->raw != &runtime) client->raw = &runtime;
  return *client;
}

FaultedClient* FaultInjector::client_of(const Runtime& runtime) {
  for (FaultedClient& client : clients_) {
    if (&client.runtime == &runtime) return &client;
  }
  return nullptr;
}

Time FaultyRuntime::now() { return client_.raw->now(); }
Time FaultyRuntime::wall_now() { return faults_.wall_now(client_); }
void FaultyRuntime::sleep_until(Time time) {
  faults_.step(client_);
  client_.raw->sleep_until(time);
}
void FaultyRuntime::yield() {
  faults_.step(client_);
  client_.raw->yield();
}
void FaultyRuntime::yield_at_start() {
  faults_.step(client_);
  client_.raw->yield_at_start();
}
std::uint32_t FaultyRuntime::choose(std::uint32_t n) { return client_.raw->choose(n); }
void FaultyRuntime::note_node(std::string_view node) { client_.raw->note_node(node); }

}  // namespace causalcheck
