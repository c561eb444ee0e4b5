#include "adapters/protocols/vsync/vsync_adapter.h"

#include "adapters/protocols/network/link_settings.h"
#include "adapters/protocols/vsync/vsync_backend.h"

namespace causalcheck {

const AdapterKind& vsync_adapter() {
  static const AdapterKind kKind = {
      "vsync",
      "a simulated group whose members come and go, with views and a flush: virtual synchrony",
      "vsync",
      {{"suspect", "1..6", "losses of one packet after which two members suspect each other", "2"},
       {"delay", "LOW..HIGH", "packet latency in microseconds", "5..150", "0..100000"},
       kLossSetting,
       kDuplicateSetting,
       kPartitionSetting,
       {kCutSetting.name, kCutSetting.values, kCutSetting.meaning, kCutSetting.absent,
        "1..1000000"},
       kLinksSetting},
      &make_vsync_backend};
  return kKind;
}

Result<VsyncSettings> read_vsync_settings(const BackendUrl& url) {
  SettingsReader reader(url, vsync_adapter());
  reader.refuse_address();
  VsyncSettings settings;
  settings.suspect_after = static_cast<std::uint32_t>(reader.number("suspect"));
  settings.links = read_link_settings(reader);
  if (const Result<void> known = reader.finish(); known.has_error()) return known.error();
  return settings;
}

Result<std::unique_ptr<Backend>> make_vsync_backend(const BackendUrl& url) {
  const Result<VsyncSettings> settings = read_vsync_settings(url);
  if (settings.has_error()) return settings.error();
  return std::unique_ptr<Backend>(std::make_unique<VsyncBackend>(*settings));
}

}  // namespace causalcheck
