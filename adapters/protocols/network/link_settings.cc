#include "adapters/protocols/network/link_settings.h"

#include <chrono>
#include <cstdint>

namespace causalcheck {

LinkSettings read_link_settings(SettingsReader& reader) {
  const auto permille = [&](const SettingHelp& setting) {
    return static_cast<std::uint32_t>(reader.number(setting.name));
  };
  LinkSettings links;
  const NumberRange delay = reader.range("delay");
  links.delay_low = std::chrono::microseconds(delay.low);
  links.delay_high = std::chrono::microseconds(delay.high);
  links.loss_permille = permille(kLossSetting);
  links.duplicate_permille = permille(kDuplicateSetting);
  links.partition_permille = permille(kPartitionSetting);
  links.partition_length = std::chrono::microseconds(reader.number(kCutSetting.name));
  links.order =
      reader.is(kLinksSetting.name, "reordering") ? LinkOrder::kReorders : LinkOrder::kFifo;
  return links;
}

}  // namespace causalcheck
