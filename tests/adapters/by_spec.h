#pragma once

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/adapters.h"

namespace causalcheck {

/// Why `spec` names no backend. The test fails where it does, or is not rejected.
inline std::string refusal(std::string_view spec) {
  const auto made = make_backend(spec);
  if (made.has_value()) {
    ADD_FAILURE() << spec << " was made";
    return "";
  }
  EXPECT_EQ(made.error().code, ErrorCode::kRejected) << made.error().text;
  return made.error().text;
}

inline GuaranteeSet offers(const std::string& spec) {
  return make_backend(spec).value()->declare().promises.offers;
}

/// Those of `names` that this build has.
inline std::vector<std::string> built_adapters(std::initializer_list<std::string_view> names) {
  std::vector<std::string> found;
  for (const AdapterKind& kind : adapters()) {
    for (const std::string_view name : names) {
      if (kind.name == name) found.emplace_back(name);
    }
  }
  return found;
}

}  // namespace causalcheck
