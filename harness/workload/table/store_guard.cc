#include "harness/workload/table/store_guard.h"

#include <algorithm>

#include "harness/workload/table/arguments.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

// A store that keeps the keys of earlier runs shows them only after the first runs that write.
constexpr std::uint32_t kProbesOfOwnedStore = 4;

/// Whether the result of `verb` does not say which keys it covers.
bool is_keyless(ApiVerb verb) {
  return verb == ApiVerb::kSize || verb == ApiVerb::kCount || verb == ApiVerb::kValues;
}

}  // namespace

StoreGuard::StoreGuard(const TableOffer& offer)
    : is_declared_(offer.is_disposable || offer.is_in_folder || is_disposable_by_flag()),
      is_in_folder_(offer.is_in_folder),
      is_apart_(offer.is_apart.value_or(offer.is_disposable || is_disposable_by_flag())) {}

Result<void> StoreGuard::open_store(const RunInfo& run, const Open& open, const SendCalls& send) {
  auto* const known =
      &by_options_[run.api_options.value_or(std::map<std::string, std::uint32_t>())];
  // All runs of a folder store or a simulation have one id.
  if (known == known_ && run.id == run_id_) {
    const Result<Datum> opened = open(prefix_);
    return opened.has_error() ? Result<void>(opened.error()) : Result<void>();
  }
  known_ = known;
  run_id_.clear();
  strayed_.clear();
  decide(run);
  bool is_open = false;
  if (needs_probe(run)) {
    const std::string first = is_in_folder_ ? prefix_ : run.id + 'm';
    if (const Result<void> opened = open_with(open, first); !opened) return opened;
    if (const Result<void> probed = probe(run, send); !probed) return probed;
    decide(run);
    // A second store in the same folder would not be a new one.
    is_open = is_in_folder_ && prefix_ == first && !access_.offer.connects;
  }
  if (const auto opened = is_open ? Result<void>() : open_with(open, prefix_); !opened) {
    return opened;
  }
  StoreAccess told = access_;
  told.offer.json = scrubbed_offer_;
  offer_of_run_ = told.recorded();
  run_id_ = run.id;
  transaction_ = {};
  return {};
}

Result<void> StoreGuard::open_with(const Open& open, const std::string& prefix) {
  const Result<Datum> offer = open(prefix);
  if (offer.has_error()) return offer.error();
  if (*offer == access_.offer.json) return {};
  scrubbed_offer_ = secrets_.take_offer(*offer);
  access_.offer = TableOffer(*offer);
  return {};
}

bool StoreGuard::needs_probe(const RunInfo& run) const {
  if (known_->probes == 0) return true;
  if (!access_.is_owned || is_in_folder_ || known_->has_probe_failed) return false;
  const bool has_defaults = !run.api_options || run.api_options->empty();
  return !is_declared_ || (has_defaults && known_->probes < kProbesOfOwnedStore);
}

Result<void> StoreGuard::probe(const RunInfo& run, const SendCalls& send) {
  std::set<Datum> spaces{Datum()};
  if (access_.offer.has_namespaces && !is_in_folder_) spaces.insert({"a", "ab", "b"});
  std::set<Datum> keys;
  if (access_.is_owned) {
    const Pools pools = pools_for(access_.offer);
    keys.insert(pools.families.front().keys.begin(), pools.families.front().keys.end());
  }
  for (const Invocation& call : run.calls_of_older_plan) {
    if (is_declared_) break;
    if (call.on.is_text()) spaces.insert(call.on);
    static_cast<void>(with_all_keys(call, access_.offer,
                                    [&keys](const Datum& key) { return *keys.insert(key).first; }));
  }
  ++known_->probes;
  const Result<ForeignData> found =
      look_for_data(access_, {spaces.begin(), spaces.end()}, {keys.begin(), keys.end()}, send);
  known_->has_probe_failed = found.has_error();
  if (found.has_value()) known_->foreign = *found;
  // The runs make the same calls, and report their errors.
  if (found.has_value() || found.error().code == ErrorCode::kRejected) return {};
  return found.error();
}

void StoreGuard::decide(const RunInfo& run) {
  const ForeignData& foreign = known_->foreign;
  const bool is_presumed = !run.calls_of_older_plan.empty() && !known_->has_probe_failed;
  const std::string objection =
      is_apart_ ? foreign.sign : "the stores that the adapter makes share their data";
  access_.is_owned = (is_declared_ || is_presumed) && objection.empty();
  access_.is_alone = is_apart_ && !foreign.is_certain;
  access_.is_crowded = foreign.is_large || (!is_apart_ && known_->has_probe_failed);
  access_.veto = is_declared_ ? objection : "";
  prefix_ = access_.is_owned ? "" : run.id + 'm';
}

std::vector<ApiCall> StoreGuard::as_sent(std::span<const ApiCall> calls) const {
  std::vector<ApiCall> sent(calls.begin(), calls.end());
  for (ApiCall& one : sent) {
    Invocation& call = one.invocation;
    call = secrets_.revealed(std::move(call));
    if (access_.is_owned) continue;
    if (access_.obstacle_to(call) != nullptr) {
      call = {ApiVerb::kClose};  // of no handle, which every adapter skips
      continue;
    }
    call = with_all_keys(call, access_.offer,
                         [this](const Datum& key) { return Datum(prefix_ + key.text()); });
    // Open ranges stay open while they show no foreign rows. A transaction could not be skipped.
    if (!access_.is_alone || call.verb == ApiVerb::kTransact) {
      call = with_closed_ranges(call, prefix_, access_.offer.contract.ranges);
    }
  }
  return sent;
}

Datum StoreGuard::as_recorded(const Datum& result) const {
  return secrets_.scrubbed(with_replaced(result, prefix_, ""));
}

Result<std::size_t> StoreGuard::make_calls(std::span<ApiCall> calls, const SendCalls& send) {
  std::vector<ApiCall> sent = as_sent(calls);
  std::unique_lock lock(mutex_);
  for (const ApiCall& call : calls) secrets_.note_arguments(call.invocation);
  for (const ApiCall& call : sent) note_keys(call.invocation);
  lock.unlock();
  Result<std::size_t> made = send(sent);
  if (made.has_error()) return made;
  calls = calls.first(*made);
  lock.lock();
  for (std::size_t i = 0; i < calls.size(); ++i) {
    sent[i].invocation = std::move(calls[i].invocation);
    calls[i] = std::move(sent[i]);
    if (!access_.is_owned) keep_own_part(calls[i]);
    secrets_.scrub_reply(calls[i]);
  }
  lock.unlock();
  if (access_.is_owned || !access_.is_alone) return made;
  if (const Result<void> verified = verify_counts(calls, send); !verified) return verified.error();
  return made;
}

void StoreGuard::note_keys(const Invocation& sent) {
  if (access_.is_owned || !row_of(sent.verb).writes) return;
  const Datum space = sent.on.is_text() ? sent.on : Datum();
  static_cast<void>(with_all_keys(sent, access_.offer, [&](const Datum& key) {
    if (key.text().starts_with(prefix_)) known_->keys.emplace(space, key);
    return key;
  }));
}

void StoreGuard::keep_own_part(ApiCall& call) {
  const Invocation& made = call.invocation;
  if (made.verb == ApiVerb::kBegin) transaction_ = Datum::of_number(made.handle);
  if (ends_transaction(made.verb)) transaction_ = {};
  if (made.verb == ApiVerb::kSeek) strayed_.erase(made.on);
  if (drop_foreign_rows(call, prefix_)) {
    known_->foreign.sign = "it has shown keys of others";
    known_->foreign.is_certain = true;
    if (moves_cursor(made.verb)) strayed_.insert(made.on);
  }
  // Such an error may come from a foreign row that the adapter cannot decode, and may quote it.
  const bool may_be_of_others = call.reply.status == ApiReply::Status::kThrew &&
                                row_of(made.verb).reach == ApiReach::kStore &&
                                (!is_apart_ || known_->foreign.is_certain);
  if (may_be_of_others && moves_cursor(made.verb)) strayed_.insert(made.on);
  if (access_.obstacle_to(made) != nullptr || may_be_of_others ||
      (moves_cursor(made.verb) && strayed_.contains(made.on))) {
    call.reply = {ApiReply::Status::kSkipped};
  }
  call.reply.result = with_replaced(call.reply.result, prefix_, "");
}

// Foreign rows may arrive at any time, as in a replica that syncs. So a result without keys counts
// only if a listing after it shows none.
Result<void> StoreGuard::verify_counts(std::span<ApiCall> calls, const SendCalls& send) {
  const auto counts = [](const ApiCall& call) {
    return is_keyless(call.invocation.verb) && call.reply.is_ok();
  };
  std::set<std::pair<std::uint32_t, Datum>> places;  // a client and a namespace
  for (const ApiCall& call : calls) {
    const Datum& on = call.invocation.on;
    if (counts(call)) places.emplace(call.client, on.is_text() ? on : Datum());
  }
  std::optional<Invocation> listing = places.empty() ? std::nullopt : access_.listing();
  bool is_verified = std::ranges::count(calls, 0U, &ApiCall::end) == 0;
  // The listing could wait for an open transaction.
  if (const std::lock_guard lock(mutex_); !transaction_.is_null()) is_verified = false;
  for (const auto& [client, space] : places) {
    if (!listing || !is_verified) break;
    listing->on = space;
    Result<std::vector<ApiCall>> listed = send_all({*listing}, send, client);
    if (listed.has_error() && listed.error().code != ErrorCode::kRejected) return listed.error();
    is_verified = listed.has_value() && listed->front().reply.is_ok();
    const std::lock_guard lock(mutex_);
    if (is_verified) keep_own_part(listed->front());
  }
  const std::lock_guard lock(mutex_);
  if (is_verified && !known_->foreign.is_certain) return {};
  for (ApiCall& call : calls) {
    if (counts(call)) call.reply = {ApiReply::Status::kSkipped};
  }
  return {};
}

Result<void> StoreGuard::remove_keys(const SendCalls& send) {
  if (!has_keys()) return {};
  std::vector<Invocation> removals;
  if (!transaction_.is_null()) {
    removals.push_back({.verb = ApiVerb::kRollback, .on = std::exchange(transaction_, {})});
  }
  for (const auto& [space, key] : std::exchange(known_->keys, {})) {
    std::optional<Invocation> removal = access_.removal_of(key);
    if (!removal) break;
    removal->on = space;
    removals.push_back(*std::move(removal));
  }
  const Result<std::vector<ApiCall>> made = send_all(removals, send);
  return made.has_error() ? Result<void>(made.error()) : Result<void>();
}

}  // namespace causalcheck
