#include "adapters/stores/etcd/etcd_settings.h"

#include <cstdlib>
#include <string_view>

#include "adapters/stores/etcd/etcd_adapter.h"
#include "adapters/support/http/http_origin.h"
#include "adapters/support/remote/server_list.h"
#include "adapters/support/remote/tls.h"
#include "harness/backend.h"
#include "harness/store/key_value/key_value_backend.h"

namespace causalcheck {
namespace {

Result<void> read_etcd_address(std::string_view address, EtcdSettings& settings) {
  const ServerList list = split_server_list(address);
  const char* const password = std::getenv("ETCDCTL_PASSWORD");
  if (list.has_password || (!list.user.empty() && password == nullptr)) {
    return Error(ErrorCode::kRejected,
                 "etcd: write the user as etcd://USER@HOST:PORT, and put the password into the "
                 "environment variable ETCDCTL_PASSWORD");
  }
  if (!list.path.empty()) {
    return Error(ErrorCode::kRejected, "etcd: an address is [USER@]HOST:PORT,... and has no path");
  }
  settings.user = list.user;
  if (!list.user.empty()) settings.password = password;
  for (const std::string_view host : list.hosts) {
    Result<std::string> authority = parse_authority(host, "etcd");
    if (authority.has_error()) return authority.error();
    settings.authorities.push_back(*std::move(authority));
  }
  return {};
}

}  // namespace

Declaration promises_of(const EtcdSettings& settings) {
  // A revision counts the writes of everybody.
  Declaration promises = settings.keeps == Keeps::kLatest
                             ? linearizable_values(Revisions::kForEver)
                             : linearizable_log(Slots::kSparse, settings.reads);
  promises.offers = offered_by(settings.steps, promises.offers);
  if (settings.read == EtcdRead::kLinearizable) return promises;
  // "Serializable reads may be stale": a node answers with the prefix of the log that it has.
  promises.offers.erase(Guarantee::kRealTime);
  // What lies behind a feed's cursor is the same on every node.
  if (settings.reads == Reads::kFeed) return promises;
  // Also where a client stays with one node: one that restarts is behind where it was.
  for (const Guarantee id :
       {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads, Guarantee::kMonotonicWrites,
        Guarantee::kWritesFollowReads, Guarantee::kFifo, Guarantee::kCausal, Guarantee::kTotal,
        Guarantee::kCausalConvergence}) {
    promises.offers.erase(id);
  }
  return promises;
}

Result<EtcdSettings> read_etcd_settings(const BackendUrl& url) {
  constexpr EtcdNodeChoice kNode[] = {EtcdNodeChoice::kAny, EtcdNodeChoice::kOwn,
                                      EtcdNodeChoice::kLeader, EtcdNodeChoice::kFollower};
  EtcdSettings settings;
  SettingsReader reader(url, etcd_adapter());
  settings.reads = reader.reads();
  settings.keeps = reader.keeps_latest() ? Keeps::kLatest : Keeps::kLog;
  settings.watches = reader.is("watches", "on");
  settings.steps = transaction_steps(reader);
  settings.read =
      reader.is("read", "linearizable") ? EtcdRead::kLinearizable : EtcdRead::kSerializable;
  settings.node = kNode[reader.choice("node")];
  settings.nodes = reader.is("nodes", "3") ? 3 : 1;
  const TlsSettings tls_settings(reader, url);
  // How many there are is in the address, when one is given.
  const Result<void> fits = refuse_beside_address(url, {"nodes"});
  if (fits.has_error()) return fits.error();
  if (const Result<void> known = reader.finish(); known.has_error()) return known.error();
  if (const Result<void> alone =
          settings.watches ? refuse_beside("watches", url, {"node", "nodes"}) : Result<void>();
      alone.has_error()) {
    return alone.error();
  }
  if (const Result<void> steps = refuse_steps_of_a_log(url); steps.has_error()) {
    return steps.error();
  }
  const auto tls = tls_settings.load();
  if (tls.has_error()) return tls.error();
  settings.tls = *tls;
  if (!url.address.empty()) {
    const Result<void> named = read_etcd_address(url.address, settings);
    if (named.has_error()) return named.error();
  }
  const std::size_t count =
      settings.authorities.empty() ? settings.nodes : settings.authorities.size();
  if (settings.node == EtcdNodeChoice::kFollower && count < 2) {
    return Error(ErrorCode::kRejected,
                 "etcd: node=follower needs more nodes than the one there is");
  }
  return settings;
}

}  // namespace causalcheck
