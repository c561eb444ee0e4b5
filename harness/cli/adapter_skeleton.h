#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "harness/cli/options/own_place.h"
#include "harness/support/refusal.h"

namespace causalcheck::cli {

/// One file of a new adapter; the path is relative to its folder.
struct SkeletonFile {
  std::string path{};
  std::string content{};
  bool is_program = false;  // gets the right to be executed
};

/// The files of a new adapter, and what to do with them.
struct Skeleton {
  std::vector<SkeletonFile> files{};
  std::string next_steps{};  // commands, one a line, to be typed in the adapter's folder
};

enum class StoreKind : std::uint8_t {
  kLog,        // every message stays; in C++ it is made of objects
  kKeys,       // put, get and delete
  kSync,       // a sync engine
  kSimulated,  // keys, under `simulate`
  kTest,       // a table in a test of an existing project
};

/// A new adapter called `name` for a store of that kind, in `language`. Its commands work as they
/// are typed for who has this program at `place`. Errors: a name that is not of lower-case letters,
/// digits, '-' and '_', beginning with a letter, at most 40 of them; a language, or a kind in
/// that language, that has no skeleton.
[[nodiscard]] Attempt<Skeleton> adapter_skeleton(std::string_view name, std::string_view language,
                                                 StoreKind kind,
                                                 const std::filesystem::path& folder,
                                                 const OwnPlace& place);

/// The commands that configure a CMake project so that it finds the package.
[[nodiscard]] std::string configure_steps(const OwnPlace& place);

}  // namespace causalcheck::cli
