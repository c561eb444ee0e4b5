#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "adapters/protocols/network/link.h"
#include "harness/store/runtime.h"

namespace causalcheck {

/// What a number takes in a message and in memory, whichever protocol it belongs to: a clock, a
/// key, a site, a position in a log.
inline constexpr std::uint64_t kNumberBytes = 4;
/// What each value takes.
inline constexpr std::uint64_t kValueBytes = 100;

/// What a protocol has cost so far.
struct Costs {
  std::uint64_t messages = 0;        // between sites
  std::uint64_t inside = 0;          // between nodes of one site
  std::uint64_t metadata_bytes = 0;  // of messages between sites: all but keys and values
  std::uint64_t kept_bytes = 0;      // now, at all sites: all but the newest value of each key
};

/// Who takes part, and over what.
struct Field {
  std::uint32_t participants = 0;
  std::uint32_t keys = 0;
  LinkSettings links{};
};

/// One protocol, as the comparison drives it. A participant writes and reads at its site. Time and
/// chance come from the Runtime; no call waits.
class Contender {
 public:
  Contender() = default;
  Contender(const Contender&) = delete;
  Contender& operator=(const Contender&) = delete;
  virtual ~Contender() = default;

  /// Reads `key`: what `participant` writes from here on depends on what it found.
  virtual void read(std::uint32_t participant, std::uint32_t key, Runtime& runtime) = 0;
  /// Writes `key`. Writes count from 0.
  virtual void write(std::uint32_t participant, std::uint32_t key, Runtime& runtime) = 0;
  /// Lets everything happen that has happened by now.
  virtual void advance(Runtime& runtime) = 0;
  [[nodiscard]] virtual std::uint32_t sites() const = 0;
  /// Whether a read of its key at `site` would show `write`, or a newer one.
  [[nodiscard]] virtual bool shows(std::uint32_t site, std::uint32_t write) const = 0;
  [[nodiscard]] virtual Costs costs(Time now) const = 0;
};

/// A protocol by name, and how to set it up.
struct Entrant {
  std::string_view name{};
  std::function<std::unique_ptr<Contender>(const Field&, Runtime&)> make{};
};

// Each kind of protocol has a file of its own.
[[nodiscard]] std::vector<Entrant> broadcast_entrants();
[[nodiscard]] std::vector<Entrant> replicated_entrants();
[[nodiscard]] std::vector<Entrant> site_entrants();
[[nodiscard]] std::vector<Entrant> vsync_entrants();

}  // namespace causalcheck
