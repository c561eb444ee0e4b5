#pragma once

#include <cstdlib>
#include <string>
#include <string_view>

/// Whether the environment variable BUG names this bug of bugs.txt or extended_bugs.txt.
inline bool is_planted(std::string_view name) {
  static const std::string planted = [] {
    const char* value = std::getenv("BUG");
    return std::string(value == nullptr ? "" : value);
  }();
  return name == planted;
}
