#include "adapters/protocols/sites/site_store.h"

#include <algorithm>
#include <utility>

#include "harness/run/schedule/backoff.h"

namespace causalcheck {

SiteStore::SiteStore(const SiteSettings& settings)
    : sites_(settings.sites), courier_(settings.links, settings.sites) {}

Slot SiteStore::slot_of(WriteId id) const {
  const WriteStamp& stamp = writes_[id].stamp;
  return static_cast<Slot>(stamp.clock) * sites() + stamp.site;
}

std::optional<Entry> SiteStore::entry(const std::optional<WriteId>& id) const {
  if (!id) return std::nullopt;
  const SiteWrite& write = writes_[*id];
  return Entry{write.payload, slot_of(*id), write.is_delete, false};
}

void SiteStore::advance(Runtime& runtime) {
  now_ = runtime.now();
  courier_.advance(runtime);
  for (SiteId site = 0; site < sites(); ++site) {
    if (sites_[site].paused) continue;
    while (const std::optional<Packet> packet = courier_.take(site, now_)) {
      arrive(site, static_cast<WriteId>(packet->content), packet->at, runtime);
    }
    pass_time(site, now_, runtime);
  }
}

Time SiteStore::next_event() const {
  Time next = courier_.next_work();
  for (SiteId site = 0; site < sites(); ++site) {
    if (sites_[site].paused) continue;
    next = std::min({next, courier_.next_arrival(site), next_work(site)});
  }
  return next;
}

void SiteStore::settle(Runtime& runtime) {
  while (true) {
    advance(runtime);
    const Time next = next_event();
    if (next == Time::max()) return;
    runtime.sleep_until(next);
  }
}

void SiteStore::crash(SiteId site) {
  ++sites_[site].life;
  sites_[site].paused = false;
  forget_memory(site);
}

Result<void> SiteStore::reach(const SiteClient& client, Runtime& runtime, Time deadline,
                              ErrorCode late) {
  Backoff backoff;
  while (sites_[client.site].paused || runtime.now() >= deadline) {
    if (!backoff.sleep(runtime, deadline)) return Error(late, "the site did not answer in time");
  }
  advance(runtime);
  return {};
}

Result<void> SiteStore::answered(const SiteClient& client, std::uint32_t life, Runtime& runtime,
                                 Time deadline) {
  Result<void> reached = reach(client, runtime, deadline, ErrorCode::kDeadline);
  if (life == sites_[client.site].life) return reached;
  return Error(ErrorCode::kConnectionLost, "the site crashed, and its answer is lost");
}

WriteId SiteStore::take_write(SiteId site, SiteWrite write, Runtime& runtime) {
  const WriteId id = writes_.add(std::move(write));
  for (SiteId to = 0; to < sites(); ++to) {
    if (to != site) courier_.send(site, to, id, runtime);
  }
  return id;
}

}  // namespace causalcheck
