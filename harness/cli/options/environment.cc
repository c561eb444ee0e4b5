#include "harness/cli/options/environment.h"

#include <cstdlib>

#include "harness/support/given_variables.h"

namespace causalcheck::cli {

Attempt<Environment> set_environment(const std::vector<std::string>& flags, Environment saved) {
  Environment values;
  for (const std::string& flag : flags) {
    const std::size_t equals = flag.find('=');
    const std::string name = flag.substr(0, equals);
    const char* const value =
        equals == std::string::npos ? std::getenv(name.c_str()) : flag.c_str() + equals + 1;
    values[name] = value == nullptr ? "" : value;
    saved[name] = recorded_value(name, values[name]);
    if (const Attempt<void> valid = validate(saved); !valid) {
      return Refusal::because("--env: " + valid.error().text);
    }
    if (value == nullptr) {
      return Refusal::because("--env: " + name + " is not set; set it, or write --env " + name +
                              "=VALUE");
    }
  }
  std::string missing;
  for (auto& [name, recorded] : saved) {
    note_given_variable(name);
    const Result<std::string> value =
        values.contains(name) ? values.at(name) : value_for_replay(name, recorded);
    if (!value) {
      missing += (missing.empty() ? "" : "\n") + value.error().text;
    } else if (::setenv(name.c_str(), value->c_str(), 1) != 0) {
      return Refusal::because("there is no memory for the variable " + name);
    } else {
      recorded = recorded_value(name, *value);
    }
  }
  if (!missing.empty()) return Refusal::because(missing);
  return saved;
}

}  // namespace causalcheck::cli
