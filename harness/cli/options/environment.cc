#include "harness/cli/options/environment.h"

#include <cstdlib>

#include "harness/support/given_variables.h"
#include "harness/support/secrets.h"

namespace causalcheck::cli {

Attempt<Environment> set_environment(const std::vector<std::string>& flags, Environment saved) {
  for (const std::string& flag : flags) {
    const std::size_t equals = flag.find('=');
    const std::string name = flag.substr(0, equals);
    const char* const value =
        equals == std::string::npos ? std::getenv(name.c_str()) : flag.c_str() + equals + 1;
    saved[name] = value == nullptr ? "" : hide_variable(name, value);
    if (const Attempt<void> valid = validate(saved); !valid) {
      return Refusal::because("--env: " + valid.error().text);
    }
    if (value == nullptr) {
      return Refusal::because("--env: " + name + " is not set; set it, or write --env " + name +
                              "=VALUE");
    }
  }
  for (auto& [name, value] : saved) {
    note_given_variable(name);
    value = hide_variable(name, value);  // a plan of an earlier version may hold a secret
    Result<std::string> whole = reveal_secrets(value);
    if (const char* const set = std::getenv(name.c_str()); !whole && set != nullptr) {
      value = hide_variable(name, set);
      whole = std::string(set);
    }
    if (!whole) {
      return Refusal::because("the value of " + name +
                              " holds a password, which is never saved. Set " + name +
                              " in the environment, or give --env " + name + "=VALUE");
    }
    if (::setenv(name.c_str(), whole->c_str(), 1) != 0) {
      return Refusal::because("there is no memory for the variable " + name);
    }
  }
  return saved;
}

}  // namespace causalcheck::cli
