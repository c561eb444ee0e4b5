#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "checker/declaration.h"
#include "harness/store/backend_url.h"
#include "harness/store/key_value/transaction_steps.h"
#include "harness/support/result.h"

namespace causalcheck {

class TlsContext;

/// Whether a read asks the majority how far the log is, or one node what it has.
enum class EtcdRead : std::uint8_t { kLinearizable, kSerializable };
/// Whom a client asks: a different node each time, one that it stays with, the one that leads, or
/// that one to write and one that does not lead to read.
enum class EtcdNodeChoice : std::uint8_t { kAny, kOwn, kLeader, kFollower };

struct EtcdSettings {
  std::vector<std::string> authorities{};  // HOST:PORT; empty: start nodes for ourselves
  std::uint32_t nodes = 3;                 // so many
  Keeps keeps = Keeps::kLog;
  TransactionSteps steps = TransactionSteps::kWhole;
  Reads reads = Reads::kLatest;
  EtcdRead read = EtcdRead::kLinearizable;
  EtcdNodeChoice node = EtcdNodeChoice::kAny;
  std::shared_ptr<const TlsContext> tls{};  // null: plain HTTP
  std::string user{};                       // empty: no login
  std::string password{};                   // from the environment; never printed
  bool watches = false;
};

/// What etcd promises when it is used like this. docs/reference/stores.md argues each row.
[[nodiscard]] Declaration promises_of(const EtcdSettings& settings);

/// The settings in `url`. Errors: kRejected, with all that is wrong.
[[nodiscard]] Result<EtcdSettings> read_etcd_settings(const BackendUrl& url);

}  // namespace causalcheck
