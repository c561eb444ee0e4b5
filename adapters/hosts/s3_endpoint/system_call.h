#pragma once

#include <cerrno>
#include <system_error>

namespace causalcheck::s3 {

/// The result of the system call `name`. Throws if it has failed.
template <class Number>
Number checked(Number result, const char* name) {
  if (result < 0) throw std::system_error(errno, std::generic_category(), name);
  return result;
}

}  // namespace causalcheck::s3
