#include "harness/support/given_variables.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>
#include <mutex>

#include "harness/support/secrets.h"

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

bool is_own_variable(const std::string& name) {
  return name.starts_with("CAUSALCHECK_") && !name.starts_with("CAUSALCHECK_SECRET");
}

std::string mark_of_unsaved(const std::string& name) {
  return "${CAUSALCHECK_SECRET_" + name + '}';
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

bool may_be_key(std::string_view name, std::string_view value) {
  constexpr std::size_t kKeyBytesLeast = 8;
  return value.size() >= kKeyBytesLeast && !name.starts_with("CAUSALCHECK_") &&
         (name.ends_with("KEY") || given_variables().contains(std::string(name))) &&
         ::access(std::string(value.substr(0, value.find(':'))).c_str(), F_OK) != 0;
}

std::string recorded_value(const std::string& name, const std::string& value) {
  return is_own_variable(name) ? hide_variable(name, value) : mark_of_unsaved(name);
}

Result<std::string> value_for_replay(const std::string& name, const std::string& recorded) {
  Result<std::string> whole = reveal_secrets(recorded);
  if (whole.has_value()) return whole;
  if (const char* const set = std::getenv(name.c_str())) return std::string(set);
  return Error(ErrorCode::kRejected,
               fmt::format("the run needs the variable {0}, whose value is never saved. Set {0} in "
                           "the environment, or give --env {0}=VALUE",
                           name));
}

std::string variable_flag(const std::string& name, const std::string& recorded) {
  return is_own_variable(name) ? name + '=' + recorded : name;
}

}  // namespace causalcheck
