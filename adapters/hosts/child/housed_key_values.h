#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "harness/store/key_value/key_value_backend.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {

/// The folder of a HousedKeyValues, which goes after its store.
struct KeyValueHome {
  std::optional<TemporaryFolder> folder{};
};

/// A KeyValueBackend whose store lies in a folder of its own; in none when it lay there before.
class HousedKeyValues final : private KeyValueHome, public KeyValueBackend {
 public:
  HousedKeyValues(std::optional<TemporaryFolder> home, std::unique_ptr<KeyValueStore> store,
                  KeyValueOptions options)
      : KeyValueHome{std::move(home)}, KeyValueBackend(std::move(store), std::move(options)) {}
};

}  // namespace causalcheck
