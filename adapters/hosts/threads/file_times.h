#pragma once

#include <sys/stat.h>

#include <string>

// File times on the virtual clock. The kernel dates files by the real clock, so the times in the
// store's folder are rewritten on disk, where they also outlast a restart. Times that the store
// sets itself are virtual already, and stay. Only the holder of the turn may call these functions.
namespace causalcheck::turns {

/// Call this once, when the virtual clock has its starting time.
void begin_file_times(std::string folder);

/// Replaces the kernel's times in the folder with the virtual time of now.
void stamp_files();

/// Whether `stamp_files` may change the times of this file.
[[nodiscard]] bool awaits_stamp(const struct stat& status);

/// Converts the times that stamping does not reach: the change time, and those of other files.
void convert_times(struct stat& status);

}  // namespace causalcheck::turns
