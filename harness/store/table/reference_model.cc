#include "harness/store/table/reference_model.h"

#include <string>
#include <utility>
#include <vector>

#include "harness/store/table/user_code.h"

namespace causalcheck {
namespace {

/// Of the call that a reference is making.
struct ChoicesOfCall {
  Datum given{};
  std::vector<Datum> counts{};  // that it has asked with
};
thread_local ChoicesOfCall choices_of_call;

}  // namespace

int ApiEnvironment::choose(int count) {
  choices_of_call.counts.push_back(Datum::of_number(count));
  return static_cast<int>(choices_of_call.given.at(choices_of_call.counts.size() - 1).number());
}

Datum ReferenceModel::open(const ApiTable& table) {
  close();
  table_ = table.reference();
  std::vector<Datum> verbs;
  for (const auto& [name, function] : table_->verbs) {
    const std::optional<Invocation> call = invocation_of(name);
    if (call && row_of(call->verb).is_listed)
      verbs.push_back(Datum::of_text(row_of(call->verb).name));
  }
  return Datum::of_list(std::move(verbs));
}

void ReferenceModel::close() {
  const std::optional<ApiReply> failure = !table_ ? std::nullopt : run_user_code([this] {
    const ApiTable closed = *std::exchange(table_, std::nullopt);
    if (const auto own = closed.verbs.find("close"); own != closed.verbs.end()) own->second({});
  });
  if (failure) note_unreported(*failure);
}

Datum ReferenceModel::steps(const OpenApiStore& store, bool begins_anew,
                            std::span<const Invocation> calls, const Datum& choices) {
  if (begins_anew || !table_) static_cast<void>(open(store.table()));
  std::vector<Datum> steps;
  for (Invocation call : calls) {
    if (call.verb != ApiVerb::kOperation) call.way.clear();
    const auto* const function = function_for(table_.value().verbs, call);
    if (function == nullptr) throw AdapterMisuse("the reference has no " + call.method());
    choices_of_call = {choices.at(steps.size())};
    Datum expected;
    bool is_refused = false;
    try {
      expected = store.apply(*function, call.arguments);
    } catch (const ApiRejected&) {
      is_refused = true;
    }
    steps.push_back(Datum::of_list({Datum::of_number(1), expected,
                                    Datum::of_list(std::exchange(choices_of_call, {}).counts),
                                    Datum::of_boolean(is_refused)}));
  }
  return Datum::of_list(std::move(steps));
}

}  // namespace causalcheck
