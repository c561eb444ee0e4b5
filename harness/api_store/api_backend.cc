// A backend for a store in this process: make_api_backend of harness/api_store.h.
#include "harness/api_store/api_backend.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "harness/api/offer.h"
#include "harness/api/pools.h"
#include "harness/api_store/open_store.h"
#include "harness/api_store/plain_store.h"
#include "harness/key_value/key_value_backend.h"
#include "harness/offers_api.h"
#include "harness/record/call_session.h"

namespace causalcheck {
namespace {

/// Whether a new store is empty, and does not share its data with another one.
bool makes_own_stores(const MakeApiTable& make, const Datum& contract) {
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

/// Errors: why the stores of `make` cannot be tested.
Attempt<Datum> offer_of_tables(const MakeApiTable& make) {
  Datum offer = OpenApiStore(make, {}).offer();
  if (const Attempt<void> valid = validate_offer(offer); !valid) return valid.error();
  if (makes_own_stores(make, offer["contract"])) return offer;
  return Refusal::because(
      "the stores that the function makes share their data or are not empty; make a new "
      "one each time, in ApiEnvironment::folder if it needs files");
}

class ApiBackend final : public Backend, public OffersApi, public PrefixesKeys {
 public:
  /// A null `offer` is found out when it is needed. Without `folder` each store gets a new one.
  ApiBackend(MakeApiTable make, Datum offer, GuaranteeSet claims, std::string folder = {})
      : make_(std::move(make)), folder_(std::move(folder)), offer_(std::move(offer)) {
    claims.insert(Guarantee::kReadYourWrites);
    claims.insert(Guarantee::kMonotonicReads);
    declared_.promises = {.claims = claims, .keeps = Keeps::kLatest};
    declared_.promises.deletes = Deletes::kLeaveNothing;
    declared_.promises.offers = all_judged(declared_.promises);
    declared_.execution = Execution::kThreads;
    declared_.starts_afresh = true;
  }

  [[nodiscard]] BackendDeclaration declare() const override { return declared_; }
  [[nodiscard]] const Datum& api_offer() const override {
    const Attempt<Datum> offer = offer_.is_null() ? offer_of_tables(make_) : offer_;
    if (!offer) throw AdapterMisuse(offer.error().text);
    if (offer_.is_null()) offer_ = *offer;
    return offer_;
  }
  [[nodiscard]] const Datum& api_offer_of_run() const override { return offer_of_run_; }
  [[nodiscard]] std::string key_prefix() const override {
    return plain_ ? plain_->key_prefix() : "";
  }

  [[nodiscard]] Result<void> reset(const RunInfo& run) override {
    plain_.reset();
    store_.reset();
    states_.assign(1, {});
    store_ = std::make_unique<OpenApiStore>(
        make_, run.api_options.value_or(std::map<std::string, std::uint32_t>()), folder_);
    if (run.api_options) {
      offer_of_run_ = store_->offer();
      return {};
    }
    if (!takes_cascade(store_->table())) {
      return Error(ErrorCode::kRejected, "it runs only scripts of its API");
    }
    plain_ = std::make_unique<KeyValueBackend>(plain_store_of(*store_),
                                               KeyValueOptions{Execution::kThreads});
    return plain_->reset(run);
  }

  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override {
    if (plain_) return plain_->open(client, runtime, resume);
    if (!store_) return not_open();
    return std::unique_ptr<Session>(std::make_unique<ApiSession>(*store_));
  }

  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override {
    if (plain_) return plain_->drain(topic, node, runtime);
    return Error(ErrorCode::kRejected, "a script of the whole API has no final read");
  }

  [[nodiscard]] Result<std::size_t> make_calls(std::span<ApiCall> calls) override {
    if (!store_) return not_open();
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    std::size_t made = 0;
    for (ApiCall& call : calls) {
      call.reply = store_->call(call.invocation);
      call.end = 2 * ++made;
      call.start = call.end - 1;
      if (std::chrono::steady_clock::now() > until) break;
    }
    return made;
  }

  // A state is the list of the calls that lead to it.
  [[nodiscard]] Result<Datum> step_model(double state, std::span<const ApiCall> calls) override {
    if (!store_) return not_open();
    if (!store_->table().reference)
      return Error(ErrorCode::kRejected, "the table has no reference");
    const ApiTable model = store_->table().reference();
    const auto apply = [&model](const Invocation& call) {
      const auto* const function = function_for(model.verbs, call);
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
  static Error not_open() { return Error(ErrorCode::kUnavailable, "the store is not open"); }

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

  const MakeApiTable make_;
  const std::string folder_;
  mutable Datum offer_;
  BackendDeclaration declared_{};
  Datum offer_of_run_{};
  std::unique_ptr<OpenApiStore> store_{};
  std::unique_ptr<KeyValueBackend> plain_{};  // in a run without the whole API
  /// Of the model: the state before each one, and the call that leads from there.
  std::vector<std::pair<std::size_t, Invocation>> states_{};
};

}  // namespace

Result<std::unique_ptr<Backend>> make_api_backend(MakeApiTable make, GuaranteeSet claims) {
  const Attempt<Datum> offer = offer_of_tables(make);
  if (!offer) return Error(ErrorCode::kRejected, offer.error().text);
  return std::unique_ptr<Backend>(std::make_unique<ApiBackend>(std::move(make), *offer, claims));
}

std::unique_ptr<Backend> api_backend_in(std::string folder, MakeApiTable make) {
  return std::make_unique<ApiBackend>(std::move(make), Datum(), GuaranteeSet{}, std::move(folder));
}

}  // namespace causalcheck
