#pragma once

#include <string>
#include <vector>

#include "harness/backend.h"

namespace causalcheck {

/// An optional method that an adapter lacks.
struct MissingMethod {
  std::string name{};   // as the Node.js library has it
  std::string finds{};  // the kind of bug that it would show
};

/// Resets `backend` and opens a session to see what it offers. Empty if that fails: the checks say
/// why.
[[nodiscard]] std::vector<MissingMethod> missing_methods(Backend& backend);

}  // namespace causalcheck
