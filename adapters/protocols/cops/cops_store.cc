#include "adapters/protocols/cops/cops_store.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "harness/run/schedule/backoff.h"

namespace causalcheck {
namespace {

// A read of several keys that takes longer, beside the ways inside the datacentre, begins anew. So
// long a node keeps what was replaced.
constexpr Time kLongestRead = std::chrono::milliseconds(5);

template <class T>
T& grown(std::vector<T>& all, std::size_t index) {
  if (all.size() <= index) all.resize(index + 1);
  return all[index];
}

}  // namespace

CopsStore::CopsStore(const CopsSettings& settings, CopsRules* rules)
    : SiteStore(settings.sites),
      settings_(settings),
      longest_read_(kLongestRead + 8 * settings.local_high + settings.stagger),
      rules_(rules == nullptr ? own_rules_ : *rules),
      datacentres_(settings.sites.sites) {
  for (Datacentre& datacentre : datacentres_) datacentre.clocks.resize(settings.nodes);
}

std::optional<WriteId> CopsStore::shown(SiteId site, KeyId key) const {
  const auto& versions = datacentres_[site].versions;
  if (key >= versions.size() || versions[key].empty()) return std::nullopt;
  return versions[key].front().write;
}

Time CopsStore::draw_way(Runtime& runtime) const {
  const auto span = std::chrono::duration_cast<std::chrono::microseconds>(settings_.local_high -
                                                                          settings_.local_low);
  const std::uint32_t drawn = runtime.choose(static_cast<std::uint32_t>(span.count()) + 1);
  return settings_.local_low + std::chrono::microseconds(drawn);
}

// A request or an answer is on its way inside the datacentre.
void CopsStore::travel(Runtime& runtime) { runtime.sleep_until(runtime.now() + draw_way(runtime)); }

Result<WriteId> CopsStore::put(SiteClient& client, KeyId key, const Message& message,
                               Runtime& runtime, Time deadline) {
  client.context.forget([&](WriteId one) { return is_settled(one, runtime.now()); });
  SiteWrite write;
  write.key = key;
  write.stamp = {client.context.clock(), client.site};
  write.is_delete = message.is_delete;
  write.payload = message.payload;
  if (!client.context.past().empty() && rules_.remembers(runtime)) {
    write.past = client.context.past();
    write.near = client.context.near();
  }
  travel(runtime);
  const Result<void> reached = reach(client, runtime, deadline, ErrorCode::kUnavailable);
  if (reached.has_error()) return reached.error();
  const std::uint32_t asked_in = life(client.site);
  std::uint32_t& clock = datacentres_[client.site].clocks[node_of(key)];
  clock = write.stamp.clock = std::max(clock, write.stamp.clock) + 1;
  const WriteId id = take_write(client.site, std::move(write), runtime);
  show(client.site, id, runtime.now());
  travel(runtime);
  const Result<void> heard = answered(client, asked_in, runtime, deadline);
  if (heard.has_error()) return heard.error();
  client.context.add_own(writes(), id);
  return id;
}

Result<FoundWrites> CopsStore::get(SiteClient& client, std::span<const KeyId> keys,
                                   Runtime& runtime, Time deadline) {
  const std::uint32_t asked_in = life(client.site);
  while (true) {
    const Time began = runtime.now();
    Result<FoundWrites> found = first_round(client, keys, runtime, deadline);
    if (found.has_error()) return found;
    const Result<bool> is_whole = second_round(client, keys, *found, runtime, deadline);
    if (is_whole.has_error()) return is_whole.error();
    if (!*is_whole || (keys.size() > 1 && runtime.now() - began > longest_read_)) continue;
    travel(runtime);
    const Result<void> heard = answered(client, asked_in, runtime, deadline);
    if (heard.has_error()) return heard.error();
    for (const std::optional<WriteId>& id : *found) {
      if (id) client.context.add_read(writes(), *id);
    }
    return found;
  }
}

// The newest of each key. The nodes are asked at once, and each is reached in its own time.
Result<FoundWrites> CopsStore::first_round(SiteClient& client, std::span<const KeyId> keys,
                                           Runtime& runtime, Time deadline) {
  struct Request {
    Time at{};
    std::size_t index = 0;
  };
  std::vector<Request> requests;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    requests.push_back({runtime.now() + draw_way(runtime), i});
  }
  if (requests.size() > 1) requests.back().at += settings_.stagger;
  std::stable_sort(requests.begin(), requests.end(),
                   [](const Request& a, const Request& b) { return a.at < b.at; });
  FoundWrites found(keys.size());
  for (const Request& request : requests) {
    runtime.sleep_until(request.at);
    const Result<void> reached = reach(client, runtime, deadline, ErrorCode::kDeadline);
    if (reached.has_error()) return reached.error();
    const KeyId key = keys[request.index];
    found[request.index] = shown(client.site, key);
    client.context.hear(datacentres_[client.site].clocks[node_of(key)]);
  }
  return found;
}

// Where one answer depends on a newer write of another key than was found, that very write. False
// when it is not kept any more.
Result<bool> CopsStore::second_round(SiteClient& client, std::span<const KeyId> keys,
                                     FoundWrites& found, Runtime& runtime, Time deadline) {
  FoundWrites needed(keys.size());
  bool is_whole = true;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    std::optional<WriteId> newest = found[i];
    for (const std::optional<WriteId>& other : found) {
      if (!other) continue;
      const Dependency* const one = find_key(writes()[*other].past, keys[i]);
      if (one == nullptr || (newest && !writes().is_newer(one->write, *newest))) continue;
      newest = needed[i] = one->write;
      is_whole = false;
    }
  }
  if (is_whole || !rules_.asks_again(runtime)) return true;
  travel(runtime);
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (!needed[i]) continue;
    Backoff backoff;
    while (true) {
      const Result<void> reached = reach(client, runtime, deadline, ErrorCode::kDeadline);
      if (reached.has_error()) return reached.error();
      if (has(client.site, *needed[i])) break;
      static_cast<void>(backoff.sleep(runtime, deadline));
    }
    if (!keeps(client.site, *needed[i])) return false;
    found[i] = needed[i];
  }
  return true;
}

void CopsStore::arrive(SiteId site, WriteId write, Time at, Runtime& runtime) {
  if (has(site, write)) return;
  Datacentre& datacentre = datacentres_[site];
  const std::uint32_t node = node_of(writes()[write].key);
  std::uint32_t& clock = datacentre.clocks[node];
  clock = std::max(clock, writes()[write].stamp.clock);
  const std::optional<WriteId> first = missing(site, write);
  if (first && rules_.waits(node, runtime)) {
    datacentre.waiting[*first].push_back(write);
    holds_.hold(site, write, *first, shown(site, writes()[*first].key), at);
    return;
  }
  std::vector<WriteId> ready{write};
  while (!ready.empty()) {
    const WriteId next = ready.back();
    ready.pop_back();
    if (has(site, next)) continue;  // it came twice
    show(site, next, at);
    const auto waiting = datacentre.waiting.extract(next);
    if (waiting.empty()) continue;
    for (const WriteId one : waiting.mapped()) {
      if (const auto other = missing(site, one)) {
        datacentre.waiting[*other].push_back(one);
      } else {
        holds_.release(site, one, next, at);
        ready.push_back(one);
      }
    }
  }
}

void CopsStore::show(SiteId site, WriteId write, Time at) {
  Datacentre& datacentre = datacentres_[site];
  if (datacentre.has.size() <= write) datacentre.has.resize(write + std::size_t{1});
  datacentre.has[write] = true;
  std::vector<Version>& versions = grown(datacentre.versions, writes()[write].key);
  if (versions.empty() || writes().is_newer(write, versions.front().write)) {
    if (!versions.empty()) versions.front().replaced_at = at;
    versions.insert(versions.begin(), {write, Time::max()});
  } else {
    versions.push_back({write, at});
  }
  std::erase_if(versions, [&](const Version& version) {
    return version.replaced_at < at && at - version.replaced_at > longest_read_;
  });
  Spread& spread = grown(spread_, write);
  ++spread.sites;
  spread.last_at = std::max(spread.last_at, at);
}

std::optional<WriteId> CopsStore::missing(SiteId site, WriteId write) const {
  const std::vector<WriteId>& near = writes()[write].near;
  const auto found =
      std::find_if(near.begin(), near.end(), [&](WriteId one) { return !has(site, one); });
  return found == near.end() ? std::nullopt : std::optional(*found);
}

// Whether every datacentre has shown it, so long ago that no read can have missed it.
bool CopsStore::is_settled(WriteId write, Time now) const {
  const Spread& spread = spread_[write];
  return spread.sites == sites() && now - spread.last_at > longest_read_;
}

bool CopsStore::has(SiteId site, WriteId write) const {
  const std::vector<bool>& all = datacentres_[site].has;
  return write < all.size() && all[write];
}

bool CopsStore::keeps(SiteId site, WriteId write) const {
  const std::vector<Version>& versions = datacentres_[site].versions[writes()[write].key];
  return std::any_of(versions.begin(), versions.end(),
                     [&](const Version& version) { return version.write == write; });
}

// What is settled need not be kept in any past, nor what no read can ask for any more.
KeptAtSites CopsStore::kept(Time now) const {
  std::vector<std::uint64_t> numbers(writes().size());
  for (WriteId id = 0; id < numbers.size(); ++id) {
    const std::vector<Dependency>& past = writes()[id].past;
    const auto open = std::count_if(past.begin(), past.end(), [&](const Dependency& one) {
      return !is_settled(one.write, now);
    });
    numbers[id] = kNumbersOfStamp + kNumbersOfDependency * static_cast<std::uint64_t>(open);
  }
  KeptAtSites kept;
  for (const Datacentre& datacentre : datacentres_) {
    for (const std::vector<Version>& versions : datacentre.versions) {
      for (const Version& version : versions) {
        const bool is_newest = version.replaced_at == Time::max();
        if (!is_newest && now - version.replaced_at > longest_read_) continue;
        kept.numbers += numbers[version.write];
        if (!is_newest) ++kept.old_values;
      }
    }
    for (const auto& [missing, waiting] : datacentre.waiting) {
      for (const WriteId id : waiting) {
        kept.numbers += numbers[id] + kNumbersOfDependency * writes()[id].near.size();
        ++kept.old_values;
      }
    }
  }
  return kept;
}

}  // namespace causalcheck
