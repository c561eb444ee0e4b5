#include "harness/faults/proxy/effects_text.h"

#include <fmt/format.h>

#include <vector>

#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

std::string text_of(const StreamEffects& effects) {
  std::vector<std::string> parts;
  const auto add = [&](std::uint64_t count, const char* what) {
    if (count > 0) parts.push_back(fmt::format("{} {}", count, what));
  };
  add(effects.delayed, "delayed");
  add(effects.held, "held");
  add(effects.swallowed, "bytes lost");
  add(effects.flipped, "bits flipped");
  add(effects.cut, "cut");
  std::string text = fmt::format("{} bytes", effects.bytes);
  if (!parts.empty()) text += " (" + listed(parts) + ")";
  return text;
}

}  // namespace

std::string to_text(const LinkEffects& effects) {
  return fmt::format("{} to the server, {} back", text_of(effects.requests),
                     text_of(effects.answers));
}

}  // namespace causalcheck
