#pragma once

#include <array>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "checker/call_failure.h"
#include "checker/datum.h"
#include "checker/error_facts.h"
#include "checker/history.h"
#include "checker/verdict.h"
#include "harness/campaign/shards/members.h"
#include "harness/workload/cascade/latency.h"

// Plain structs as bytes, between two processes of one executable. It is no format: members have
// no names, and keep their layout in memory. So a new member needs no code here.
namespace causalcheck::same_program {

class Encoder {
 public:
  template <class Value>
  void add(const Value& value) {
    if constexpr (std::is_trivially_copyable_v<Value>) {
      bytes.append(reinterpret_cast<const char*>(&value), sizeof value);
    } else if constexpr (std::is_same_v<Value, std::string>) {
      add(value.size());
      bytes += value;
    } else if constexpr (std::is_same_v<Value, Datum>) {
      add_datum(value);
    } else if constexpr (std::is_same_v<Value, ParsedOffer>) {  // the receiver parses it again
    } else if constexpr (std::is_same_v<Value, CallTally>) {
      add(value.buckets());
      add(value.failed);
      add(value.unknown);
    } else if constexpr (requires { *value; }) {  // an optional or a pointer
      add(static_cast<bool>(value));
      if (value) add(*value);
    } else if constexpr (requires { value.begin(); }) {
      add(value.size());
      for (const typename Value::value_type& element : value) add(element);
    } else if constexpr (requires { value.second; }) {
      add(value.first);
      add(value.second);
    } else {
      for_each_member(value, [this](const auto& member) { this->add(member); });
    }
  }

  std::string bytes{};

 private:
  void add_datum(const Datum& datum) {
    add(datum.kind());
    if (datum.is_boolean()) add(datum.is_true());
    if (datum.is_number()) add(datum.number());
    if (datum.is_text()) add(datum.text());
    if (datum.is_list()) add(datum.items());
    if (datum.is_object()) add(datum.members());
  }
};

/// Throws std::out_of_range if the bytes end early.
class Decoder {
 public:
  explicit Decoder(std::string_view bytes) : rest_(bytes) {}

  template <class Value>
  [[nodiscard]] Value next() {
    Value value{};
    take(value);
    return value;
  }

 private:
  std::string_view take_bytes(std::size_t count) {
    const std::string_view all = rest_;
    rest_ = rest_.substr(count);
    return all.substr(0, count);
  }

  template <class Value>
  void take(Value& value) {
    if constexpr (std::is_trivially_copyable_v<Value>) {
      std::memcpy(static_cast<void*>(&value), take_bytes(sizeof value).data(), sizeof value);
    } else if constexpr (std::is_same_v<Value, std::string>) {
      value = take_bytes(next<std::size_t>());
    } else if constexpr (std::is_same_v<Value, Datum>) {
      value = next_datum();
    } else if constexpr (std::is_same_v<Value, ParsedOffer>) {
      value = {};
    } else if constexpr (std::is_same_v<Value, CallTally>) {
      value.set_buckets(next<std::vector<std::uint64_t>>());
      take(value.failed);
      take(value.unknown);
    } else if constexpr (requires { typename Value::element_type; }) {
      using Element = std::remove_const_t<typename Value::element_type>;
      if (next<bool>()) value.reset(new Element(next<Element>()));
    } else if constexpr (requires { value.has_value(); }) {
      if (next<bool>()) value = next<typename Value::value_type>();
    } else if constexpr (requires { value.begin(); }) {
      take_elements(value);
    } else if constexpr (requires { value.second; }) {
      take(value.first);
      take(value.second);
    } else {
      for_each_member(value, [this](auto& member) { this->take(member); });
    }
  }

  template <class Range>
  void take_elements(Range& range) {
    const auto size = next<std::size_t>();
    range = {};
    for (std::size_t i = 0; i < size; ++i) {
      if constexpr (requires { typename Range::mapped_type; }) {
        take(range[next<typename Range::key_type>()]);
      } else if constexpr (requires { range.capacity(); }) {
        range.push_back(next<typename Range::value_type>());
      } else {
        take(range.at(i));
      }
    }
  }

  Datum next_datum() {
    switch (next<Datum::Kind>()) {
      case Datum::Kind::kBoolean:
        return Datum::of_boolean(next<bool>());
      case Datum::Kind::kNumber:
        return Datum::of_number(next<double>());
      case Datum::Kind::kText:
        return next<std::string>();
      case Datum::Kind::kList:
        return Datum::of_list(next<std::vector<Datum>>());
      case Datum::Kind::kObject:
        return Datum::of_object(next<Datum::Members>());
      case Datum::Kind::kNull:
        break;
    }
    return {};
  }

  std::string_view rest_;
};

}  // namespace causalcheck::same_program
