#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <ranges>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "harness/api_store.h"
#include "harness/store/node_context.h"
#include "harness/testing/typed_data.h"

namespace causalcheck {

/// What the arguments of Verbs::operation are drawn from.
namespace args {

template <class T>
struct Kind {
  Datum kind{};
  std::function<Datum(const ApiTable::Arguments&)> generate{};
};
template <class Key = std::string>
Kind<Key> key() {
  return {"key"};
}
template <class Value = std::string>
Kind<Value> value() {
  return {"value"};
}
/// The name of the caller.
inline Kind<std::string> client() { return {"client"}; }
template <class Number>
Kind<Number> between(Number min, Number max) {
  return {
      Datum::of_object({{"max", typed_data::to_datum(max)}, {"min", typed_data::to_datum(min)}})};
}
template <class T>
Kind<std::conditional_t<std::is_pointer_v<T>, std::string, T>> one_of(
    std::initializer_list<T> choices) {
  return {typed_data::to_datum(choices)};
}
/// What the earlier call of another operation, or of the same, has returned.
template <class T>
Kind<T> result_of(const std::string& operation) {
  return {Datum::of_object({{"result_of", operation}})};
}
/// `generate(seed, size)` returns the same value for the same two numbers, and a smaller one for a
/// smaller size, which goes up to 100.
template <class Function>
Kind<std::invoke_result_t<Function, int, int>> generated(Function generate) {
  return {"generated", [generate](const ApiTable::Arguments& given) {
            return typed_data::to_datum(generate(typed_data::from_datum<int>(given.at(0)),
                                                 typed_data::from_datum<int>(given.at(1))));
          }};
}

}  // namespace args

/// The last argument of a node's verb that finishes later. It converts to a std::function, and may
/// be copied. Only the first of its uses counts.
class Done {
 public:
  explicit Done(std::function<void(ApiReply)> finish) : finish_(std::move(finish)) {}

  void operator()() const { finish_({ApiReply::Status::kOk}); }
  /// `result` is what the verb would have returned.
  template <class Made>
  void operator()(const Made& result) const {
    try {
      finish_({ApiReply::Status::kOk, typed_data::to_datum(result)});
    } catch (const ApiRejected& refusal) {
      reject(refusal.what());
    } catch (const std::runtime_error& error) {  // `result` is a status that reports it
      fail(error.what());
    }
  }

  /// The call has certainly had no effect, and will have none.
  void reject(const std::string& why) const { finish_({ApiReply::Status::kRejected, why}); }
  /// The call may have had an effect, or may still have one.
  void fail(const std::string& why) const { finish_({ApiReply::Status::kFailed, why}); }

 private:
  std::function<void(ApiReply)> finish_;
};

/// Builds an ApiTable from functions with ordinary types (docs/reference/cpp.md).
///
/// Each verb is a member function of Store, or any function, which may take a Store& first. A
/// second argument names one of several ways: `.get(&Kv::get, "plain").get(&Kv::peek, "peek")`.
template <class Store, class Key = std::string, class Value = std::string>
class Verbs {
  /// What becomes of the result of a function. An error in it is always thrown.
  enum class Gives : std::uint8_t { kVoid, kData, kDataOrVoid, kTruth, kTable };
  using Arguments = ApiTable::Arguments;
  using Keys = std::vector<Key>;
  using Steps = std::vector<BatchStep<Key, Value>>;
  using Milliseconds = std::chrono::milliseconds;

 public:
  explicit Verbs(std::shared_ptr<Store> store) : store_(std::move(store)) {
    if (store_ == nullptr) throw std::runtime_error("causalcheck::verbs was given a null pointer");
    if (std::is_arithmetic_v<Key>) contract("keys", "number");
    if (std::is_arithmetic_v<Value>) contract("values", "number");
    if (std::is_same_v<Value, ByteString>) contract("values", "bytes");
    if (std::is_same_v<Value, Datum>) contract("values", "json");
  }
  operator ApiTable() const { return table_; }

#define CAUSALCHECK_VERB(member, verb, ...)                       \
  template <class Function>                                       \
  Verbs& member(Function function, const std::string& way = {}) { \
    return add<Gives::__VA_ARGS__>(verb, way, function);          \
  }
  CAUSALCHECK_VERB(put, "put", kVoid, Key, Value)
  CAUSALCHECK_VERB(erase, "delete", kVoid, Key)
  CAUSALCHECK_VERB(has, "has", kTruth, Key)
  CAUSALCHECK_VERB(remove, "remove", kTruth, Key)
  CAUSALCHECK_VERB(take, "take", kData, Key)
  CAUSALCHECK_VERB(put_if, "putIf", kTruth, Key, std::optional<Value>, std::optional<Value>)
  CAUSALCHECK_VERB(put_if_absent, "putIfAbsent", kTruth, Key, Value)
  CAUSALCHECK_VERB(get_or_put, "getOrPut", kData, Key, Value)
  CAUSALCHECK_VERB(increment, "increment", kDataOrVoid, Key, int)
  CAUSALCHECK_VERB(append, "append", kDataOrVoid, Key, std::string)
  CAUSALCHECK_VERB(put_expiring, "putExpiring", kVoid, Key, Value, Milliseconds)
  CAUSALCHECK_VERB(expire, "expire", kVoid, Key, Milliseconds)
  CAUSALCHECK_VERB(time_to_live, "timeToLive", kData, Key)
  CAUSALCHECK_VERB(get_many, "getMany", kData, Keys)
  CAUSALCHECK_VERB(has_many, "hasMany", kData, Keys)
  CAUSALCHECK_VERB(put_many, "putMany", kVoid, std::vector<std::pair<Key, Value>>)
  CAUSALCHECK_VERB(delete_many, "deleteMany", kVoid, Keys)
  CAUSALCHECK_VERB(batch, "batch", kVoid, Steps)
  CAUSALCHECK_VERB(transact, "transact", kDataOrVoid, Steps)
  CAUSALCHECK_VERB(list, "list", kData, std::string)
  CAUSALCHECK_VERB(scan, "scan", kData, ScanRange<Key>)
  CAUSALCHECK_VERB(count, "count", kData, ScanRange<Key>)
  CAUSALCHECK_VERB(size, "size", kData)
  CAUSALCHECK_VERB(keys, "keys", kData)
  CAUSALCHECK_VERB(values, "values", kData)
  CAUSALCHECK_VERB(entries, "entries", kData)
  CAUSALCHECK_VERB(keys_with, "keysWith", kData, Value)
  CAUSALCHECK_VERB(clear, "clear", kVoid)
  CAUSALCHECK_VERB(delete_range, "deleteRange", kVoid, ScanRange<Key>)
  CAUSALCHECK_VERB(delete_prefix, "deletePrefix", kVoid, std::string)
  CAUSALCHECK_VERB(sync, "sync", kVoid)
  CAUSALCHECK_VERB(invariant, "invariant", kDataOrVoid)
  CAUSALCHECK_VERB(enqueue, "enqueue", kVoid, Value)
  CAUSALCHECK_VERB(dequeue, "dequeue", kData)
  CAUSALCHECK_VERB(ack, "ack", kVoid, Value)
  CAUSALCHECK_VERB(nack, "nack", kVoid, Value)
  CAUSALCHECK_VERB(length, "length", kData)
  // Of a log. A commit may return the offset of its first record.
  CAUSALCHECK_VERB(commit_record, "commit", kDataOrVoid, Key, Value)
  CAUSALCHECK_VERB(commit_many, "commitMany", kDataOrVoid, Key, std::vector<Value>)
  CAUSALCHECK_VERB(read, "read", kData, Key)
  CAUSALCHECK_VERB(read_from, "readFrom", kData, Key, std::int64_t)
  CAUSALCHECK_VERB(trim, "trim", kVoid, Key, std::int64_t)
  CAUSALCHECK_VERB(truncate, "truncate", kVoid, Key, std::int64_t)
  CAUSALCHECK_VERB(commit_offset, "commitOffset", kVoid, Key, std::int64_t)
  CAUSALCHECK_VERB(committed_offset, "committedOffset", kData, Key)
  // These return the verbs of what they open.
  CAUSALCHECK_VERB(snapshot, "snapshot", kTable)
  CAUSALCHECK_VERB(iterate, "iterate", kTable, ScanRange<Key>)
  CAUSALCHECK_VERB(cursor, "cursor", kTable)
  CAUSALCHECK_VERB(begin, "begin", kTable)
  CAUSALCHECK_VERB(name_space, "namespace", kTable, std::string)
  // Of cursors, transactions and connections.
  CAUSALCHECK_VERB(next, "next", kData)
  CAUSALCHECK_VERB(prev, "prev", kData)
  CAUSALCHECK_VERB(commit, "commit", kVoid)
  CAUSALCHECK_VERB(rollback, "rollback", kVoid)
  CAUSALCHECK_VERB(session_token, "close", kDataOrVoid)
  // Of a store, before it is destroyed.
  CAUSALCHECK_VERB(close, "close", kVoid)
#undef CAUSALCHECK_VERB

  /// On a network, a way may take the id of a node as an `int`.
  template <class Function>
  Verbs& maintain(Function function, const std::string& way = {}) {
    if constexpr (std::disjunction_v<Takes<Function>, Takes<Function, Done>>) {
      return add<Gives::kVoid>("maintain", way, function);
    } else {
      std::vector<Datum> ways = table_.contract["takes_node"].items();
      if (!table_.contract["takes_node"].lists(way)) ways.emplace_back(way);
      contract("takes_node", Datum::of_list(std::move(ways)));
      return add<Gives::kVoid, int>("maintain", way, function);
    }
  }

  /// Also takes `bool get(key, Value* found)`.
  template <class Function>
  Verbs& get(Function function, const std::string& way = {}) {
    if constexpr (std::is_invocable_r_v<bool, Function&, Store&, Key, Value*> &&
                  !std::is_invocable_v<Function&, Store&, Key>) {
      return get(
          [function](Store& store, const Key& key) mutable {
            Value found{};
            return std::invoke(function, store, key, &found) ? std::optional(found) : std::nullopt;
          },
          way);
    } else {
      return add<Gives::kData, Key>("get", way, function);
    }
  }

  template <class Function>
  Verbs& seek(Function function) {
    return add<Gives::kData, Datum>(
        "seek", {}, [function](Store& store, const Datum& bound) mutable -> decltype(auto) {
          std::optional<Key> key;
          typed_data::read_bound(bound, true, key);
          return call(function, store, key.value_or(Key()));
        });
  }

  /// A put that returns the revision of its write.
  template <class Function>
  Verbs& put_with_revision(Function function, const std::string& way = {}) {
    table_.has_revisions = true;
    return add<Gives::kData, Key, Value>("put", way, function);
  }

  /// These take the arguments of ApiTable::Watch, and return what ends the watch.
  template <class Function>
  Verbs& watch(Function function) {
    return set(table_.watches["watch"], function);
  }
  template <class Function>
  Verbs& watch_prefix(Function function) {
    return set(table_.watches["watchPrefix"], function);
  }
  /// Takes a topic, and a function that any thread may call with each of its records. Returns what
  /// ends the subscription.
  template <class Function>
  Verbs& subscribe(Function function) {
    table_.watches["subscribe"] = [store = store_, function](const std::string& topic,
                                                             const ApiTable::Notify& notify,
                                                             std::int64_t) mutable {
      const std::function<void(const std::string&)> handler = [topic, notify](const auto& record) {
        notify(WatchedChanges{{topic, record}});
      };
      return std::function<void()>(call(function, *store, topic, handler));
    };
    return *this;
  }
  /// Takes the arguments of ApiTable::connect, and returns the verbs of one client.
  template <class Function>
  Verbs& connect(Function function) {
    return set(table_.connect, function);
  }

  /// A call of your own: `.operation("tryLock", &Locks::try_lock, args::key(), args::client())`.
  template <class Function, class... Types>
  Verbs& operation(const std::string& name, Function function, const args::Kind<Types>&... kinds) {
    table_.operations[name] = Datum::of_list({kinds.kind...});
    int place = 0;
    for (const auto& generate :
         std::vector<decltype(args::Kind<int>::generate)>{kinds.generate...}) {
      if (generate) table_.verbs["generate." + std::to_string(place) + '.' + name] = generate;
      ++place;
    }
    return add<Gives::kDataOrVoid, Types...>("operation", name, function);
  }
  /// Says that this operation changes nothing, so that runs call it after each recovery.
  Verbs& read_only(const std::string& operation) {
    table_.read_only.push_back(operation);
    return *this;
  }
  /// Says that this operation returns an id, in which the store and its reference may differ.
  Verbs& makes_id(const std::string& operation) {
    table_.makes_ids.push_back(operation);
    return *this;
  }
  /// `make` returns the same operations on a new, simple implementation.
  Verbs& reference(std::function<ApiTable()> make) {
    table_.reference = std::move(make);
    return *this;
  }

  /// Sets a field of the contract: `.contract("sorted", true).contract("atomic", {"batch"})`.
  template <class T = std::initializer_list<const char*>>
  Verbs& contract(const std::string& field, T value) {
    const Datum given = typed_data::to_datum(value);
    if (std::is_same_v<Value, std::string> && field == "values" && given == "bytes") {
      throw AdapterMisuse(
          "values that are bytes need causalcheck::verbs<std::string, causalcheck::ByteString>");
    }
    table_.contract = table_.contract.with(field, given);
    return *this;
  }
  /// Sets a list of the contract's dictionary: `.dictionary("sizes", {4096})`.
  template <class Word>
  Verbs& dictionary(const std::string& list, std::initializer_list<Word> words) {
    return contract("dictionary",
                    table_.contract["dictionary"].with(list, typed_data::to_datum(words)));
  }
  /// Lets calls overlap.
  Verbs& thread_safe() {
    table_.is_thread_safe = true;
    return *this;
  }

 private:
  template <class Function, class... Given>
  using Takes = std::disjunction<std::is_invocable<Function&, Store&, Given...>,
                                 std::is_invocable<Function&, Given...>>;

  template <class Function, class... Given>
  static decltype(auto) call(Function& function, Store& store, Given&&... given) {
    if constexpr (std::is_invocable_v<Function&, Store&, Given...>) {
      return std::invoke(function, store, std::forward<Given>(given)...);
    } else {
      static_assert(std::is_invocable_v<Function&, Given...>,
                    "this function does not take the arguments of its verb. Keys and values are "
                    "std::string, unless verbs<Key, Value>(store) names other types");
      return std::invoke(function, std::forward<Given>(given)...);
    }
  }

  /// Whether a result of this type can be kept and read again, and may point into the store.
  template <class Made>
  static constexpr bool may_change_later() {
    if constexpr (std::is_reference_v<Made> || std::is_const_v<Made>) {
      return false;
    } else {
      return std::is_move_constructible_v<Made> && !std::is_arithmetic_v<Made> &&
             !std::is_same_v<Made, std::string> &&
             !std::is_same_v<Made, std::optional<std::string>> &&
             (!std::ranges::range<Made> || std::ranges::forward_range<Made>);
    }
  }

  template <Gives kGives, class Made>
  static auto converted(Made&& result) {
    if constexpr (kGives == Gives::kTable) {
      const ApiTable& opened = result;
      return opened;
    } else if constexpr (kGives == Gives::kVoid) {
      typed_data::throw_if_error(result);
      return Datum();
    } else if constexpr (kGives == Gives::kTruth) {
      const Datum truth = typed_data::to_datum(result);
      return truth.is_number() ? Datum::of_boolean(truth.number() != 0) : truth;
    } else {
      if constexpr (may_change_later<Made>()) {
        if (is_result_kept()) {
          const auto kept = std::make_shared<Made>(std::forward<Made>(result));
          keep_current_result([kept] { return typed_data::to_datum(*kept); });
          return typed_data::to_datum(*kept);
        }
      }
      return typed_data::to_datum(result);
    }
  }

  // The result is converted while the arguments live, since it may point into them.
  template <Gives kGives, class Function, class... Given>
  static auto result_of(Function& function, Store& store, Given... given) {
    if constexpr (std::conjunction_v<std::negation<Takes<Function, Given...>>,
                                     Takes<Function, Given..., Done>>) {
      static_assert(kGives != Gives::kTable,
                    "a verb that opens something has to return it at once");
      call(function, store, std::move(given)..., Done(defer_current_call()));
      return Datum();
    } else if constexpr (std::is_void_v<decltype(call(function, store, std::move(given)...))>) {
      static_assert(kGives == Gives::kVoid || kGives == Gives::kDataOrVoid,
                    "this verb has a result, but its function returns void. Is `return` missing?");
      call(function, store, std::move(given)...);
      return Datum();
    } else {
      return converted<kGives>(call(function, store, std::move(given)...));
    }
  }

  template <Gives kGives, class... Types, class Function, std::size_t... kPlaces>
  auto untyped(Function function, std::index_sequence<kPlaces...>) const {
    return [store = store_, function]([[maybe_unused]] const Arguments& given) mutable {
      return result_of<kGives>(function, *store,
                               typed_data::from_datum<Types>(given.at(kPlaces))...);
    };
  }

  template <Gives kGives, class... Types, class Function>
  Verbs& add(const std::string& verb, const std::string& way, Function function) {
    const std::string name = way.empty() ? verb : verb + '.' + way;
    if (table_.verbs.contains(name) || table_.opens.contains(name)) {
      throw AdapterMisuse("the table has " + name + " twice; name each way by a second argument");
    }
    table_.order.push_back(name);
    const auto made = untyped<kGives, Types...>(function, std::index_sequence_for<Types...>());
    if constexpr (kGives == Gives::kTable) {
      table_.opens[name] = made;
    } else {
      table_.verbs[name] = made;
    }
    return *this;
  }

  template <class Made, class... Given, class Function>
  Verbs& set(std::function<Made(Given...)>& member, Function function) {
    member = [store = store_, function](Given... given) mutable -> Made {
      return call(function, *store, given...);
    };
    return *this;
  }

  std::shared_ptr<Store> store_;
  ApiTable table_{};
};

/// An empty table for `store`, which is destroyed when the test closes it. `store` is a shared_ptr
/// or a unique_ptr. Key may be a number, and Value a number, ByteString or Datum.
template <class Key = std::string, class Value = std::string, class Pointer>
[[nodiscard]] Verbs<typename Pointer::element_type, Key, Value> verbs(Pointer store) {
  return Verbs<typename Pointer::element_type, Key, Value>(std::move(store));
}

}  // namespace causalcheck
