#pragma once

#include <sys/socket.h>

#include <string>
#include <string_view>

#include "adapters/hosts/virtual_time/simulation.h"

namespace causalcheck::virtual_time {

/// Writes as much as fits at the argument `position`. The next one points to the room, and gets
/// `size`.
void give_bytes(const Thread& thread, int position, std::string_view bytes, socklen_t size);

template <class Value>
std::string bytes_of(const Value& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

}  // namespace causalcheck::virtual_time
