#include "harness/faults/file_sites.h"

#include <regex>

namespace causalcheck {
namespace {

// The random draws of a script are below this, so they mean what they did in earlier versions.
constexpr std::uint32_t kFirstErrorAim = 1U << 20U;
constexpr std::uint32_t kErrorAims =
    kFileCallClasses * (static_cast<std::uint32_t>(FilePhase::kOpen) + 1);

}  // namespace

std::vector<std::uint32_t> draws_to_aim(const ErrorAim& aim) {
  return {kFirstErrorAim + static_cast<std::uint32_t>(aim.phase) * kFileCallClasses +
              static_cast<std::uint32_t>(aim.calls),
          aim.skipped};
}

std::optional<ErrorAim> take_error_aim(const std::vector<std::uint32_t>& planned,
                                       Runtime& runtime) {
  constexpr std::uint32_t kEnd = kFirstErrorAim + kErrorAims;
  if (planned.empty() || planned.front() < kFirstErrorAim || planned.front() >= kEnd)
    return std::nullopt;
  const std::uint32_t place = runtime.choose(kEnd) - kFirstErrorAim;
  return ErrorAim{static_cast<FilePhase>(place / kFileCallClasses),
                  static_cast<FileCallClass>(place % kFileCallClasses), runtime.choose(kEnd)};
}

std::string kind_of_file(const std::string& name) {
  static const std::regex kStablePart(
      R"(.*(\.[A-Za-z]+)|(tmp).*|([A-Za-z]+)[0-9]*([^A-Za-z0-9].*)?)");
  std::smatch part;
  if (!std::regex_match(name, part, kStablePart)) return "a file";
  return part[1].matched ? '*' + part.str(1) : part.str(2) + part.str(3);
}

}  // namespace causalcheck
