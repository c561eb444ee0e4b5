#pragma once

#include "adapters/hosts/virtual_time/requests.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck::virtual_time {

/// The only network device. No TCP reaches it, but resolvers and servers look for their address
/// there. All hosts share it, so it gets the address of whichever is about to look.
class Loopback {
 public:
  /// Brings it up. Both throw Unsupported.
  Loopback();
  void show_address_of(int host);

  [[nodiscard]] bool shows(int host) const { return shown_ == address_of_host(host); }

 private:
  FileDescriptor socket_;
  std::uint32_t shown_ = 0;
};

}  // namespace causalcheck::virtual_time
