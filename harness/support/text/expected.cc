#include "harness/support/text/expected.h"

#include <fmt/format.h>

#include <stdexcept>
#include <string_view>

namespace causalcheck {

void throw_missing_value(const std::string& why, std::source_location where) {
  // The folder that it was built in differs by machine.
  const std::string_view path = where.file_name();
  throw std::logic_error(fmt::format("{}:{}: value() of a failed result: {}",
                                     path.substr(path.find_last_of('/') + 1), where.line(), why));
}

}  // namespace causalcheck
