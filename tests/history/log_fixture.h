#pragma once

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>

namespace causalcheck {

/// The text of a file in fixtures/logs.
inline std::string fixture(const std::string& name) {
  std::ifstream file(std::string(CAUSALCHECK_SOURCE_DIR) + "/fixtures/logs/" + name);
  EXPECT_TRUE(file.is_open()) << name;
  std::ostringstream content;
  content << file.rdbuf();
  return content.str();
}

}  // namespace causalcheck
