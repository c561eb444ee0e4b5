#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/support/result.h"

namespace causalcheck {

struct KvPair {
  std::string key{};
  std::string value{};
};

/// What can be looked up by its key.
class KvReader {
 public:
  KvReader() = default;
  KvReader(const KvReader&) = delete;
  KvReader& operator=(const KvReader&) = delete;
  virtual ~KvReader() = default;

  /// The value of `key`; nullopt when there is none. Errors: kUndecodable when the store says that
  /// it is damaged there, kConnectionLost for any other trouble.
  [[nodiscard]] virtual Result<std::optional<std::string>> get(std::string_view key) = 0;
};

/// An embedded key-value store, ordered by the bytes of its keys: as much of one as a log needs
/// (KvLog). From many threads, and from fibers: no call lets another fiber run.
class KvStore : public KvReader {
 public:
  /// What to put, in view of the store before the change. An error calls it off.
  using Change = std::function<Result<std::vector<KvPair>>(KvReader& before)>;

  /// Makes one change, all of it or nothing, after every other one that was made: between what it
  /// sees and what it puts nothing changes. Returns when it is as durable as the settings ask for.
  /// Errors: kRejected when nothing was changed, kConnectionLost when it may have been.
  [[nodiscard]] virtual Result<void> update(const Change& change) = 0;

  /// The pairs with keys from `first` on and before `last`, in order, at most `limit`, from one
  /// snapshot. Errors: as of get.
  [[nodiscard]] virtual Result<std::vector<KvPair>> scan(std::string_view first,
                                                         std::string_view last,
                                                         std::size_t limit) = 0;

  /// Takes away what lies from `first` on and before `last`. Errors: any; part of it may be gone.
  [[nodiscard]] virtual Result<void> remove(std::string_view first, std::string_view last) = 0;
};

}  // namespace causalcheck
