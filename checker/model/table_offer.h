#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "checker/history.h"

namespace causalcheck {

enum class ValueType : std::uint8_t { kText, kJson, kBytes, kNumber };

/// The contract of a table, parsed. docs/reference/tables.md describes the fields.
struct ContractTerms {
  enum class Cursors : std::uint8_t { kWeak, kSnapshot, kLive };
  enum class Eviction : std::uint8_t { kUndeclared, kLru, kFifo };
  enum class OrderScope : std::uint8_t { kKey, kNamespace, kAll };
  enum class Offsets : std::uint8_t { kDense, kSparse, kNone };
  enum class Links : std::uint8_t { kDatagram, kOrdered, kAtLeastOnce, kReliable, kFifo, kTcp };

  ContractTerms() = default;
  explicit ContractTerms(const Datum& contract);

  bool has_number_keys = false;
  ValueType values = ValueType::kText;
  bool stores_null = false;
  bool is_sorted = false;  // listings that take no range are, too
  Cursors cursors = Cursors::kWeak;
  OrderScope scope = OrderScope::kAll;  // of causal order
  bool declares_scope = false;          // by itself or with a level of consistency
  bool is_persistent = false;
  bool needs_sync = false;      // a crash may undo the writes since the last sync
  bool saves_at_close = false;  // with `needs_sync`: a reopening takes the place of the sync
  bool is_isolated = false;     // the store can be read while a transaction is open
  std::optional<bool> says_it_evicts{};
  std::optional<double> capacity{};
  Eviction eviction = Eviction::kUndeclared;
  double ttl_ms = 0;  // of a plain put
  std::optional<bool> updates_keep_ttl{};
  bool is_fifo = true;
  bool delivers_once = true;
  double redelivery_ms = 0;
  double lag_ms = 0;

  // Lists of words. Each is null if it is not declared.
  Datum key_families{};
  Datum ranges{};
  Datum steps{};
  Datum untested{};
  Datum survives{};
  Datum watch{};  // the default takes the place of null
  // Lists of verbs, or a boolean for all verbs, or null.
  Datum atomic{};
  Datum exact_expiry{};

  bool has_siblings = false;  // it keeps concurrent values of a key, and a read shows one of them

  // Of a log.
  Offsets offsets = Offsets::kDense;
  bool has_retention = false;  // it may drop its oldest records at any time
  bool has_single_topic = false;

  // Of nodes on a simulated network.
  Links links = Links::kDatagram;
  bool restarts = true;
  bool has_endless_messages = false;
  double skew_ms = 1000;
  std::optional<double> failover_ms{};

  bool has_concurrent_close = false;  // calls may overlap and follow `close`
  bool has_stable_results = false;    // the library checks that none changes afterwards

  // Of nodes, too.
  bool kept_needs_sync = false;
  double tolerates = 0;
  Datum ways_with_node{};
  Datum removing_ways{};
  bool is_raft = false;

  Datum points{};      // a list of names
  Datum dictionary{};  // lists of keys, values, sizes and durations

  [[nodiscard]] bool removes_node(const Invocation& call) const {
    return call.verb == ApiVerb::kMaintain && removing_ways.lists(call.way);
  }
  [[nodiscard]] bool takes_node(const Invocation& call) const {
    return removes_node(call) ||
           (call.verb == ApiVerb::kMaintain && ways_with_node.lists(call.way));
  }
  /// False if the types of keys and values rule the verb out: a number has no prefix, and `putIf`
  /// cannot tell a stored null from no value.
  [[nodiscard]] bool allows(ApiVerb verb) const {
    if (verb == ApiVerb::kPutIf) return !stores_null;
    if (verb == ApiVerb::kAppend) return takes_texts();
    return !has_number_keys || !row_of(verb).takes(ApiArgument::kPrefix);
  }
  [[nodiscard]] bool has_own_durations() const { return !dictionary["durations"].items().empty(); }
  [[nodiscard]] bool takes_texts() const { return values <= ValueType::kJson; }
  [[nodiscard]] bool has_step(const char* op) const { return steps.is_null() || steps.lists(op); }
  [[nodiscard]] bool has_default_keys() const { return !has_number_keys && key_families.is_null(); }
  [[nodiscard]] bool has_byte_keys() const { return key_families.lists("bytes"); }
  [[nodiscard]] bool has_keys_of(const ContractTerms& other) const {
    return has_number_keys == other.has_number_keys && key_families == other.key_families;
  }
  [[nodiscard]] bool has_types_of(const ContractTerms& other) const {
    return has_keys_of(other) && values == other.values && stores_null == other.stores_null;
  }
  bool operator==(const ContractTerms&) const = default;
};

/// The member `network` of an offer, parsed.
struct NetworkOffer {
  std::uint32_t nodes = 0;
  bool is_real_time = false;  // the nodes are processes
  bool is_grow_only = false;  // they keep a set of numbers, so that each key is put once
  /// In a history: which node did not do the same in two runs of one plan. Otherwise empty.
  std::string unrepeatable{};
};

/// What the adapter's library can do, whatever its store is. Histories leave it out, since it
/// changes with the library and a saved run has to keep its bytes.
struct LibraryOffer {
  LibraryOffer() = default;
  explicit LibraryOffer(const Datum& offer);

  std::vector<std::string> nodes{};  // that ApiVerb::kGetAt can read
  bool settles = false;              // the reads after ApiVerb::kSettle can be repeated
  bool needs_cascades = false;       // its program lacks requests that scripts need
  bool takes_bursts = false;
  bool nests_handles = false;      // a transaction or snapshot can open a cursor
  bool checks_events = false;      // its event loop has the steps `disk` and `check`
  bool has_storage_calls = false;  // it is simulated, and faults can strike below its code
  bool takes_byte_keys = false;    // it converts them, as checker/byte_keys.h describes
  /// It has named points. On nodes it also has the step `watch`, delays that vary, and starts that
  /// make all of `kept` durable.
  bool takes_points = false;
};

/// What an adapter says of its table, parsed: the member `api` of docs/spec/exec-protocol.md.
struct TableOffer {
  TableOffer() = default;
  explicit TableOffer(Datum offer);

  Datum json{};  // as histories and OffersApi have it
  ContractTerms contract{};
  Datum verbs{};       // a list of methods
  Datum operations{};  // the kinds of the arguments of each, by its name
  // Lists of names.
  Datum read_only{};    // operations
  Datum makes_ids{};    // operations
  Datum model_verbs{};  // the verbs that the model of the operations has too
  Datum options{};      // the choices of each, by its name
  bool has_namespaces = false;
  bool has_acks = false;
  bool has_reference = false;
  bool has_revisions = false;
  bool connects = false;
  std::optional<bool> takes_tokens{};  // none: its library cannot reconnect a client
  bool overlaps = false;
  bool is_synchronous = false;
  bool moves_clock = false;
  bool takes_cascade = false;
  bool takes_stretches = false;
  bool stretches_overlap = false;
  bool is_in_folder = false;
  bool is_in_memory = false;
  bool takes_drain = true;  // otherwise the harness sends dequeue, ack and wait

  // See StoreAccess.
  bool takes_probe = false;
  std::string probe_failure{};
  bool is_disposable = false;
  std::optional<bool> is_apart{};  // a store does not see the keys of another
  bool is_owned = false;
  bool is_alone = false;
  bool is_crowded = false;
  std::string veto{};

  std::optional<NetworkOffer> network{};
  LibraryOffer library{};

  /// Whether `call` can change the data of the store.
  [[nodiscard]] bool changes_data(const Invocation& call) const {
    return row_of(call.verb).writes &&
           (call.verb != ApiVerb::kOperation || !read_only.lists(call.way));
  }
  [[nodiscard]] bool makes_id(const Invocation& call) const {
    return call.verb == ApiVerb::kOperation && makes_ids.lists(call.way);
  }
  /// Whether one object of the store can be called in tight loops.
  [[nodiscard]] bool can_burst() const {
    return library.takes_bursts && overlaps && !is_synchronous && !connects && !network &&
           contract.ttl_ms == 0;
  }
};

/// `json`, which is parsed only if `kept` has another offer. Valid until that happens.
const TableOffer& parsed(const Datum& json, ParsedOffer& kept);

/// That of the run's store. It has no verbs unless the run was a table's script.
[[nodiscard]] TableOffer offer_in(const History& history);

/// Whether that store is a set of nodes.
[[nodiscard]] bool is_on_network(const History& history);

}  // namespace causalcheck
