#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "harness/store/backend_url.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {

/// What every store of ours is called, in whichever folder it lies. An address that ends so is
/// used where it is.
inline constexpr std::string_view kStoreName = "causalcheck-store";

/// Where a store of ours lies.
struct Home {
  std::optional<TemporaryFolder> folder{};  // goes after the store; none when it lay there before
  std::string store{};
};

/// What the address of a kind of store names.
enum class AddressOf : std::uint8_t { kFolder, kFile };

/// Finds a place for a store of ours.
///
/// What an address names is the user's, and is never written to: the store is made in a folder of
/// its own, in the one that the address names (made if it is not there) or beside the file. So it
/// is on the same disk, two of one address do not meet, and what a killed process leaves the next
/// one removes (TemporaryFolder). Without an address it is in a temporary folder.
/// Errors: kUnavailable, with the path and the system's reason.
[[nodiscard]] Result<Home> find_home(const BackendUrl& url, AddressOf names);

}  // namespace causalcheck
