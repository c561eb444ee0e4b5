#pragma once

#include <cstdint>
#include <string_view>

#include "checker/error_facts.h"

// The one classifier of errors for all languages. It reads types and codes, and never a message.

namespace causalcheck::model {

enum class ErrorClass : std::uint8_t {
  kOwn,          // the store raised it, possibly on purpose
  kMistake,      // it shows a bug whatever the arguments were, as a TypeError does
  kContention,   // the call lost against another one
  kEnvironment,  // the network or the machine failed
};

[[nodiscard]] ErrorClass class_of_error(const ErrorFacts& facts);

/// Whether the error, whose message is `text`, says that the client has stopped waiting.
[[nodiscard]] bool is_timeout(const ErrorFacts& facts, std::string_view text);

/// Whether the error has a type or code such as MapFullError or MDB_MAP_FULL. Where errors have no
/// codes, as in Go and C++, the message may quote one.
[[nodiscard]] bool has_code_of_full_store(const ApiReply& reply);

/// Whether `word` is the symbolic code of a failure of the network or the machine: "ECONNRESET".
[[nodiscard]] bool is_code_of_environment(std::string_view word);

}  // namespace causalcheck::model
