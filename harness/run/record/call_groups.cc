#include "harness/run/record/call_groups.h"

#include <algorithm>
#include <map>

#include "checker/timeline.h"

namespace causalcheck {
namespace {

bool brings_message(const Operation& read) { return read.message != kNothing || read.undecodable; }

/// Whether `read` belongs to the same call as `before`, the last read of its client.
bool continues_call(const Operation& before, const Operation& read, bool is_feed) {
  if (read.is_drain()) return before.topic == read.topic && before.node == read.node;
  if (before.start == read.start) return true;
  // The messages of one receive are reads that follow on each other.
  return is_feed && before.session == read.session && brings_message(before) &&
         brings_message(read) && before.end + 1 == read.start;
}

}  // namespace

std::vector<CallGroup> group_by_call(const History& history) {
  const bool is_feed = history.declared.reads == Reads::kFeed;
  std::vector<CallGroup> groups;
  std::map<ClientId, std::size_t> last_reads;  // places in `groups`
  std::map<std::uint32_t, std::size_t> transactions;
  for (const OperationIndex i : by_start(history)) {
    const Operation& o = history.operations[i];
    std::size_t place = groups.size();
    if (o.transaction != 0) {
      place = transactions.try_emplace(o.transaction, place).first->second;
    } else if (!o.is_write() || o.is_drain()) {
      std::size_t& last = last_reads.try_emplace(o.client, place).first->second;
      if (last < place && continues_call(history.operations[groups[last].back()], o, is_feed)) {
        place = last;
      }
      last = place;
    }
    if (place == groups.size()) groups.emplace_back();
    groups[place].push_back(i);
  }
  return groups;
}

Verb verb_of(const CallGroup& group, Via via, const History& history) {
  const Operation& first = history.operations[group.front()];
  if (first.transaction != 0) return Verb::kTransact;
  if (first.is_write()) {
    if (first.is_conditional()) return Verb::kPutIf;
    if (via != Via::kPlain) return Verb::kPutExpiring;
    return first.is_delete ? Verb::kDelete : Verb::kPut;
  }
  if (history.declared.reads == Reads::kFeed) return Verb::kReceive;
  if (via == Via::kListing) return Verb::kList;
  if (via == Via::kSubscription) return Verb::kNotified;
  return group.size() > 1 ? Verb::kGetMany : Verb::kGet;
}

}  // namespace causalcheck
