#include "adapters/protocols/cops/cops_settings.h"

#include <chrono>

#include "adapters/protocols/cops/cops_adapter.h"

namespace causalcheck {

Result<CopsSettings> read_cops_settings(const BackendUrl& url) {
  SettingsReader reader(url, cops_adapter());
  reader.refuse_address();
  CopsSettings settings;
  settings.sites = read_site_settings(reader);
  settings.nodes = static_cast<std::uint32_t>(reader.number("nodes"));
  const NumberRange local = reader.range("local");
  settings.local_low = std::chrono::microseconds(local.low);
  settings.local_high = std::chrono::microseconds(local.high);
  settings.stagger = std::chrono::microseconds(reader.number("stagger"));
  if (const Result<void> known = reader.finish(); known.has_error()) return known.error();
  return settings;
}

}  // namespace causalcheck
