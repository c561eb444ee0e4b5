#pragma once

#include <exception>
#include <memory>
#include <string>
#include <string_view>

#include "checker/error_facts.h"

// Decides what an error in a table's store means. Libraries only report facts, so that one store
// gets the same verdict in every language.

namespace causalcheck {

/// The reply of a call that raised an error. Its status is kFailed if the facts point at the
/// network or the machine, and otherwise kThrew.
[[nodiscard]] ApiReply error_reply(std::string text, ErrorFacts facts);

/// The types and codes of a C++ exception and of those nested in it. The caller adds the stack.
[[nodiscard]] ErrorFacts facts_of_exception(const std::exception_ptr& thrown);

/// Whether the store declined a call on purpose: with Rejected, or with an error that neither its
/// type nor its code marks as a programming mistake.
[[nodiscard]] bool is_deliberate_refusal(const ApiReply& reply);

/// `facts` without secrets, for a history or a message.
[[nodiscard]] std::shared_ptr<const ErrorFacts> scrubbed_facts(ErrorFacts facts);

/// Whether `text` has a code such as ECONNRESET. A process that dies and a panic of Rust's `unwrap`
/// report their cause in no other way.
[[nodiscard]] bool quotes_code_of_environment(std::string_view text);

}  // namespace causalcheck
