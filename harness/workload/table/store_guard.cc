#include "harness/workload/table/store_guard.h"

#include <algorithm>
#include <chrono>
#include <mutex>
#include <thread>

#include "harness/support/text/hex_hash.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/pools.h"
#include "harness/workload/table/queue_drain.h"

namespace causalcheck {
namespace {

// A store that keeps the keys of earlier runs shows them only after the first runs that write.
constexpr std::uint32_t kProbesOfOwnedStore = 4;
constexpr std::size_t kUnremovedKeysMax = 500;
constexpr const char* kLeavesKeys =
    "the store is shared and its table has no delete, so the test stops before it leaves more keys "
    "in it. List delete, or declare the store disposable if the test may destroy all its data";
constexpr const char* kNoRoomForPrefix =
    "the store refuses keys of 9 bytes, so the test cannot keep its keys apart from yours by a "
    "prefix. Declare the store disposable if the test may destroy all its data";
constexpr const char* kShareData = "the stores that the adapter makes share their data";

// The probes of two jobs could open one file of the user's at once, and erase each other's marks.
// A probe that hangs is not waited for, so that the watchdog does not end the other jobs.
std::unique_lock<std::timed_mutex> take_turn_to_probe() {
  constexpr std::chrono::seconds kPatience{30};
  static std::timed_mutex turn;
  return {turn, kPatience};
}

/// Whether the result of `verb` does not say which keys it covers.
bool is_keyless(ApiVerb verb) {
  return verb == ApiVerb::kSize || verb == ApiVerb::kCount || verb == ApiVerb::kValues;
}

/// The prefix of a run in a store that may be the user's. The id of a run in a folder or a
/// simulation is so short that keys of the user could begin with it.
std::string long_prefix(const std::string& id) {
  constexpr std::string_view kFiller = "-causalcheck-7c1e94b2d5f30a8";  // as long as other ids
  return (id + std::string(kFiller)).substr(0, std::max(id.size(), kFiller.size())) + 'm';
}

/// For a store that refuses keys with the long one. Unlike a hash, it does not begin with hex
/// digits.
std::string short_prefix(const std::string& id) { return "zq" + hex_hash(id).substr(0, 6); }

const std::string& unique_id_of(const RunInfo& run) {
  return run.unique_id.empty() ? run.id : run.unique_id;
}

bool has_choices(const RunInfo& run) {
  return run.api_options &&
         std::ranges::any_of(*run.api_options, [](const auto& one) { return one.second != 0; });
}

}  // namespace

StoreGuard::StoreGuard(const TableOffer& offer)
    : is_declared_(offer.is_disposable || offer.is_in_folder || is_disposable_by_flag()),
      is_in_folder_(offer.is_in_folder),
      has_nodes_(offer.network.has_value()),
      is_apart_(offer.is_apart.value_or(offer.is_disposable || is_disposable_by_flag())),
      is_reused_(is_declared_ && !is_in_folder_ && !is_apart_) {}

void StoreGuard::declare_cluster(std::string veto) {
  is_declared_ = true;
  is_ours_ = is_reused_ = veto.empty();
  veto_of_cluster_ = std::move(veto);
  by_options_.clear();
  known_ = nullptr;
}

StoreGuard::Known& StoreGuard::known_for(const RunInfo& run) {
  return by_options_[run.api_options.value_or(std::map<std::string, std::uint32_t>())];
}

// All runs in a folder or a simulation have one id. Stores that share their data need more.
const std::string& StoreGuard::id_of(const RunInfo& run) const {
  return is_apart() ? run.id : unique_id_of(run);
}

Result<void> StoreGuard::open_store(const RunInfo& run, const Open& open, const SendCalls& send) {
  if (std::exchange(writing_run_, unique_id_of(run)) != unique_id_of(run)) begin_run();
  Known* const known = &known_for(run);
  if (known == known_ && id_of(run) == run_id_) {
    const Result<Datum> opened = open(access_.is_owned ? "" : prefix_);
    return opened.has_error() ? Result<void>(opened.error()) : Result<void>();
  }
  known_ = known;
  run_id_.clear();
  strayed_.clear();
  is_spent_ = false;
  decide(run);
  bool is_open = false;
  if (needs_probe(run)) {
    const std::string first = is_in_folder_ ? prefix_ : long_prefix(run.id);
    const auto open_for_probe = [&] { return open_with(open, first); };
    if (const Result<void> opened = open_for_probe(); !opened) return opened;
    if (const Result<void> probed = probe(send); !probed) return probed;
    // With the default options, the probes of later runs see what a store that counts keys keeps.
    if (!is_in_folder_ && (has_choices(run) || !known_->foreign.covers_keys)) {
      if (const Result<void> probed = probe_sharing(run, open_for_probe, send); !probed)
        return probed;
    }
    decide(run);
    if (const Result<void> probed = probe_prefix(run, send); !probed) return probed;
    // A second store in the same folder would not be a new one.
    is_open = is_in_folder_ && prefix_ == first && !access_.offer.connects;
  }
  if (known_->prefix_room == PrefixRoom::kNone) throw AdapterMisuse(kNoRoomForPrefix);
  // A library moves its clock only if it is given no prefix.
  if (const auto opened =
          is_open ? Result<void>() : open_with(open, access_.is_owned ? "" : prefix_);
      !opened) {
    return opened;
  }
  StoreAccess told = access_;
  told.offer.json = scrubbed_offer_;
  offer_of_run_ = told.recorded();
  run_id_ = id_of(run);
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

bool StoreGuard::needs_probe(const RunInfo& run) {
  if (has_nodes_) return false;  // each run starts new ones
  if (known_->probes == 0) return true;
  if (is_ours_ && !is_in_folder_)
    return reaches_other_runs(access_.offer) && !std::exchange(known_->has_probe_failed, false);
  if (!access_.is_owned || is_in_folder_ || known_->has_probe_failed) return false;
  const bool has_defaults = !run.api_options || run.api_options->empty();
  return !is_declared_ || is_reused_ || (has_defaults && known_->probes < kProbesOfOwnedStore);
}

// Until its first probes are over, a store that seemed new may turn out to keep its data.
bool StoreGuard::may_be_reused() const {
  return is_reused_ || (is_declared_ && !is_in_folder_ && known_ == &by_options_.begin()->second &&
                        known_->probes < kProbesOfOwnedStore);
}

Result<void> StoreGuard::probe(const SendCalls& send) {
  const bool is_first = known_->probes == 0;
  const bool may_remove = may_be_reused();
  const ForeignData& found = known_->foreign;
  ++known_->probes;
  bool has_removed = is_reused_ && !known_->left.is_empty();
  Result<void> looked = is_reused_ ? look_after_removal(send) : look(send);
  if (looked.has_value() && may_remove && !found.sign.empty()) {
    if (is_ours_ || (is_first && is_reused_ && !found.exceeds_probe_key))
      known_->left.note_unknown_keys();
    if (!known_->left.is_empty() && (found.covers_keys || found.covers_queue)) {
      is_reused_ = has_removed = true;
      looked = look_after_removal(send);
    }
  }
  if (looked.has_value() && has_removed && found.is_certain && !is_ours_ &&
      !access_.removal_of("") && access_.call_of(ApiVerb::kClear)) {
    // A veto would stop calling the verb that is broken.
    known_->left.note_unknown_keys();
    throw AdapterMisuse("clear() did not empty the store that the runs share: " +
                        std::exchange(known_->foreign.sign, {}));
  }
  known_->has_probe_failed = looked.has_error();
  is_spent_ = is_ours_ && known_->was_empty && !found.sign.empty();
  known_->was_empty = known_->was_empty || (looked.has_value() && found.sign.empty());
  known_->had_data = !found.sign.empty();
  // The runs make the same calls, and report their errors.
  return looked.has_error() && looked.error().code != ErrorCode::kRejected ? looked
                                                                           : Result<void>();
}

// The adapter has compared two stores only with the default options, and while both were open.
// Another choice may open a file or a server that outlives its store, and a store may write its
// data only when it is closed.
Result<void> StoreGuard::probe_sharing(const RunInfo& run,
                                       const std::function<Result<void>()>& open_another,
                                       const SendCalls& send) {
  if (std::exchange(known_->is_sharing_probed, true) || !is_apart() || is_ours_) return {};
  const Result<bool> is_carried = carries_mark(run, open_another, send);
  if (is_carried.has_error()) return is_carried.error();
  known_->shares_data = *is_carried;
  return {};
}

Result<void> StoreGuard::probe_prefix(const RunInfo& run, const SendCalls& send) {
  if (prefix_.empty() || is_in_folder_ || known_->prefix_room || known_->has_probe_failed ||
      access_.is_owned || access_.offer.contract.has_number_keys) {
    return {};
  }
  known_->prefix_room = PrefixRoom::kLong;
  const std::string& id = unique_id_of(run);
  const Result<PrefixRoom> room =
      find_prefix_room(long_prefix(id), short_prefix(id), access_, send);
  // The runs make the same calls, and report their errors.
  if (room.has_error())
    return room.error().code == ErrorCode::kRejected ? Result<void>() : room.error();
  known_->prefix_room = *room;
  decide(run);
  return {};
}

// Whether a mark in the open store shows in the next one.
Result<bool> StoreGuard::carries_mark(const RunInfo& run,
                                      const std::function<Result<void>()>& open_another,
                                      const SendCalls& send) {
  const bool may_write = is_declared_ || !access_.offer.contract.has_number_keys;
  if (!may_write || known_->has_probe_failed) return false;
  // The runs make the same calls, and report their errors.
  const auto unless_refused = [](const Error& error) {
    return error.code == ErrorCode::kRejected ? Result<bool>(false) : Result<bool>(error);
  };
  const Result<Datum> mark = leave_mark(unique_id_of(run), access_, send);
  if (mark.has_error()) return unless_refused(mark.error());
  if (mark->is_null()) return false;
  if (const Result<void> opened = open_another(); !opened) return opened.error();
  const Result<bool> is_shown = take_mark(*mark, access_, send);
  return is_shown.has_error() ? unless_refused(is_shown.error()) : is_shown;
}

// A call that fails here fails again in the run, which reports it. An open may not, if another
// program has only held the store's lock for a while.
Result<void> StoreGuard::probe_folder(const RunInfo& run, const OpenInNewFolder& open,
                                      const std::function<void()>& close, const SendCalls& send) {
  Known& known = known_for(run);
  if (!is_in_folder_ || known.is_sharing_probed) return {};
  std::unique_lock<std::timed_mutex> turn;
  if (!is_apart_ || has_choices(run)) turn = take_turn_to_probe();
  Result<void> opened;
  const auto open_another = [&] { return opened = open(false); };
  const auto open_in_new_process = [&] { return opened = open(true); };
  // Data in a global variable are shared too, but they end with their process.
  if (open_another() && probe_sharing(run, open_another, send) && !is_apart()) {
    const Result<bool> is_carried = carries_mark(run, open_in_new_process, send);
    keeps_data_elsewhere_ |= is_carried.has_value() && *is_carried;
  }
  close();
  known.is_sharing_probed = opened.has_value() || known.has_probe_failed;
  // A saved plan was made in a store that had been looked into, so the run's own store is too.
  if (!known.has_probe_failed) known.probes = 0;
  run_id_.clear();
  return known.is_sharing_probed ? Result<void>() : opened;
}

Result<void> StoreGuard::look_after_removal(const SendCalls& send) {
  using Milliseconds = std::chrono::duration<double, std::milli>;
  constexpr double kLagMsLeast = 1000;
  constexpr int kLooksMax = 20;
  const bool may_lag = may_show_writes_late(access_.offer) && (is_ours_ || known_->was_empty);
  if (Result<void> removed = known_->left.remove(access_, send); !removed) return removed;
  for (int looks = 1;; ++looks) {
    Result<void> looked = look(send);
    if (!looked || known_->foreign.sign.empty() || !may_lag || looks == kLooksMax) return looked;
    std::this_thread::sleep_for(Milliseconds(std::max(kLagMsLeast, access_.offer.contract.lag_ms)) /
                                kLooksMax);
  }
}

Result<void> StoreGuard::look(const SendCalls& send) {
  std::set<Datum> spaces;
  for (const Datum& space : spaces_of_runs(access_.offer)) spaces.insert(space);
  std::set<Datum> keys;
  if (access_.is_owned) {
    const Pools pools = pools_for(access_.offer);
    keys.insert(pools.families.front().keys.begin(), pools.families.front().keys.end());
  }
  const Result<ForeignData> found =
      look_for_data(access_, {spaces.begin(), spaces.end()}, {keys.begin(), keys.end()}, send);
  if (found.has_error()) return found.error();
  known_->foreign = *found;
  return {};
}

std::string StoreGuard::objection() const {
  const ForeignData& foreign = known_->foreign;
  if (is_ours_ || !veto_of_cluster_.empty()) return veto_of_cluster_;
  if (!is_reused_)
    return is_apart() || (is_apart_ && !foreign.sign.empty()) ? foreign.sign : kShareData;
  if (known_->probes == 0 || !foreign.sign.empty()) return foreign.sign;
  const auto is_covered = [&](const Invocation& method) {
    const ApiVerbRow& row = row_of(method.verb);
    if (method.verb == ApiVerb::kOperation || row.is_on_log()) return false;
    return !row.writes ||
           (row.reach == ApiReach::kQueue ? foreign.covers_queue : foreign.covers_keys);
  };
  return !known_->has_probe_failed && std::ranges::all_of(methods_in(access_.offer), is_covered)
             ? ""
             : kShareData + std::string(", and no verb shows that they are empty");
}

void StoreGuard::decide(const RunInfo& run) {
  const ForeignData& foreign = known_->foreign;
  const std::string why_not = objection();
  access_.is_owned = is_declared_ && why_not.empty();
  access_.is_alone = (is_apart() || access_.is_owned) && !foreign.is_certain;
  access_.is_crowded = foreign.is_large || (!is_apart() && known_->has_probe_failed);
  access_.veto = is_declared_ ? why_not : "";
  const bool meets_late_writes = is_reused_ && !access_.offer.contract.has_number_keys &&
                                 (is_ours_ || may_show_writes_late(access_.offer));
  choose_prefix(run);
  if (access_.is_owned && !meets_late_writes) prefix_.clear();
}

void StoreGuard::choose_prefix(const RunInfo& run) {
  // The keys of a cluster that we own are ours, and its probes have short ids.
  prefix_ = is_ours_ ? run.id + 'm' : long_prefix(id_of(run));
  if (known_->prefix_room == PrefixRoom::kShort) prefix_ = short_prefix(id_of(run));
}

Invocation StoreGuard::as_sent(const Invocation& recorded) const {
  const std::optional<Invocation> resolved = results_.resolved(secrets_.revealed(recorded));
  // Every adapter skips the closing of no handle.
  if (!resolved) return {ApiVerb::kClose};
  Invocation call = *resolved;
  if (prefix_.empty()) return call;
  if (access_.obstacle_to(call) != nullptr) return {ApiVerb::kClose};
  call = with_all_keys(call, access_.offer,
                       [this](const Datum& key) { return Datum(prefix_ + key.text()); });
  // Open ranges stay open while they show no foreign rows. A transaction could not be skipped.
  if (access_.is_alone && !is_reused_ && call.verb != ApiVerb::kTransact) return call;
  return with_closed_ranges(call, prefix_, access_.offer.contract.ranges);
}

Datum StoreGuard::as_recorded(const Datum& result) const {
  return secrets_.scrubbed(with_replaced(result, prefix_, ""));
}

Result<std::size_t> StoreGuard::make_calls(std::span<ApiCall> calls, const SendCalls& send) {
  calls = calls_without_dependency(calls);
  std::unique_lock lock(mutex_);
  for (const ApiCall& call : calls) secrets_.note_arguments(call.invocation);
  // An owned store mostly gets the calls as they are. Otherwise their recorded forms wait here.
  std::vector<Invocation> recorded;
  std::vector<ApiCall*> withheld;
  if (!prefix_.empty() || secrets_.may_reveal() ||
      std::ranges::any_of(calls, &Invocation::uses_results, &ApiCall::invocation)) {
    for (ApiCall& call : calls) {
      recorded.push_back(std::exchange(call.invocation, as_sent(call.invocation)));
      if (has_room_for(call.invocation)) continue;
      call.invocation = {ApiVerb::kClose};
      withheld.push_back(&call);
    }
  }
  if (known_ != nullptr && (!access_.is_owned || may_be_reused())) {
    for (const ApiCall& call : calls) known_->left.note_call(call, access_.offer, prefix_);
  }
  lock.unlock();
  Result<std::size_t> made = send_or_drain(calls, access_.offer, send);
  lock.lock();
  for (const ApiCall& call : calls.first(made ? *made : calls.size())) {
    if (is_reused_ && row_of(call.invocation.verb).writes && call.reply.is_unknown())
      note_unanswered(call.invocation);
  }
  for (std::size_t i = 0; i < recorded.size(); ++i) calls[i].invocation = std::move(recorded[i]);
  for (ApiCall* const call : withheld) call->reply = {ApiReply::Status::kSkipped};
  if (made.has_error()) return made;
  calls = calls.first(*made);
  for (ApiCall& call : calls) {
    results_.note(call);
    if (!prefix_.empty()) keep_own_part(call);
    secrets_.scrub_reply(call);
  }
  // A cluster that could not be emptied is owned, but its counts include other keys.
  const bool are_counts_in_doubt =
      access_.is_owned ? !access_.is_alone || may_get_late_keys_ : access_.is_alone;
  lock.unlock();
  if (!are_counts_in_doubt) return made;
  if (const Result<void> verified = verify_counts(calls, send); !verified) return verified.error();
  return made;
}

void StoreGuard::begin_run() {
  results_ = {};
  const std::size_t written = std::exchange(written_, {}).size();
  if (written > 0 && !is_apart() && !access_.removal_of("")) unremoved_keys_ += written;
  if (unremoved_keys_ > kUnremovedKeysMax) throw AdapterMisuse(kLeavesKeys);
}

// The generator keeps to the limit by itself, but a saved plan may come from a disposable store.
bool StoreGuard::has_room_for(const Invocation& sent) {
  if (access_.is_owned || !row_of(sent.verb).writes) return true;
  std::set<std::pair<Datum, Datum>> added;
  static_cast<void>(with_all_keys(sent, access_.offer, [&](const Datum& key) {
    std::pair place(sent.on.is_text() ? sent.on : Datum(), key);
    if (!written_.contains(place)) added.insert(std::move(place));
    return key;
  }));
  if (written_.size() + added.size() > kSharedKeysMax) return false;
  written_.merge(added);
  return true;
}

// A write that stays within its run's prefix can only change the counts of later runs.
void StoreGuard::note_unanswered(const Invocation& write) {
  const ContractTerms& contract = access_.offer.contract;
  const bool leaves_prefix = write.verb == ApiVerb::kClear || write.verb == ApiVerb::kOperation ||
                             row_of(write.verb).reach == ApiReach::kQueue ||
                             (write.verb == ApiVerb::kDeleteRange && !contract.ranges.is_null());
  const bool counts = std::ranges::any_of(methods_in(access_.offer), is_keyless, &Invocation::verb);
  if (!is_ours_ || prefix_.empty() || leaves_prefix || contract.capacity ||
      (counts && !access_.listing())) {
    return known_->left.note_unanswered_write();
  }
  may_get_late_keys_ = true;
}

void StoreGuard::keep_own_part(ApiCall& call) {
  const Invocation& made = call.invocation;
  if (made.verb == ApiVerb::kBegin) transaction_ = Datum::of_number(made.handle);
  if (ends_transaction(made.verb)) transaction_ = {};
  if (made.verb == ApiVerb::kSeek) strayed_.erase(made.on);
  if (drop_foreign_rows(call, prefix_)) {
    if (!access_.is_owned) {  // there they are late writes of earlier runs
      known_->foreign.sign = "it has shown keys of others";
      known_->foreign.is_certain = true;
    }
    known_->foreign.is_certain = known_->foreign.is_certain || may_get_late_keys_;
    if (moves_cursor(made.verb)) strayed_.insert(made.on);
  }
  // Such an error may come from a foreign row that the adapter cannot decode, and may quote it.
  const bool may_be_of_others = call.reply.status == ApiReply::Status::kThrew &&
                                row_of(made.verb).reach == ApiReach::kStore &&
                                (!access_.is_alone || known_->foreign.is_certain);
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
  ApiReply unverified{ApiReply::Status::kSkipped};
  for (const auto& [client, space] : places) {
    if (!listing || !is_verified) break;
    listing->on = space;
    Result<std::vector<ApiCall>> listed = send_all({*listing}, send, client);
    if (listed.has_error() && listed.error().code != ErrorCode::kRejected) return listed.error();
    is_verified = listed.has_value() && listed->front().reply.is_ok();
    const std::lock_guard lock(mutex_);
    if (is_verified) keep_own_part(listed->front());
    // In a cluster, a fault has come between the two calls.
    if (!is_verified && is_ours_ && listed.has_value()) {
      secrets_.scrub_reply(listed->front());
      unverified = listed->front().reply;
    }
  }
  const std::lock_guard lock(mutex_);
  if (is_verified && !known_->foreign.is_certain) return {};
  for (ApiCall& call : calls) {
    if (counts(call)) call.reply = unverified;
  }
  return {};
}

Result<void> StoreGuard::remove_keys(const SendCalls& send) {
  if (!has_keys()) return {};
  is_spent_ = needs_new_store();
  return known_->left.remove(access_, send);
}

Result<void> StoreGuard::empty_store(const SendCalls& send) {
  is_spent_ = needs_new_store();
  const ForeignData before = known_->foreign;
  Result<void> emptied = look_after_removal(send);
  // Only what a new store still shows is a reason for a veto.
  is_spent_ = !std::exchange(known_->foreign, before).sign.empty() || !emptied || is_spent_;
  return emptied;
}

void StoreGuard::note_cascade() {
  Known& known = by_options_[{}];
  if (known.was_empty && known.foreign.sign.empty()) known.left.note_unknown_keys();
}

bool StoreGuard::needs_new_store() const {
  return is_reused_ && access_.is_owned && (is_spent_ || known_->left.may_outlast_removal(access_));
}

}  // namespace causalcheck
