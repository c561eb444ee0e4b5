#include "harness/support/given_variables.h"

#include <mutex>

namespace causalcheck {
namespace {

struct GivenVariables {
  std::mutex mutex{};
  std::set<std::string> names{};
};

GivenVariables& all_given_variables() {
  static GivenVariables all;
  return all;
}

}  // namespace

void note_given_variable(const std::string& name) {
  const std::lock_guard lock(all_given_variables().mutex);
  all_given_variables().names.insert(name);
}

std::set<std::string> given_variables() {
  const std::lock_guard lock(all_given_variables().mutex);
  return all_given_variables().names;
}

}  // namespace causalcheck
