#pragma once

#include <expected>
#include <source_location>
#include <string>
#include <utility>

namespace causalcheck {

/// Taking a value that is not there is a bug. `why` is the text of the error.
[[noreturn]] void throw_missing_value(const std::string& why, std::source_location where);

/// A std::expected that converts from its error, so that a function can return either as it is.
/// An `E` has a `text`.
template <class T, class E>
class Expected : public std::expected<T, E> {
  using Base = std::expected<T, E>;
  using Place = std::source_location;

 public:
  using Base::Base;
  Expected() = default;
  Expected(E error) : Base(std::unexpect, std::move(error)) {}

  [[nodiscard]] bool has_error() const { return !this->has_value(); }
  /// An empty one where there is a value.
  [[nodiscard]] E error() const { return has_error() ? Base::error() : E(); }

  /// As `*`, but without a value it throws std::logic_error.
  template <class Self>
  decltype(auto) value(this Self&& self, Place where = Place::current()) {
    if (self.has_error()) throw_missing_value(self.error().text, where);
    return *std::forward<Self>(self);
  }
};

}  // namespace causalcheck
