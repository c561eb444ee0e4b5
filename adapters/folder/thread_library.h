#pragma once

#include <functional>
#include <iosfwd>

#include "harness/backend.h"
#include "harness/store/served_store.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// What the opt-in library causalcheck::threads gives the process of a store.
struct ThreadLibrary {
  /// Makes the backend, or ends the process. The first process of a campaign only says hello.
  using Open = std::function<Backend&(bool is_first_process)>;
  /// Destroys the store that was opened, and nothing else.
  using Close = std::function<void()>;
  struct Declared {
    ServedStore by{};
    bool detects_corruption = false;
    bool closes_at_end = false;  // of the requests, if no call is open
  };
  /// Serves one run in lock step, with one thread running at a time. With `is_search` threads
  /// switch before every lock, and nowhere else. Errors: a line that does not fit.
  Attempt<void> (*serve)(const Open& open, const Close& close, const Declared& declared,
                         bool is_search, std::istream& in, std::ostream& out) = nullptr;
};

/// Its address is null unless the library is linked. Returns null where the library cannot work.
extern "C" __attribute__((weak)) const ThreadLibrary* causalcheck_thread_library();

/// Null unless the program links causalcheck::threads, and that can work.
inline const ThreadLibrary* thread_library() {
  return &causalcheck_thread_library == nullptr ? nullptr : causalcheck_thread_library();
}

}  // namespace causalcheck
