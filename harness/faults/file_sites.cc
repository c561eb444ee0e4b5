#include "harness/faults/file_sites.h"

#include <fmt/format.h>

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

std::string site_name(std::string_view phase, std::string_view call) {
  return fmt::format("{}: {}", phase, call);
}

std::string site_name(std::string_view phase, std::string_view call, std::string_view path) {
  const std::string file(path.substr(path.rfind('/') + 1));
  return site_name(phase, fmt::format("{} {}", call, kind_of_file(file)));
}

// The name of a way of `maintain` may have a colon, and that of a call has none.
std::pair<std::string, std::string> parts_of_site(const std::string& site) {
  const std::size_t colon = site.rfind(": ");
  return {site.substr(0, colon), site.substr(colon + 2)};
}

}  // namespace causalcheck
