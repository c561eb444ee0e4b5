#pragma once

#include <memory>
#include <string>

#include "adapters/hosts/exec/exec_backend.h"

namespace causalcheck {

/// What `--s3` sets to 1, so that plans and `Again:` lines record it.
inline constexpr const char* kS3Variable = "CAUSALCHECK_S3";

/// As ExecBackend::start, with `command` as the client of the program causalcheck-s3
/// (adapters/hosts/s3_endpoint/).
[[nodiscard]] Result<std::unique_ptr<ExecBackend>> start_over_s3(const std::string& spec,
                                                                 const std::string& command,
                                                                 ChildSetup setup);

/// The same if kS3Variable or the adapter asks for it. Otherwise just ExecBackend::start.
[[nodiscard]] Result<std::unique_ptr<ExecBackend>> start_adapter(const std::string& spec,
                                                                 const std::string& command,
                                                                 ChildSetup setup);

}  // namespace causalcheck
