#pragma once

#include <string>

#include "harness/campaign/shards/campaign_record.h"

namespace causalcheck {

/// The version of this program, and of the files that `backend` names as a command.
///
/// An executable counts by its content. A script counts together with the other source files of its
/// language in and below its folder, leaving out hidden folders and installed packages. Data files
/// do not count, since runs change them.
[[nodiscard]] SubjectVersion subject_version(const std::string& backend);

/// Whether two records tested different code. Executables are compared only within one
/// installation: two machines need not build the same bytes.
[[nodiscard]] bool tested_other_code(const SubjectVersion& a, const SubjectVersion& b);

}  // namespace causalcheck
