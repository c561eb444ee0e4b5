#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "adapters/protocols/network/courier.h"
#include "adapters/protocols/sites/client_context.h"
#include "adapters/protocols/sites/site_holds.h"
#include "adapters/protocols/sites/site_settings.h"
#include "adapters/protocols/sites/site_writes.h"
#include "harness/backend.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// One client of a site, as the store's calls know it.
struct SiteClient {
  SiteId site = 0;
  std::uint32_t life = 0;  // that of the site when the client last heard from it
  ClientContext context{};
};

/// What sites keep beside the newest value of each key.
struct KeptAtSites {
  std::uint64_t numbers = 0;  // clocks, keys and sites: what a write depends on, and who wrote it
  std::uint64_t old_values = 0;
};

/// What a read of several keys found, in their order.
using FoundWrites = std::vector<std::optional<WriteId>>;

/// A simulated store of keys with a copy at each of several sites. How a write becomes visible at
/// another site is for the protocol to say, which derives from this.
///
/// Nothing happens by itself: `advance`, which every call begins with, catches up with the time. A
/// write that was taken is durable, and so is what has arrived at a site.
class SiteStore {
 public:
  explicit SiteStore(const SiteSettings& settings);
  SiteStore(const SiteStore&) = delete;
  SiteStore& operator=(const SiteStore&) = delete;
  virtual ~SiteStore() = default;

  /// Writes `message` to `key` at the client's site. Others may see it before this returns.
  /// Errors: as of Session::commit.
  [[nodiscard]] virtual Result<WriteId> put(SiteClient& client, KeyId key, const Message& message,
                                            Runtime& runtime, Time deadline) = 0;
  /// Reads `keys` at the client's site, several of them as of one moment. Errors: as of
  /// Session::poll.
  [[nodiscard]] virtual Result<FoundWrites> get(SiteClient& client, std::span<const KeyId> keys,
                                                Runtime& runtime, Time deadline) = 0;
  /// What a new client would find at `site`.
  [[nodiscard]] virtual std::optional<WriteId> shown(SiteId site, KeyId key) const = 0;

  /// All sites together, at `now`.
  [[nodiscard]] virtual KeptAtSites kept(Time now) const = 0;
  /// What came to a site and waits there, or has waited.
  [[nodiscard]] const SiteHolds& holds() const { return holds_; }
  [[nodiscard]] std::vector<SiteHold> take_holds() { return holds_.take(); }
  /// How many messages went from site to site.
  [[nodiscard]] std::uint64_t messages() const { return courier_.sent(); }

  /// Lets everything happen that has happened by now.
  void advance(Runtime& runtime);
  /// When it last did.
  [[nodiscard]] Time now() const { return now_; }
  /// When it has something to do again; Time::max() when nothing is under way.
  [[nodiscard]] Time next_event() const;
  /// Returns when nothing is under way any more.
  void settle(Runtime& runtime);

  [[nodiscard]] const SiteWrites& writes() const { return writes_; }
  [[nodiscard]] std::uint32_t sites() const { return static_cast<std::uint32_t>(sites_.size()); }
  [[nodiscard]] Link& link(SiteId from, SiteId to) { return courier_.link(from, to); }
  /// Counts the crashes of a site.
  [[nodiscard]] std::uint32_t life(SiteId site) const { return sites_[site].life; }
  /// The slot of a write grows with its stamp.
  [[nodiscard]] Slot slot_of(WriteId id) const;
  /// A write as clients are shown it.
  [[nodiscard]] std::optional<Entry> entry(const std::optional<WriteId>& id) const;

  // What is done to a site. `crash` loses its open calls, and what the protocol keeps in memory.
  void crash(SiteId site);
  void pause(SiteId site) { sites_[site].paused = true; }
  void resume(SiteId site) { sites_[site].paused = false; }
  void cut(SiteId site) { courier_.cut(site); }
  void heal(SiteId site) { courier_.heal(site); }
  void slow(SiteId site, Time delay) { courier_.slow(site, delay); }
  void catch_up(SiteId site) { courier_.catch_up(site); }

 protected:
  /// `write` has come to `site` from another one; may come again.
  virtual void arrive(SiteId site, WriteId write, Time at, Runtime& runtime) = 0;
  /// All that came to `site` by `now` has arrived.
  virtual void pass_time(SiteId, Time /*now*/, Runtime&) {}
  /// When `pass_time` has something to do; Time::max() when nothing is left to do.
  [[nodiscard]] virtual Time next_work(SiteId) const { return Time::max(); }
  virtual void forget_memory(SiteId) {}

  /// Waits until the client's site answers. Errors: `late` when it does not by `deadline`.
  [[nodiscard]] Result<void> reach(const SiteClient& client, Runtime& runtime, Time deadline,
                                   ErrorCode late);
  /// The same for an answer of a site that was asked in its `life`. Errors: kConnectionLost when it
  /// crashed since, kDeadline.
  [[nodiscard]] Result<void> answered(const SiteClient& client, std::uint32_t life,
                                      Runtime& runtime, Time deadline);
  /// Takes a write, and sends it to all other sites.
  WriteId take_write(SiteId site, SiteWrite write, Runtime& runtime);

  SiteHolds holds_{};

 private:
  struct Site {
    std::uint32_t life = 0;
    bool paused = false;
  };

  Time now_{};
  SiteWrites writes_{};
  std::vector<Site> sites_;
  Courier courier_;
};

}  // namespace causalcheck
