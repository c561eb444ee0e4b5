#include "adapters/protocols/sites/site_backend.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/run/call_errors.h"

namespace causalcheck {
namespace {

std::vector<std::string> site_names(std::uint32_t sites) {
  std::vector<std::string> names;
  for (SiteId site = 0; site < sites; ++site) names.push_back(fmt::format("d{}", site));
  return names;
}

}  // namespace

SiteBackend::SiteBackend(const SiteSettings& settings, MakeStore make_store)
    : settings_(settings),
      make_store_(std::move(make_store)),
      names_(site_names(settings.sites)),
      store_(make_store_()) {}

BackendDeclaration SiteBackend::declare() const {
  BackendDeclaration declared;
  declared.promises = causal_keys();
  declared.interleaves = true;
  declared.lag_max = Courier::longest_way(settings_.links);
  return declared;
}

Result<void> SiteBackend::reset(const RunInfo& run) {
  topics_ = run.topics;
  store_ = make_store_();
  clients_.clear();
  return {};
}

Result<std::unique_ptr<Session>> SiteBackend::open(const ClientInfo& client, Runtime& runtime,
                                                   const ResumeToken* resume) {
  const auto known = std::find_if(clients_.begin(), clients_.end(), [&](const KnownClient& one) {
    return one.label == client.label;
  });
  if (resume != nullptr && (known == clients_.end() || resume->bytes != client.label)) {
    return Error(ErrorCode::kRejected,
                 fmt::format("'{}' is not a resume token of {}", resume->bytes, client.label));
  }
  // What a client depends on is its own, and not its connection's: it may have several.
  KnownClient* mine = known == clients_.end() ? nullptr : &*known;
  if (mine == nullptr) {
    const SiteId site = client.id % settings_.sites;
    mine = &clients_.emplace_back(KnownClient{client.label, {site, store_->life(site), {}}});
  }
  return std::unique_ptr<Session>(std::make_unique<SiteSession>(*store_, topics_, *mine, runtime));
}

Result<std::vector<Entry>> SiteBackend::drain(std::string_view topic, std::string_view node,
                                              Runtime& runtime) {
  const auto key = std::find(topics_.begin(), topics_.end(), topic);
  if (key == topics_.end()) return not_a_topic(topic);
  const Result<SiteId> site = find(node);
  if (site.has_error()) return site.error();
  store_->settle(runtime);
  std::vector<Entry> entries;
  const auto id = static_cast<KeyId>(key - topics_.begin());
  if (auto found = store_->entry(store_->shown(*site, id))) entries.push_back(std::move(*found));
  return entries;
}

std::vector<HoldEvent> SiteBackend::take_hold_events() { return told(store_->take_holds()); }

std::vector<HoldEvent> SiteBackend::stalled() const { return told(store_->holds().waiting()); }

HoldMetrics SiteBackend::hold_metrics() const { return store_->holds().metrics(store_->now()); }

std::vector<HoldEvent> SiteBackend::told(const std::vector<SiteHold>& holds) const {
  return hold_events_of(holds, *store_, names_, topics_);
}

std::vector<HoldEvent> hold_events_of(const std::vector<SiteHold>& holds, const SiteStore& store,
                                      const std::vector<std::string>& sites,
                                      const std::vector<std::string>& keys) {
  const SiteWrites& writes = store.writes();
  std::vector<HoldEvent> events;
  for (const SiteHold& hold : holds) {
    const SiteWrite& write = writes[hold.write];
    HoldEvent& event = events.emplace_back();
    event.kind = hold.kind;
    event.payload = write.payload;
    event.at = sites[hold.site];
    event.from = sites[write.stamp.site];
    event.since = hold.since;
    event.when = hold.when;
    if (!hold.other) continue;
    const SiteWrite& other = writes[*hold.other];
    if (hold.kind == HoldEvent::Kind::kReleased) {
      event.released_by = other.payload;
      continue;
    }
    event.needs_process = keys[other.key];
    event.needs = static_cast<std::uint32_t>(store.slot_of(*hold.other));
    event.has = hold.there ? static_cast<std::uint32_t>(store.slot_of(*hold.there)) : 0;
  }
  return events;
}

Result<SiteId> SiteBackend::find(std::string_view node) const {
  const auto found = std::find(names_.begin(), names_.end(), node);
  if (found != names_.end()) return static_cast<SiteId>(found - names_.begin());
  return Error(ErrorCode::kRejected, fmt::format("'{}' is not a site of this store", node));
}

Result<void> SiteBackend::crash_and_restart(std::string_view node, Runtime&) {
  return change(node, &SiteStore::crash);
}

Result<void> SiteBackend::pause(std::string_view node) { return change(node, &SiteStore::pause); }

Result<void> SiteBackend::resume(std::string_view node) { return change(node, &SiteStore::resume); }

Result<void> SiteBackend::cut(std::string_view node) { return change(node, &SiteStore::cut); }

Result<void> SiteBackend::heal(std::string_view node) { return change(node, &SiteStore::heal); }

Result<void> SiteBackend::slow(std::string_view node, Time delay) {
  const Result<SiteId> site = find(node);
  if (site.has_error()) return site.error();
  store_->slow(*site, delay);
  return {};
}

Result<void> SiteBackend::catch_up(std::string_view node) {
  return change(node, &SiteStore::catch_up);
}

Result<void> SiteBackend::change(std::string_view node, void (SiteStore::*how)(SiteId)) {
  const Result<SiteId> site = find(node);
  if (site.has_error()) return site.error();
  (*store_.*how)(*site);
  return {};
}

}  // namespace causalcheck
