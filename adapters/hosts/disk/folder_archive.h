#pragma once

#include <string>

#include "adapters/hosts/disk/folder_image.h"

namespace causalcheck {

/// A tar archive with `folder` as its directory `top`. It keeps names, links, modes, times and
/// large holes, but no owners.
[[nodiscard]] std::string tar_of(const FolderImage& folder, const std::string& top);

}  // namespace causalcheck
