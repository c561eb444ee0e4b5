#include "checker/model/table_offer.h"

#include <algorithm>
#include <initializer_list>
#include <memory>
#include <string_view>
#include <utility>

namespace causalcheck {
namespace {

std::optional<bool> optional_flag(const Datum& field) {
  return field.is_boolean() ? std::optional(field.is_true()) : std::nullopt;
}

/// `words` name the values of `Choice` in their order.
template <class Choice>
Choice choice_named(const Datum& field, std::initializer_list<std::string_view> words,
                    Choice otherwise) {
  for (const std::string_view& word : words) {
    if (field.text() == word) return static_cast<Choice>(&word - words.begin());
  }
  return otherwise;
}

std::vector<std::string> texts_in(const Datum& list) {
  std::vector<std::string> texts;
  for (const Datum& item : list.items()) texts.push_back(item.text());
  return texts;
}

const Datum& default_watch() {
  static const Datum kPromises = Datum::of_list({"ordered", "unique", "complete"});
  return kPromises;
}

}  // namespace

ContractTerms::ContractTerms(const Datum& contract)
    : has_number_keys(contract["keys"].text() == "number"),
      values(
          choice_named(contract["values"], {"text", "json", "bytes", "number"}, ValueType::kText)),
      stores_null(contract["stores_null"].is_true()),
      is_sorted(contract["sorted"].is_true()),
      cursors(choice_named(contract["cursors"], {"weak", "snapshot", "live"}, Cursors::kWeak)),
      scope(choice_named(contract["scope"], {"key", "namespace"}, OrderScope::kAll)),
      declares_scope(contract["consistency"].is_text() || contract["scope"].is_text()),
      is_persistent(contract["persistent"].is_true()),
      needs_sync(contract["durability"] == "sync" || contract["durability"] == "close"),
      saves_at_close(contract["durability"] == "close"),
      is_isolated(contract["isolated"].is_true()),
      says_it_evicts(optional_flag(contract["evicts"])),
      eviction(choice_named(contract["eviction"], {"", "lru", "fifo"}, Eviction::kUndeclared)),
      ttl_ms(contract["ttl_ms"].number()),
      updates_keep_ttl(optional_flag(contract["updates_keep_ttl"])),
      is_fifo(contract["queue"] != "any"),
      delivers_once(!contract["duplicates"].is_true()),
      redelivery_ms(contract["redelivery_ms"].number()),
      lag_ms(contract["lag_ms"].number()),
      key_families(has_number_keys ? Datum() : contract["keys"]),
      ranges(contract["ranges"]),
      steps(contract["steps"]),
      untested(contract["untested"]),
      survives(contract["survives"]),
      watch(contract["watch"].is_null() ? default_watch() : contract["watch"]),
      atomic(contract["atomic"]),
      exact_expiry(contract["exact_expiry"]),
      has_siblings(contract["siblings"].is_true()),
      offsets(choice_named(contract["offsets"], {"dense", "sparse", "none"}, Offsets::kDense)),
      has_retention(contract["retention"].is_true()),
      has_single_topic(contract["single_topic"].is_true()),
      links(choice_named(contract["links"],
                         {"datagram", "ordered", "at-least-once", "reliable", "fifo", "tcp"},
                         Links::kDatagram)),
      restarts(!contract["restarts"].is_false()),
      has_endless_messages(contract["endless_messages"].is_true()),
      has_concurrent_close(contract["concurrent_close"].is_true()),
      has_stable_results(contract["stable_results"].is_true()),
      kept_needs_sync(contract["kept_needs_sync"].is_true()),
      tolerates(contract["tolerates"].number()),
      ways_with_node(contract["takes_node"]),
      removing_ways(contract["removes_node"]),
      is_raft(contract["raft"].is_true()),
      points(contract["points"]),
      dictionary(contract["dictionary"]) {
  if (contract["skew_ms"].is_number()) skew_ms = contract["skew_ms"].number();
  if (contract["failover_ms"].is_number()) failover_ms = contract["failover_ms"].number();
  if (contract["capacity"].is_number()) capacity = contract["capacity"].number();
}

LibraryOffer::LibraryOffer(const Datum& offer)
    : nodes(texts_in(offer["nodes"])),
      settles(offer["stretches"].is_text() || offer["settles"].is_true()),
      needs_cascades(offer["cascade"].is_true() && (!settles || offer["needs_cascades"].is_true())),
      takes_bursts(offer["bursts"].is_true()),
      nests_handles(offer["nests"].is_true()),
      checks_events(offer["checks_events"].is_true()),
      has_storage_calls(offer["storage_calls"].is_true()),
      takes_byte_keys(offer["byte_keys"].is_true()),
      takes_points(offer["points"].is_true()) {}

TableOffer::TableOffer(Datum offer)
    : json(std::move(offer)),
      contract(json["contract"]),
      verbs(json["verbs"]),
      operations(json["operations"]),
      read_only(json["read_only"]),
      makes_ids(json["makes_ids"]),
      model_verbs(json["model_verbs"]),
      options(json["options"]),
      has_namespaces(json["namespaces"].is_true()),
      has_acks(json["acks"].is_true()),
      has_reference(json["reference"].is_true()),
      has_revisions(json["revisions"].is_true()),
      connects(json["connects"].is_true()),
      takes_tokens(optional_flag(json["tokens"])),
      overlaps(json["overlaps"].is_true()),
      is_synchronous(json["synchronous"].is_true()),
      moves_clock(json["clock"].is_true()),
      takes_cascade(json["cascade"].is_true()),
      takes_stretches(json["stretches"].is_text()),
      stretches_overlap(json["stretches"].text() == "overlapping"),
      is_in_folder(json["folder"].is_true()),
      is_in_memory(json["in_memory"].is_true()),
      takes_drain(!json["drains"].is_false()),
      takes_probe(json["probes"].is_true()),
      probe_failure(json["probe_failure"].text()),
      is_disposable(json["disposable"].is_true()),
      is_owned(json["owned"].is_true()),
      is_alone(json["alone"].is_true()),
      is_crowded(json["crowded"].is_true()),
      veto(json["veto"].text()),
      library(json) {
  // A history has no `apart`, and a store that the test owns is apart.
  const Datum& apart = json["apart"].is_null() ? json["owned"] : json["apart"];
  if (!apart.is_null()) is_apart = apart.is_true();
  if (const Datum& set = json["network"]; set.is_object()) {
    network = {static_cast<std::uint32_t>(std::clamp(set["nodes"].number(), 0.0, 1e6)),
               set["real_time"].is_true(), set["grow_only"].is_true(), set["unrepeatable"].text()};
  }
}

const TableOffer& parsed(const Datum& json, ParsedOffer& kept) {
  if (kept.last == nullptr || kept.last->json != json)
    kept.last = std::make_shared<const TableOffer>(json);
  return *kept.last;
}

TableOffer offer_in(const History& history) {
  if (history.api_calls.empty()) return {};
  ParsedOffer kept = history.offer;  // a history that was built or edited by hand has another
  return parsed(history.api_calls.front().reply.result, kept);
}

bool is_on_network(const History& history) {
  return !history.api_calls.empty() &&
         history.api_calls.front().reply.result["network"].is_object();
}

}  // namespace causalcheck
