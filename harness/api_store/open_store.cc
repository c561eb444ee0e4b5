#include "harness/api_store/open_store.h"

#include <utility>
#include <vector>

namespace causalcheck {

const std::function<Datum(const ApiTable::Arguments&)>* function_for(const ApiTable& table,
                                                                     const Invocation& call) {
  const std::string method = call.method();
  const auto found = table.verbs.lower_bound(method);
  const bool fits = found != table.verbs.end() &&
                    (found->first == method || found->first.starts_with(method + '.'));
  return fits ? &found->second : nullptr;
}

OpenApiStore::OpenApiStore(const Make& make, std::map<std::string, std::uint32_t> options)
    : make_(make), options_(std::move(options)) {
  table_ = std::make_shared<ApiTable>(make_(*this));
}

Datum OpenApiStore::draw(const std::string& name, const std::vector<Datum>& choices) {
  const Datum& all = drawn_[name] = Datum::of_list(choices);
  const auto chosen = options_.find(name);
  return all.at(chosen == options_.end() ? 0 : chosen->second);
}

const std::string& OpenApiStore::folder() {
  if (!folder_) {
    Result<TemporaryFolder> made = TemporaryFolder::make("store");
    if (made.has_error()) throw AdapterMisuse(made.error().text);
    folder_.emplace(*std::move(made));
  }
  return folder_->path();
}

double OpenApiStore::now_ms() const {
  constexpr double kStartMs = 1'700'000'000'000;
  return kStartMs + moved_ms_.load();
}

Datum OpenApiStore::offer() const {
  std::vector<Datum> verbs;
  for (const auto& [name, function] : table_->verbs) {
    if (!name.starts_with("operation.")) verbs.emplace_back(name);
  }
  for (const auto& [name, function] : table_->opens) {
    if (name != "namespace") verbs.emplace_back(name);
  }
  const ApiTable model = table_->reference ? table_->reference() : ApiTable{};
  return Datum::of_object({
      {"verbs", Datum::of_list(std::move(verbs))},
      {"contract", table_->contract},
      {"operations", Datum::of_object({table_->operations.begin(), table_->operations.end()})},
      {"options", Datum::of_object({drawn_.begin(), drawn_.end()})},
      {"namespaces", Datum::of_boolean(table_->opens.contains("namespace"))},
      {"acks", Datum::of_boolean(table_->verbs.contains("ack"))},
      {"reference", Datum::of_boolean(true)},
      {"model_has_map", Datum::of_boolean(model.verbs.contains("put"))},
      {"overlaps", Datum::of_boolean(table_->is_thread_safe)},
      {"clock", Datum::of_boolean(true)},
      {"stretches", "sequential"},
  });
}

ApiReply OpenApiStore::call(const Invocation& call) {
  ApiReply reply{.called_ms = now_ms()};
  try {
    std::optional<Datum> result = perform(call);
    reply.status = result ? ApiReply::Status::kOk : ApiReply::Status::kSkipped;
    if (result && row_of(call.verb).returns != '-') reply.result = *std::move(result);
  } catch (const ApiRejected& refusal) {
    reply = {ApiReply::Status::kRejected, refusal.what(), reply.called_ms};
  } catch (const std::exception& error) {
    reply = {ApiReply::Status::kThrew, error.what(), reply.called_ms};
  }
  reply.returned_ms = now_ms();
  return reply;
}

std::optional<Datum> OpenApiStore::perform(const Invocation& call) {
  if (call.on.is_number()) return on_handle(call);
  if (call.verb == ApiVerb::kWait) {
    moved_ms_ = moved_ms_ + call.arguments.at(0).number();
    return Datum();
  }
  if (call.verb == ApiVerb::kDrain) return drain();
  if (call.verb != ApiVerb::kReopen) {
    const std::shared_ptr<ApiTable> table = table_of(call.on);
    return table == nullptr ? std::nullopt : on_table(*table, call);
  }
  const std::lock_guard lock(mutex_);
  handles_.clear();
  namespaces_.clear();
  table_ = std::make_shared<ApiTable>();
  table_ = std::make_shared<ApiTable>(make_(*this));
  return Datum();
}

std::shared_ptr<ApiTable> OpenApiStore::table_of(const Datum& space) {
  const std::lock_guard lock(mutex_);
  if (space.is_null()) return table_;
  const auto open = table_->opens.find("namespace");
  std::shared_ptr<ApiTable>& table = namespaces_[space];
  if (table == nullptr && open != table_->opens.end()) {
    table = std::make_shared<ApiTable>(open->second({space}));
  }
  return table;
}

std::optional<Datum> OpenApiStore::on_table(const ApiTable& table, const Invocation& call) {
  Handle made;
  if (const auto open = table.opens.find(call.method()); open != table.opens.end()) {
    made = {std::make_shared<ApiTable>(open->second(call.arguments.items())),
            {},
            call.verb != ApiVerb::kCursor};
  } else if (const auto* const function = function_for(table, call)) {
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

std::optional<Datum> OpenApiStore::on_handle(const Invocation& call) {
  std::unique_lock lock(mutex_);
  const auto found = handles_.find(call.on.number());
  if (found == handles_.end()) return std::nullopt;
  const Handle handle = found->second;
  if (handle.table == nullptr || call.verb == ApiVerb::kClose) handles_.erase(found);
  lock.unlock();
  if (call.verb == ApiVerb::kClose) return Datum();
  if (handle.table == nullptr) {
    return on_table(*table_of({}), {call.verb, call.way, Datum::of_list({handle.message})});
  }
  const bool steps = call.verb == ApiVerb::kNext || call.verb == ApiVerb::kPrev;
  if (steps && !handle.can_move) return std::nullopt;
  std::optional<Datum> result = on_table(*handle.table, call);
  if (result && (steps || call.verb == ApiVerb::kSeek)) {
    lock.lock();
    handles_[call.on.number()] = {handle.table, {}, !result->is_null()};
  }
  return result;
}

Datum OpenApiStore::drain() {
  constexpr std::size_t kDrainedMax = 10'000;
  const std::shared_ptr<ApiTable> table = table_of({});
  std::vector<Datum> messages;
  while (messages.size() < kDrainedMax) {
    const Datum message = on_table(*table, {ApiVerb::kDequeue}).value_or(Datum());
    if (message.is_null()) break;
    messages.push_back(message);
    static_cast<void>(on_table(*table, {ApiVerb::kAck, {}, Datum::of_list({message})}));
  }
  return Datum::of_list(std::move(messages));
}

}  // namespace causalcheck
