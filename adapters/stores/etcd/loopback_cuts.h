#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "harness/support/result.h"

namespace causalcheck {

class ChildProcess;

/// A server on 127.0.0.1 that runs as a user of its own, and the port on which others of its kind
/// reach it.
struct LoopbackPeer {
  std::uint32_t user = 0;
  std::uint16_t port = 0;
};

/// Cuts servers on 127.0.0.1 off from each other, not from their clients: what a peer's user sends
/// to the port of another, what others send to its port and what its port answers is dropped.
///
/// By rules of nftables in a table of our own. The table belongs to the `nft` process that this
/// object keeps, by the kernel's flag `owner`: it goes when that process ends, and that ends when
/// its input does, also when this process is killed. One call at a time.
class LoopbackCuts {
 public:
  /// Errors: kUnavailable when this process is not root, there is no nft, or the kernel refuses
  /// such rules; the text says which.
  [[nodiscard]] static Result<std::unique_ptr<LoopbackCuts>> make(std::vector<LoopbackPeer> peers);
  ~LoopbackCuts();
  LoopbackCuts(const LoopbackCuts&) = delete;
  LoopbackCuts& operator=(const LoopbackCuts&) = delete;

  /// Of the peer with this index. Errors: kUnavailable when nft refuses or is gone.
  [[nodiscard]] Result<void> cut(std::size_t peer);
  [[nodiscard]] Result<void> heal(std::size_t peer);

  /// The table's name, as `nft list table inet NAME` takes it.
  [[nodiscard]] const std::string& table() const { return table_; }

 private:
  LoopbackCuts(std::vector<LoopbackPeer> peers, std::unique_ptr<ChildProcess> nft, int to_nft,
               int from_nft);
  /// Has nft carry out `commands`, a line each, and waits until it has.
  [[nodiscard]] Result<void> tell(std::string commands);
  [[nodiscard]] std::string cut_rules(std::size_t peer) const;

  const std::vector<LoopbackPeer> peers_;
  const std::string table_;
  const std::unique_ptr<ChildProcess> nft_;
  const int to_nft_;
  const int from_nft_;
  std::mutex mutex_{};
  std::uint64_t told_ = 0;
};

}  // namespace causalcheck
