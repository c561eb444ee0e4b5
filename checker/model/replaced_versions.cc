#include "checker/model/replaced_versions.h"

#include <map>
#include <optional>
#include <utility>

#include "checker/model/map_state.h"
#include "checker/model/version_index.h"

namespace causalcheck::model {
namespace {

/// The put that `read` shows, if no other write fits.
std::optional<std::size_t> only_put_shown(const KeyRead& read, const VersionIndex& index) {
  if (read.shows != KeyRead::Shows::kValue) return std::nullopt;
  const auto [puts, updates, unused] = index.lists_for(read);
  if (puts.end - puts.begin != 1 || updates.end != updates.begin) return std::nullopt;
  return index.writes()[puts.begin];
}

/// The last call after which `key` certainly has a new version, or certainly is empty.
std::size_t last_effective_call(const AccessedKey& key, const History& history,
                                const Accesses& accesses) {
  for (auto i = key.writes.rbegin(); i != key.writes.rend(); ++i) {
    const KeyWrite& write = accesses.writes[*i];
    const ApiCall& call = history.api_calls[write.call];
    const ApiVerb verb = call.invocation.verb;
    const bool empties = (verb == ApiVerb::kTake || verb == ApiVerb::kRemove) &&
                         call.reply.is_ok() && !accesses.may_evict;
    if (write.is_certain || empties) return write.call;
  }
  return 0;
}

}  // namespace

std::vector<Replacement> replaced_everywhere(const History& history, const Accesses& accesses) {
  const std::vector<ApiCall>& calls = history.api_calls;
  std::map<Position, std::size_t> waits{{0, 0}};  // by their ends
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (calls[i].outlasted_lag && calls[i].reply.is_ok()) waits[calls[i].end] = i;
  }
  std::vector<Replacement> replaced(accesses.writes.size());
  for (const AccessedKey& key : accesses.keys) {
    const std::size_t last = last_effective_call(key, history, accesses);
    const std::size_t wait = std::prev(waits.upper_bound(calls[last].start))->second;
    for (const std::size_t i : key.writes) {
      const KeyWrite& write = accesses.writes[i];
      if (write.call == 0) {
        replaced[i] = {last};
      } else if (write.is_certain && calls[write.call].end < calls[wait].start) {
        replaced[i] = {last, wait};
      }
    }
  }
  return replaced;
}

std::vector<Replacement> replaced_knowingly(const History& history, const Accesses& accesses) {
  struct Seen {
    std::size_t write = 0;
    std::size_t call = 0;
  };
  const std::vector<ApiCall>& calls = history.api_calls;
  const VersionIndex index(accesses);
  std::vector<Replacement> replaced(accesses.writes.size());
  std::map<std::pair<ClientId, std::size_t>, std::vector<Seen>> seen;  // by client and key
  for (std::size_t call = 1; call < calls.size(); ++call) {
    const CallAccesses& made = accesses.calls[call];
    if (calls[call].invocation.verb == ApiVerb::kReopen) seen.clear();
    for (const KeyRead& read : made.reads) {
      const std::optional<std::size_t> put = only_put_shown(read, index);
      if (!put || !accesses.writes[*put].is_certain || !made.observes || made.as_of == 0) continue;
      seen[{calls[call].client, read.key}].push_back({*put, call});
    }
    for (const std::size_t write : made.writes) {
      if (!accesses.writes[write].is_certain) continue;
      std::vector<Seen>& known = seen[{calls[call].client, accesses.writes[write].key}];
      std::erase_if(known, [&](const Seen& one) {
        const bool is_earlier =
            one.call == call ? made.is_exchange : calls[one.call].end < calls[call].start;
        if (is_earlier && one.write != write) replaced[one.write] = {call, one.call};
        return is_earlier;
      });
      known.push_back({write, call});
    }
  }
  return replaced;
}

// If the key has one put and otherwise only grows, an update leaves more than that put's value. On
// a replica without the put it leaves at most the total of the updates.
bool may_result_from(const KeyRead& read, const KeyWrite& write, const Accesses& accesses) {
  if (read.shows != KeyRead::Shows::kValue || write.adds <= 0) return read.may_show(write);
  std::size_t puts = 0;
  double total = 0;
  for (const std::size_t i : accesses.keys[read.key].writes) {
    const KeyWrite& other = accesses.writes[i];
    if (other.call == 0) continue;
    const bool is_that_put = other.leaves == KeyWrite::Leaves::kValue && other.value == read.value;
    if (!other.is_certain || (other.adds <= 0 && !is_that_put)) return true;
    puts += is_that_put ? 1U : 0U;
    total += other.adds;
  }
  const auto bytes = static_cast<double>(read.value.text().size());
  return puts != 1 || total >= counter_in(read.value).value_or(bytes);
}

}  // namespace causalcheck::model
