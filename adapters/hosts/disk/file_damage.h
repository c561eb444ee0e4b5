#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/disk/folder_image.h"
#include "adapters/hosts/disk/power_cut.h"

namespace causalcheck {

/// Flips a bit or zeroes a sector of one file in `folder`, or truncates or removes it. Says what it
/// did: "bit 3 of byte 17 of 1.log flipped". Names there leave out `hidden_prefix`. Empty if no
/// file has any data. If there are `patterns`, the file's own name matches one, as in a shell.
[[nodiscard]] std::string damage_file(const Choose& choose, std::string_view hidden_prefix,
                                      const std::vector<std::string>& patterns,
                                      FolderImage& folder);

}  // namespace causalcheck
