#include "harness/store/table/open_store.h"

#include <cmath>
#include <cstdlib>
#include <utility>
#include <vector>

#include "checker/byte_keys.h"
#include "checker/model/table_offer.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/run/store_closing.h"
#include "harness/store/nodes/node_network.h"
#include "harness/store/s3_client.h"
#include "harness/store/table/burst_threads.h"
#include "harness/store/table/plain_store.h"
#include "harness/store/table/reference_model.h"
#include "harness/store/table/user_code.h"
#include "harness/support/current_exception.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/network/network_offer.h"

namespace causalcheck {
namespace {

/// The names of `all`, which stay sorted by verb. The ways of each come in the order of `declared`.
template <class Function>
std::vector<std::string> names_in_order(const std::map<std::string, Function>& all,
                                        const std::vector<std::string>& declared) {
  std::vector<std::string> names;
  names.reserve(all.size());
  for (const auto& [name, function] : all) names.push_back(name);
  std::ranges::stable_sort(names, {}, [&declared](std::string_view name) {
    return std::pair(name.substr(0, name.find('.')),
                     std::ranges::find(declared, name) - declared.begin());
  });
  return names;
}

std::vector<Datum> methods_listed_by(const ApiTable& table) {
  std::vector<Datum> verbs;
  for (const std::string& name : names_in_order(table.verbs, table.order)) {
    if (!name.starts_with("operation.") && !name.starts_with("generate.") && name != "close")
      verbs.emplace_back(name);
  }
  for (const std::string& name : names_in_order(table.opens, table.order)) {
    if (name != "namespace") verbs.emplace_back(name);
  }
  for (const auto& [name, function] : table.watches) verbs.emplace_back(name);
  return verbs;
}

}  // namespace

OpenApiStore::OpenApiStore(const MakeApiTable& make, std::map<std::string, std::uint32_t> options,
                           std::string place, const RunInfo& run,
                           std::shared_ptr<StorePoints> points)
    : make_(make),
      options_(std::move(options)),
      place_(std::move(place)),
      run_id_(run.id),
      points_(std::move(points)) {
  points_->enter();
  setup_failure_ = run_user_setup([&] {
    table_ = std::make_shared<ApiTable>(make_(*this));
    if (!table_->nodes) return;
    network_ = std::make_unique<NodeNetwork>(table_->nodes, run, *points_);
    table_->reference = network_->first_store().table().reference;
  });
  if (setup_failure_ && network_)
    throw AdapterMisuse("while the nodes started: " + error_in_one_line(*setup_failure_));
  if (setup_failure_)
    setup_failure_->result = "while the store was made: " + setup_failure_->result.text();
  clock_.adopt(*table_);
  is_thread_safe_ = table_->is_thread_safe;
  has_revisions_ = table_->has_revisions && table_->connect != nullptr;
  const ContractTerms contract(table_->contract);
  has_concurrent_close_ = contract.has_concurrent_close;
  has_byte_keys_ = contract.has_byte_keys() || (network_ && network_->first_store().has_byte_keys_);
  if (contract.has_stable_results) kept_.emplace();
  if (!table_->watches.empty() &&
      (contract.has_number_keys || contract.values != ValueType::kText)) {
    throw AdapterMisuse("the watches of a table need keys and values that are text");
  }
}

OpenApiStore::OpenApiStore(std::shared_ptr<SessionTokens> tokens, const MakeApiTable& make)
    : make_(make),
      table_(std::make_shared<ApiTable>(make(*this))),
      is_thread_safe_(true),
      has_revisions_(table_->has_revisions),
      has_byte_keys_(ContractTerms(table_->contract).has_byte_keys()),
      tokens_(std::move(tokens)) {}

// The run has its verdict, and the next one another store.
OpenApiStore::~OpenApiStore() {
  for (const Invocation& closing : closings()) note_unreported(call(closing));
  const std::optional<ApiReply> failure = run_user_code([this] {
    watches_.clear();
    network_.reset();
    drop_table();
  });
  if (failure) note_unreported(*failure);
}

S3Access OpenApiStore::s3() const {
  if (!is_client_of_s3_endpoint()) return ApiEnvironment::s3();
  const auto variable = [](const char* name) {
    const char* const value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  };
  return {variable("AWS_ENDPOINT_URL"), run_id_.empty() ? variable(kS3ClientVariable) : run_id_,
          variable("AWS_REGION"), variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY")};
}

Datum OpenApiStore::draw(const std::string& name, const std::vector<Datum>& choices) {
  const Datum& all = drawn_[name] = Datum::of_list(choices);
  const auto chosen = options_.find(name);
  return all.at(chosen == options_.end() ? 0 : chosen->second);
}

const std::string& OpenApiStore::folder() {
  if (!place_.empty()) return place_;
  if (!folder_) {
    Result<TemporaryFolder> made = TemporaryFolder::make("store");
    if (made.has_error()) throw AdapterMisuse(made.error().text);
    folder_.emplace(*std::move(made));
  }
  return folder_->path();
}

double OpenApiStore::now_ms() const { return clock_.read(); }

Datum OpenApiStore::offer() const {
  if (network_) {
    Datum set = Datum::of_object({{"nodes", Datum::of_number(table_->nodes->count)}});
    if (table_->nodes->wait_until) set = set.with("real_time", Datum::of_boolean(true));
    if (table_->nodes->is_grow_only) set = set.with("grow_only", Datum::of_boolean(true));
    set = set.with("workload", table_->nodes->workload);
    return as_network_offer(network_->first_store()
                                .offer()
                                .with("options", Datum::of_object({drawn_.begin(), drawn_.end()}))
                                .with("disposable", Datum::of_boolean(table_->disposable))
                                .with("checks_events", Datum::of_boolean(true))
                                .with("network", set));
  }
  const bool connects = table_->connect != nullptr;
  const auto list_of = [](const std::vector<std::string>& names) {
    return names.empty() ? Datum() : Datum::of_list({names.begin(), names.end()});
  };
  Datum offer = Datum::of_object({
      {"acks", Datum::of_boolean(table_->verbs.contains("ack"))},
      {"announced_points", announced_points()},
      {"bursts", Datum::of_boolean(true)},
      {"byte_keys", Datum::of_boolean(true)},
      {"cascade", Datum::of_boolean(takes_cascade(*table_) && !connects)},
      {"clock", Datum::of_boolean(table_->clock.value_or(true))},
      {"connects", Datum::of_boolean(connects)},
      {"contract", table_->contract},
      {"disposable", Datum::of_boolean(table_->disposable)},
      {"namespaces", Datum::of_boolean(table_->opens.contains("namespace"))},
      {"nests", Datum::of_boolean(true)},
      {"operations", Datum::of_object({table_->operations.begin(), table_->operations.end()})},
      {"options", Datum::of_object({drawn_.begin(), drawn_.end()})},
      {"overlaps", Datum::of_boolean(table_->is_thread_safe)},
      {"points", Datum::of_boolean(true)},
      {"reference", Datum::of_boolean(true)},
      {"revisions", has_revisions_ ? Datum::of_boolean(true) : Datum()},
      {"stretches", "sequential"},
      {"tokens", connects ? Datum::of_boolean(true) : Datum()},
      {"verbs", Datum::of_list(methods_listed_by(*table_))},
  });
  if (table_->reference) offer = offer.with("model_verbs", ReferenceModel().open(*table_));
  offer = offer.with("read_only", list_of(table_->read_only))
              .with("makes_ids", list_of(table_->makes_ids));
  const bool is_queue = function_for(table_->verbs, {ApiVerb::kDequeue}) != nullptr;
  return is_queue ? offer.with("drains", Datum::of_boolean(false)) : offer;
}

Datum OpenApiStore::for_store(const Datum& arguments) const {
  return has_byte_keys_ ? with_texts(arguments, &to_raw_bytes) : arguments;
}

Datum OpenApiStore::for_harness(Datum result) const {
  return has_byte_keys_ ? with_texts(result, &from_raw_bytes) : std::move(result);
}

ApiReply OpenApiStore::call(const Invocation& call, ClientId client) {
  const bool closes = call.verb == ApiVerb::kClose && call.way == kWayToCloseStore;
  if (closes && (open_calls_ > 0 || setup_failure_)) return {ApiReply::Status::kSkipped};
  if (setup_failure_) return *setup_failure_;
  ++open_calls_;
  const auto one = is_thread_safe_ ? std::unique_lock<QuietMutex>() : std::unique_lock(in_turn_);
  const double called_ms = clock_.now_ms();
  const double before = clock_.before_call();
  std::optional<Datum> result;
  const auto work = [&] {
    if (closes) close(client);
    result = closes ? Datum()
             : has_byte_keys_
                 ? perform({call.verb, call.way, for_store(call.arguments), call.on, call.handle},
                           client)
                 : perform(call, client);
  };
  std::optional<ApiReply> failure = kept_
                                        ? run_user_code([&] { kept_->during(call.method(), work); })
                                        : run_user_code(std::cref(work));
  if (kept_ && !failure && result && !closes) failure = kept_->check();
  ApiReply reply{ApiReply::Status::kSkipped};
  if (failure) {
    reply = *std::move(failure);
  } else if (result) {
    reply.status = ApiReply::Status::kOk;
    clock_.after_call(call.verb, *result, before);
    if (!row_of(call.verb).returns_nothing() || (has_revisions_ && call.verb == ApiVerb::kPut)) {
      reply.result = for_harness(*std::move(result));
    }
  }
  reply.called_ms = std::floor(called_ms);
  reply.returned_ms = std::ceil(clock_.now_ms());
  --open_calls_;
  return reply;
}

// The functions are looked up first, and no lock of ours is taken, since both would keep the calls
// apart.
void OpenApiStore::burst(std::span<ApiCall> calls) {
  std::vector<const std::function<Datum(const ApiTable::Arguments&)>*> functions;
  functions.reserve(calls.size());
  for (const ApiCall& one : calls) {
    const bool is_direct = one.invocation.verb != ApiVerb::kClose && !setup_failure_;
    functions.push_back(is_direct ? function_for(table_->verbs, one.invocation, table_->order)
                                  : nullptr);
  }
  run_on_threads(calls, [&](std::size_t place) {
    const Invocation& made = calls[place].invocation;
    if (functions[place] == nullptr || !is_thread_safe_) return call(made, calls[place].client);
    if (points_ != nullptr) points_->enter();
    ApiReply reply{ApiReply::Status::kOk};
    const auto work = [&] { reply.result = apply(*functions[place], made.arguments); };
    if (std::optional<ApiReply> failure = run_user_code(std::cref(work))) return *failure;
    if (row_of(made.verb).returns_nothing()) reply.result = {};
    return reply;
  });
}

std::optional<Datum> OpenApiStore::perform(const Invocation& call, ClientId client) {
  if (call.on.is_number()) return on_handle(call, client);
  if (call.verb == ApiVerb::kClose) {
    const bool has_closed =
        call.closes_while_busy() && has_concurrent_close_ && call_own_close(*table_);
    return has_closed ? std::optional(Datum()) : std::nullopt;
  }
  if (call.verb == ApiVerb::kWait) {
    return clock_.wait(call.arguments.at(0).number()) ? std::optional(Datum()) : std::nullopt;
  }
  if (call.verb == ApiVerb::kReconnect)
    return reconnect(client_label(client), call.arguments.at(0).text());
  if (gets_notifications(call.verb)) {
    if (function_for(table_of({}, client)->watches, call) == nullptr) return std::nullopt;
    const auto watch = std::make_shared<ApiWatch>(call, ContractTerms(table_->contract));
    std::optional<Datum> result = on_watch(*watch, call, client);
    const std::lock_guard lock(mutex_);
    watches_[call.handle] = watch;
    return result;
  }
  if (call.verb != ApiVerb::kReopen) {
    const std::shared_ptr<ApiTable> table = table_of(call.on, client);
    return table == nullptr ? std::nullopt : on_table(*table, call);
  }
  for (const Invocation& closing : closings()) static_cast<void>(on_handle(closing, client));
  const std::lock_guard lock(mutex_);
  handles_.clear();
  namespaces_.clear();
  while (!connections_.empty()) disconnect(std::string(connections_.begin()->first));
  drop_table();
  table_ = std::make_shared<ApiTable>(make_(*this));
  is_closed_ = false;
  return Datum();
}

void OpenApiStore::take_late_result(const Invocation& call, ApiReply& reply) {
  const ApiVerbRow& row = row_of(call.verb);
  if (row.returns_nothing() && !(has_revisions_ && call.verb == ApiVerb::kPut)) reply.result = {};
  if (row.result() == ApiResult::kBoolean && reply.result.is_number()) {
    reply.result = Datum::of_boolean(reply.result.number() != 0);
  }
  if (call.handle != 0 && !reply.result.is_null()) handles_[call.handle] = {nullptr, reply.result};
  reply.result = for_harness(std::move(reply.result));
}

void OpenApiStore::close_connections() {
  const std::optional<ApiReply> failure = run_user_code([this] {
    while (!connections_.empty()) disconnect(std::string(connections_.begin()->first));
  });
  if (failure) note_unreported(*failure);
}

void OpenApiStore::close(ClientId client) {
  for (const Invocation& closing : closings()) static_cast<void>(on_handle(closing, client));
  const std::lock_guard lock(mutex_);
  watches_.clear();
  drop_table();
}

void OpenApiStore::drop_table() {
  handles_.clear();
  namespaces_.clear();
  connections_.clear();
  const std::shared_ptr<ApiTable> table = std::exchange(table_, std::make_shared<ApiTable>());
  if (table != nullptr) call_own_close(*table);
}

bool OpenApiStore::call_own_close(const ApiTable& table) {
  // With `connect`, the function of that name returns a session token.
  if (table.connect || !table.verbs.contains("close")) return false;
  if (is_closed_.exchange(true)) return false;
  table.verbs.at("close")({});
  return true;
}

std::shared_ptr<ApiTable> OpenApiStore::table_of(const Datum& space, ClientId client) {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<ApiTable> own = table_;
  if (table_->connect && client != kUnconnected) {
    const std::string name = client_label(client);
    if (!connections_.contains(name)) {
      connections_.emplace(name,
                           std::make_shared<ApiTable>(table_->connect(name, (*tokens_)[name])));
    }
    own = connections_[name];
  }
  if (space.is_null()) return own;
  const auto open = own->opens.find("namespace");
  std::shared_ptr<ApiTable>& table = namespaces_[{own.get(), space}];
  if (table == nullptr && open != own->opens.end()) {
    table = std::make_shared<ApiTable>(open->second({space}));
  }
  return table;
}

void OpenApiStore::disconnect(const std::string& client) {
  const auto taken = connections_.extract(client);
  if (taken.empty()) return;
  const ApiTable& table = *taken.mapped();
  std::erase_if(namespaces_, [&table](const auto& one) { return one.first.first == &table; });
  if (table.verbs.contains("close")) (*tokens_)[client] = table.verbs.at("close")({});
}

std::optional<Datum> OpenApiStore::reconnect(const std::string& client, const std::string& giver) {
  const std::lock_guard lock(mutex_);
  // A client must not lose its session: to another one's token, or for want of any.
  const auto open = connections_.find(giver);
  if ((client != giver && tokens_->contains(client)) || !tokens_->contains(giver) ||
      (open != connections_.end() && !open->second->verbs.contains("close"))) {
    return std::nullopt;
  }
  disconnect(giver);
  const Datum& token = (*tokens_)[client] = (*tokens_)[giver];
  return Datum::of_boolean(!token.is_null());
}

std::optional<Datum> OpenApiStore::on_table(const ApiTable& table, const Invocation& call) {
  if (call.way == kListWays) return Datum::of_list(methods_listed_by(table));
  Handle made;
  if (const auto* const open = function_for(table.opens, call, table.order)) {
    made = {std::make_shared<ApiTable>((*open)(call.arguments.items())),
            {},
            call.verb != ApiVerb::kCursor,
            call.verb == ApiVerb::kBegin};
    for (const ApiVerb needed : {ApiVerb::kPut, ApiVerb::kCommit, ApiVerb::kRollback}) {
      if (made.is_transaction && function_for(made.table->verbs, {needed}) == nullptr) {
        throw AdapterMisuse("begin has to return a table with put, commit and rollback");
      }
    }
  } else if (const auto* const function = function_for(table.verbs, call, table.order)) {
    made.message = (*function)(call.arguments.items());
  } else {
    return std::nullopt;
  }
  if (call.handle != 0 && (made.table != nullptr || !made.message.is_null())) {
    const std::lock_guard lock(mutex_);
    handles_[call.handle] = made;
  }
  return made.message;
}

std::optional<Datum> OpenApiStore::on_handle(const Invocation& call, ClientId client) {
  std::unique_lock lock(mutex_);
  if (const auto known = watches_.find(call.on.number()); known != watches_.end()) {
    const std::shared_ptr<ApiWatch> watch = known->second;
    lock.unlock();
    return on_watch(*watch, call, client);
  }
  const auto found = handles_.find(call.on.number());
  if (found == handles_.end()) return std::nullopt;
  const Handle handle = found->second;
  if (handle.table == nullptr || call.verb == ApiVerb::kClose || ends_transaction(call.verb)) {
    handles_.erase(found);
  }
  lock.unlock();
  if (call.verb == ApiVerb::kClose) {
    return handle.is_transaction ? on_table(*handle.table, {ApiVerb::kRollback}) : Datum();
  }
  if (handle.table == nullptr) {
    return on_table(*table_of({}, client), {call.verb, call.way, Datum::of_list({handle.message})});
  }
  const bool steps = call.verb == ApiVerb::kNext || call.verb == ApiVerb::kPrev;
  if (steps && !handle.can_move) return std::nullopt;
  const bool moves =
      (steps || call.verb == ApiVerb::kSeek) && function_for(handle.table->verbs, call) != nullptr;
  const auto note_place = [&](bool has_one) {
    const std::lock_guard again(mutex_);
    if (moves) handles_[call.on.number()] = {handle.table, {}, has_one};
  };
  note_place(false);  // in case the move throws
  std::optional<Datum> result = on_table(*handle.table, call);
  note_place(result && !result->is_null());
  return result;
}

std::optional<Datum> OpenApiStore::on_watch(ApiWatch& watch, const Invocation& call,
                                            ClientId client) {
  const std::shared_ptr<ApiTable> table = table_of({}, client);
  const auto subscribe = [&](const Invocation& opening, std::int64_t after) {
    const ApiTable::Watch* const function = function_for(table->watches, opening);
    if (function == nullptr) throw ApiRejected("the store is not open");
    return stream_of(*function, opening.arguments.at(0).text(), after);
  };
  const auto get = [&](const Datum& key) -> Result<Datum> {
    try {
      const ApiVerb verb = watch.is_subscription() ? ApiVerb::kRead : ApiVerb::kGet;
      const Datum found = on_table(*table, {verb, {}, Datum::of_list({key})}).value_or(Datum());
      if (!watch.is_subscription()) return found;
      const Datum& last = found.at(found.items().size() - 1);
      return last.is_list() ? last.at(1) : last;
    } catch (...) {
      return Error(ErrorCode::kConnectionLost, text_of_current_exception());
    }
  };
  SteadyRuntime clock;
  const Result<ApiReply> reply = watch.call(call, {subscribe, get, clock, Time::max()});
  if (reply.has_error()) throw std::runtime_error(reply.error().text);
  return reply->is_ok() ? std::optional(reply->result) : std::nullopt;
}

std::vector<Invocation> OpenApiStore::closings() {
  const std::lock_guard lock(mutex_);
  std::vector<Invocation> all;
  all.reserve(watches_.size());
  for (const auto& [handle, watch] : watches_) {
    all.push_back({.verb = ApiVerb::kClose, .on = Datum::of_number(handle)});
  }
  // The newest comes first, since a cursor may belong to an earlier handle.
  for (auto handle = handles_.rbegin(); handle != handles_.rend(); ++handle) {
    if (handle->second.table != nullptr)
      all.push_back({.verb = ApiVerb::kClose, .on = Datum::of_number(handle->first)});
  }
  return all;
}

}  // namespace causalcheck
