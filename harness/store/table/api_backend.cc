// A backend for a store in this process: make_api_backend of harness/api_store.h.
#include "harness/store/table/api_backend.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <utility>
#include <vector>

#include "checker/model/table_offer.h"
#include "harness/run/record/call_session.h"
#include "harness/store/call_breakpoint.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/store/nodes/node_network.h"
#include "harness/store/offers_api.h"
#include "harness/store/output_marks.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/point_channel.h"
#include "harness/store/s3_client.h"
#include "harness/store/table/open_store.h"
#include "harness/store/table/plain_store.h"
#include "harness/store/table/reference_model.h"
#include "harness/store/table/user_code.h"
#include "harness/support/files/store_lock.h"
#include "harness/workload/table/foreign_data.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/pools.h"
#include "harness/workload/table/revisions.h"
#include "harness/workload/table/store_guard.h"

namespace causalcheck {
namespace {

/// Whether a second store does not see a key of the first.
bool are_stores_apart(const MakeApiTable& make, const TableOffer& offer, bool is_declared) {
  const bool has_numbers = offer.contract.has_number_keys;
  if (has_numbers && !is_declared) return true;  // no number is safe to write
  const auto now = std::chrono::steady_clock::now().time_since_epoch().count();
  const Datum key =
      has_numbers ? Datum::of_number(kProbeNumber) : Datum("causalcheck" + std::to_string(now));
  const Datum value = plain_value(offer.contract.values, 1);
  const Invocation get{ApiVerb::kGet, {}, Datum::of_list({key})};
  const Invocation put{ApiVerb::kPut, {}, Datum::of_list({key, value})};
  note_unreported(OpenApiStore(make, {}).call(put));
  // A store that has kept the key is never opened twice at once, which could damage its files.
  OpenApiStore one(make, {});
  bool are_apart = one.call(get).result != value;
  if (are_apart) {
    note_unreported(one.call(put));
    try {
      are_apart = OpenApiStore(make, {}).call(get).result != value;
    } catch (...) {
      are_apart = false;  // two stores that cannot be open at once share a file or a port
    }
  }
  if (const auto removal = StoreAccess::recorded_in(offer).removal_of(key)) {
    static_cast<void>(one.call(*removal));
  }
  return are_apart;
}

/// Errors: why the stores of `make` cannot be tested.
Attempt<Datum> offer_of_tables(const MakeApiTable& make, bool is_in_folder) {
  const Datum offer = with_scrubbed_options(OpenApiStore(make, {}).offer());
  if (const Attempt<void> valid = validate_offer(offer); !valid) return valid.error();
  const TableOffer said(offer);
  if (said.network) return offer;
  const Datum yes = Datum::of_boolean(true);
  if (is_in_folder) return offer.with("probes", yes).with("apart", yes).with("owned", yes);
  const bool is_declared = said.is_disposable || is_disposable_by_flag();
  std::optional<StoreLock> turn;
  if (is_declared) turn.emplace(StoreLock::Mode::kProbe, std::chrono::seconds(10));
  const bool are_apart = are_stores_apart(make, said, is_declared);
  return offer.with("apart", Datum::of_boolean(are_apart))
      .with("owned", Datum::of_boolean(are_apart && is_declared));
}

class ApiBackend : public Backend, public OffersApi, public PrefixesKeys, public ProbesStores {
 public:
  /// A null `offer` is found out when it is needed. Without `folder` each store gets a new one.
  ApiBackend(MakeApiTable make, Datum offer, const ServedTable& served, std::string folder = {})
      : make_(std::move(make)),
        served_(served),
        folder_(std::move(folder)),
        offer_(std::move(offer)) {
    GuaranteeSet claims = served.claims;
    claims.insert(Guarantee::kReadYourWrites);
    claims.insert(Guarantee::kMonotonicReads);
    declared_.promises = {.claims = claims, .keeps = Keeps::kLatest};
    declared_.promises.deletes = Deletes::kLeaveNothing;
    declared_.promises.offers = all_judged(declared_.promises);
    declared_.execution = Execution::kThreads;
    const TableOffer given(offer_);
    declared_.starts_afresh = given.is_apart != false;
    if (served.lag_max > Time::zero()) declared_.lag_max = served.lag_max;
    if (!offer_.is_null()) guard_.emplace(given);
  }
  ~ApiBackend() override { end_run(); }
  ApiBackend(const ApiBackend&) = delete;
  ApiBackend& operator=(const ApiBackend&) = delete;

  [[nodiscard]] BackendDeclaration declare() const override {
    BackendDeclaration declared = declared_;
    // Until the offer is known, asking for it would open a store.
    if (!offer_.is_null() && offer_of(this).has_revisions) declared.promises.slots = Slots::kSparse;
    return declared;
  }
  [[nodiscard]] const Datum& api_offer() const override {
    if (!offer_.is_null() || served_.is_offer_known) return offer_;
    try {
      const Attempt<Datum> offer = offer_of_tables(make_, true);
      if (!offer) throw AdapterMisuse(offer.error().text);
      return offer_ = as_served(*offer);
    } catch (const TestSkipped&) {
      throw;
    } catch (...) {
      throw AdapterMisuse(describe_setup_exception());
    }
  }
  [[nodiscard]] const Datum& api_offer_of_run() const override { return offer_of_run_; }
  [[nodiscard]] bool makes_separate_stores() const override {
    const TableOffer offer = offer_of(this);
    return are_stores_apart(make_, offer,
                            !folder_.empty() || offer.is_disposable || is_disposable_by_flag());
  }
  [[nodiscard]] std::string key_prefix() const override {
    return plain_ ? plain_->key_prefix() : "";
  }

  [[nodiscard]] PointChannel* points() override { return &channel_; }
  [[nodiscard]] bool needs_exclusive_runs() const override {
    return guard_ && guard_->needs_exclusive_runs();
  }
  void finish_run() override {
    if (needs_exclusive_runs() || is_client_of_s3_endpoint()) end_run();
  }

  [[nodiscard]] Result<void> reset(const RunInfo& run) override {
    end_run();
    if (run.api_options && guard_) {
      const auto open_new = [&](const std::string&) { return open_store(run).offer(); };
      Result<void> opened = guard_->open_store(run, open_new, send_);
      offer_of_run_ = guard_->offer_of_run();
      return opened;
    }
    open_store(run);
    if (run.api_options) {
      offer_of_run_ = as_served(store_->offer());
      return {};
    }
    if (!takes_cascade(store_->table())) {
      return Error(ErrorCode::kRejected, "it runs only scripts of its API");
    }
    if (guard_) guard_->note_cascade();
    plain_ = std::make_unique<KeyValueBackend>(plain_store_of(*store_, folder_.empty()),
                                               KeyValueOptions{Execution::kThreads});
    return plain_->reset(run);
  }

  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override {
    if (plain_) return plain_->open(client, runtime, resume);
    if (!store_) return not_open();
    return std::unique_ptr<Session>(std::make_unique<ApiSession>(*this, client.id));
  }

  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override {
    if (plain_) return plain_->drain(topic, node, runtime);
    return Error(ErrorCode::kRejected, "a script of the whole API has no final read");
  }

  [[nodiscard]] Result<std::size_t> make_calls(std::span<ApiCall> calls) override {
    if (!store_) return not_open();
    if (guard_ && output_is_marked) {
      calls = calls_of_one_mark(calls);
      for (const ApiCall& call : calls) write_mark(mark_of_call(call));
    }
    if (call_breakpoint.is_set()) calls = calls_of_one_mark(calls);
    if (call_breakpoint.is_hit_by(calls)) std::raise(SIGTRAP);
    return guard_ ? guard_->make_calls(calls, send_) : send(calls);
  }

  [[nodiscard]] Result<void> run_network(const std::vector<NetworkStep>& steps,
                                         NetworkReport& report) override {
    if (!store_ || store_->network() == nullptr) return not_open();
    if (call_breakpoint.is_hit_by(steps)) std::raise(SIGTRAP);
    points_->enter();
    store_->network()->perform(steps, report);
    channel_.add_reports(points_->take_reports());
    return {};
  }

  [[nodiscard]] Result<Datum> step_model(double state, std::span<const ApiCall> calls,
                                         const Datum& choices) override {
    if (!store_) return not_open();
    if (!store_->table().reference)
      return Error(ErrorCode::kRejected, "the table has no reference");
    std::vector<Invocation> sent;
    for (const ApiCall& call : calls)
      sent.push_back(guard_ ? guard_->as_sent(call.invocation) : call.invocation);
    const Datum steps = reference_.steps(*store_, state == 0, sent, choices);
    return guard_ ? guard_->as_recorded(steps) : steps;
  }

 private:
  static Error not_open() { return Error(ErrorCode::kUnavailable, "the store is not open"); }

  [[nodiscard]] Datum as_served(const Datum& offer) const {
    if (is_client_of_s3_endpoint()) return offer.with("s3", Datum::of_boolean(true));
    return served_.is_in_folder ? offer : offer.with("in_memory", Datum::of_boolean(true));
  }

  OpenApiStore& open_store(const RunInfo& run) {
    store_.reset();
    points_->begin_run();
    if (output_is_marked) write_mark(kMarkOfOpen);
    store_ = std::make_unique<OpenApiStore>(
        make_, run.api_options.value_or(std::map<std::string, std::uint32_t>()), folder_, run,
        points_);
    if (output_is_marked) write_mark(kMarkOfOther);
    return *store_;
  }

  // A call in this process always has an answer, so the removal has no error to report.
  void end_run() {
    if (output_is_marked) write_mark(kMarkOfOther);
    channel_.post(kDisarmOrder);
    points_->disarm();
    if (guard_ && store_ && !plain_) static_cast<void>(guard_->remove_keys(send_));
    reference_.close();
    plain_.reset();
    store_.reset();
  }

  Result<std::size_t> send(std::span<ApiCall> calls) {
    points_->enter();
    {
      const std::lock_guard in_order(ordering_);
      points_->apply(channel_.take_orders(armed_in_));
    }
    const std::size_t made = call_store(calls);
    channel_.add_reports(points_->take_reports());
    return made;
  }

  std::size_t call_store(std::span<ApiCall> calls) {
    if (!calls.empty() && calls.front().is_in_burst) {
      store_->burst(calls);
      return calls.size();
    }
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    std::size_t made = 0;
    for (ApiCall& call : calls) {
      call.reply = store_->call(call.invocation, call.client);
      if (guard_ && guard_->offer().has_revisions) take_revisions(call);
      call.end = 2 * ++made;
      call.start = call.end - 1;
      if (std::chrono::steady_clock::now() > until) break;
    }
    return made;
  }

  class ApiSession final : public CallSession {
   public:
    ApiSession(OffersApi& api, ClientId client) : api_(api), client_(client) {}
    [[nodiscard]] Result<Reply> perform(const Call& call, Time) override {
      if (call.invocation == nullptr)
        return Error(ErrorCode::kUnavailable, "not a call of its API");
      ApiCall made{*call.invocation, {}, client_, 1, 2};
      if (const auto sent = api_.make_calls({&made, 1}); sent.has_error()) return sent.error();
      return Reply{.invoked = std::make_shared<ApiReply>(std::move(made.reply))};
    }

   private:
    [[nodiscard]] Offer offer() const override { return {}; }
    OffersApi& api_;
    const ClientId client_;
  };

  const MakeApiTable make_;
  const ServedTable served_;
  const std::string folder_;
  mutable Datum offer_;
  BackendDeclaration declared_{};
  Datum offer_of_run_{};
  std::optional<StoreGuard> guard_{};  // that of a store in a folder is in the parent process
  const SendCalls send_ = [this](std::span<ApiCall> calls) { return send(calls); };
  PointChannel channel_{};
  QuietMutex ordering_{};
  std::uint64_t armed_in_ = 0;
  const std::shared_ptr<StorePoints> points_ = StorePoints::make();
  std::unique_ptr<OpenApiStore> store_{};
  std::unique_ptr<KeyValueBackend> plain_{};  // in a run without the whole API
  ReferenceModel reference_{};
};

class ApiBackendWithLogs final : public ApiBackend, public OwnsServers {
 public:
  ApiBackendWithLogs(MakeApiTable make, Datum offer, const ServedTable& served)
      : ApiBackend(std::move(make), std::move(offer), served), logs_(served.logs) {}
  [[nodiscard]] std::vector<ServerLog> server_logs() const override { return logs_(); }

 private:
  const std::function<std::vector<ServerLog>()> logs_;
};

}  // namespace

Result<std::unique_ptr<Backend>> make_api_backend(MakeApiTable make, GuaranteeSet claims) {
  return api_backend_here(std::move(make), {claims});
}

Result<std::unique_ptr<Backend>> api_backend_here(MakeApiTable make, const ServedTable& served) {
  const Attempt<Datum> offer = offer_of_tables(make, false);
  if (!offer) return Error(ErrorCode::kRejected, offer.error().text);
  const Datum here = offer->with("in_memory", Datum::of_boolean(true));
  if (served.logs) {
    return std::unique_ptr<Backend>(
        std::make_unique<ApiBackendWithLogs>(std::move(make), here, served));
  }
  return std::unique_ptr<Backend>(std::make_unique<ApiBackend>(std::move(make), here, served));
}

std::unique_ptr<Backend> api_backend_in(std::string folder, MakeApiTable make,
                                        const ServedTable& served) {
  return std::make_unique<ApiBackend>(std::move(make), Datum(), served, std::move(folder));
}

}  // namespace causalcheck
