#include "adapters/hosts/virtual_time/ports.h"

#include <algorithm>
#include <string>

#include "adapters/hosts/virtual_time/requests.h"

namespace causalcheck::virtual_time {

UnixName Ports::name_of(const Socket& socket) {
  return UnixName("bound " + std::to_string(socket.serial));
}

std::uint16_t Ports::next_ephemeral(int host) {
  constexpr std::uint32_t kFirst = 32'768;
  constexpr std::uint32_t kCount = 28'232;
  return static_cast<std::uint16_t>(kFirst +
                                    ephemerals_used_[std::max(host, kClientHost)]++ % kCount);
}

bool Ports::keeps_port(const Socket& socket) const {
  if (socket.time_wait_until > timeline_.now()) return true;
  return socket.is_bound ? name_of(socket).is_taken() : socket.state == Socket::State::kOpen;
}

std::vector<const Socket*> Ports::rivals(const Socket& socket, Address address) {
  Port& port = ports_[{socket.host, address.port}];
  std::vector<const Socket*> found;
  for (std::vector<const Socket*>* const users : {&port.bound, &port.accepted}) {
    std::erase_if(*users, [this](const Socket* one) { return !keeps_port(*one); });
    for (const Socket* const other : *users) {
      const std::uint32_t ip = other->local.ip;
      if (other != &socket && (ip == address.ip || ip == INADDR_ANY || address.ip == INADDR_ANY))
        found.push_back(other);
    }
  }
  return found;
}

void Ports::refuse_if_in_use(const Socket& socket, Address address) {
  for (const Socket* const other : rivals(socket, address)) {
    const auto both_have = [&](int name) {
      return socket.option(SOL_SOCKET, name) != 0 && other->option(SOL_SOCKET, name) != 0;
    };
    if (!both_have(SO_REUSEPORT) &&
        (!both_have(SO_REUSEADDR) || other->state == Socket::State::kListening))
      throw CallError{EADDRINUSE};
  }
}

void Ports::bind(Socket& socket, int file, Address address) {
  if (socket.local.port != 0) throw CallError{EINVAL};
  if (socket.host != kHarnessHost && address.ip != INADDR_ANY && !is_loopback(address.ip) &&
      address.ip != address_of_host(socket.host))
    throw CallError{EADDRNOTAVAIL};
  if (address.port != 0) {
    refuse_if_in_use(socket, address);
    return assign(socket, file, address);
  }
  for (int tries = 0; tries <= UINT16_MAX; ++tries) {
    address.port = next_ephemeral(socket.host);
    if (rivals(socket, address).empty()) return assign(socket, file, address);
  }
  throw CallError{EADDRINUSE};
}

void Ports::assign(Socket& socket, int file, Address address) {
  checked(-name_of(socket).bind(file), "bind a socket");
  socket.local = address;
  socket.is_bound = true;
  ports_[{socket.host, address.port}].bound.push_back(&socket);
}

void Ports::listen(Socket& socket, int file) {
  if (socket.state != Socket::State::kNew) return;
  socket.is_bound ? refuse_if_in_use(socket, socket.local) : bind(socket, file, {});
  socket.state = Socket::State::kListening;
}

void Ports::add_accepted(Socket& socket) {
  ports_[{socket.host, socket.local.port}].accepted.push_back(&socket);
}

std::vector<const Socket*> Ports::listeners(int host, Address address) const {
  std::vector<const Socket*> found;
  const auto port = ports_.find({host, address.port});
  if (port == ports_.end()) return found;
  for (const std::uint32_t ip : {address.ip, INADDR_ANY}) {
    for (const Socket* const one : port->second.bound) {
      if (one->state == Socket::State::kListening && one->local.ip == ip && keeps_port(*one))
        found.push_back(one);
    }
    if (!found.empty()) break;
  }
  return found;
}

}  // namespace causalcheck::virtual_time
