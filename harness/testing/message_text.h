#pragma once

#include <boost/core/demangle.hpp>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <ostream>
#include <ranges>
#include <sstream>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <variant>

#include "checker/datum.h"
#include "harness/testing/typed_data.h"

// Prints the messages of nodes for a failure's report: as CAUSALCHECK_FIELDS says, by their
// operator<<, or else field by field. Names are never added unasked, since a saved history has the
// text of each message, and a replay has to repeat it.
namespace causalcheck {

template <class T>
[[nodiscard]] std::string message_text(const T& value);

namespace message_fields {

inline constexpr std::size_t kFieldsMax = 16;

/// Converts to any type but the bases of `Whole`. It is never called, but constexpr
/// constructors such as that of std::optional need a body.
template <class Whole, std::size_t kPlace>
struct AnyField {
  template <class Field>
  requires(!std::is_base_of_v<Field, Whole>) operator Field() const { std::abort(); }
};

template <class Whole>
struct AnyBase {
  template <class Base>
  requires(std::is_base_of_v<Base, Whole> && !std::is_same_v<Base, Whole>) operator Base() const;
};

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wmissing-braces"
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
template <class T, std::size_t... kPlaces>
constexpr bool takes_fields(std::index_sequence<kPlaces...>) {
  return requires { T{AnyField<T, kPlaces>{}...}; };
}

/// Empty braces stand for a whole field, and a value may stand for one element of an array.
template <class T, std::size_t... kPlaces>
constexpr bool takes_one_more_whole_field(std::index_sequence<kPlaces...>) {
  return requires { T{AnyField<T, kPlaces>{}..., {}}; };
}

/// The number of fields that a structured binding of T has. 0 if that is not certain.
template <class T, std::size_t kCount = 0>
constexpr std::size_t count() {
  constexpr auto kSoFar = std::make_index_sequence<kCount>();
  if constexpr (kCount > kFieldsMax || (kCount == 0 && requires { T{AnyBase<T>{}}; })) {
    return 0;
  } else if constexpr (takes_fields<T>(std::make_index_sequence<kCount + 1>())) {
    return count<T, kCount + 1>();
  } else {
    return takes_one_more_whole_field<T>(kSoFar) ? 0 : kCount;
  }
}

/// Whether T has at least `kCount` fields, so that none of them is an array of several.
template <class T, std::size_t kCount>
constexpr bool has_whole_fields() {
#define CAUSALCHECK_BRACES(number, ...)               \
  if constexpr (kCount == (number)) return requires { \
      T{__VA_ARGS__};                                 \
    };
  CAUSALCHECK_BRACES(1, {})
  CAUSALCHECK_BRACES(2, {}, {})
  CAUSALCHECK_BRACES(3, {}, {}, {})
  CAUSALCHECK_BRACES(4, {}, {}, {}, {})
  CAUSALCHECK_BRACES(5, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(6, {}, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(7, {}, {}, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(8, {}, {}, {}, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(9, {}, {}, {}, {}, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(10, {}, {}, {}, {}, {}, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(11, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(12, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(13, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(14, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(15, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {})
  CAUSALCHECK_BRACES(16, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {}, {})
#undef CAUSALCHECK_BRACES
  return false;
}
#pragma GCC diagnostic pop

template <class... Fields>
std::string joined(const Fields&... fields) {
  std::string text;
  ((text += (text.empty() ? "" : ", ") + message_text(fields)), ...);
  return '{' + text + '}';
}

template <std::size_t kCount, class T>
std::string text(const T& value) {
#define CAUSALCHECK_BIND(number, ...)  \
  if constexpr (kCount == (number)) {  \
    const auto& [__VA_ARGS__] = value; \
    return joined(__VA_ARGS__);        \
  }
  CAUSALCHECK_BIND(1, f1)
  CAUSALCHECK_BIND(2, f1, f2)
  CAUSALCHECK_BIND(3, f1, f2, f3)
  CAUSALCHECK_BIND(4, f1, f2, f3, f4)
  CAUSALCHECK_BIND(5, f1, f2, f3, f4, f5)
  CAUSALCHECK_BIND(6, f1, f2, f3, f4, f5, f6)
  CAUSALCHECK_BIND(7, f1, f2, f3, f4, f5, f6, f7)
  CAUSALCHECK_BIND(8, f1, f2, f3, f4, f5, f6, f7, f8)
  CAUSALCHECK_BIND(9, f1, f2, f3, f4, f5, f6, f7, f8, f9)
  CAUSALCHECK_BIND(10, f1, f2, f3, f4, f5, f6, f7, f8, f9, f10)
  CAUSALCHECK_BIND(11, f1, f2, f3, f4, f5, f6, f7, f8, f9, f10, f11)
  CAUSALCHECK_BIND(12, f1, f2, f3, f4, f5, f6, f7, f8, f9, f10, f11, f12)
  CAUSALCHECK_BIND(13, f1, f2, f3, f4, f5, f6, f7, f8, f9, f10, f11, f12, f13)
  CAUSALCHECK_BIND(14, f1, f2, f3, f4, f5, f6, f7, f8, f9, f10, f11, f12, f13, f14)
  CAUSALCHECK_BIND(15, f1, f2, f3, f4, f5, f6, f7, f8, f9, f10, f11, f12, f13, f14, f15)
  CAUSALCHECK_BIND(16, f1, f2, f3, f4, f5, f6, f7, f8, f9, f10, f11, f12, f13, f14, f15, f16)
#undef CAUSALCHECK_BIND
}

/// Without its namespaces and template arguments.
template <class T>
std::string name_of() {
  std::string name = boost::core::demangle(typeid(T).name());
  name.resize(std::min(name.find('<'), name.size()));
  return name.substr(name.find_last_of(':') + 1);
}

template <class T>
concept Named = requires(const T& value) {
  causalcheck_named_fields(std::type_identity<T>(), value);
};

template <class T>
concept Streamed = requires(std::ostream& out, const T& value) {
  out << value;
};

template <class T>
concept PlainStruct = std::is_aggregate_v<T> && std::is_class_v<T> && has_whole_fields < T,
        count<T>()
> ();

}  // namespace message_fields

template <class T>
std::string message_text(const T& value) {
  using namespace message_fields;
  if constexpr (std::is_same_v<T, Datum>) {
    return value.json();
  } else if constexpr (Named<T>) {
    return name_of<T>() + '{' + causalcheck_named_fields(std::type_identity<T>(), value) + '}';
  } else if constexpr (std::is_same_v<T, bool>) {
    return value ? "true" : "false";
  } else if constexpr (std::is_integral_v<T>) {
    return std::to_string(value);
  } else if constexpr (typed_data::BufferOf<T, char> || typed_data::BufferOf<T, unsigned char> ||
                       typed_data::BufferOf<T, std::byte>) {
    return Datum(std::string(reinterpret_cast<const char*>(value.data()), value.size())).json();
  } else if constexpr (typed_data::kIs<T, std::chrono::duration>) {
    return std::to_string(value.count());
  } else if constexpr (typed_data::kIs<T, std::variant>) {
    return std::visit([](const auto& one) { return message_text(one); }, value);
  } else if constexpr (std::is_pointer_v<T>) {
    return "a pointer";  // an address would differ between replays
  } else if constexpr (requires {
                         *value;
                         !value;
                       }) {
    return !value ? "none" : message_text(*value);
  } else if constexpr (Streamed<T> && !std::is_array_v<T>) {
    std::ostringstream out;
    out << value;
    return out.str();
  } else if constexpr (std::is_enum_v<T>) {
    return std::to_string(static_cast<std::underlying_type_t<T>>(value));
  } else if constexpr (std::ranges::range<const T>) {
    std::string items;
    for (const auto& item : value) items += (items.empty() ? "" : ", ") + message_text(item);
    return '[' + items + ']';
  } else if constexpr (requires { std::tuple_size<T>::value; }) {
    return std::apply([](const auto&... parts) { return joined(parts...); }, value);
  } else if constexpr (PlainStruct<T>) {
    return name_of<T>() + text<count<T>()>(value);
  } else {
    return name_of<T>();
  }
}

}  // namespace causalcheck

/// Makes a message or a state print the names of these fields, of which there are up to 64. It
/// follows the type, in its namespace.
///
///     CAUSALCHECK_FIELDS(Vote, term, granted);  // Vote{term: 4, granted: true}
#define CAUSALCHECK_FIELDS(Type, ...)                                                           \
  [[maybe_unused]] inline std::string causalcheck_named_fields(std::type_identity<Type>,        \
                                                               const Type& causalcheck_value) { \
    std::string causalcheck_text;                                                               \
    CAUSALCHECK_RESCAN_64(CAUSALCHECK_ADD_FIELDS(__VA_ARGS__))                                  \
    return causalcheck_text.substr(2);                                                          \
  }                                                                                             \
  static_assert(::causalcheck::message_fields::Named<Type>,                                     \
                "put CAUSALCHECK_FIELDS into the namespace of " #Type ", before its first use")

// A macro cannot call itself, so each rescan of the text expands one more field.
#define CAUSALCHECK_ADD_FIELDS(field, ...)                                                     \
  causalcheck_text += ", " #field ": " + ::causalcheck::message_text(causalcheck_value.field); \
  __VA_OPT__(CAUSALCHECK_ADD_MORE CAUSALCHECK_NO_ARGUMENTS(__VA_ARGS__))
#define CAUSALCHECK_ADD_MORE() CAUSALCHECK_ADD_FIELDS
#define CAUSALCHECK_NO_ARGUMENTS ()
#define CAUSALCHECK_RESCAN(...) __VA_ARGS__
#define CAUSALCHECK_RESCAN_8(...)                                              \
  CAUSALCHECK_RESCAN(CAUSALCHECK_RESCAN(CAUSALCHECK_RESCAN(CAUSALCHECK_RESCAN( \
      CAUSALCHECK_RESCAN(CAUSALCHECK_RESCAN(CAUSALCHECK_RESCAN(__VA_ARGS__)))))))
#define CAUSALCHECK_RESCAN_64(...)                                                         \
  CAUSALCHECK_RESCAN_8(                                                                    \
      CAUSALCHECK_RESCAN_8(CAUSALCHECK_RESCAN_8(CAUSALCHECK_RESCAN_8(CAUSALCHECK_RESCAN_8( \
          CAUSALCHECK_RESCAN_8(CAUSALCHECK_RESCAN_8(CAUSALCHECK_RESCAN_8(__VA_ARGS__))))))))
