#pragma once

#include <functional>
#include <iosfwd>
#include <memory>

#include "harness/backend.h"
#include "harness/refusal.h"

namespace causalcheck {

/// What the opt-in library causalcheck::threads gives the process of a store.
struct ThreadLibrary {
  /// Opens the store, or ends the process.
  using Open = std::function<std::unique_ptr<Backend>()>;
  /// Destroys the store that was opened, and nothing else.
  using Close = std::function<void()>;
  /// Serves one run in lock step, with one thread running at a time. With `is_search` threads
  /// switch before every lock, and nowhere else. Errors: a line that does not fit.
  Attempt<void> (*serve)(const Open& open, const Close& close, bool is_search, std::istream& in,
                         std::ostream& out) = nullptr;
};

/// Its address is null unless the library is linked. Returns null where the library cannot work.
extern "C" __attribute__((weak)) const ThreadLibrary* causalcheck_thread_library();

}  // namespace causalcheck
