#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "harness/support/files/file_descriptor.h"
#include "harness/support/result.h"

namespace causalcheck {

/// A TCP port of 127.0.0.1 that is set aside for its owner: of all owners, in whatever processes,
/// no other one has it, whether anything listens on it or not. Move-only.
class Port {
 public:
  [[nodiscard]] std::uint16_t number() const { return number_; }

 private:
  friend Result<Port> free_port();
  Port(std::uint16_t number, FileDescriptor claim) : number_(number), claim_(std::move(claim)) {}

  std::uint16_t number_;
  FileDescriptor claim_;
};

/// One on which nothing listens, and from which the system opens no connection of its own accord.
/// Who does not ask here may still take it. Errors: kUnavailable.
[[nodiscard]] Result<Port> free_port();

/// Where the program `name` is: in PATH, in the folders of the system's own programs, or in one of
/// `more_folders`. Errors: kUnavailable, one line with the package of Debian that brings it.
[[nodiscard]] Result<std::filesystem::path> find_program(
    std::string_view name, std::string_view debian_package,
    std::span<const std::string> more_folders = {});

/// Where a program is that comes with CausalCheck: beside this one, at `built` in the build that
/// this library came from, or where it is installed.
[[nodiscard]] std::optional<std::filesystem::path> find_own_helper(std::string_view name,
                                                                   std::string_view built);

}  // namespace causalcheck
