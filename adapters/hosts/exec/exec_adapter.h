#pragma once

#include <memory>
#include <string>
#include <vector>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& exec_adapter();

/// Makes the backend that an `exec:COMMAND` URL describes: the program is started and says hello.
/// Errors: kRejected when there is no command, kUnavailable when it did not start or its hello does
/// not fit; the text has the last that it said on standard error.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_exec_backend(const BackendUrl& url);

/// The words of a shell command that look like relative paths.
[[nodiscard]] std::vector<std::string> relative_files_in(const std::string& command);

}  // namespace causalcheck
