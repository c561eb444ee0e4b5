#pragma once

#include <chrono>
#include <cmath>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <ranges>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "harness/api_store.h"

// The arguments and results of verbs as ordinary C++ types, and their conversion to and from Datum.

namespace causalcheck {

/// The type of values that need not be UTF-8.
using ByteString = std::vector<std::uint8_t>;

/// The argument of scan, count, delete_range and iterate. A bound that is not set is open.
template <class Key = std::string>
struct ScanRange {
  std::optional<Key> gt{};
  std::optional<Key> gte{};
  std::optional<Key> lt{};
  std::optional<Key> lte{};
  bool reverse = false;
  std::size_t limit = std::numeric_limits<std::size_t>::max();

  [[nodiscard]] bool contains(const Key& key) const {
    return (!gt || key > *gt) && (!gte || key >= *gte) && (!lt || key < *lt) &&
           (!lte || key <= *lte);
  }
};

enum class StepOp : std::uint8_t { kPut, kDelete, kGet, kAppend, kScan };

/// One step of a batch, which only puts and deletes, or of a transaction.
template <class Key = std::string, class Value = std::string>
struct BatchStep {
  StepOp op = StepOp::kPut;
  Key key{};
  Value value{};           // of a put or an append
  ScanRange<Key> range{};  // of a scan
};

namespace typed_data {

template <class T, template <class...> class Template>
inline constexpr bool kIs = false;
template <template <class...> class Template, class... Parts>
inline constexpr bool kIs<Template<Parts...>, Template> = true;

/// A string, a view, a slice or a vector of this character type.
template <class T, class Char>
concept BufferOf = requires(const T& buffer) {
  { buffer.data() } -> std::convertible_to<const Char*>;
  buffer.size();
};

[[nodiscard]] Datum of_bytes(const void* bytes, std::size_t count);
[[nodiscard]] ByteString bytes_in(const Datum& datum);
[[nodiscard]] StepOp op_in(const Datum& step);

template <class Status>
std::string text_of(const Status& status) {
  if constexpr (requires { status.status(); }) {
    return typed_data::text_of(status.status());
  } else if constexpr (requires { status.ToString(); }) {
    return std::string(status.ToString());
  } else if constexpr (requires { status.message(); }) {
    return std::string(status.message());
  } else if constexpr (std::is_constructible_v<std::string, const Status&>) {
    return std::string(status);
  } else {
    return "the call returned an error";
  }
}

/// Throws if `result` is a status, an error code or an expected value that reports a failure.
template <class T>
void throw_if_error(const T& result) {
  if constexpr (std::same_as<T, std::error_code>) {
    if (result) throw std::system_error(result);
  } else if constexpr (requires { result.ok(); }) {
    if (!result.ok()) throw std::runtime_error(typed_data::text_of(result));
  } else if constexpr (requires {
                         result.has_value();
                         result.error();
                       }) {
    if (result.has_value()) return;
    if constexpr (std::same_as<std::remove_cvref_t<decltype(result.error())>, Error>) {
      if (result.error().code == ErrorCode::kRejected) throw ApiRejected(result.error().text);
      throw std::runtime_error(result.error().text);
    } else if constexpr (std::same_as<std::remove_cvref_t<decltype(result.error())>,
                                      std::error_code>) {
      throw std::system_error(result.error());
    } else {
      throw std::runtime_error(typed_data::text_of(result.error()));
    }
  }
}

template <class Given>
Datum to_datum(Given&& given) {
  using T = std::decay_t<Given>;
  typed_data::throw_if_error(given);
  if constexpr (std::same_as<T, Datum>) {
    return given;
  } else if constexpr (std::same_as<T, bool> || std::same_as<T, std::vector<bool>::reference>) {
    return Datum::of_boolean(given);
  } else if constexpr (std::is_arithmetic_v<T>) {
    return Datum::of_number(static_cast<double>(given));
  } else if constexpr (kIs<T, std::chrono::duration>) {
    return Datum::of_number(std::chrono::duration<double, std::milli>(given).count());
  } else if constexpr (std::is_convertible_v<T, const char*>) {
    const char* const text = given;
    return text == nullptr ? Datum() : Datum(text);
  } else if constexpr (BufferOf<T, char>) {
    return Datum::of_text({given.data(), static_cast<std::size_t>(given.size())});
  } else if constexpr (BufferOf<T, unsigned char> || BufferOf<T, std::byte>) {
    return of_bytes(given.data(), given.size());
  } else if constexpr (kIs<T, std::pair>) {
    std::vector<Datum> both(2);
    both[0] = typed_data::to_datum(given.first);
    both[1] = typed_data::to_datum(given.second);
    return Datum::of_list(std::move(both));
  } else if constexpr (kIs<T, std::variant>) {
    return std::visit([](auto& one) { return typed_data::to_datum(one); }, given);
  } else if constexpr (requires {
                         &*given;
                         static_cast<bool>(given);
                       }) {
    return given ? typed_data::to_datum(*given) : Datum();
  } else if constexpr (requires {
                         given.ok();
                         &*given;
                       }) {
    return typed_data::to_datum(*given);
  } else if constexpr (requires { std::ranges::begin(given); }) {
    std::vector<Datum> items;
    for (auto&& item : given) items.push_back(typed_data::to_datum(item));
    return Datum::of_list(std::move(items));
  } else {
    static_assert(
        std::is_empty_v<T> || std::same_as<T, std::error_code> || requires { given.ok(); } ||
            requires { given.error(); },
        "a verb returns text, bytes, a number or a status, or an optional, pointer, "
        "pair, variant or range of these");
    return {};
  }
}

/// Throws ApiRejected for a number that T cannot hold, so that runs leave it out.
template <class T>
T number_as(double number) {
  using Limits = std::numeric_limits<T>;
  const bool is_in_range = number >= static_cast<double>(Limits::lowest()) &&
                           number < static_cast<double>(Limits::max()) + 1;
  if (is_in_range && static_cast<double>(static_cast<T>(number)) == number) {
    return static_cast<T>(number);
  }
  throw ApiRejected("the C++ type of this argument cannot hold it");
}

template <class T>
T from_datum(const Datum& datum);

/// A bound may lie between two whole numbers.
template <class Key>
void read_bound(const Datum& bound, bool rounds_up, std::optional<Key>& into) {
  if (bound.is_null()) return;
  if constexpr (std::is_integral_v<Key>) {
    into = number_as<Key>(rounds_up ? std::ceil(bound.number()) : std::floor(bound.number()));
  } else {
    into = from_datum<Key>(bound);
  }
}

template <class T>
T from_datum(const Datum& datum) {
  if constexpr (std::same_as<T, Datum>) {
    return datum;
  } else if constexpr (std::same_as<T, bool>) {
    return datum.is_true();
  } else if constexpr (std::is_arithmetic_v<T>) {
    return number_as<T>(datum.number());
  } else if constexpr (std::same_as<T, std::chrono::milliseconds>) {
    return T(number_as<std::int64_t>(datum.number()));
  } else if constexpr (std::same_as<T, ByteString>) {
    return typed_data::bytes_in(datum);
  } else if constexpr (kIs<T, std::optional>) {
    return datum.is_null() ? T() : T(from_datum<typename T::value_type>(datum));
  } else if constexpr (kIs<T, std::pair>) {
    return {from_datum<typename T::first_type>(datum.at(0)),
            from_datum<typename T::second_type>(datum.at(1))};
  } else if constexpr (kIs<T, std::vector>) {
    T items;
    items.reserve(datum.items().size());
    for (const Datum& item : datum.items())
      items.push_back(from_datum<typename T::value_type>(item));
    return items;
  } else if constexpr (kIs<T, ScanRange>) {
    T range{.reverse = datum["reverse"].is_true()};
    read_bound(datum["gt"], false, range.gt);
    read_bound(datum["gte"], true, range.gte);
    read_bound(datum["lt"], true, range.lt);
    read_bound(datum["lte"], false, range.lte);
    if (datum["limit"].is_number()) range.limit = from_datum<std::size_t>(datum["limit"]);
    return range;
  } else if constexpr (kIs<T, BatchStep>) {
    return {op_in(datum), from_datum<decltype(T::key)>(datum["key"]),
            from_datum<decltype(T::value)>(datum["value"]),
            from_datum<decltype(T::range)>(datum["range"])};
  } else {
    return T(datum.text());
  }
}

}  // namespace typed_data
}  // namespace causalcheck
