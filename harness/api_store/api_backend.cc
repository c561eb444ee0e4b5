// A backend for a store in this process: make_api_backend of harness/api_store.h.
#include <algorithm>
#include <utility>
#include <vector>

#include "harness/api/offer.h"
#include "harness/api/pools.h"
#include "harness/api_store/open_store.h"
#include "harness/offers_api.h"
#include "harness/record/call_session.h"

namespace causalcheck {
namespace {

/// Whether a new store is empty, and does not share its data with another one.
bool makes_own_stores(const OpenApiStore::Make& make, const Datum& contract) {
  OpenApiStore one(make, {});
  const auto result = [](OpenApiStore& store, ApiVerb verb, std::vector<Datum> arguments) {
    return store.call({verb, {}, Datum::of_list(std::move(arguments))}).result;
  };
  const bool has_keys = result(one, ApiVerb::kSize, {}).number() > 0 ||
                        !result(one, ApiVerb::kKeys, {}).items().empty() ||
                        !result(one, ApiVerb::kEntries, {}).items().empty() ||
                        !result(one, ApiVerb::kScan, {Datum::of_object({})}).items().empty();
  const Datum key =
      contract["keys"] == "number" ? Datum::of_number(914'237'061) : "causalcheckprobe";
  const Datum value = plain_value(contract, 1);
  if (has_keys || result(one, ApiVerb::kGet, {key}) == value) return false;
  static_cast<void>(result(one, ApiVerb::kPut, {key, value}));
  OpenApiStore other(make, {});
  const bool is_shared = result(other, ApiVerb::kGet, {key}) == value;
  static_cast<void>(result(one, ApiVerb::kDelete, {key}));
  return !is_shared;
}

class ApiBackend final : public Backend, public OffersApi {
 public:
  ApiBackend(OpenApiStore::Make make, Datum offer, GuaranteeSet claims)
      : make_(std::move(make)), offer_(std::move(offer)) {
    claims.insert(Guarantee::kReadYourWrites);
    claims.insert(Guarantee::kMonotonicReads);
    declared_.promises = {.claims = claims, .keeps = Keeps::kLatest};
    declared_.promises.offers = all_judged(declared_.promises);
    declared_.execution = Execution::kThreads;
    declared_.starts_afresh = true;
  }

  [[nodiscard]] BackendDeclaration declare() const override { return declared_; }
  [[nodiscard]] const Datum& api_offer() const override { return offer_; }
  [[nodiscard]] const Datum& api_offer_of_run() const override { return offer_of_run_; }

  [[nodiscard]] Result<void> reset(const RunInfo& run) override {
    store_.reset();
    states_.assign(1, {});
    if (!run.api_options) return Error(ErrorCode::kRejected, "it runs only scripts of its API");
    store_ = std::make_unique<OpenApiStore>(make_, *run.api_options);
    offer_of_run_ = store_->offer().with("owned", Datum::of_boolean(true));
    return {};
  }

  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo&, Runtime&,
                                                      const ResumeToken*) override {
    return std::unique_ptr<Session>(std::make_unique<ApiSession>(*store_));
  }

  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view, std::string_view,
                                                 Runtime&) override {
    return Error(ErrorCode::kRejected, "a script of the whole API has no final read");
  }

  [[nodiscard]] Result<std::size_t> make_calls(std::span<ApiCall> calls) override {
    Position position = 0;
    for (ApiCall& call : calls) {
      call.start = ++position;
      call.reply = store_->call(call.invocation);
      call.end = ++position;
    }
    return calls.size();
  }

  // A state is the list of the calls that lead to it.
  [[nodiscard]] Result<Datum> step_model(double state, std::span<const ApiCall> calls) override {
    if (!store_->table().reference)
      return Error(ErrorCode::kRejected, "the table has no reference");
    const ApiTable model = store_->table().reference();
    const auto apply = [&model](const Invocation& call) {
      const auto* const function = function_for(model, call);
      if (function == nullptr) throw AdapterMisuse("the reference has no " + call.method());
      return (*function)(call.arguments.items());
    };
    auto at = static_cast<std::size_t>(state);
    std::vector<std::size_t> path;
    for (std::size_t step = at; step != 0; step = states_[step].first) path.push_back(step);
    std::for_each(path.rbegin(), path.rend(),
                  [&](std::size_t step) { apply(states_[step].second); });
    std::vector<Datum> steps;
    for (const ApiCall& call : calls) {
      states_.emplace_back(std::exchange(at, states_.size()), call.invocation);
      steps.push_back(
          Datum::of_list({Datum::of_number(static_cast<double>(at)), apply(call.invocation)}));
    }
    return Datum::of_list(std::move(steps));
  }

 private:
  class ApiSession final : public CallSession {
   public:
    explicit ApiSession(OpenApiStore& store) : store_(store) {}
    [[nodiscard]] Result<Reply> perform(const Call& call, Time) override {
      if (call.invocation == nullptr)
        return Error(ErrorCode::kUnavailable, "not a call of its API");
      return Reply{.invoked = std::make_shared<ApiReply>(store_.call(*call.invocation))};
    }

   private:
    [[nodiscard]] Offer offer() const override { return {}; }
    OpenApiStore& store_;
  };

  const OpenApiStore::Make make_;
  const Datum offer_;
  BackendDeclaration declared_{};
  Datum offer_of_run_{};
  std::unique_ptr<OpenApiStore> store_{};
  /// Of the model: the state before each one, and the call that leads from there.
  std::vector<std::pair<std::size_t, Invocation>> states_{};
};

}  // namespace

Result<std::unique_ptr<Backend>> make_api_backend(std::function<ApiTable(ApiEnvironment&)> make,
                                                  GuaranteeSet claims) {
  const Datum offer = OpenApiStore(make, {}).offer();
  if (const Attempt<void> valid = validate_offer(offer); !valid) {
    return Error(ErrorCode::kRejected, valid.error().text);
  }
  if (!makes_own_stores(make, offer["contract"])) {
    return Error(ErrorCode::kRejected,
                 "the stores that the function makes share their data or are not empty; make a new "
                 "one each time, in ApiEnvironment::folder if it needs files");
  }
  return std::unique_ptr<Backend>(std::make_unique<ApiBackend>(
      std::move(make), offer.with("owned", Datum::of_boolean(true)), claims));
}

}  // namespace causalcheck
