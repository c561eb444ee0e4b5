#include "adapters/hosts/child/placement.h"

#include <fmt/format.h>

#include "harness/store/adapter_kind.h"

namespace causalcheck {
namespace {

bool says(const BackendUrl& url, const char* key, std::string_view value) {
  const auto found = url.settings.find(key);
  return found != url.settings.end() && found->second == value;
}

}  // namespace

Result<Placement> read_placement(const BackendUrl& url, SettingsReader& settings) {
  Placement placement;
  placement.child = settings.is(kProcessSetting, "child");
  placement.loop_disk = settings.is(kDiskSetting, "loop");
  const auto refused = [&](std::string_view why) {
    return Error(ErrorCode::kRejected, fmt::format("{}: {}", url.name, why));
  };
  if (placement.loop_disk && says(url, "process", "own")) {
    return refused("disk=loop loses its power, and process=own with it; leave one of them out");
  }
  if (placement.loop_disk && !url.address.empty()) {
    return refused("disk=loop is a place of its own; leave the address out");
  }
  placement.child = placement.child || placement.loop_disk;
  if (placement.child && says(url, "execution", "deterministic")) {
    return refused("what runs in a child has its own time; leave execution=deterministic out");
  }
  return placement;
}

}  // namespace causalcheck
