#include "adapters/hosts/disk/site_log.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/faults/file_sites.h"

namespace causalcheck {

std::string call_name(const FileCall& call) {
  return fmt::format("{} {}", call.name, call.kind == FileCall::Kind::kRename ? "to" : "of");
}

void SiteLog::enter(std::string_view phase) {
  if (phase == phase_) return;
  phase_ = phase;
  in_phase_.clear();
}

std::string SiteLog::note(const FileCall& call, std::string_view name) {
  if (phase_.empty()) return {};
  ++calls_;
  std::string site = site_name(phase_, call_name(call), name);
  most_[site] = std::max(most_[site], ++in_phase_[site]);
  return site;
}

}  // namespace causalcheck
