#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "checker/invocation.h"

namespace causalcheck {

/// What a library reports about an error in the user's code (docs/spec/table-protocol.md).
struct ErrorFacts {
  enum class Kind : std::uint8_t {
    kError,  // thrown or returned
    kPanic,
    kAssertion,
    kUnhandled,  // a rejection, or an exception in the background
  };
  static constexpr std::size_t kFramesMax = 8;

  Kind kind = Kind::kError;
  std::vector<std::string> types{};  // its class and the bases, then those of its causes
  std::vector<Datum> codes{};        // a number is an errno, a text a symbolic code
  std::vector<std::string> stack{};  // "function (file:line)", innermost first

  [[nodiscard]] Datum json() const;
  bool operator==(const ErrorFacts&) const = default;
};

/// The reverse of ErrorFacts::json. Null unless `json` is an object.
[[nodiscard]] std::shared_ptr<const ErrorFacts> error_facts_in(const Datum& json);

/// Whether the call ended in an assertion, a panic or an unhandled error. None is a refusal.
[[nodiscard]] bool is_defect(const ApiReply& reply);

}  // namespace causalcheck
