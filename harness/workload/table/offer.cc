#include "harness/workload/table/offer.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "checker/consistency.h"
#include "harness/support/text/nearest_word.h"
#include "harness/support/text/words.h"
#include "harness/workload/table/dictionary.h"
#include "harness/workload/table/network/network_offer.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

constexpr std::size_t kMethodsMax = 256;

/// A field of a contract, and the values that it takes.
struct ContractField {
  std::string_view name{};
  bool takes_boolean = false;
  bool takes_number = false;
  std::vector<std::string> words{};     // one of which it may be
  std::vector<std::string> elements{};  // of which it may be a list
  bool takes_names = false;             // a list of any texts
};

std::vector<std::string> verb_names() {
  std::vector<std::string> names;
  for (const ApiVerbRow& row : kApiVerbs) {
    if (row.is_listed) names.emplace_back(row.name);
  }
  return names;
}

std::vector<ContractField> contract_fields() {
  std::vector<std::string> families;
  for (const KeyFamily& family : key_families()) families.push_back(family.name);
  return {
      {"keys", false, false, {"number"}, families},
      {"values", false, false, {"text", "json", "bytes", "number"}},
      {"consistency", false, false, {kConsistencyNames.begin(), kConsistencyNames.end()}},
      {"scope", false, false, {"key", "namespace", "all"}},
      {"stores_null", true},
      {"sorted", true},
      {"ranges", false, false, {}, {"gt", "gte", "lt", "lte", "reverse", "limit"}},
      {"steps", false, false, {}, {"get", "put", "delete", "append", "scan"}},
      {"cursors", false, false, {"weak", "snapshot", "live"}},
      {"atomic", true, false, {}, verb_names()},
      {"persistent", true},
      {"durability", false, false, {"write", "sync", "close"}},
      {"survives", false, false, {}, names_of(kFaultsSurvivedByDefault)},
      {"detects_corruption", false, false, {}, {}, true},
      {"isolated", true},
      {"siblings", true},
      {"concurrent_close", true},
      {"stable_results", true},
      {"evicts", true},
      {"capacity", false, true},
      {"eviction", false, false, {"lru", "fifo"}},
      {"ttl_ms", false, true},
      {"exact_expiry", true, false, {}, verb_names()},
      {"updates_keep_ttl", true},
      {"queue", false, false, {"fifo", "any"}},
      {"duplicates", true},
      {"offsets", false, false, {"dense", "sparse", "none"}},
      {"retention", true},
      {"single_topic", true},
      {"redelivery_ms", false, true},
      {"lag_ms", false, true},
      {"links", false, false, {"datagram", "ordered", "at-least-once", "reliable", "fifo", "tcp"}},
      {"restarts", true},
      {"skew_ms", false, true},
      {"failover_ms", false, true},
      {"endless_messages", true},
      {"kept_needs_sync", true},
      {"tolerates", false, true},
      {"takes_node", false, false, {}, {}, true},
      {"removes_node", false, false, {}, {}, true},
      {"raft", true},
      {"points", false, false, {}, {}, true},
      {"dictionary", false},
      {"untested", false, false, {}, {}, true},
      {"watch",
       false,
       false,
       {},
       {"ordered", "ordered-by-key", "unique", "complete", "latest", "stops", "atomic", "resumable",
        "readable"}},
  };
}

bool is_among(const Datum& word, const std::vector<std::string>& words) {
  return word.is_text() && std::ranges::count(words, word.text()) > 0;
}

Attempt<void> validate_field(const ContractField& field, const Datum& value) {
  const auto is_element = [&](const Datum& item) { return is_among(item, field.elements); };
  if (value.is_null() || (value.is_boolean() && field.takes_boolean) ||
      (value.is_number() && value.number() >= 0 && field.takes_number) ||
      is_among(value, field.words) ||
      (value.is_list() && field.takes_names &&
       std::ranges::all_of(value.items(), &Datum::is_text)) ||
      (value.is_list() && !field.elements.empty() &&
       std::ranges::all_of(value.items(), is_element))) {
    return {};
  }
  std::vector<std::string> forms = field.words;
  if (field.takes_boolean) forms.emplace_back("true or false");
  if (field.takes_number) forms.emplace_back("a number from 0 on");
  if (field.takes_names) forms.emplace_back("a list of names");
  if (!field.elements.empty()) forms.push_back("a list of " + listed(field.elements));
  return Refusal::because(fmt::format("the contract's {} is {}; it takes {}", field.name,
                                      brief_text(value), listed(forms)));
}

Attempt<void> validate_contract(const Datum& fields) {
  static const std::vector<ContractField> kFields = contract_fields();
  for (const auto& [name, value] : fields.members()) {
    const auto field = std::ranges::find(kFields, name, &ContractField::name);
    if (field != kFields.end()) {
      const Attempt<void> valid = name == "dictionary" ? validate_dictionary(ContractTerms(fields))
                                                       : validate_field(*field, value);
      if (!valid) return valid;
      continue;
    }
    std::vector<std::string> names;
    for (const ContractField& known : kFields) names.emplace_back(known.name);
    return Refusal::because(fmt::format("a contract has no field {}; it has {}{}", brief_text(name),
                                        listed(names), did_you_mean(name, names, '"')));
  }
  return {};
}

bool is_argument_kind(const Datum& kind, const TableOffer& offer) {
  if (kind.is_list()) return !kind.items().empty();
  if (!kind.is_object()) return is_among(kind, {"key", "value", "client", "generated"});
  if (kind["result_of"].is_text()) return offer.operations[kind["result_of"].text()].is_list();
  constexpr double kSpanMax = 1e9;
  const double span = kind["max"].number() - kind["min"].number();
  return kind["min"].is_number() && kind["max"].is_number() && span >= 0 && span <= kSpanMax;
}

}  // namespace

Attempt<void> validate_offer(const Datum& json) {
  const TableOffer offer(json);
  if (!offer.verbs.is_list()) return Refusal::because(R"("api" needs a list of "verbs")");
  for (const Datum& method : offer.verbs.items()) {
    const std::optional<Invocation> known = invocation_of(method.text());
    if (known && row_of(known->verb).is_listed) continue;
    const std::string name = method.text().substr(0, method.text().find('.'));
    return Refusal::because(fmt::format(
        "there is no verb {}; list a call of your own under operations. The verbs are {}{}",
        brief_text(name), listed(verb_names()), did_you_mean(name, verb_names(), '"')));
  }
  for (const auto& [name, kinds] : offer.operations.members()) {
    const auto is_kind = [&](const Datum& kind) { return is_argument_kind(kind, offer); };
    if (!name.empty() && kinds.is_list() && std::ranges::all_of(kinds.items(), is_kind)) continue;
    return Refusal::because(fmt::format(
        R"(the args of the operation {} are {}; each is "key", "value", "client", a list of )"
        "choices, {{min, max}}, a generator, or {{result_of}} with the name of an operation",
        brief_text(name), brief_text(kinds)));
  }
  for (const Datum& names : {offer.read_only, offer.makes_ids}) {
    for (const Datum& name : names.items()) {
      if (!offer.operations[name.text()].is_list())
        return Refusal::because("the table has no operation " + brief_text(name));
    }
  }
  for (const auto& [name, choices] : offer.options.members()) {
    if (choices.items().empty()) {
      return Refusal::because("the option " + brief_text(name) + " needs a list of choices");
    }
  }
  const std::vector<Invocation> methods = methods_in(offer);
  const auto has = [&](ApiVerb verb) {
    return std::ranges::count(methods, verb, &Invocation::verb) > 0;
  };
  if (methods.size() > kMethodsMax) {
    return Refusal::because(fmt::format("a store offers at most {} methods", kMethodsMax));
  }
  const bool is_map = has(ApiVerb::kPut) && has(ApiVerb::kGet);
  const bool is_queue = has(ApiVerb::kEnqueue) && has(ApiVerb::kDequeue);
  const bool is_log = has(ApiVerb::kCommitRecord) && has(ApiVerb::kRead);
  if (!is_map && !is_queue && !is_log && !has(ApiVerb::kOperation)) {
    return Refusal::because(
        "a store needs put and get, enqueue and dequeue, commit and read, or operations");
  }
  for (const Invocation& method : methods) {
    const ApiVerbRow& row = row_of(method.verb);
    if (row.is_on_log() && !is_log)
      return Refusal::because(fmt::format("{} is of a log, which needs commit and read", row.name));
    if (row.takes(ApiArgument::kOffset) &&
        offer.contract.offsets == ContractTerms::Offsets::kNone) {
      return Refusal::because(fmt::format(
          R"({} takes the offset that a commit returns, but the contract's offsets are "none")",
          row.name));
    }
  }
  if (offer.contract.needs_sync && !offer.contract.saves_at_close && !has(ApiVerb::kSync)) {
    return Refusal::because(R"(the contract's durability is "sync", so the table needs sync)");
  }
  if (const Attempt<void> valid = validate_contract(json["contract"]); !valid) return valid;
  if ((offer.contract.is_raft || !offer.contract.points.is_null()) && !offer.library.takes_points) {
    return Refusal::because("the contract's raft and points need a program whose offer has points");
  }
  if (offer.contract.has_byte_keys() && !offer.library.takes_byte_keys) {
    return Refusal::because(
        "the contract's keys list the family bytes, but this table's keys are text; remove it. "
        "Byte keys need the library for C++, Go, Python, or Rust without text()");
  }
  return validate_network(offer);
}

std::vector<Invocation> methods_in(const TableOffer& offer) {
  std::vector<Invocation> methods;
  for (const Datum& method : offer.verbs.items()) {
    if (std::optional<Invocation> known = invocation_of(method.text())) {
      methods.push_back(*std::move(known));
    }
  }
  for (const auto& [name, kinds] : offer.operations.members()) {
    methods.push_back({ApiVerb::kOperation, name});
  }
  return methods;
}

FaultSet faults_not_survived(const ContractTerms& contract) {
  if (contract.survives.is_null()) return {};
  FaultSet kinds = kFaultsSurvivedByDefault;
  for (const Datum& name : contract.survives.items()) kinds = kinds - faults_of({name.text()});
  return kinds;
}

Datum chosen_options(const TableOffer& offer, const std::map<std::string, std::uint32_t>& choices) {
  Datum::Members chosen;
  for (const auto& [name, choice] : choices) {
    chosen.emplace_back(name, offer.options[name].at(choice));
  }
  return Datum::of_object(std::move(chosen));
}

}  // namespace causalcheck
