#pragma once

#include <string>

#include "harness/support/refusal.h"

// The only way in which CausalCheck removes a folder with all that is in it. A store may link or
// mount a user's data into a folder of ours, so a symbolic link is removed and never followed, and
// a mount stays as it is. The supervisor compiles this too, and links no library.
namespace causalcheck {

/// Removes `path`, if it exists, and all below it.
/// Errors: the first thing that has stayed, and why. All else is gone then.
[[nodiscard]] Attempt<void> remove_tree(const std::string& path);

/// The same for all that is in `folder`. Errors: also if `folder` itself is a link or a mount.
[[nodiscard]] Attempt<void> empty_folder(const std::string& folder);

/// Whether something is mounted on `name` in the open `directory`, even from the same file system.
/// `name` is no symbolic link. Before Linux 5.8, and in virtual time, a mounted file is missed.
[[nodiscard]] bool is_mount_point(int directory, const std::string& name);

}  // namespace causalcheck
