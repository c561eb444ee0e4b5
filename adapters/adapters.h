#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// An adapter that is not in this build, because its library was missing when it was made.
struct LeftOut {
  std::string_view name{};
  std::string_view package{};  // the Debian package that brings the library
};

/// The adapters of this build, in alphabetical order: one for each causalcheck_add_adapter.
const std::vector<AdapterKind>& adapters();

/// The adapters that this build lacks.
const std::vector<LeftOut>& left_out_adapters();

/// What a person is told of a setting: what it means, and what holds when it is absent.
std::string meaning_of(const SettingHelp& setting);

/// The backend that `spec` names, as the command line takes it.
/// Errors: kRejected when the spec is wrong, kUnavailable when the backend could not be started.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_backend(std::string_view spec);

}  // namespace causalcheck
