#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "harness/backend.h"
#include "harness/doctor/doctor.h"

namespace causalcheck {

struct MissingMethod;

/// Makes the backend that a text names, as the command line takes it.
using MakeBackendByName = std::function<Result<std::unique_ptr<Backend>>(const std::string& name)>;

/// Examines one backend, check by check, each on a backend of its own.
///
/// One that is a process of its own (ReportsCrashes) may take long to start: it is kept from check
/// to check, until one fails. Where a reset leaves something behind, each check gets a fresh one.
///
/// Where `name` has servers started (OwnsServers), one set of them is enough: the checks reach it
/// by its address. Only checks of powers that it has, which nobody has over the servers of others,
/// start their own.
class Examiner {
 public:
  Examiner(std::string name, MakeBackendByName make, SettingsOverride settings = {})
      : name_(std::move(name)), make_(std::move(make)), settings_(std::move(settings)) {}

  /// Call first. Errors: as `make` has them.
  [[nodiscard]] Result<void> begin();

  /// As run_check.
  [[nodiscard]] CheckResult run(const DoctorCheck& check);

  /// The optional methods that an adapter program lacks. Empty for any other backend.
  [[nodiscard]] std::vector<MissingMethod> missing();

  /// The backend, if it offers its whole API; otherwise null. Valid until the next check.
  [[nodiscard]] Backend* with_api();

 private:
  [[nodiscard]] Backend* kept();

  const std::string name_;
  const MakeBackendByName make_;
  const SettingsOverride settings_;
  std::unique_ptr<Backend> started_{};  // whose servers the checks use, if any
  std::string shared_{};                // what names these
  bool is_program_ = false;
  bool has_api_ = false;
  bool keeps_ = false;  // backends for the next check
  bool resets_ = true;  // a reset leaves nothing, as far as is known
  std::unique_ptr<Backend> kept_{};
};

}  // namespace causalcheck
