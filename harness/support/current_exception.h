#pragma once

#include <exception>
#include <stdexcept>
#include <string>

// Names an exception of any type. The first two functions are for the inside of a handler.
namespace causalcheck {

/// Without the wrapper that std::throw_with_nested adds.
[[nodiscard]] std::string type_of_current_exception();

/// The message of a std::exception or a string, and the type of anything else. It rethrows what
/// cancels a thread.
[[nodiscard]] std::string text_of_current_exception();

/// Calls `work`. What it throws becomes a std::exception, since a test framework names no other.
template <class Work>
auto with_standard_exceptions(const Work& work) {
  try {
    return work();
  } catch (const std::exception&) {
    throw;
  } catch (...) {
    throw std::runtime_error(text_of_current_exception());
  }
}

}  // namespace causalcheck
