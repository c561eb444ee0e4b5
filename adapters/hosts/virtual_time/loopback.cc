#include "adapters/hosts/virtual_time/loopback.h"

#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>

#include <cstring>
#include <fstream>
#include <string_view>

#include "adapters/hosts/virtual_time/errors.h"

namespace causalcheck::virtual_time {

Loopback::Loopback() : socket_(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
  std::ofstream("/proc/sys/net/ipv6/conf/all/disable_ipv6") << 1;
  ifreq request{};
  std::string_view("lo").copy(request.ifr_name, IFNAMSIZ);
  request.ifr_flags = IFF_UP;
  checked(::ioctl(socket_.get(), SIOCSIFFLAGS, &request), "set up the loopback device");
  show_address_of(kClientHost);
}

void Loopback::show_address_of(int host) {
  if (shows(host)) return;
  shown_ = address_of_host(host);
  ifreq request{};
  std::string_view("lo:0").copy(request.ifr_name, IFNAMSIZ);
  const sockaddr_in address{AF_INET, 0, {htonl(shown_)}, {}};
  std::memcpy(&request.ifr_addr, &address, sizeof address);
  checked(::ioctl(socket_.get(), SIOCSIFADDR, &request), "set up the loopback device");
}

}  // namespace causalcheck::virtual_time
