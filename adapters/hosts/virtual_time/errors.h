#pragma once

#include <cerrno>
#include <stdexcept>
#include <string>
#include <system_error>

namespace causalcheck::virtual_time {

/// The simulation cannot go on, and no program is to blame.
struct Unsupported : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The trapped call fails with this error number.
struct CallError {
  int number = 0;
};

/// Returns `result`, which is that of a system call of our own. Throws Unsupported if it failed.
template <class Number>
Number checked(Number result, const char* action) {
  if (result >= 0) return result;
  throw Unsupported(std::string("cannot ") + action + ": " +
                    std::generic_category().message(errno));
}

}  // namespace causalcheck::virtual_time
